package org_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/tests/testkit"
)

func TestOwnOrganizations(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	owner, user := s.User(ann), s.User(sam)
	id := func(as op.Runner, name, format string, args ...any) string {
		t.Helper()
		var out struct {
			ID  string
			Org struct{ ID string }
		}
		reply, err := as.Run(t.Context(), &op.Call{Op: name, Input: op.JSON(fmt.Sprintf(format, args...))})
		if err != nil || json.Unmarshal(reply.Output, &out) != nil {
			t.Fatalf("%s: %v", name, err)
		}
		return out.ID + out.Org.ID
	}
	orgs := map[string]string{}
	for _, name := range []string{"offered", "team", "both", "removed", "suspended", "foreign"} {
		orgs[name] = id(owner, "org.create", `{"name":%q}`, name)
	}
	id(user, "org.create", `{"name":"own"}`)
	add := func(as op.Runner, name string, member any, role string) string {
		t.Helper()
		return id(as, "org.add_member", `{"id":%q,"usr_id":%q,"role":%q}`, orgs[name], member, role)
	}
	team := id(s.Admin(), "principal.create", `{"kind":"team"}`)
	id(s.Admin(), "relationship.add", `{"parent_id":%q,"child_id":%q,"relationship":"member_of"}`, team, sam)
	add(owner, "offered", sam, "guest")
	add(s.Admin(), "team", team, "viewer")
	add(s.Admin(), "both", team, "editor")
	add(s.Admin(), "both", sam, "viewer")
	id(owner, "membership.admin_remove", `{"id":%q}`, add(s.Admin(), "removed", sam, "member"))
	add(s.Admin(), "suspended", team, "member")
	id(owner, "membership.suspend", `{"id":%q}`, add(s.Admin(), "suspended", sam, "member"))

	all := []string{"both editor true", "offered guest false", "own owner true", "team viewer true"}
	for _, row := range []struct {
		in   org.ListInput
		want []string
	}{
		{org.ListInput{}, all},
		{org.ListInput{Paging: op.Paging{Limit: 1}}, all},
		{org.ListInput{Query: "TEA"}, all[3:]},
		{org.ListInput{Status: "revoked"}, nil},
	} {
		var got []string
		row.in.Mine = true
		for {
			page, err := org.List.Call(t.Context(), user, row.in)
			if err != nil {
				t.Fatal(err)
			}
			for _, o := range page.Items {
				got = append(got, fmt.Sprint(*o.Name, " ", o.Role, " ", *o.Accepted))
			}
			row.in.Cursor = string(page.NextCursor)
			if !page.HasMore {
				break
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, row.want) {
			t.Errorf("%+v: got %q, want %q", row.in, got, row.want)
		}
	}
	if _, err := org.List.Call(t.Context(), user, org.ListInput{}); !fault.Is(err, fault.PermissionDenied) {
		t.Errorf("all organizations: %v", err)
	}
	if page, err := org.List.Call(t.Context(), s.Admin(), org.ListInput{Mine: true}); err != nil || len(page.Items) > 0 {
		t.Errorf("the organizations of the administrator: %+v, %v", page, err)
	}
}
