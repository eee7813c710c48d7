package org_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// orgTeam is an organization in a whole store. ann is its owner, bea an administrator, and cyd and dan
// are editors. sam is a stranger.
type orgTeam struct {
	*testkit.Solo
	t    *testing.T
	org  urn.ID
	as   map[urn.ID]op.Runner
	mems map[urn.ID]urn.ID
}

func newTeam(t *testing.T) *orgTeam {
	t.Helper()
	s := testkit.New(t)
	x := &orgTeam{Solo: s, t: t, as: map[urn.ID]op.Runner{root: s.Admin()}, mems: map[urn.ID]urn.ID{}}
	for _, id := range []urn.ID{ann, bea, cyd, dan, sam} {
		x.as[id] = s.User(id)
	}
	x.org = ok(x, ann, org.Create, org.CreateInput{}).Org.ID
	for _, m := range []struct {
		id   urn.ID
		role tenancy.Role
	}{{bea, tenancy.Admin}, {cyd, tenancy.Editor}, {dan, tenancy.Editor}} {
		x.mems[m.id] = ok(x, ann, org.AddMember, org.AddMemberInput{ID: x.org, UsrID: m.id, Role: m.role}).ID
	}
	return x
}

// try runs a command and returns the code of its fault, or "".
func try[In, Out any](x *orgTeam, as urn.ID, c op.Command[In, Out], in In) (Out, fault.Code) {
	x.t.Helper()
	out, err := c.Call(context.Background(), x.as[as], in)
	return out, testkit.CodeOf(x.t, err)
}

func ok[In, Out any](x *orgTeam, as urn.ID, c op.Command[In, Out], in In) Out {
	x.t.Helper()
	return testkit.Do(x.t, x.as[as], c.Call, in)
}

// notes creates notes of a principal that belong to the organization.
func (x *orgTeam) notes(as urn.ID, n int) []urn.ID {
	x.t.Helper()
	items := make([]objects.CreateInput, n)
	for i := range items {
		items[i] = objects.CreateInput{Type: "note", Data: op.JSON(fmt.Sprintf(`{"n":%d}`, i))}
	}
	var ids []urn.ID
	for len(items) > 0 {
		step := min(len(items), 100)
		for _, o := range ok(x, as, objects.CreateMany, objects.CreateManyInput{Items: items[:step]}).Items {
			ids = append(ids, o.ID)
		}
		items = items[step:]
	}
	for i := 0; i < n; i += 500 {
		ok(x, as, org.Adopt, org.AdoptInput{ID: x.org, ObjectIDs: ids[i:min(n, i+500)]})
	}
	return ids
}

// read returns the data and the owner of an object, or the code of the fault.
func (x *orgTeam) read(as, id urn.ID) string {
	x.t.Helper()
	o, err := objects.Get.Call(context.Background(), x.as[as], objects.GetInput{ID: id})
	if f, is := fault.Of(err); is {
		return string(f.Code)
	}
	return string(o.Data) + " " + string(o.OwnerID)
}

// The owner of an organization can restore and transfer the objects of a former member, and reads
// them only after the transfer.
func TestObjectsOfFormerMembers(t *testing.T) {
	x := newTeam(t)
	ids := x.notes(cyd, 2)
	ok(x, cyd, objects.Delete, objects.DeleteInput{ID: ids[0]})
	restore := func(as urn.ID) (objects.Object, fault.Code) {
		return try(x, as, objects.Restore, objects.RestoreInput{ID: ids[0]})
	}
	transfer := func(as, to urn.ID) fault.Code {
		return onlyCode(try(x, as, objects.Transfer, objects.TransferInput{ID: ids[0], OwnerID: to}))
	}
	if got := transfer(ann, ann); got != fault.NotFound {
		t.Errorf("the owner takes the object of a member: %q", got)
	}
	ok(x, ann, org.Remove, org.MembershipInput{ID: x.mems[cyd]})
	for _, as := range []urn.ID{bea, dan, sam} {
		if _, got := restore(as); got != fault.NotFound {
			t.Errorf("%s restores it: %q", as, got)
		}
	}
	if o, got := restore(ann); got != "" || o.Data != nil {
		t.Errorf("restored: %q, %s", got, o.Data)
	}
	if got := x.read(ann, ids[0]); got != string(fault.NotFound) {
		t.Errorf("the owner reads it before the transfer: %s", got)
	}
	for to, want := range map[urn.ID]fault.Code{sam: fault.OrgMismatch, cyd: fault.OrgMismatch} {
		if got := transfer(ann, to); got != want {
			t.Errorf("transfer to %s: %q, want %q", to, got, want)
		}
		if got := transfer(root, to); got != want {
			t.Errorf("transfer to %s by an administrator: %q, want %q", to, got, want)
		}
	}
	if got := transfer(bea, bea); got != fault.NotFound {
		t.Errorf("an administrator of the organization transfers it: %q", got)
	}
	if got := transfer(ann, dan); got != "" {
		t.Errorf("transfer: %q", got)
	}
	if got, want := x.read(dan, ids[0]), `{"n":0} `+string(dan); got != want {
		t.Errorf("the new owner reads %s", got)
	}
	if got := transfer(ann, ann); got != fault.NotFound {
		t.Errorf("the owner of the organization transfers the object of a member: %q", got)
	}
	x.Verify()
}

