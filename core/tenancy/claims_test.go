package tenancy_test

import (
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
)

func TestOnlyManagersAssignRolesUpToTheirOwn(t *testing.T) {
	t.Parallel()
	s := tenants.Open(t, testkit.New(t))

	tenants.Inspect(t, s, "una", func(v *op.View) {
		h, _ := tenancy.Find(v, urn.ID(s.Names["org"]))
		for _, c := range []struct {
			name string
			role tenancy.Role
			want bool
		}{
			{"una", tenancy.Owner, true},
			{"host", tenancy.Owner, true},
			{"ada", tenancy.Admin, true},
			{"ada", tenancy.Owner, false},
			{"otto", tenancy.Viewer, false},
			{"eve", tenancy.Guest, false},
		} {
			if got := h.CanAssign(v, urn.ID(s.Names[c.name]), c.role); got != c.want {
				t.Errorf("%s can assign %s: got %t, want %t", c.name, c.role, got, c.want)
			}
		}
	})
}

func TestClaimsOnlyLowerARoleInAFrozenOrganization(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)

	claim := func(claimed, want tenancy.Role) {
		s.Script.Change(func(tx *op.Tx) {
			h, _ := tenancy.Find(tx, urn.ID(s.Names["org"]))
			m, _ := tenancy.Current(tx, h, urn.ID(s.Names["otto"]), tx.Time())
			if got := tenancy.ApplyClaims(tx, h, m, claimed).Role; got != want {
				t.Errorf("a claim of %s in an organization that is %s: got %s, want %s", claimed, h.Status(), got, want)
			}
		})
	}

	claim(tenancy.Editor, tenancy.Editor)

	s.Play(`una org.freeze {"id":"$org"}`)
	claim(tenancy.Admin, tenancy.Editor)
	claim(tenancy.Guest, tenancy.Member)
}
