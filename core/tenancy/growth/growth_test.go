package growth_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/tests/testkit"
)

// growthWorld is a store with a self-registered user.
type growthWorld struct {
	*testkit.Solo
	t     *testing.T
	ann   urn.ID
	token string
}

func newGrowthWorld(t *testing.T, limits string) *growthWorld {
	t.Helper()
	t.Parallel()
	w := &growthWorld{Solo: testkit.New(t), t: t}
	w.ann, w.token = w.Register("ann@example.com")
	w.Call(w.Admin(), "cluster.configure", "%s", limits)
	return w
}

// exhaust repeats a call until it is rate-limited, and returns the number of calls before that.
func (w *growthWorld) exhaust(token, name, format string, args ...any) int {
	w.t.Helper()
	for n := range 1000 {
		if _, err := testkit.Try(w.t, w.As(token), op.Call{Op: name}, format, args...); fault.Is(err, fault.RateLimited) {
			return n
		}
		if err := w.Flush(w.t.Context()); err != nil {
			w.t.Fatal(err)
		}
	}
	w.t.Fatalf("%s is not limited", name)
	return 0
}

// propose puts a command into the log without the gateway. It has the caller of the last entry.
func (w *growthWorld) propose(name, input string) *fault.Fault {
	w.t.Helper()
	last, err := entry.Decode(w.Entries[w.Length()-1])
	if err != nil {
		w.t.Fatal(err)
	}
	c := last.Commands[0]
	_, f := w.Judge(&entry.Command{Actor: c.Actor, Credential: c.Credential, Rotation: c.Rotation, Items: []entry.Item{{Op: name, Schema: 1, Input: op.JSON(input)}}})
	return f
}

func (w *growthWorld) newOrg(token string) string {
	w.t.Helper()
	return w.Call(w.As(token), "org.create", `{}`)["org"].(map[string]any)["id"].(string)
}

func (w *growthWorld) newService(org string) string {
	w.t.Helper()
	id := w.Call(w.As(w.token), "principal.create", `{"kind":"service","org_id":%q}`, org)["id"]
	w.Call(w.As(w.token), "org.add_member", `{"id":%q,"usr_id":%q,"role":"member"}`, org, id)
	return w.Call(w.As(w.token), "key.create", `{"id":%q,"name":"test"}`, id)["token"].(string)
}

var largeNote = `{"type":"note","data":{"text":"` + strings.Repeat("x", 100_000) + `"}}`

func TestWritesOfSelfRegisteredUsersAreLimited(t *testing.T) {
	w := newGrowthWorld(t, `{"max_write_bytes_per_hour":4000000}`)
	note := w.Call(w.As(w.token), "object.create", `{"type":"note","data":{}}`)["id"]
	spare := w.Call(w.As(w.token), "key.create", `{"id":%q,"name":"spare"}`, w.ann)["key"].(map[string]any)["id"]
	if n := w.exhaust(w.token, "object.create", "%s", largeNote); n < 4 || n > 10 {
		t.Fatalf("%d notes of 100 KB fit into 1 MB", n)
	}
	entries := w.Length()
	_, err := testkit.Try(w.t, w.As(w.token), op.Call{Op: "object.create"}, "%s", largeNote)
	wait := testkit.Member(err, "retry_after").(int64)
	if w.Length() != entries {
		t.Fatal("the refused command entered the log")
	}
	if f := w.propose("object.create", largeNote); f == nil || f.Code != fault.RateLimited {
		t.Fatalf("a command that passed the gateway earlier: %v", f)
	}
	uses, err := growth.List.Call(t.Context(), w.Admin(), growth.ListInput{})
	if err != nil || uses.Items[0].OwnerID != w.ann || uses.Items[0].Setting != "max_write_bytes_per_hour" || uses.Items[0].Used < 1e6 || uses.Items[0].LimitedUntil == 0 {
		t.Fatalf("growth: %+v, %v", uses, err)
	}
	w.Refused(fault.PermissionDenied, w.As(w.token), "cluster.growth", `{}`)

	w.Call(w.As(w.token), "object.get", `{"id":%q}`, note)
	w.Call(w.As(w.token), "key.revoke", `{"id":%q}`, spare)
	_, other := w.Register("bob@example.com")
	w.Call(w.As(other), "object.create", "%s", largeNote)
	invited := w.Token("carol")
	for range 15 {
		w.Call(w.As(invited), "object.create", "%s", largeNote)
	}

	w.Clock.Advance(time.Duration(wait+10) * time.Second) // the revocation also counts
	w.Call(w.As(w.token), "object.create", "%s", largeNote)
	w.exhaust(w.token, "object.create", "%s", largeNote)
	w.Call(w.Admin(), "cluster.configure", `{"max_write_bytes_per_hour":40000000}`)
	w.Call(w.As(w.token), "object.create", "%s", largeNote)
}

