//go:build e2e

package acceptance_test

import (
	"bytes"
	"context"
	"crypto/sha1"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

const goodPassword = "Correct-Horse-7"

// stolenPassword meets all rules, but is in the list of leaked passwords.
const stolenPassword = "Stolen-Horse-7"

// steal writes the list of leaked passwords for the nodes: sorted hashes, each with its number
// of occurrences.
func steal(path string) error {
	var lines []string
	for i := range 100 {
		lines = append(lines, fmt.Sprintf("%X:%d\r\n", sha1.Sum([]byte(fmt.Sprint("Password ", i))), i+1))
	}
	lines = append(lines, fmt.Sprintf("%X:1\r\n", sha1.Sum([]byte(stolenPassword))))
	slices.Sort(lines)
	return errors.Join(os.WriteFile(path, []byte(strings.Join(lines, "")), 0o600), os.Setenv("WEIR_BREACH_FILE", path))
}

// someone registers a user, verifies the e-mail address and returns it. Each call goes to
// another node.
func someone(t *testing.T) (email string) {
	t.Helper()
	email = address()
	person{}.ask(t, "POST", "/v1/auth/register", object{"email": email, "password": goodPassword, "display_name": "Ann"}).is(t, 202, "")
	_, token := post.await(t, email, 1)
	person{}.ask(t, "POST", "/v1/auth/verify", object{"token": token}).is(t, 200, "")
	return email
}

// login creates a session.
func login(t *testing.T, email, password string) (person, object) {
	t.Helper()
	tokens := person{}.must(t, "POST", "/v1/auth/login", object{"identifier": email, "password": password, "device": "laptop"})
	p := person{token: tokens["access_token"].(string)}
	p.id = p.must(t, "GET", "/v1/auth/me", nil)["id"].(string)
	return p, tokens
}

// Register on one node, verify on the next, log in on the third: then every node knows the
// user.
func TestA1_01RegisterVerifyLoginMe(t *testing.T) {
	shareCluster(t)
	nobody, email := person{}, address()
	body := object{"email": email, "password": goodPassword, "display_name": "Ann"}
	first := nobody.at(t, 0, "POST", "/v1/auth/register", body)
	first.is(t, 202, "")
	if first.decode(t)["status"] != "verification_pending" || len(first.decode(t)) != 1 {
		t.Error(first)
	}
	in := object{"identifier": " " + strings.ToUpper(email), "password": goodPassword}
	nobody.at(t, 1, "POST", "/v1/auth/login", in).is(t, 403, "verification-required")
	nobody.at(t, 1, "POST", "/v1/auth/login", object{"identifier": email, "password": goodPassword + " "}).is(t, 401, "unauthenticated")
	l, token := post.await(t, email, 1)
	if l.subject != "Verify your address" || token == "" {
		t.Errorf("the letter is %+v", l)
	}
	for _, wrong := range []string{"x", token[1:] + "A", strings.Repeat("A", 86)} {
		nobody.ask(t, "POST", "/v1/auth/verify", object{"token": wrong}).is(t, 400, "invalid-token")
	}
	if a := nobody.at(t, 1, "POST", "/v1/auth/verify", object{"token": token}); a.good(t)["verified"] != true {
		t.Error(a)
	}
	nobody.everywhere(t, "POST", "/v1/auth/verify", object{"token": token}, 400, "invalid-token")

	form := url.Values{"identifier": {email}, "password": {goodPassword}}.Encode()
	nobody.at(t, 2, "POST", "/v1/auth/login", form, "Content-Type", "application/x-www-form-urlencoded").is(t, 200, "")
	nobody.at(t, 2, "POST", "/v1/auth/register", form, "Content-Type", "application/x-www-form-urlencoded").is(t, 415, "unsupported-media-type")
	tokens := nobody.at(t, 2, "POST", "/v1/auth/login", in).good(t)
	if tokens["token_type"] != "Bearer" || tokens["expires_in"] == nil || tokens["refresh_token"] == nil || !strings.HasPrefix(tokens["session_id"].(string), "ses_") {
		t.Errorf("logged in: %v", tokens)
	}
	ann := person{token: tokens["access_token"].(string)}
	for node := range 3 {
		me := ann.at(t, node, "GET", "/v1/auth/me", nil).good(t)
		if me["email"] != email || me["verified"] != true || me["display_name"] != "Ann" || len(me["tenants"].([]any)) != 0 || me["roles"].([]any)[0] != "user" {
			t.Errorf("node %d: %v", node, me)
		}
	}
	nobody.everywhere(t, "GET", "/v1/auth/me", nil, 401, "unauthenticated")
	person{token: ann.token + "x"}.everywhere(t, "GET", "/v1/auth/me", nil, 401, "api-key-invalid")
	if me := ann.must(t, "PATCH", "/v1/auth/me", object{"display_name": "Ann B."}); me["display_name"] != "Ann B." {
		t.Errorf("changed: %v", me)
	}

	// A second registration of the address reveals nothing, but its owner is informed.
	again := nobody.ask(t, "POST", "/v1/auth/register", body)
	again.is(t, 202, "")
	if !bytes.Equal(again.body, first.body) {
		t.Errorf("registered twice: %s, then %s", first.body, again.body)
	}
	if l, token := post.await(t, email, 2); l.subject != "You have an account" || token != "" {
		t.Errorf("the second letter is %+v", l)
	}

	// A suspended user learns of the suspension only with the correct password.
	root().must(t, "POST", "/v1/principals/"+ann.must(t, "GET", "/v1/me", nil)["id"].(string)+"/suspend", nil)
	ann.everywhere(t, "GET", "/v1/auth/me", nil, 401, "session-revoked")
	nobody.ask(t, "POST", "/v1/auth/login", in).is(t, 401, "account-disabled")
	nobody.ask(t, "POST", "/v1/auth/login", object{"identifier": email, "password": "x"}).is(t, 401, "unauthenticated")
}

// The leader crashes during a registration. After a retry with the same idempotency key, there
// is one user and one e-mail.
func TestA1_01RegisterOutlivesTheLeader(t *testing.T) {
	if ranInChild(t) {
		return
	}
	email, key := address(), random()
	body := object{"email": email, "password": goodPassword}
	victim := awaitLeader(t)
	var sent sync.WaitGroup
	sent.Go(func() {
		// The call may succeed or fail.
		_, _ = send(t.Context(), (victim+1)%3, "", "POST", "/v1/auth/register", body, header{"Idempotency-Key", key})
	})
	if err := cluster.Kill(victim); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := cluster.Start(victim); err != nil {
			t.Fatal(err)
		}
		if err := cluster.Ready(t.Context(), victim); err != nil {
			t.Fatal(err)
		}
	}()
	sent.Wait()
	until(t, "an answer of the others", func(ctx context.Context) bool {
		a, err := send(ctx, (victim+2)%3, "", "POST", "/v1/auth/register", body, header{"Idempotency-Key", key})
		return err == nil && a.status == http.StatusAccepted
	})
	_, token := post.await(t, email, 1)
	other := (victim + 1) % 3
	person{}.at(t, other, "POST", "/v1/auth/verify", object{"token": token}).is(t, 200, "")
	person{}.at(t, other, "POST", "/v1/auth/login", object{"identifier": email, "password": goodPassword}).is(t, 200, "")
	if all := post.to(email); len(all) != 1 {
		t.Errorf("%d letters were sent: %+v", len(all), all)
	}
}