// The objects of a member can get a new owner with the removal.
func TestRemoveWithObjects(t *testing.T) {
	for _, row := range []struct {
		name   string
		as, to urn.ID
		before func(x *orgTeam)
		want   fault.Code
	}{
		{"by the owner", ann, dan, nil, ""},
		{"to oneself", ann, ann, nil, ""},
		{"by an administrator", bea, bea, nil, fault.PermissionDenied},
		{"to an outsider", ann, sam, nil, fault.OrgMismatch},
		{"to an unknown user", ann, "usr_01890a5d0c1e7000a0000000000000ff", nil, fault.OrgMismatch},
		{"to the removed member", ann, cyd, nil, fault.OrgMismatch},
		{"in a frozen organization", ann, dan, func(x *orgTeam) { ok(x, ann, org.Freeze, org.Input{ID: x.org}) }, fault.ScopeFrozen},
	} {
		t.Run(row.name, func(t *testing.T) {
			x := newTeam(t)
			id := x.notes(cyd, 1)[0]
			own := ok(x, cyd, objects.Create, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
			if row.before != nil {
				row.before(x)
			}
			in := org.MembershipInput{ID: x.mems[cyd], ObjectsTo: row.to}
			if _, got := try(x, row.as, org.Remove, in); got != row.want {
				t.Fatalf("got %q, want %q", got, row.want)
			}
			if row.want != "" {
				if got, want := x.read(cyd, id), `{"n":0} `+string(cyd); got != want {
					t.Errorf("after the refusal, the member reads %s", got)
				}
				return
			}
			if got, want := x.read(row.to, id), `{"n":0} `+string(row.to); got != want {
				t.Errorf("the new owner reads %s", got)
			}
			if got := x.read(cyd, own); got != `{} `+string(cyd) {
				t.Errorf("the member's own object: %s", got)
			}
			if _, got := try(x, row.as, org.Remove, in); got != fault.MembershipNotActive {
				t.Errorf("a repeated call: %q", got)
			}
			x.Verify()
		})
	}
}

// A member that leaves can give its objects to another.
func TestLeaveWithObjects(t *testing.T) {
	x := newTeam(t)
	id := x.notes(cyd, 1)[0]
	if _, got := try(x, cyd, org.Leave, org.LeaveInput{ID: x.mems[cyd], ObjectsTo: sam}); got != fault.OrgMismatch {
		t.Errorf("to an outsider: %q", got)
	}
	ok(x, cyd, org.Leave, org.LeaveInput{ID: x.mems[cyd], ObjectsTo: dan})
	if got, want := x.read(dan, id), `{"n":0} `+string(dan); got != want {
		t.Errorf("the new owner reads %s", got)
	}
}

// One removal moves a limited number of objects. The command in the error moves the others in steps.
func TestManyObjects(t *testing.T) {
	x := newTeam(t)
	ids := x.notes(cyd, 501)
	ok(x, cyd, objects.Delete, objects.DeleteInput{ID: ids[7]})
	_, err := org.Remove.Call(t.Context(), x.as[ann], org.MembershipInput{ID: x.mems[cyd], ObjectsTo: dan})
	f, _ := fault.Of(err)
	command := fmt.Sprintf("weir object transfer-all --previous-owner-id %s --owner-id %s --org-id %s", cyd, dan, x.org)
	if !fault.Is(err, fault.LimitExceeded) || !strings.Contains(f.Detail, "501") || !strings.HasSuffix(f.Detail, command) {
		t.Fatalf("the error is %v", err)
	}
	in := org.TransferObjectsInput{PreviousOwnerID: cyd, OwnerID: dan, OrgID: x.org, Steps: org.Steps{Limit: 300}}
	if _, got := try(x, ann, org.TransferObjects, in); got != fault.PreconditionFailed {
		t.Errorf("objects of a member: %q", got)
	}
	ok(x, ann, org.Remove, org.MembershipInput{ID: x.mems[cyd]})
	for as, want := range map[urn.ID]fault.Code{bea: fault.PermissionDenied, sam: fault.NotFound, cyd: fault.NotFound} {
		if out, got := try(x, as, org.TransferObjects, in); got != want || len(out.Items) != 0 {
			t.Errorf("%s: %q, want %q; %d objects", as, got, want, len(out.Items))
		}
	}
	var steps []int
	for more := true; more; {
		out := ok(x, ann, org.TransferObjects, in)
		for _, o := range out.Items {
			if !o.Changed {
				t.Errorf("not changed: %+v", o)
			}
		}
		steps = append(steps, len(out.Items))
		in.Cursor, more = string(out.NextCursor), out.HasMore
	}
	if fmt.Sprint(steps) != "[300 201]" {
		t.Errorf("the steps are %v", steps)
	}
	in.Cursor = ""
	if out := ok(x, ann, org.TransferObjects, in); len(out.Items) != 0 || out.HasMore {
		t.Errorf("a repeated call changes %d objects", len(out.Items))
	}
	ok(x, dan, objects.Restore, objects.RestoreInput{ID: ids[7]})
	if got, want := x.read(dan, ids[7]), `{"n":7} `+string(dan); got != want {
		t.Errorf("the new owner reads %s", got)
	}
	x.Verify()
}

// Archiving a principal can give all of its objects to another.
func TestArchiveWithObjects(t *testing.T) {
	x := newTeam(t)
	shared := x.notes(cyd, 1)[0]
	own := ok(x, cyd, objects.Create, objects.CreateInput{Type: "memo", Data: op.JSON(`{}`)}).ID
	for to, want := range map[urn.ID]fault.Code{cyd: fault.ValidationFailed, sam: fault.OrgMismatch, "nobody": fault.NotFound} {
		if _, got := try(x, root, identity.Archive, identity.ArchiveInput{ID: cyd, ObjectsTo: to}); got != want {
			t.Errorf("to %s: %q, want %q", to, got, want)
		}
	}
	ok(x, root, identity.Archive, identity.ArchiveInput{ID: cyd, ObjectsTo: dan})
	for id, data := range map[urn.ID]string{shared: `{"n":0}`, own: `{}`} {
		if got, want := x.read(dan, id), data+" "+string(dan); got != want {
			t.Errorf("the new owner reads %s, want %s", got, want)
		}
	}
}

// Cluster administrators can restore and transfer the objects of an archived principal, but not read
// them.
func TestObjectsOfArchivedPrincipals(t *testing.T) {
	x := newTeam(t)
	id := ok(x, sam, objects.Create, objects.CreateInput{Type: "note", Data: op.JSON(`{"secret":1}`)}).ID
	ok(x, sam, objects.Delete, objects.DeleteInput{ID: id})
	if _, got := try(x, root, objects.Restore, objects.RestoreInput{ID: id}); got != fault.NotFound {
		t.Errorf("the owner is active: %q", got)
	}
	ok(x, root, identity.Archive, identity.ArchiveInput{ID: sam})
	if o := ok(x, root, objects.Restore, objects.RestoreInput{ID: id}); o.Data != nil || o.Lifecycle != objects.Active {
		t.Errorf("restored: %+v", o)
	}
	if got := x.read(root, id); got != string(fault.NotFound) {
		t.Errorf("an administrator reads %s", got)
	}
	ok(x, root, objects.Transfer, objects.TransferInput{ID: id, OwnerID: dan})
	if got, want := x.read(dan, id), `{"secret":1} `+string(dan); got != want {
		t.Errorf("the new owner reads %s", got)
	}
}
