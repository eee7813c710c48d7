package org_test

import (
	"testing"

	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit/stage"
)

// TestFindByName selects scopes by name and organizations by slug. Callers find only what they can see.
func TestFindByName(t *testing.T) {
	h := newOrgFixture(t)
	team := stage.Must(h.Stage, h.who["owner"], tenancy.Create.Call, tenancy.CreateInput{Name: "Team"}).ID
	for _, row := range []struct {
		as     string
		filter tenancy.Filter
		want   urn.ID
	}{
		{"owner", tenancy.Filter{Name: "team"}, team},
		{"owner", tenancy.Filter{Name: "tea"}, ""},
		{"root", tenancy.Filter{Name: " TEAM"}, team},
		{"stranger", tenancy.Filter{Name: "Team"}, ""},
		{"viewer", tenancy.Filter{Slug: "acme"}, h.org},
		{"root", tenancy.Filter{Slug: "acme"}, h.org},
		{"root", tenancy.Filter{Slug: "acme", Name: "Team"}, ""},
		{"stranger", tenancy.Filter{Slug: "acme"}, ""},
		{"owner", tenancy.Filter{Slug: "acm"}, ""},
	} {
		page := stage.Must(h.Stage, h.who[row.as], tenancy.List.Call, tenancy.ListInput{Filter: row.filter})
		var got urn.ID
		if len(page.Items) == 1 && !page.HasMore {
			got = page.Items[0].ID
		}
		if got != row.want || len(page.Items) > 1 {
			t.Errorf("%s with %+v: got %v, want %q", row.as, row.filter, page.Items, row.want)
		}
	}
}