func TestServiceAccountsAddNoBudget(t *testing.T) {
	w := newGrowthWorld(t, `{"max_write_bytes_per_hour":4000000}`)
	first, second := w.newService(w.newOrg(w.token)), w.newService(w.newOrg(w.token))
	w.exhaust(first, "object.create", "%s", largeNote)
	w.Refused(fault.RateLimited, w.As(second), "object.create", "%s", largeNote)
	w.Call(w.As(w.token), "object.create", "%s", largeNote)
}

func TestServiceAccountsFollowTheOwnerOfTheirOrganization(t *testing.T) {
	w := newGrowthWorld(t, `{"max_write_bytes_per_hour":4000000,"trust_all_users":true}`)
	org := w.newOrg(w.token)
	service := w.newService(org)
	bob, bobs := w.Register("bob@example.com")
	w.Call(w.As(w.token), "org.add_member", `{"id":%q,"usr_id":%q,"role":"owner"}`, org, bob)
	w.Call(w.As(w.token), "scope.leave", `{"id":%q}`, org)
	w.exhaust(service, "object.create", "%s", largeNote)
	w.Call(w.As(w.newService(w.newOrg(w.token))), "object.create", "%s", largeNote)
	w.token = bobs
	w.Refused(fault.RateLimited, w.As(w.newService(w.newOrg(bobs))), "object.create", "%s", largeNote)
}

func TestACredentialInTheVerificationLiftsNoLimit(t *testing.T) {
	w := newGrowthWorld(t, `{"max_orgs_per_user":1}`)
	token := w.Call(w.As(""), "auth.register", `{"email":"bob@example.com","password":"Correct-Horse-7"}`)["verification_token"]
	w.Call(w.As(w.token), "auth.verify", `{"token":%q}`, token)
	bob := w.Call(w.As(""), "auth.login", `{"identifier":"bob@example.com","password":"Correct-Horse-7"}`)["access_token"].(string)
	w.newOrg(bob)
	w.Refused(fault.LimitExceeded, w.As(bob), "org.create", `{}`)
}

func TestRefreshesAreLimitedButNotTheRecoveryOfAnAccount(t *testing.T) {
	const login = `{"identifier":"ann@example.com","password":"Correct-Horse-7"}`
	w := newGrowthWorld(t, `{"max_write_bytes_per_hour":40000,"max_read_audit_bytes_per_hour":20000}`)
	tokens, err := testkit.Try(w.t, w.As(""), op.Call{Op: "auth.login"}, login)
	for n := 0; err == nil && n < 100; n++ {
		tokens, err = testkit.Try(w.t, w.As(""), op.Call{Op: "session.refresh"}, `{"refresh_token":%q}`, tokens["refresh_token"])
	}
	if !fault.Is(err, fault.RateLimited) {
		t.Fatalf("refresh: %v", err)
	}
	w.exhaust(w.token, "audit.entries", `{}`)
	session := w.Call(w.As(w.token), "auth.login", login)["access_token"].(string)
	w.Call(w.As(session), "session.list", `{}`)
	w.Call(w.As(session), "key.revoke", `{"id":%q}`, w.Call(w.As(session), "key.mine", `{}`)["items"].([]any)[0].(map[string]any)["id"])
}

func TestRecordedReadsAreLimited(t *testing.T) {
	for name, input := range map[string]string{
		"audit.entries": `{}`, // a strict read
		"object.list":   `{}`, // an ordinary read
	} {
		t.Run(name, func(t *testing.T) {
			w := newGrowthWorld(t, `{"max_read_audit_bytes_per_hour":20000}`)
			w.Call(w.As(w.token), "object.create", `{"type":"note","data":{}}`)
			if n := w.exhaust(w.token, name, "%s", input); n == 0 {
				t.Fatal("the first call was limited")
			}
			w.Verify()
		})
	}
}

func TestDeniedRevocationsAreLimited(t *testing.T) {
	w := newGrowthWorld(t, `{"max_write_bytes_per_hour":40000}`)
	foreign := w.Call(w.Admin(), "key.create", `{"id":"root","name":"test"}`)["key"].(map[string]any)["id"]
	own := w.Call(w.As(w.token), "key.create", `{"id":%q,"name":"spare"}`, w.ann)["key"].(map[string]any)["id"]
	for n := 0; ; n++ {
		f := w.propose("key.revoke", fmt.Sprintf(`{"id":%q}`, foreign))
		if f != nil && f.Code == fault.RateLimited {
			break
		}
		if f == nil || n == 100 {
			t.Fatalf("call %d: %v", n, f)
		}
	}
	w.Call(w.As(w.token), "key.revoke", `{"id":%q}`, own)
}

func TestShareLinksHaveTheirOwnBudget(t *testing.T) {
	for _, name := range []string{"share.read", "share.verify"} {
		t.Run(name, func(t *testing.T) {
			w := newGrowthWorld(t, `{"max_link_audit_bytes_per_hour":40000}`)
			note := w.Call(w.As(w.token), "object.create", `{"type":"note","data":{}}`)["id"]
			link := w.Call(w.As(w.token), "share.create", `{"object_type":"obj","object_id":%q,"relation":"viewer","expires_in":3600}`, note)["token"]
			if n := w.exhaust("", name, `{"token":%q}`, link); n != 5 {
				t.Fatalf("%d uses of 2 KiB fit into 10 KB", n)
			}
			w.Call(w.As(w.token), "object.get", `{"id":%q}`, note)
			w.Call(w.As(w.token), "object.create", "%s", largeNote)
		})
	}
}

