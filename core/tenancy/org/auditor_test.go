package org_test

import (
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
)

func TestAuditors(t *testing.T) { tenants.Run(t, "testdata/auditors.txt") }

func TestOnlyAnActiveOrganizationHasOwners(t *testing.T) {
	t.Parallel()
	s := tenants.Open(t, testkit.New(t))
	s.Play(`
		una scope.create {"name":"team"} team=id
		host org.suspend {"id":"$rival"}`)

	tenants.Inspect(t, s, "una", func(v *op.View) {
		for _, c := range []struct {
			name, of string
			want     bool
		}{{"una", "org", true}, {"ada", "org", false}, {"una", "team", false}, {"eve", "rival", false}} {
			if got := org.IsOwner(v, urn.ID(s.Names[c.of]), urn.ID(s.Names[c.name]), v.Time); got != c.want {
				t.Errorf("%s is an owner of %s: got %t, want %t", c.name, c.of, got, c.want)
			}
		}
	})
}
