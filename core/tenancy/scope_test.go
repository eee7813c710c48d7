package tenancy_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/stage"
)

func TestLimitsOfScopesAndShares(t *testing.T) { tenants.Run(t, "testdata/scopes.txt") }

func TestPlainScopeIsNotAnEnvironment(t *testing.T) {
	t.Parallel()
	s := tenants.Open(t, testkit.New(t))

	s.Play(`una scope.create {"name":"team"} team=id`)
	s.Names["env"] = string(urn.ID(s.Names["team"]).WithPrefix(urn.PrefixEnvironment))

	s.Play(`una object.create {"type":"note","data":{},"environment_id":"$env"} -> not-found`)
}

func TestEnvironmentsAndPluginsTakeNoExistingScope(t *testing.T) {
	t.Parallel()
	tr := setUp(t)

	tr.Change(func(tx *op.Tx) {
		f := tenancy.CreateEnvironmentScope(tx, tenancy.Header{ID: tr.scope})
		testkit.ExpectCode(t, "an environment with the ID of a scope", f.ErrorOrNil(), fault.AlreadyExists)

		f = tenancy.CreatePluginScope(tx, tr.scope.WithPrefix(urn.PrefixPlugin), "", "plugin")
		testkit.ExpectCode(t, "a plugin with the ID of a scope", f.ErrorOrNil(), fault.AlreadyExists)
	})
}

func TestShareNeedsAKnownLevel(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)
	s.Play(`una object.create {"type":"note","data":{}} note=id`)

	in := tenancy.ProjectInput{ID: urn.ID(s.Names["org"]), ObjectID: urn.ID(s.Names["note"]), Level: "all"}
	if err := s.Execute("una", tenancy.Project.Operation, in); err == nil {
		t.Error("a share with the level all: got no error, want one")
	}
}

func TestListSortsAtMost10000Scopes(t *testing.T) {
	t.Parallel()
	s := stage.New(t)
	root := s.Principal("root", op.Administer)

	s.Change(func(tx *op.Tx) {
		for range 10_001 {
			scopes.Put(tx.Tx, &tenancy.Header{ID: tx.NewID(urn.PrefixScope), Kind: tenancy.KindPlain, OwnerID: "root"})
		}
	})

	_ = testkit.Fails(t, fault.LimitExceeded, root, tenancy.List.Call, tenancy.ListInput{Order: "name"})
	testkit.Do(t, root, tenancy.List.Call, tenancy.ListInput{})
}

func TestListBySlugContinuesAfterItsCursor(t *testing.T) {
	t.Parallel()
	tr := setUp(t)

	const ann = "usr_01890a5d0c1e7000a0000000000000a1"
	tr.Principal(ann)
	id := must(tr, ann, org.Create.Call, org.CreateInput{Slug: new("acme")}).Org.ID

	in := tenancy.ListInput{Filter: tenancy.Filter{Slug: "acme"}, Paging: op.Paging{Cursor: string(id)}}
	if got := must(tr, ann, tenancy.List.Call, in).Items; len(got) > 0 {
		t.Errorf("the list after the organization: got %+v, want none", got)
	}
}

func TestUnprojectAllEndsAllSharesOrNone(t *testing.T) {
	t.Parallel()
	tr := setUp(t)
	note := tr.object("alice")
	tr.project("alice", tr.scope, note, "read")
	tr.project("alice", tr.create("alice", ""), note, "read")

	for _, c := range []struct {
		limit, left int
		done        bool
	}{{1, 2, false}, {2, 0, true}} {
		var done bool
		tr.Change(func(tx *op.Tx) { done = tenancy.UnprojectAll(tx, note, "", c.limit) })

		left := must(tr, "alice", tenancy.OfObject.Call, tenancy.OfObjectInput{ObjectID: note}).Items
		if done != c.done || len(left) != c.left {
			t.Errorf("limit %d: got done %t and %d shares, want %t and %d", c.limit, done, len(left), c.done, c.left)
		}
	}
}