// A user who registers with an invitation becomes a member when the address is verified.
func TestA1_01RegisterWithAnInvitation(t *testing.T) {
	shareCluster(t)
	c, nobody := newCompany(t), person{}
	email := address()
	i, token := c.owner.invite(t, c, object{"identifier": email})
	body := object{"email": email, "password": goodPassword, "display_name": "Ann", "invitation": i["id"], "invitation_token": token}
	for name, row := range map[string]struct {
		member string
		value  any
		status int
		code   string
	}{
		"a wrong token":   {"invitation_token", token + "x", 403, "permission-denied"},
		"no token":        {"invitation_token", nil, 403, "permission-denied"},
		"another address": {"email", address(), 409, "identifier-mismatch"},
		"a weak password": {"password", "x", 422, "password-policy"},
	} {
		wrong := maps.Clone(body)
		wrong[row.member] = row.value
		if row.value == nil {
			delete(wrong, row.member)
		}
		t.Run(name, func(t *testing.T) {
			nobody.ask(t, "POST", "/v1/auth/register", wrong).is(t, row.status, row.code)
		})
	}
	a := nobody.ask(t, "POST", "/v1/auth/register", body)
	a.is(t, 202, "")
	if a.decode(t)["status"] != "verification_pending" {
		t.Error(a)
	}
	_, letter := post.await(t, email, 1)
	nobody.must(t, "POST", "/v1/auth/verify", object{"token": letter})
	ann, _ := login(t, email, goodPassword)
	me := ann.must(t, "GET", "/v1/auth/me", nil)
	if tenants := me["tenants"].([]any); len(tenants) != 1 || tenants[0].(object)["id"] != c.id || tenants[0].(object)["role"] != "member" {
		t.Errorf("a member of %v", tenants)
	}
	nobody.everywhere(t, "POST", "/v1/auth/register", body, 409, "invitation-not-pending")
}

