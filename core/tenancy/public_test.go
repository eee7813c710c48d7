package tenancy_test

import (
	"testing"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/tests/fixture/tenants"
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
