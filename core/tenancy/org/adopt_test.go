package org_test

import (
	"testing"

	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

func (x *orgTeam) note(as urn.ID) urn.ID {
	x.t.Helper()
	return ok(x, as, objects.Create, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
}

// share shares an object of a principal into a scope.
func (x *orgTeam) share(as, object, scope urn.ID) {
	x.t.Helper()
	ok(x, as, tenancy.Project, tenancy.ProjectInput{ID: scope, ObjectID: object, Level: "write"})
}

// Members give their own objects to an organization, once.
func TestAdoptOwn(t *testing.T) {
	x := newTeam(t)
	other := ok(x, ann, org.Create, org.CreateInput{}).Org.ID
	plain := ok(x, cyd, tenancy.Create, tenancy.CreateInput{Name: "friends"}).ID
	mine, outside, strange := x.note(cyd), x.note(cyd), x.note(sam)
	x.share(cyd, outside, plain)
	annes := x.notes(ann, 1)[0]
	for _, row := range []struct {
		name        string
		as, org, id urn.ID
		want        fault.Code
	}{
		{"an unknown object", cyd, x.org, "obj_01890a5d0c1e7000a0000000000000ff", fault.NotFound},
		{"the object of another member", ann, x.org, mine, fault.NotFound},
		{"an organization without the caller", cyd, other, mine, fault.NotFound},
		{"an object that is shared outside", cyd, x.org, outside, fault.OrgMismatch},
		{"a stranger's own object", sam, x.org, strange, fault.NotFound},
		{"an own object", cyd, x.org, mine, ""},
		{"the same again", cyd, x.org, mine, ""},
		{"an object of another organization", ann, other, annes, fault.OrgMismatch},
	} {
		if _, got := try(x, row.as, org.Adopt, org.AdoptInput{ID: row.org, ObjectIDs: []urn.ID{row.id}}); got != row.want {
			t.Errorf("%s: %q, want %q", row.name, got, row.want)
		}
	}
	for name, in := range map[string]org.AdoptInput{
		"nothing":       {ID: x.org},
		"both":          {ID: x.org, ObjectIDs: []urn.ID{mine}, ScopeID: x.org},
		"a wrong limit": {ID: x.org, ScopeID: x.org, Steps: org.Steps{Limit: 501}},
	} {
		if _, got := try(x, ann, org.Adopt, in); got != fault.ValidationFailed {
			t.Errorf("%s: %q", name, got)
		}
	}
	if _, got := try(x, ann, org.Adopt, org.AdoptInput{ID: x.org, ScopeID: x.org, Steps: org.Steps{Cursor: "x"}}); got != fault.InvalidCursor {
		t.Errorf("a wrong cursor: %q", got)
	}
	x.Verify()
}

// Owners of an organization take over what its members share into it, but not the objects of others.
func TestAdoptShared(t *testing.T) {
	x := newTeam(t)
	scope := ok(x, ann, tenancy.Create, tenancy.CreateInput{Name: "sales", ParentID: x.org}).ID
	for _, id := range []urn.ID{cyd, dan} {
		ok(x, id, offer.Accept, offer.Input{ID: x.mems[id]})
		ok(x, ann, tenancy.Add, tenancy.AddInput{ID: scope, PrincipalID: id, Role: tenancy.Editor})
	}
	first, leaver, last := x.note(cyd), x.note(dan), x.note(cyd)
	unshared := x.note(cyd)
	for id, owner := range map[urn.ID]urn.ID{first: cyd, leaver: dan, last: cyd} {
		x.share(owner, id, scope)
	}
	ok(x, ann, org.Remove, org.MembershipInput{ID: x.mems[dan]})
	in := org.AdoptInput{ID: x.org, ScopeID: scope, Steps: org.Steps{Limit: 2}}
	if _, got := try(x, bea, org.Adopt, in); got != fault.PermissionDenied {
		t.Errorf("by an administrator: %q", got)
	}
	changed := map[urn.ID]bool{}
	calls := 0
	for more := true; more; calls++ {
		out := ok(x, ann, org.Adopt, in)
		for _, o := range out.Items {
			changed[o.ObjectID] = o.Changed
			if o.Changed != (o.Reason == "") {
				t.Errorf("%+v", o)
			}
		}
		in.Cursor, more = string(out.NextCursor), out.HasMore
	}
	if calls != 2 || len(changed) != 3 || !changed[first] || changed[leaver] || !changed[last] {
		t.Errorf("%d calls: %v", calls, changed)
	}
	ok(x, ann, org.Remove, org.MembershipInput{ID: x.mems[cyd], ObjectsTo: ann})
	for id, want := range map[urn.ID]string{first: "{} " + string(ann), unshared: string(fault.NotFound)} {
		if got := x.read(ann, id); got != want {
			t.Errorf("afterwards, the owner reads %s, want %s", got, want)
		}
	}
	plain := ok(x, ann, tenancy.Create, tenancy.CreateInput{Name: "elsewhere"}).ID
	if _, got := try(x, ann, org.Adopt, org.AdoptInput{ID: x.org, ScopeID: plain}); got != fault.OrgMismatch {
		t.Errorf("a scope elsewhere: %q", got)
	}
}
