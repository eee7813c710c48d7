//go:build e2e

package acceptance_test

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/client/webhook"
)

// TestSecretsStaySecret sends tokens in wrong places while the nodes log at the most verbose
// level. reader checks the responses for secrets, and the files of the nodes are checked at
// the end of the run.
func TestSecretsStaySecret(t *testing.T) {
	logs(t, "debug") // every request leaves a line
	defer logs(t, "info")
	alice := newcomer(t, "alice")
	made := root().must(t, "POST", "/v1/principals/"+alice.id+"/keys", object{"name": "planted"}, "Idempotency-Key", "idempotency-"+random())
	_, shared := application(t).shared(t, nil)
	for _, token := range []string{shared, shared + "x"} {
		person{}.ask(t, "POST", "/v1/shares/verify", object{"token": token})
		alice.ask(t, "POST", "/v1/shares/verify", object{"token": token})
	}
	_, session := login(t, someone(t), goodPassword)
	for _, token := range []string{alice.token, made["token"].(string), cluster.Root, session["refresh_token"].(string)} {
		root().ask(t, "GET", "/v1/objects?"+token+"=1", nil)
		root().ask(t, "GET", "/v1/objects/"+token, nil)
		root().ask(t, "POST", "/v1/objects", object{token: 1})
		root().ask(t, "POST", "/v1/principals", object{"id": token + " ", "kind": "user"})
		person{token: token + "x"}.ask(t, "GET", "/v1/me", nil)
		root().ask(t, "GET", "/v1/nothing/"+token, nil)
		root().ask(t, "GET", "/v1/me", nil, "X-Request-Id", token[:20]+" ")
		for _, line := range []string{"object get " + token, "key revoke " + token, "object create --type note --data " + token, "auth login --password " + token} {
			if out, status := shell(t, 0, filepath.Join(dir, "weir"), strings.Fields(line)...); status == 0 || out == "" {
				t.Errorf("weir %.14s… ended with %d: %s", line, status, out)
			}
		}
	}
	useWebhookSecrets(t, alice)
	useQuerySecrets(t, alice)
	useUsageMetadata(t, user(t, "owner"))
	root().must(t, "GET", "/v1/audit/verify", nil)
	traced.settled(t) // its spans are in a file too
}