func TestA1_02PasswordPolicy(t *testing.T) {
	shareCluster(t)
	nobody, name := person{}, "mallory."+random()[:4]
	email := name + "@example.com"
	for _, row := range []struct {
		password string
		reasons  string
	}{
		{"password", "min_length missing_upper missing_digit missing_symbol common_password"},
		{"Password123!", "common_password"},
		{stolenPassword, "breached_password"},
		{strings.ToUpper(name) + "-is-7", "contains_identifier"},
		{strings.Repeat("aB3-", 257), "too_long"},
	} {
		a := nobody.ask(t, "POST", "/v1/auth/register", object{"email": email, "password": row.password})
		a.is(t, 422, "password-policy")
		var reasons []string
		for _, r := range a.decode(t)["reasons"].([]any) {
			reasons = append(reasons, r.(string))
		}
		if got := strings.Join(reasons, " "); got != row.reasons {
			t.Errorf("%.20s: %s, want %s", row.password, got, row.reasons)
		}
	}
	// Spaces and letters of any script count as symbols, but not a common word.
	nobody.ask(t, "POST", "/v1/auth/register", object{"email": address(), "password": "7 administrators Übten"}).is(t, 202, "")

	mail := someone(t)
	ann, _ := login(t, mail, goodPassword)
	change := object{"current_password": goodPassword, "new_password": "short"}
	ann.ask(t, "POST", "/v1/auth/password/change", change).is(t, 422, "password-policy")
	nobody.ask(t, "POST", "/v1/auth/password/forgot", object{"email": mail}).is(t, 202, "")
	_, token := post.await(t, mail, 2)
	nobody.ask(t, "POST", "/v1/auth/password/reset", object{"token": token, "password": "short"}).is(t, 422, "password-policy")
	nobody.ask(t, "POST", "/v1/auth/password/reset", object{"token": token, "password": "Battery-Staple-8"}).is(t, 200, "")
	nobody.everywhere(t, "POST", "/v1/auth/password/reset", object{"token": token, "password": "Battery-Staple-9"}, 400, "invalid-token")
	ann.everywhere(t, "GET", "/v1/me", nil, 401, "session-revoked")
	nobody.ask(t, "POST", "/v1/auth/login", object{"identifier": mail, "password": goodPassword}).is(t, 401, "unauthenticated")
	login(t, mail, "Battery-Staple-8")
}

// After five wrong passwords on any nodes, all nodes reject the correct one.
func TestA1_03Lockout(t *testing.T) {
	nobody := person{}
	known := someone(t)
	for _, email := range []string{known, address()} {
		in := object{"identifier": email, "password": "wrong"}
		for range 5 {
			nobody.ask(t, "POST", "/v1/auth/login", in).is(t, 401, "unauthenticated")
		}
		for node := range 3 {
			a := nobody.at(t, node, "POST", "/v1/auth/login", object{"identifier": email, "password": goodPassword})
			a.is(t, 429, "account-locked")
			if after := a.header.Get("Retry-After"); after == "" || after == "0" || a.decode(t)["retry_after"] == nil {
				t.Errorf("%v: Retry-After is %q", a, after)
			}
		}
	}
	users := root().ask(t, "GET", "/v1/users?limit=200", nil).items(t)
	id := users[len(users)-1]["id"].(string)
	nobody.everywhere(t, "POST", "/v1/admin/users/"+id+"/unlock", nil, 401, "unauthenticated")
	newcomer(t, "bob").ask(t, "POST", "/v1/admin/users/"+id+"/unlock", nil).is(t, 403, "permission-denied")
	root().ask(t, "POST", "/v1/admin/users/"+id+"/unlock", nil).is(t, 204, "")
	login(t, known, goodPassword)
}

// A session is used on every node and revoked on one. No call that starts after the response
// succeeds on any node.
func TestA1_05NothingSucceedsBehindTheEnd(t *testing.T) {
	shareCluster(t)
	email := someone(t)
	for round := range 3 {
		who, tokens := login(t, email, goodPassword)
		var ended atomic.Bool
		var users sync.WaitGroup
		for node := range 3 {
			users.Go(func() {
				for {
					behind := ended.Load()
					a, err := send(t.Context(), node, who.token, "GET", "/v1/me", nil, nil)
					switch {
					case err != nil:
						t.Error(err)
						return
					case a.status == http.StatusOK && behind:
						t.Errorf("node %d lets somebody in whose session had ended", node)
						return
					case a.status != http.StatusOK:
						a.is(t, 401, "session-revoked")
						return
					}
				}
			})
		}
		other, _ := login(t, email, goodPassword)
		other.at(t, round, "DELETE", "/v1/auth/sessions/"+tokens["session_id"].(string), nil).is(t, 204, "")
		ended.Store(true)
		users.Wait()
	}
}

