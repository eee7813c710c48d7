//go:build e2e

package acceptance_test

import (
	"context"
	"encoding/json"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// supporter is a cluster administrator who logged in with a password.
func supporter(t *testing.T) (person, object) {
	t.Helper()
	email := someone(t)
	p, _ := login(t, email, goodPassword)
	root().must(t, "POST", "/v1/principals/"+p.id+"/permissions", object{"permission": "cluster.admin"})
	return login(t, email, goodPassword)
}

// impersonate starts an impersonation of a user.
func (p person) impersonate(t *testing.T, user, mode string) (id string) {
	t.Helper()
	a := p.ask(t, "POST", "/v1/admin/impersonations", object{"user_id": user, "reason": "cannot see the invoices", "mode": mode})
	a.is(t, 201, "")
	return a.decode(t)["id"].(string)
}

// After the response to DELETE on one node, no later call under the impersonation succeeds on
// any node.
func TestA1_04ImpersonationNothingSucceedsBehindTheEnd(t *testing.T) {
	shareCluster(t)
	admin, _ := supporter(t)
	user := newcomer(t, "ann")
	for round := range 3 {
		id := admin.impersonate(t, user.id, "write")
		var ended atomic.Bool
		var calls sync.WaitGroup
		for node := range 3 {
			for _, ask := range []struct {
				method, path string
				body         any
				good         int
			}{{"GET", "/v1/me", nil, 200}, {"POST", "/v1/objects", object{"type": "note", "data": object{}}, 201}} {
				calls.Go(func() {
					for {
						behind := ended.Load()
						a, err := send(t.Context(), node, admin.token, ask.method, ask.path, ask.body, header{"Impersonation", id})
						switch {
						case err != nil:
							t.Error(err)
							return
						case a.status == ask.good && behind:
							t.Errorf("node %d lets somebody act under an impersonation that had ended: %v", node, a)
							return
						case a.status != ask.good:
							a.is(t, 403, "impersonation-ended")
							return
						}
					}
				})
			}
		}
		admin.at(t, round, "DELETE", "/v1/admin/impersonations/"+id, nil).is(t, 204, "")
		ended.Store(true)
		calls.Wait()
		admin.ask(t, "DELETE", "/v1/admin/impersonations/"+id, nil).is(t, 204, "")
	}
}

// Required inputs and permissions.
func TestA1_04ImpersonationIsRefused(t *testing.T) {
	shareCluster(t)
	admin, _ := supporter(t)
	user, other := newcomer(t, "ann"), newcomer(t, "ben")
	asleep := newcomer(t, "zoe")
	root().must(t, "POST", "/v1/principals/"+asleep.id+"/suspend", nil)
	const path, reason = "/v1/admin/impersonations", "cannot see the invoices"
	inside := admin.impersonate(t, user.id, "read")
	for _, row := range []struct {
		name   string
		as     person
		body   object
		under  string
		status int
		code   string
	}{
		{"without the permission", other, object{"user_id": user.id, "reason": reason}, "", 403, "permission-denied"},
		{"no user", admin, object{"reason": reason}, "", 422, "validation-failed"},
		{"no reason", admin, object{"user_id": user.id}, "", 422, "validation-failed"},
		{"a short reason", admin, object{"user_id": user.id, "reason": "because   "}, "", 422, "validation-failed"},
		{"an unknown mode", admin, object{"user_id": user.id, "reason": reason, "mode": "all"}, "", 422, "validation-failed"},
		{"for too long", admin, object{"user_id": user.id, "reason": reason, "ttl_seconds": 3601}, "", 422, "validation-failed"},
		{"nobody", admin, object{"user_id": "nobody-" + random(), "reason": reason}, "", 404, "not-found"},
		{"oneself", admin, object{"user_id": admin.id, "reason": reason}, "", 409, "precondition-failed"},
		{"who is suspended", admin, object{"user_id": asleep.id, "reason": reason}, "", 409, "principal-inactive"},
		{"from within another", admin, object{"user_id": other.id, "reason": reason}, inside, 409, "precondition-failed"},
	} {
		for _, path := range []string{path, "/v1/admin/impersonate/start"} {
			a := row.as.ask(t, "POST", path, row.body, "Impersonation", row.under)
			a.is(t, row.status, row.code)
			if a.header.Get("Set-Cookie") != "" {
				t.Errorf("%s: %v sets a cookie", row.name, a)
			}
		}
	}
	denied := root().ask(t, "GET", "/v1/audit/entries?action=admin.impersonation.denied&actor_id="+other.id, nil).items(t)
	if len(denied) != 2 || denied[0]["target_id"] == "" || denied[0]["outcome"] != "denied" {
		t.Errorf("the trail says %v", denied)
	}
}

// The administrator reads and writes as the user, without additional access, and the audit
// trail names both.
func TestA1_04ImpersonationActsAsTheUser(t *testing.T) {
	shareCluster(t)
	admin, _ := supporter(t)
	user := newcomer(t, "ann")
	draft := user.note(t, object{"title": "draft"})
	admin.ask(t, "GET", "/v1/objects/"+draft, nil).is(t, 404, "not-found")

	read, write := admin.impersonate(t, user.id, "read"), admin.impersonate(t, user.id, "write")
	for node := range 3 {
		a := admin.at(t, node, "GET", "/v1/objects/"+draft, nil, "Impersonation", read)
		a.is(t, 200, "")
		if says := a.header.Get("Impersonation"); !strings.HasPrefix(says, read+"; target="+user.id+"; expires=") {
			t.Errorf("%v says %q", a, says)
		}
		admin.at(t, node, "PUT", "/v1/objects/"+draft, object{"data": object{}}, "Impersonation", read).is(t, 403, "permission-denied")
	}
	made := admin.must(t, "POST", "/v1/objects", object{"type": "note", "data": object{}}, "Impersonation", write)
	if made["owner_id"] != user.id || made["created_by"] != admin.id || made["on_behalf_of"] != user.id {
		t.Errorf("created: %v", made)
	}
	user.must(t, "GET", "/v1/objects/"+made["id"].(string), nil)
	admin.ask(t, "GET", "/v1/objects/"+made["id"].(string), nil).is(t, 404, "not-found")

	for _, ask := range []struct{ method, path string }{
		{"POST", "/v1/auth/api-keys"},
		{"GET", "/v1/auth/api-keys"},
		{"GET", "/v1/auth/sessions"},
		{"DELETE", "/v1/auth/sessions"},
		{"GET", "/v1/auth/mfa"},
		{"POST", "/v1/auth/mfa/totp"},
		{"GET", "/v1/audit/export"},
		{"GET", "/v1/admin/maintenance"},
		{"GET", "/v1/admin/users/" + user.id + "/sessions"},
		{"POST", "/v1/rules"},
		{"POST", "/v1/principals/" + user.id + "/keys"},
		{"POST", "/v1/scopes/scp_" + draft[4:] + "/members"},
	} {
		body := map[string]any{
			"/v1/auth/api-keys": object{"name": "x", "scopes": []string{}}, "/v1/rules": object{"name": "x", "rule_type": "access", "effect": "deny", "conditions": object{}},
			"/v1/principals/" + user.id + "/keys": object{"name": "x"}, "/v1/scopes/scp_" + draft[4:] + "/members": object{"principal_id": admin.id, "role": "viewer"},
		}[ask.path]
		if ask.method == "GET" {
			body = nil
		}
		if a := admin.ask(t, ask.method, ask.path, body, "Impersonation", write); a.status != 403 {
			t.Errorf("%v", a)
		}
	}

	// The user can see the administrator in the audit trail.
	seen := map[string]bool{}
	for _, e := range user.ask(t, "GET", "/v1/audit/entries?limit=200&actor_id="+admin.id, nil).items(t) {
		if e["action"] == "access_check" {
			continue // what the admin was refused as himself
		}
		if facts, _ := e["metadata"].(object); facts["on_behalf_of"] != user.id {
			t.Errorf("the user sees %v", e)
		}
		seen[e["action"].(string)] = true
	}
	for _, action := range []string{"admin.impersonation.started", "read", "create", "admin.impersonation.denied"} {
		if !seen[action] {
			t.Errorf("the user does not see %s; he sees %v", action, seen)
		}
	}
}

// A browser stores the impersonation, which is useless without the administrator's
// credentials.
func TestA1_04ImpersonationInABrowser(t *testing.T) {
	shareCluster(t)
	admin, tokens := supporter(t)
	user, thief := newcomer(t, "ann"), newcomer(t, "eve")
	a := admin.ask(t, "POST", "/v1/admin/impersonate/start", object{"user_id": user.id, "reason": "cannot see the invoices"})
	a.is(t, 204, "")
	set, err := http.ParseSetCookie(a.header.Get("Set-Cookie"))
	if err != nil || !strings.HasPrefix(set.Name, "__Host-") || !set.HttpOnly || !set.Secure || set.SameSite != http.SameSiteLaxMode || set.Path != "/" {
		t.Fatalf("%v sets %+v (%v)", a.header, set, err)
	}
	kept := set.Name + "=" + set.Value
	if me := admin.must(t, "GET", "/v1/me", nil, "Cookie", kept); me["id"] != user.id {
		t.Errorf("with the cookie: %v", me)
	}
	gone := thief.ask(t, "GET", "/v1/me", nil, "Cookie", kept)
	gone.is(t, 403, "impersonation-ended")
	if cleared, err := http.ParseSetCookie(gone.header.Get("Set-Cookie")); err != nil || cleared.MaxAge >= 0 {
		t.Errorf("%v keeps a cookie that is worth nothing (%v)", gone.header, err)
	}
	person{}.ask(t, "GET", "/v1/me", nil, "Cookie", kept).is(t, 401, "unauthenticated")

	// It can be ended from within, also if the impersonated user has no permissions.
	a = admin.ask(t, "POST", "/v1/admin/impersonate/stop", nil, "Cookie", kept)
	a.is(t, 204, "")
	if !strings.Contains(a.header.Get("Set-Cookie"), "Max-Age=0") {
		t.Errorf("%v keeps the cookie", a.header)
	}
	for node := range 3 {
		admin.at(t, node, "GET", "/v1/me", nil, "Cookie", kept).is(t, 403, "impersonation-ended")
	}

	// It ends with the session in which it was started.
	id := admin.impersonate(t, user.id, "read")
	root().ask(t, "DELETE", "/v1/auth/sessions/"+tokens["session_id"].(string), nil).is(t, 204, "")
	for node := range 3 {
		admin.at(t, node, "GET", "/v1/me", nil, "Impersonation", id).is(t, 401, "session-revoked")
	}
	if shown := root().must(t, "GET", "/v1/admin/impersonations/"+id, nil); shown["active"] != false || shown["end_reason"] != "actor_revoked" || shown["ip"] == nil {
		t.Errorf("shown: %v", shown)
	}
}

// It expires at the time in the first response, and the audit trail records this.
func TestA1_04ImpersonationExpires(t *testing.T) {
	shareCluster(t)
	admin, _ := supporter(t)
	user := newcomer(t, "ann")
	begun := admin.must(t, "POST", "/v1/admin/impersonations", object{"user_id": user.id, "reason": "cannot see the invoices", "ttl_seconds": 1})
	id := begun["id"].(string)
	until(t, "the end of the impersonation", func(context.Context) bool {
		a := admin.ask(t, "GET", "/v1/me", nil, "Impersonation", id)
		return a.status == 403 && a.decode(t)["end_reason"] == "expired"
	})
	until(t, "the entry of that", func(context.Context) bool {
		entries := root().ask(t, "GET", "/v1/audit/entries?action=admin.impersonation.stopped&target_id="+id, nil).items(t)
		return len(entries) == 1 && entries[0]["metadata"].(object)["reason"] == "expired"
	})
	shown := root().must(t, "GET", "/v1/admin/impersonations/"+id, nil)
	if shown["ended_at"] != begun["expires_at"] || shown["ended_by"] != "system" {
		t.Errorf("shown: %v, begun: %v", shown, begun)
	}
}

// On the command line, an administrator acts as a user for one command, or for a whole shell
// session.
func TestA1_04ImpersonationFromTheCommandLine(t *testing.T) {
	program, alice := filepath.Join(dir, "weir"), user(t, "alice")
	run := func(node, status int, says, line string) string {
		t.Helper()
		out, got := shell(t, node, program, strings.Fields(line)...)
		if got != status || !strings.Contains(out, says) {
			t.Errorf("weir %s: status %d, want %d and %q\n%s", line, got, status, says, out)
		}
		return out
	}
	run(0, 2, "reason", "impersonation start --user-id "+alice.id)
	var begun struct{ ID string }
	if err := json.Unmarshal([]byte(run(0, 0, alice.id, "impersonation start --user-id "+alice.id+" --reason forgot-her-invoices -o json")), &begun); err != nil {
		t.Fatal(err)
	}
	run(1, 0, alice.id, "principal me -o json --impersonation "+begun.ID)
	run(1, 0, `"root"`, "principal me -o json")
	t.Setenv("WEIR_IMPERSONATION", begun.ID)
	run(2, 0, alice.id, "principal me -o json")
	run(2, 4, "permission-denied", "object create --type note --data {}")
	run(2, 0, begun.ID, "impersonation list -o json")
	run(0, 0, "", "impersonation stop")
	run(1, 4, "impersonation-ended", "principal me")
}
