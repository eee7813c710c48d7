//go:build e2e

package acceptance_test

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// app returns the code of an authenticator app, some time steps from now (RFC 6238).
func app(t *testing.T, seed string, steps int64) string {
	t.Helper()
	secret, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(seed)
	if err != nil {
		t.Fatal(err)
	}
	h := hmac.New(sha1.New, secret)
	h.Write(binary.BigEndian.AppendUint64(nil, uint64(time.Now().Unix()/30+steps)))
	sum := h.Sum(nil)
	return fmt.Sprintf("%06d", binary.BigEndian.Uint32(sum[sum[19]&15:])&0x7FFFFFFF%1_000_000)
}

// Add an authenticator app and log in with it. Each code is valid for one login, also if it is
// sent to all nodes at once.
func TestA1_07SecondFactor(t *testing.T) {
	shareCluster(t)
	nobody, email := person{}, someone(t)
	ann, _ := login(t, email, goodPassword)
	in := object{"identifier": email, "password": goodPassword}
	key := root().must(t, "POST", "/v1/principals/"+ann.id+"/keys", object{"name": "program"})["token"].(string)
	person{token: key}.ask(t, "POST", "/v1/auth/mfa/totp", nil).is(t, 401, "step-up-required")
	made := ann.ask(t, "POST", "/v1/auth/mfa/totp", nil)
	made.is(t, 201, "")
	seed, path := made.good(t)["secret"].(string), "/v1/auth/mfa/"+made.good(t)["id"].(string)
	if uri := made.good(t)["otpauth_uri"].(string); !strings.HasPrefix(uri, "otpauth://totp/Weir:") || !strings.Contains(uri, "secret="+seed) {
		t.Errorf("the URI is %s", uri)
	}
	nobody.ask(t, "POST", "/v1/auth/login", in).is(t, 200, "") // nothing is asked for before it was confirmed
	ann.ask(t, "POST", path+"/confirm", object{"code": "x"}).is(t, 401, "mfa-invalid")
	codes := ann.must(t, "POST", path+"/confirm", object{"code": app(t, seed, -1)})["recovery_codes"].([]any)
	if len(codes) != 10 || len(codes[0].(string)) != 14 {
		t.Errorf("the recovery codes are %v", codes)
	}
	if me := ann.must(t, "GET", "/v1/auth/me", nil); me["mfa"] != true {
		t.Errorf("with a factor: %v", me)
	}

	challenge := func() string {
		t.Helper()
		c := nobody.must(t, "POST", "/v1/auth/login", in)
		if c["result"] != "mfa_required" || c["access_token"] != nil || c["refresh_token"] != nil || len(c["methods"].([]any)) != 2 {
			t.Fatalf("logged in: %v", c)
		}
		return "/v1/auth/mfa/challenges/" + c["challenge_id"].(string) + "/verify"
	}
	var passed atomic.Int64
	var all sync.WaitGroup
	code := app(t, seed, 1)
	for node := range 3 {
		at := challenge()
		all.Go(func() {
			a, err := send(t.Context(), node, "", "POST", at, object{"type": "totp", "code": code}, nil)
			switch {
			case err != nil:
				t.Error(err)
			case a.status == http.StatusOK:
				passed.Add(1)
			default:
				a.is(t, 401, "mfa-invalid")
			}
		})
	}
	all.Wait()
	if n := passed.Load(); n != 1 {
		t.Errorf("one code let %d in", n)
	}
	at := challenge()
	tokens := nobody.must(t, "POST", at, object{"type": "recovery", "code": strings.ToLower(codes[0].(string))})
	nobody.ask(t, "POST", challenge(), object{"type": "recovery", "code": codes[0]}).is(t, 401, "mfa-invalid")
	nobody.everywhere(t, "POST", at, object{"type": "recovery", "code": codes[1]}, 401, "unauthenticated")

	// Five wrong codes end the login and lock the account.
	at = challenge()
	for left := 4; left >= 0; left-- {
		a := nobody.ask(t, "POST", at, object{"type": "totp", "code": "x"})
		a.is(t, 401, "mfa-invalid")
		if num(a.decode(t)["attempts_left"]) != int64(left) {
			t.Errorf("%v; want %d left", a, left)
		}
	}
	nobody.ask(t, "POST", at, object{"type": "recovery", "code": codes[1]}).is(t, 401, "unauthenticated")
	nobody.ask(t, "POST", "/v1/auth/login", in).is(t, 429, "account-locked")

	fresh := person{token: tokens["access_token"].(string)}
	if next := fresh.must(t, "POST", "/v1/auth/mfa/recovery", nil)["recovery_codes"].([]any); len(next) != 10 {
		t.Errorf("new codes: %v", next)
	}
	fresh.ask(t, "DELETE", path, nil).is(t, 204, "")
	ann.everywhere(t, "GET", "/v1/auth/me", nil, 401, "session-revoked")
	if me := fresh.must(t, "GET", "/v1/auth/me", nil); me["mfa"] != false {
		t.Errorf("without a factor: %v", me)
	}
}