// Everything that ends a session ends it on all nodes, from the response on.
func TestA1_05SessionListAndRevoke(t *testing.T) {
	shareCluster(t)
	nobody, email := person{}, someone(t)
	here, tokens := login(t, email, goodPassword)
	there, other := login(t, email, goodPassword)
	all := here.ask(t, "GET", "/v1/auth/sessions", nil).items(t)
	if len(all) != 2 {
		t.Fatalf("the sessions are %v", all)
	}
	for _, s := range all {
		if s["current"] != (s["id"] == tokens["session_id"]) || s["device"] != "laptop" || s["auth_method"] != "password" || s["expires_at"] == nil || s["revoked_at"] != nil {
			t.Errorf("shown as %v", s)
		}
	}
	path := "/v1/auth/sessions/" + other["session_id"].(string)
	newcomer(t, "bob").ask(t, "DELETE", path, nil).is(t, 404, "not-found")
	here.ask(t, "DELETE", path, nil).is(t, 204, "")
	there.everywhere(t, "GET", "/v1/auth/me", nil, 401, "session-revoked")
	there.everywhere(t, "POST", "/v1/objects", object{"type": "note", "data": object{}}, 401, "session-revoked")
	nobody.everywhere(t, "POST", "/v1/auth/refresh", object{"refresh_token": other["refresh_token"]}, 401, "session-revoked")
	here.ask(t, "DELETE", path, nil).is(t, 204, "")

	// A refresh invalidates the previous tokens. Reusing one ends the session.
	key := random()
	next := nobody.must(t, "POST", "/v1/auth/refresh", object{"refresh_token": tokens["refresh_token"]}, "Idempotency-Key", key)
	if same := nobody.must(t, "POST", "/v1/auth/refresh", object{"refresh_token": tokens["refresh_token"]}, "Idempotency-Key", key); same["access_token"] != next["access_token"] {
		t.Error("the same call gives other tokens")
	}
	here.everywhere(t, "GET", "/v1/auth/me", nil, 401, "api-key-invalid")
	here.token = next["access_token"].(string)
	here.must(t, "GET", "/v1/auth/me", nil)
	nobody.ask(t, "POST", "/v1/auth/refresh", object{"refresh_token": tokens["refresh_token"]}).is(t, 401, "session-revoked")
	here.everywhere(t, "GET", "/v1/auth/me", nil, 401, "session-revoked")
	nobody.ask(t, "POST", "/v1/auth/refresh", object{"refresh_token": next["refresh_token"]}).is(t, 401, "session-revoked")

	// Changing the password ends all other sessions, and so does the call for it.
	for _, end := range []func(p person){
		func(p person) {
			p.must(t, "POST", "/v1/auth/password/change", object{"current_password": goodPassword, "new_password": "Battery-Staple-8"})
		},
		func(p person) {
			if out := p.must(t, "DELETE", "/v1/auth/sessions?except=current", nil); out["revoked"].(interface{ String() string }).String() != "1" {
				t.Errorf("ended %v", out)
			}
		},
	} {
		password := goodPassword
		if a := nobody.ask(t, "POST", "/v1/auth/login", object{"identifier": email, "password": password}); a.status != 200 {
			password = "Battery-Staple-8"
		} else {
			person{token: a.decode(t)["access_token"].(string)}.ask(t, "POST", "/v1/auth/logout", nil).is(t, 204, "")
		}
		one, _ := login(t, email, password)
		two, _ := login(t, email, password)
		end(one)
		one.must(t, "GET", "/v1/auth/me", nil)
		two.everywhere(t, "GET", "/v1/auth/me", nil, 401, "session-revoked")
		one.ask(t, "POST", "/v1/auth/logout", nil).is(t, 204, "")
		one.everywhere(t, "GET", "/v1/auth/me", nil, 401, "session-revoked")
	}
}

// Users who close their account lose access everywhere immediately, also with API keys, until
// an administrator reopens it.
func TestA1_05DisableOneself(t *testing.T) {
	shareCluster(t)
	email := someone(t)
	me, _ := login(t, email, goodPassword)
	key := person{id: me.id, token: me.must(t, "POST", "/v1/auth/api-keys", object{"name": "k", "scopes": []string{"auth.me", "user.disable"}})["key"].(string)}
	key.ask(t, "POST", "/v1/auth/account/disable", object{}).is(t, 401, "step-up-required")
	me.ask(t, "POST", "/v1/auth/account/disable", object{"reason": "a new job"}).is(t, 204, "")
	me.everywhere(t, "GET", "/v1/auth/me", nil, 401, "session-revoked")
	key.everywhere(t, "GET", "/v1/auth/me", nil, 401, "api-key-invalid")
	person{}.ask(t, "POST", "/v1/auth/login", object{"identifier": email, "password": goodPassword}).is(t, 401, "account-disabled")
	root().must(t, "POST", "/v1/admin/users/"+me.id+"/restore", nil)
	login(t, email, goodPassword)
}
