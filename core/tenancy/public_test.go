package tenancy_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/stage"
)

func TestPublicScopes(t *testing.T) { tenants.Run(t, "testdata/public.txt") }

func TestSuspendedScopeTakesNoPublicShares(t *testing.T) {
	t.Parallel()
	user := &identity.Principal{Kind: identity.KindUser}

	stage.New(t).Look(func(v state.View) {
		for _, suspended := range []bool{false, true} {
			h := tenancy.Header{Readers: tenancy.AllUsers, Sharers: tenancy.AllUsers, Suspended: suspended}
			if got := h.AcceptsSharesOf(v, user); got == suspended {
				t.Errorf("suspended %t: got %t, want %t", suspended, got, !suspended)
			}
		}
	})
}

func TestAgentReturnsNoShareToAPublicScope(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)
	s.Play(`
		otto object.create {"type":"note","data":{}} note=id
		otto scope.create {"name":"mine"} mine=id
		host_otto scope.update {"id":"$mine","public":{"read":"users"}}
		otto agent.create {"name":"assistant","scopes":["*.*"]} bot=agent.id
		otto scope.project {"id":"$mine","object_id":"$note"} share=id`)
	shared := s.Solo.Engine.Published()
	s.Play(`otto scope.unproject {"id":"$mine","object_id":"$note"}`)
	shares, _ := s.Solo.Catalog.Entity(tenancy.EntityProjection)

	var err error
	s.Script.Change(func(tx *op.Tx) {
		tx.Caller = op.Caller{ID: urn.ID(s.Names["otto"]), Agent: &op.Agent{ID: urn.ID(s.Names["bot"])}}
		err = tx.Attempt(func() error { return shares.Revert(tx, urn.ID(s.Names["share"]), tx.Past(shared)) })
	})
	testkit.ExpectCode(t, "an agent reverts the end of the share", err, fault.PermissionDenied)
}
