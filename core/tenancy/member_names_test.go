package tenancy_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

func TestMemberNames(t *testing.T) {
	tr := setUp(t)
	tr.Change(func(tx *op.Tx) {
		if _, f := system.Initialize(tx, "01890a5d0c1e4000a000000000000000", system.Level); f != nil {
			t.Fatal(f)
		}
	})
	scope := tr.create("alice", "")
	join := func(name string, accepts bool) urn.ID {
		id := must(tr, "root", identity.Create.Call, identity.CreateInput{Kind: identity.KindUser, DisplayName: name}).ID
		by := urn.ID("alice")
		if accepts {
			by = "root" // the grants of a cluster administrator need no answer
		}
		tr.add(by, scope, id, tenancy.Viewer)
		return id
	}
	tr.add("alice", scope, "root", tenancy.Admin)
	join("stays", true)
	join("has an offer", false)
	left := join("has left", true)
	for _, id := range []urn.ID{left, join("never accepted", false)} {
		must(tr, "alice", tenancy.Remove.Call, tenancy.RemoveInput{ID: scope, PrincipalID: id})
	}
	if _, got := do(tr, "alice", identity.Get.Call, identity.GetInput{ID: left}); got != fault.NotFound {
		t.Fatalf("reading a former member: %q", got)
	}
	for name, row := range map[string]struct {
		in   tenancy.MembersInput
		want []string
	}{
		"not asked for":  {tenancy.MembersInput{}, []string{"", ""}},
		"members":        {tenancy.MembersInput{Names: true}, []string{"stays", "has an offer"}},
		"with groups":    {tenancy.MembersInput{Names: true, Expand: true}, []string{"stays", "has an offer"}},
		"former members": {tenancy.MembersInput{Names: true, ActiveOnly: new(false)}, []string{"stays", "has an offer", "has left", ""}},
	} {
		row.in.ID, row.in.Role = scope, tenancy.Viewer
		var got []string
		for _, m := range must(tr, "alice", tenancy.Members.Call, row.in).Items {
			got = append(got, m.DisplayName)
		}
		if !slices.Equal(got, row.want) {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
	if _, got := do(tr, left, tenancy.Members.Call, tenancy.MembersInput{ID: scope, Names: true}); got != fault.NotFound {
		t.Errorf("a former member asks for the names: %q", got)
	}
}