// An API key has the permissions of its permission scopes and its owner, until it is revoked.
func TestA1_06APIKeys(t *testing.T) {
	shareCluster(t)
	ann, _ := login(t, someone(t), goodPassword)
	note := ann.note(t, object{})
	made := ann.ask(t, "POST", "/v1/auth/api-keys", object{"name": "backup", "scopes": []string{"object.read"}, "ttl_hours": 24})
	made.is(t, 201, "")
	token, prefix := made.good(t)["key"].(string), made.good(t)["key_prefix"].(string)
	if !strings.HasPrefix(token, prefix) || len(prefix) < 8 || made.good(t)["expires_at"] == nil {
		t.Errorf("made %v", made)
	}
	program := person{token: token}
	program.everywhere(t, "GET", "/v1/objects/"+note, nil, 200, "")
	program.everywhere(t, "DELETE", "/v1/objects/"+note, nil, 403, "insufficient-scope")
	person{}.ask(t, "GET", "/v1/objects/"+note, nil, "X-API-Key", token).is(t, 200, "")
	program.ask(t, "GET", "/v1/objects/"+note, nil, "X-API-Key", token).is(t, 400, "ambiguous-credentials")
	if all := ann.ask(t, "GET", "/v1/auth/api-keys", nil).items(t); len(all) != 1 || all[0]["key"] != nil || all[0]["key_prefix"] != prefix || all[0]["status"] != "active" {
		t.Errorf("listed: %v", all)
	}
	none := ann.must(t, "POST", "/v1/auth/api-keys", object{"name": "none", "scopes": []string{}})
	person{token: none["key"].(string)}.ask(t, "GET", "/v1/me", nil).is(t, 403, "insufficient-scope")
	for _, hours := range []int{0, -1, 8761} {
		ann.ask(t, "POST", "/v1/auth/api-keys", object{"name": "x", "scopes": []string{}, "ttl_hours": hours}).is(t, 422, "validation-failed")
	}
	ann.ask(t, "POST", "/v1/auth/api-keys", object{"name": "x", "scopes": []string{}, "owner": "root"}).is(t, 403, "permission-denied")
	path := "/v1/auth/api-keys/" + made.good(t)["id"].(string)
	next := person{token: ann.must(t, "POST", path+"/rotate", object{})["token"].(string)}
	program.everywhere(t, "GET", "/v1/objects/"+note, nil, 401, "api-key-invalid")
	program = next
	program.everywhere(t, "GET", "/v1/objects/"+note, nil, 200, "")
	newcomer(t, "bob").ask(t, "POST", path+"/revoke", nil).is(t, 404, "not-found")
	known := func(as person) (active, mine bool) {
		a := as.must(t, "POST", "/v1/auth/api-keys/introspect", object{"token": program.token})
		return a["active"] == true, a["api_key"] != nil
	}
	if active, mine := known(ann); !active || !mine {
		t.Error("the owner does not recognize the key")
	}
	if active, mine := known(newcomer(t, "eve")); active || mine {
		t.Error("somebody else is told of the key")
	}
	ann.ask(t, "DELETE", path, nil).is(t, 409, "precondition-failed")
	program.must(t, "GET", "/v1/objects/"+note, nil)
	ann.ask(t, "POST", path+"/revoke", nil).is(t, 204, "")
	program.everywhere(t, "GET", "/v1/objects/"+note, nil, 401, "api-key-invalid")
	if active, mine := known(ann); active || !mine {
		t.Error("the owner does not recognize the key that was revoked")
	}
	ann.ask(t, "DELETE", path, nil).is(t, 204, "")
	if all := ann.ask(t, "GET", "/v1/auth/api-keys", nil).items(t); len(all) != 1 {
		t.Errorf("an archived key is listed: %v", all)
	}
	if all := ann.ask(t, "GET", "/v1/auth/api-keys?include=archived", nil).items(t); len(all) != 2 {
		t.Errorf("an archived key is gone: %v", all)
	}
	spare := ann.must(t, "POST", "/v1/auth/api-keys", object{"name": "spare", "scopes": []string{}})
	ann.ask(t, "DELETE", "/v1/auth/api-keys/"+spare["id"].(string)+"?force=true", nil).is(t, 204, "")
	person{token: spare["key"].(string)}.everywhere(t, "GET", "/v1/me", nil, 401, "api-key-invalid")
	root().must(t, "POST", "/v1/principals/"+none["owner"].(string)+"/suspend", nil)
	person{token: none["key"].(string)}.everywhere(t, "GET", "/v1/me", nil, 401, "api-key-invalid")
}

// An organization requires multi-factor authentication. Users without a second factor can log
// in only to add one.
func TestA1_07RequiredFactor(t *testing.T) {
	shareCluster(t)
	c, email := newCompany(t), someone(t)
	ann, _ := login(t, email, goodPassword)
	i, _ := c.owner.invite(t, c, object{"identifier": email})
	ann.must(t, "POST", "/v1/invitations/"+i["id"].(string)+"/accept", object{"accepting_identifier": email})
	policy, in := "/v1/orgs/"+c.id+"/mfa/policy", object{"identifier": email, "password": goodPassword}
	ann.ask(t, "PUT", policy, object{"required": true}).is(t, 403, "permission-denied")
	from := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	c.owner.must(t, "PUT", policy, object{"required": true, "grace_until": from})
	if out := (person{}).must(t, "POST", "/v1/auth/login", in); out["access_token"] == nil || out["result"] != nil || !strings.HasPrefix(out["mfa_required_from"].(string), from[:19]) {
		t.Errorf("in the time of grace: %v", out)
	}
	c.owner.must(t, "PUT", policy, object{"required": true})
	out := person{}.must(t, "POST", "/v1/auth/login", in)
	if out["result"] != "mfa_enrollment_required" {
		t.Fatalf("afterwards: %v", out)
	}
	fresh := person{token: out["access_token"].(string)}
	fresh.everywhere(t, "GET", "/v1/objects", nil, 403, "insufficient-scope")
	made := fresh.must(t, "POST", "/v1/auth/mfa/totp", nil)
	fresh.must(t, "POST", "/v1/auth/mfa/"+made["id"].(string)+"/confirm", object{"code": app(t, made["secret"].(string), 0)})
	fresh.everywhere(t, "GET", "/v1/objects", nil, 200, "")
	if out := (person{}).must(t, "POST", "/v1/auth/login", in); out["result"] != "mfa_required" {
		t.Errorf("with a factor: %v", out)
	}
}