// useWebhookSecrets uses the secrets and headers of a webhook and the secret of a source, and
// checks that no query returns them.
func useWebhookSecrets(t *testing.T, p person) {
	t.Helper()
	value := random()
	planted.add("header of a webhook", value)
	r := p.subscribe(t, object{"payload": "full", "event_types": []string{}, "headers": object{"X-Api-Key": value}}, func(_ context.Context, w http.ResponseWriter, m message) {
		if found := planted.in(m.body); len(found) > 0 || m.header.Get("X-Api-Key") != value {
			t.Errorf("%s lacks the header, or contains %v", m.Type, found)
		}
		if m.Type == "webhook.test" { // as error pages do
			http.Error(w, "unknown key "+value, http.StatusForbidden)
			return
		}
	})
	for _, headers := range []object{{"Webhook-Id": value}, {"X-Api-Key": value + "\nx"}, {"X-Api-Key": strings.Repeat(value, 40)}} {
		p.ask(t, "PATCH", r.route, object{"headers": headers}).is(t, 422, "validation-failed")
	}
	p.ask(t, "PATCH", r.route, object{"url": strings.Replace(sink.URL, "//", "//user:"+value+"@", 1)}).is(t, 422, "validation-failed")
	p.must(t, "PATCH", r.route, object{"headers": object{"X-Api-Key": value, "Authorization": "Bearer " + value}})
	p.must(t, "POST", r.route+"/secrets/rotate", object{}, "Idempotency-Key", "idempotency-"+random())

	source := p.must(t, "POST", "/v1/inbox-sources", object{"name": "shop", "scope_id": p.scope(t, ""), "scheme": "standard", "secret": r.secret})["id"].(string)
	signed, err := webhook.Sign([]string{r.secret}, "1", []byte("{}"), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	planted.add("inbound signature", signed.Get("Webhook-Signature"))
	var headers header
	for name := range signed {
		headers = append(headers, name, signed.Get(name))
	}
	person{}.ask(t, "POST", "/v1/inbox/"+source, `{"a":1}`, headers...).is(t, 401, "unauthenticated")
	p.listedAs(t, r.route, person{}.must(t, "POST", "/v1/inbox/"+source, "{}", headers...)["event_id"].(string), "delivered")
	p.listedAs(t, r.route, p.must(t, "POST", r.route+"/test", nil)["event_id"].(string), "dead")

	for _, path := range []string{"/v1/webhooks", r.route, r.route + "/deliveries", "/v1/inbox-sources/" + source, "/v1/events?actor_id=" + p.id, "/v1/audit/entries?actor_id=" + p.id} {
		if a := p.ask(t, "GET", path, nil); a.status != 200 || len(planted.in(a.body)) > 0 {
			t.Errorf("%v contains %v", a, planted.in(a.body))
		}
	}
}

// useQuerySecrets puts a secret into valid and invalid queries, whose reads are recorded before the response.
func useQuerySecrets(t *testing.T, p person) {
	t.Helper()
	word, kind := "w"+random(), "strict-"+random()
	root().must(t, "PUT", "/v1/audit/read-policies", object{"type": kind, "mode": "strict"})
	id := text(p.must(t, "POST", "/v1/objects", object{"type": kind, "data": object{"title": "found"}})["id"])
	for _, route := range []string{"/v1/objects", "/v1/objects/count", "/v1/objects/export"} {
		for _, c := range []struct {
			parameter, value string
			status           int
			code             string
		}{
			{"filter", "data.title != '" + word + "'", 200, ""},
			{"filter", "data." + word + " IS NULL", 200, ""},
			{"search", "found -" + word, 200, ""},
			{"filter", "data.title = " + word, 422, "validation-failed"},
			{"filter", word + " = 1", 422, "validation-failed"},
			{"search", word + "\xff", 400, "malformed-request"},
		} {
			_, parent := traced.begin()
			p.ask(t, "GET", route+query("type", kind, c.parameter, c.value), nil, "traceparent", parent).is(t, c.status, c.code)
		}
		person{token: p.token + "x"}.ask(t, "GET", route+query("search", word), nil).is(t, 401, "api-key-invalid")
	}
	planted.add("word of a query", word) // only now, because the problem for an invalid path repeats it to the caller
	if a := p.ask(t, "GET", "/v1/audit/entries?action=read&target_id="+id, nil); len(a.items(t)) == 0 || len(planted.in(a.body)) > 0 {
		t.Errorf("%v is empty, or contains %v", a, planted.in(a.body))
	}
	if a := p.ask(t, "GET", "/v1/audit/entries?limit=200&actor_id="+p.id, nil); a.status != 200 || len(planted.in(a.body)) > 0 {
		t.Errorf("%v contains %v", a, planted.in(a.body))
	}
}

// useUsageMetadata puts a secret into the metadata of a valid and an invalid usage event. Only usage.get returns it.
func useUsageMetadata(t *testing.T, p person) {
	t.Helper()
	value := random()
	planted.add("metadata of a usage event", value)
	id, _ := p.found(t)
	root().must(t, "POST", "/v1/orgs/"+id+"/usage", object{"events": []object{
		{"metric": "emails", "amount": 1, "key": "valid", "metadata": object{"to": value}},
		{"metric": "E-Mails", "amount": 1, "key": "invalid", "metadata": object{"to": value}},
	}}, "Idempotency-Key", "idempotency-"+random())
	for path, want := range map[string]int{"/v1/orgs/" + id + "/usage?granularity=event": 1, "/v1/audit/entries?target_id=" + id: 0} {
		if a := root().ask(t, "GET", path, nil); len(a.items(t)) == 0 || len(planted.in(a.body)) != want {
			t.Errorf("%v contains %v", a, planted.in(a.body))
		}
	}
}

// TestSecretsAreFound checks that the search finds secrets.
func TestSecretsAreFound(t *testing.T) {
	t.Parallel()
	s := newSecrets()
	s.add("token", "weir_0123456789abcdef0123456789abcdef_the-secret-part")
	s.add("password", "the-secret-pass")
	s.add("short", "abc")
	for text, want := range map[string][]string{
		"0123456789abcdef0123456789abcdef_the-secret-par": nil, "abc": nil, "the-secret-part": {"token"},
		"\x00the-secret-pass\xff the-secret-part": {"password", "token"},
	} {
		if got := s.in([]byte(text)); !slices.Equal(got, want) {
			t.Errorf("%q holds %q, want %q", text, got, want)
		}
	}
	file := filepath.Join(t.TempDir(), "000001.mem")
	if err := os.WriteFile(file, append(make([]byte, 1<<20-5), "...the-secret-part..."...), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := s.search(filepath.Dir(file)); err == nil || !strings.Contains(err.Error(), file) {
		t.Errorf("the search says %v", err)
	}
}

// logs sets the log level of the nodes.
func logs(t *testing.T, level string) {
	t.Helper()
	for node := range 3 {
		root().at(t, node, "PUT", "/v1/admin/log-level", object{"level": level}).good(t)
	}
}
