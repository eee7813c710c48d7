package tenancy_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

func TestOwnScopesOfObject(t *testing.T) {
	tr := setUp(t)
	note := tr.object("alice")
	hidden, asGuest, shared := tr.create("alice", ""), tr.create("alice", ""), tr.create("alice", "")
	for _, scope := range []urn.ID{hidden, asGuest, shared} {
		tr.project("alice", scope, note, "read")
	}
	tr.add("alice", asGuest, "bob", tenancy.Guest)
	tr.add("alice", shared, "bob", tenancy.Viewer)

	in := tenancy.OfObjectInput{ObjectID: note, Mine: true}
	for as, want := range map[urn.ID][]urn.ID{"alice": {hidden, asGuest, shared}, "bob": {shared}} {
		var got []urn.ID
		for _, p := range must(tr, as, tenancy.OfObject.Call, in).Items {
			got = append(got, p.ScopeID)
		}
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Errorf("%s gets %v, want %v", as, got, want)
		}
	}
	if _, got := do(tr, "erin", tenancy.OfObject.Call, in); got != fault.NotFound {
		t.Errorf("a stranger gets %q", got)
	}
}
