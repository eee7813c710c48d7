//go:build e2e

package acceptance_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/tests/authenticator"
)

// site is the domain of the security keys, page the origin of the page that uses them.
const site, page = "example.com", "https://app.example.com"

// openSite configures the nodes for the site.
func openSite() error {
	return errors.Join(os.Setenv("WEIR_WEBAUTHN_RP_ID", site), os.Setenv("WEIR_WEBAUTHN_ORIGINS", page))
}

// enroll adds a security key, starting on one node and finishing on the next.
func (p person) enroll(t *testing.T, key *authenticator.Authenticator, in object) (codes []any) {
	t.Helper()
	made := p.ask(t, "POST", "/v1/auth/mfa/webauthn", in)
	made.is(t, 201, "")
	options, path := made.good(t)["options"].(object), "/v1/auth/mfa/"+made.good(t)["id"].(string)+"/confirm"
	challenge, user := options["challenge"].(string), options["user"].(object)["id"].(string)
	if options["rp"].(object)["id"] != site || options["authenticatorSelection"].(object)["userVerification"] != "required" {
		t.Errorf("the options are %v", options)
	}
	elsewhere := *key
	elsewhere.Origin = "https://app.example.com.evil.org"
	a := p.ask(t, "POST", path, object{"credential": elsewhere.Make(challenge, user)})
	a.is(t, 401, "mfa-invalid")
	if a.decode(t)["reason"] != "origin" {
		t.Errorf("on another page: %v", a)
	}
	codes, _ = p.must(t, "POST", path, object{"credential": key.Make(challenge, user)})["recovery_codes"].([]any)
	p.ask(t, "POST", path, object{"credential": key.Make(challenge, user)}).is(t, 404, "not-found")
	return codes
}

// once sends the same login to all nodes concurrently, of which exactly one must succeed. It
// returns the tokens.
func once(t *testing.T, path string, body object, status int, code string) (tokens object) {
	t.Helper()
	var passed atomic.Pointer[answer]
	var all sync.WaitGroup
	for node := range 3 {
		all.Go(func() {
			a, err := send(t.Context(), node, "", "POST", path, body, nil)
			switch {
			case err != nil:
				t.Error(err)
			case a.status != http.StatusOK:
				a.is(t, status, code)
			case !passed.CompareAndSwap(nil, &a):
				t.Errorf("%s let somebody in twice", path)
			}
		})
	}
	all.Wait()
	if passed.Load() == nil {
		t.Fatalf("%s let nobody in", path)
	}
	return passed.Load().good(t)
}

// Add a security key and log in with it, each step on another node. A signature is valid for
// one login, and a copy of it for none.
func TestA1_07SecurityKey(t *testing.T) {
	shareCluster(t)
	nobody, email, key := person{}, someone(t), authenticator.New(site, page)
	ann, _ := login(t, email, goodPassword)
	program := root().must(t, "POST", "/v1/principals/"+ann.id+"/keys", object{"name": "program"})["token"].(string)
	person{token: program}.ask(t, "POST", "/v1/auth/mfa/webauthn", object{}).is(t, 401, "step-up-required")
	if codes := ann.enroll(t, key, object{"name": "stick"}); len(codes) != 10 {
		t.Errorf("the recovery codes are %v", codes)
	}
	challenge := func() (path string, sign string) {
		t.Helper()
		c := nobody.must(t, "POST", "/v1/auth/login", object{"identifier": email, "password": goodPassword})
		if c["result"] != "mfa_required" || c["access_token"] != nil || fmt.Sprint(c["methods"]) != "[webauthn recovery]" {
			t.Fatalf("logged in: %v", c)
		}
		return "/v1/auth/mfa/challenges/" + c["challenge_id"].(string) + "/verify", c["options"].(object)["challenge"].(string)
	}
	shown := func(assertion json.RawMessage) object { return object{"type": "webauthn", "assertion": assertion} }
	path, sign := challenge()
	nobody.ask(t, "POST", path, object{"type": "webauthn"}).is(t, 422, "validation-failed")
	careless := *key
	careless.Careless = true
	if a := nobody.ask(t, "POST", path, shown(careless.Sign(sign))); a.decode(t)["reason"] != "verification" || num(a.decode(t)["attempts_left"]) != 4 {
		t.Errorf("with nobody there: %v", a)
	}
	twin := *key
	tokens := once(t, path, shown(key.Sign(sign)), 401, "unauthenticated")
	fresh := person{token: tokens["access_token"].(string)}
	fresh.must(t, "POST", "/v1/auth/mfa/recovery", nil) // which takes a factor that was just shown

	path, sign = challenge()
	if a := nobody.ask(t, "POST", path, shown(twin.Sign(sign))); a.decode(t)["reason"] != "copied" {
		t.Errorf("a copy that signed less often: %v", a)
	}
	nobody.ask(t, "POST", path, shown(key.Sign(sign))).is(t, 401, "mfa-invalid")
	if m := fresh.must(t, "GET", "/v1/auth/mfa", nil)["methods"].([]any)[0].(object); m["status"] != "suspended" || m["name"] != "stick" {
		t.Errorf("afterwards the key is %v", m)
	}
	if alerts := root().ask(t, "GET", "/v1/audit/entries?action=alert&target_id="+ann.id, nil).items(t); len(alerts) != 1 {
		t.Errorf("the trail has the alerts %v", alerts)
	}
}

// A passkey logs in its user without a password or another factor, once per challenge.
func TestA1_07Passkey(t *testing.T) {
	shareCluster(t)
	nobody, email, key := person{}, someone(t), authenticator.New(site, page)
	ann, _ := login(t, email, goodPassword)
	ann.enroll(t, key, object{"name": "telephone", "passkey": true})
	ask := func() string {
		t.Helper()
		return nobody.must(t, "POST", "/v1/auth/passkey/start", nil)["options"].(object)["challenge"].(string)
	}
	tokens := once(t, "/v1/auth/passkey/finish", object{"assertion": key.Sign(ask()), "device": "telephone"}, 400, "invalid-token")
	fresh := person{token: tokens["access_token"].(string)}
	fresh.everywhere(t, "GET", "/v1/auth/me", nil, 200, "")
	if me := fresh.must(t, "GET", "/v1/auth/me", nil); me["id"] != ann.id || me["mfa"] != true {
		t.Errorf("the passkey of %s lets in %v", ann.id, me)
	}
	nobody.everywhere(t, "POST", "/v1/auth/passkey/finish", object{"assertion": key.Sign("AAAA")}, 400, "invalid-token")
	nobody.ask(t, "POST", "/v1/auth/passkey/finish", object{"assertion": object{"id": 1}}).is(t, 422, "validation-failed")
	stranger := authenticator.New(site, page)
	if a := nobody.ask(t, "POST", "/v1/auth/passkey/finish", object{"assertion": stranger.Sign(ask())}); a.decode(t)["reason"] != "unknown" {
		t.Errorf("the key of nobody: %v", a)
	}
	list := fresh.must(t, "GET", "/v1/auth/mfa", nil)["methods"].([]any)
	fresh.ask(t, "DELETE", "/v1/auth/mfa/"+list[0].(object)["id"].(string), nil).is(t, 204, "")
	nobody.ask(t, "POST", "/v1/auth/passkey/finish", object{"assertion": key.Sign(ask())}).is(t, 401, "unauthenticated")
}