func TestSelfRegisteredUsersCreateTwentyOrganizations(t *testing.T) {
	w := newGrowthWorld(t, `{}`)
	var last string
	created := w.Token("usr_01890a5d0c1e7000a0000000000000c1")
	for range 20 {
		last = w.newOrg(w.token)
		w.newOrg(created)
	}
	w.newOrg(created)
	w.Refused(fault.LimitExceeded, w.As(w.token), "org.create", `{}`)
	w.Call(w.As(w.token), "org.revoke", `{"id":%q}`, last)
	w.newOrg(w.token)
	w.Refused(fault.LimitExceeded, w.As(w.token), "org.create", `{}`)
	w.Call(w.Admin(), "cluster.configure", `{"max_orgs_per_user":21}`)
	w.newOrg(w.token)
}

func TestRecordsAreCountedForOwnersAndOrganizations(t *testing.T) {
	for _, kind := range []struct{ noun, limits, input string }{
		{"schedule", `{"max_schedules":2,"max_org_schedules":3}`, `{"scope_id":%q,"interval_seconds":60,"job":{"queue":"q","name":"n"}}`},
		{"notification_rule", `{"max_notification_rules":2,"max_org_notification_rules":3}`, `{"scope_id":%q,"event_types":["custom.*"],"recipients":{"roles":["member"]}}`},
	} {
		t.Run(kind.noun, func(t *testing.T) {
			w := newGrowthWorld(t, kind.limits)
			w.Call(w.Admin(), "cluster.configure", `{"trust_all_users":true}`)
			org, create := w.newOrg(w.token), kind.noun+".create"
			bob, bobs := w.Register("bob@example.com")
			w.Call(w.As(w.token), "org.add_member", `{"id":%q,"usr_id":%q,"role":"admin"}`, org, bob)
			w.Call(w.As(w.token), create, kind.input, org)
			second := w.Call(w.As(w.token), create, kind.input, org)["id"]
			w.Refused(fault.LimitExceeded, w.As(w.token), create, kind.input, org)
			w.Call(w.As(bobs), create, kind.input, org)
			w.Refused(fault.LimitExceeded, w.As(bobs), create, kind.input, org)
			w.Call(w.As(w.token), kind.noun+".archive", `{"id":%q}`, second)
			w.Call(w.As(bobs), create, kind.input, org)
			w.Refused(fault.LimitExceeded, w.As(w.token), create, kind.input, org)
		})
	}
}

func TestNoLimitsBelowTheirFeatureLevel(t *testing.T) {
	t.Parallel()
	w := &growthWorld{Solo: testkit.At(t, feature.TenantLimits.Level()-1), t: t}
	w.ann, w.token = w.Register("ann@example.com")
	for range 21 {
		w.newOrg(w.token)
	}
	if _, err := testkit.Try(w.t, w.Admin(), op.Call{Op: "cluster.configure"}, `{"max_orgs_per_user":1}`); err == nil {
		t.Fatal("a limit was set")
	}
	if uses := w.Call(w.Admin(), "cluster.growth", `{}`)["items"].([]any); len(uses) > 0 {
		t.Fatalf("uses were counted: %v", uses)
	}
}

func TestASixthLevelOfGroupsCausesWarnings(t *testing.T) {
	w := newGrowthWorld(t, `{}`)
	for n := 1; n <= 6; n++ {
		w.Call(w.Admin(), "principal.create", `{"id":"g%d","kind":"group"}`, n)
	}
	listed := func() string {
		return fmt.Sprint(w.Call(w.Admin(), "compliance.run", `{"checks":"group_depth"}`)["items"].([]any)[0].(map[string]any)["warnings"])
	}
	for _, step := range []struct {
		child, parent urn.ID
		warns         bool
	}{
		{"g1", "g2", false},
		{"g2", "g3", false},
		{"g5", "g6", false},
		{"g4", "g5", false},
		{"g3", "g4", true},
		{w.ann, "g2", false},
		{w.ann, "g1", true},
	} {
		before := listed()
		out := w.Call(w.Admin(), "relationship.add", `{"child_id":%q,"parent_id":%q}`, step.child, step.parent)
		if _, warns := out["warnings"]; warns != step.warns || step.child == "g3" && before != "[]" {
			t.Fatalf("%s in %s: %v; listed before: %s", step.child, step.parent, out["warnings"], before)
		}
	}
	if got := listed(); !strings.HasPrefix(got, "[g6 is level 6 of the groups above the members of g1;") || strings.Contains(got, "g2") {
		t.Fatal(got)
	}
}
