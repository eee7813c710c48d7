//go:build e2e

package acceptance_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// estate creates one entity of each kind that belongs to or is about a user, by the prefix of
// its id.
func estate(t *testing.T) (owner person, things map[string]string) {
	t.Helper()
	email := someone(t)
	owner, _ = login(t, email, goodPassword)
	id := func(made object) string {
		t.Helper()
		if id, ok := made["id"].(string); ok {
			return id
		}
		for _, part := range made { // beside its secret
			if part, ok := part.(object); ok {
				return part["id"].(string)
			}
		}
		t.Fatalf("%v has no id", made)
		return ""
	}
	first := func(path string) string {
		t.Helper()
		return id(root().ask(t, "GET", path, nil).items(t)[0])
	}
	things = map[string]string{"usr": owner.id, "alice": owner.id, "obj": owner.note(t, object{}), "scp": owner.scope(t, "")}
	for _, key := range []string{"hello.txt", "notes/hello.txt"} { // the keys in the examples
		things["file"] = id(owner.must(t, "PUT", "/v1/objects/"+things["obj"]+"/files/"+key, "hello"))
	}
	things["upl"] = id(owner.must(t, "POST", "/v1/uploads", nil, uploadHeaders(things["obj"])...))
	things["org"], things["mem"] = owner.found(t)
	things["inv"] = id(owner.must(t, "POST", "/v1/orgs/"+things["org"]+"/invitations", object{"identifier": address(), "role": "member", "expires_at": in(time.Hour)}))
	things["pat"] = id(root().must(t, "POST", "/v1/principals/"+owner.id+"/keys", object{"name": "test"}))
	things["svc"] = id(owner.must(t, "POST", "/v1/agents", object{"name": "assistant"}))
	things["mfa"] = id(owner.must(t, "POST", "/v1/auth/mfa/totp", nil))
	things["ses"] = first("/v1/admin/users/" + owner.id + "/sessions")
	things["aud"] = first("/v1/audit/entries?actor_id=" + owner.id)
	things["reg"] = id(root().must(t, "GET", "/v1/registry/by-target?target_entity=principal&target_id="+owner.id, nil))
	things["rul"] = id(root().must(t, "POST", "/v1/rules", object{"name": "none", "rule_type": "access", "effect": "deny", "conditions": object{"object_type": "t" + random()}}))
	things["bob"] = user(t, "team").id
	things["rel"] = id(root().must(t, "POST", "/v1/relationships", object{"child_id": owner.id, "parent_id": things["bob"], "relationship": "member_of"}))
	things["tup"] = id(root().must(t, "POST", "/v1/tuples", object{"subject_type": "usr", "subject_id": owner.id, "relation": "reader", "object_type": "doc", "object_id": uuid()}))
	things["shr"], _ = application(t).shared(t, nil)
	things["jtk"] = id(root().must(t, "POST", "/v1/cluster/join-tokens", object{"node_id": "n" + random()[:8], "ttl_seconds": 60}))
	hook, _ := owner.webhook(t, sink.URL, nil)
	things["whk"] = strings.TrimPrefix(hook, "/v1/webhooks/")
	things["evt"] = first("/v1/events?target_id=" + things["obj"])
	things["inb"] = id(owner.must(t, "POST", "/v1/inbox-sources", object{"name": "shop", "scope_id": things["scp"], "scheme": "standard"}))
	work := object{"queue": "reports", "name": "render"}
	things["job"] = id(owner.must(t, "POST", "/v1/jobs", work))
	things["sch"] = id(owner.must(t, "POST", "/v1/schedules", object{"name": "yearly", "interval_seconds": 365 * 86400, "job": work}))
	things["sec"] = id(owner.must(t, "POST", "/v1/secrets", object{"name": "db", "value": "short"}))
	things["sref"] = id(owner.must(t, "POST", "/v1/secrets/"+things["sec"]+"/refs", object{"holder_id": owner.id}))
	things["nrl"] = id(owner.must(t, "POST", "/v1/notification-rules", object{"name": "never", "event_types": []string{"custom.never"}, "recipients": object{"principals": []string{owner.id}}}))
	support, _ := supporter(t)
	things["imp"] = support.impersonate(t, owner.id, "read")
	return owner, things
}

var (
	// anyID matches an id with a prefix.
	anyID = regexp.MustCompile(`([a-z]{3})_[0-9a-f]{32}`)
	// anybody matches a principal of the examples, between the delimiters of paths, URNs and
	// JSON.
	anybody = regexp.MustCompile(`([/=":]|%3A)(alice|bob)(["/?&:%]|$)`)
	// ofAnswer matches the parts that differ between equal responses: ids, times and counters.
	ofAnswer = regexp.MustCompile(`[0-9a-f]{8}-[0-9a-f-]{27}|[0-9]+`)
	// sealed matches a cursor, whose encryption differs for each page.
	sealed = regexp.MustCompile(`(cursor(?:=|":")|\nid: )[\w-]+`)
)

// about returns the example of a route with other ids.
func (r route) about(t *testing.T, things func(kind string) string) (path string, body any) {
	t.Helper()
	swap := func(text string) string {
		text = anyID.ReplaceAllStringFunc(text, func(id string) string {
			if other := things(id[:3]); other != "" {
				return other
			}
			return id
		})
		return anybody.ReplaceAllStringFunc(text, func(name string) string {
			parts := anybody.FindStringSubmatch(name)
			return parts[1] + things(parts[2]) + parts[3]
		})
	}
	path = swap(r.fill(nil) + r.query())
	switch in := r.input().(type) {
	case nil:
		return path, nil
	case string:
		return path, swap(in)
	default:
		raw, err := json.Marshal(in)
		if err != nil {
			t.Fatal(err)
		}
		return path, swap(string(raw))
	}
}

// blind returns the response without ids, to compare it with another one.
func (a answer) blind() string {
	h := a.header.Clone()
	for _, name := range []string{"Date", "X-Request-Id", "Weir-Revision", "Content-Length"} {
		h.Del(name)
	}
	var b strings.Builder
	b.WriteString(http.StatusText(a.status) + "\n")
	_ = h.Write(&b) // never fails: see strings.Builder
	text := anyID.ReplaceAllString(b.String()+string(a.body), "$1")
	return ofAnswer.ReplaceAllString(sealed.ReplaceAllString(text, "$1"), "0")
}

// everybodys are the routes that all principals may use: to read their own data, create
// objects of their own, list types, and verify proofs.
var everybodys = []string{
	"POST /v1/object-types/{type}/objects", "POST /v1/objects/parse", "GET /v1/objects/render", "POST /v1/access/actions",
	"POST /v1/objects", "POST /v1/objects/bulk", "POST /v1/objects/import", "POST /v1/scopes", "POST /v1/environments", "POST /v1/orgs", "POST /v1/batch", "GET /v1/me", "GET /v1/auth/me", "GET /v1/cluster", "GET /v1/limits",
	"PATCH /v1/auth/me", "POST /v1/auth/password/change", "POST /v1/auth/logout", "POST /v1/auth/account/disable", "DELETE /v1/auth/sessions",
	"GET /v1/auth/api-keys", "POST /v1/auth/api-keys", "POST /v1/auth/api-keys/introspect", "GET /v1/auth/mfa", "POST /v1/auth/mfa/totp", "POST /v1/auth/mfa/recovery",
	"GET /v1/auth/oidc/links", "POST /v1/auth/oidc/{provider}/link", "DELETE /v1/auth/oidc/{provider}/link",
	"POST /v1/agents", "GET /v1/agents", "POST /v1/webhooks", "GET /v1/events/types", "GET /v1/events/stream", "GET /v1/connectors/identity",
	"POST /v1/jobs", "POST /v1/jobs/bulk", "POST /v1/jobs/finish", "GET /v1/notifications/preferences", "PUT /v1/notifications/preferences",
	"POST /v1/notifications/read-all", "GET /v1/notifications/stream", "POST /v1/queues/{queue}/reserve", "POST /v1/schedules",
	"POST /v1/schedules/apply", "POST /v1/queues/{queue}/purge", "POST /v1/queues/{queue}/redrive", "POST /v1/queues/{queue}/discard",
	"POST /v1/secrets", "GET /v1/secret-policies/{classification}",
	"POST /v1/ids/encode", "POST /v1/ids/decode", "POST /v1/ids/validate",
	"POST /v1/access/check", "POST /v1/access/explain", "POST /v1/authz/check", "POST /v1/authz/explain", "POST /v1/rules/evaluate", "POST /v1/rules/explain", "GET /v1/registry/kinds",
	"GET /v1/audit/checkpoint", "GET /v1/audit/checkpoints", "GET /v1/audit/checkpoints/{size}", "GET /v1/audit/tile/{path}", "GET /v1/audit/keys", "GET /v1/audit/proof/inclusion", "GET /v1/audit/proof/consistency",
}

func (r route) everybodys() bool { return slices.Contains(everybodys, r.method+" "+r.path) }

// stranger is a principal without access to the entities of another user.
type stranger struct {
	person
	header header
	// only is the error for principals that may not even use the routes in everybodys.
	only string
	// named contains all ids in the stranger's requests.
	named *strings.Builder
}

// TestStrangers has principals without access call all routes, with the ids of existing
// entities and with unknown ones. All calls fail, with the same response in both cases.
func TestStrangers(t *testing.T) {
	afterOthers(t)
	owner, things := estate(t)
	nothings := map[string]string{}
	for kind := range things {
		nothings[kind] = kind + "_01890a5d0c1e7000a0000000000000ff"
	}
	nothings["alice"], nothings["bob"] = nothings["usr"], "usr_01890a5d0c1e7000a0000000000000fb" // as in things
	nothings["file"] = "obj_01890a5d0c1e7000a0000000000000fe"
	eve, ben, asleep := newcomer(t, "eve"), user(t, "ben"), newcomer(t, "zoe")
	ben.found(t)
	ben.scope(t, "")
	narrow := person{id: owner.id, token: root().must(t, "POST", "/v1/principals/"+owner.id+"/keys", object{"name": "n", "scopes": []string{"registry.kinds"}})["token"].(string)}
	root().must(t, "POST", "/v1/principals/"+asleep.id+"/suspend", nil)
	support, _ := supporter(t)
	ida := newcomer(t, "ida") // whose trail has what is done in her name
	under := support.impersonate(t, ida.id, "write")
	for name, s := range map[string]stranger{
		"nobody":                                 {only: "unauthenticated"},
		"somebody new":                           {person: eve},
		"the owner of something else":            {person: ben},
		"a key of the owner for something else":  {person: narrow, only: "insufficient-scope"},
		"somebody suspended":                     {person: asleep, only: "api-key-invalid"},
		"an administrator who acts for somebody": {person: person{id: ida.id, token: support.token}, header: header{"Impersonation", under}},
	} {
		t.Run(name, func(t *testing.T) {
			s.named = &strings.Builder{}
			for _, r := range routes(t) {
				if s.tries(r) {
					s.walk(t, r, things, nothings)
				}
				if s.tries(r) && strings.HasPrefix(r.path, "/v1/objects/{id}") {
					s.walk(t, r, asFile(things), asFile(nothings))
				}
			}
			if s.only == "" && s.header == nil {
				s.learnsNothing(t, things, nothings)
			}
		})
	}
	support.must(t, "GET", "/v1/me", nil, "Impersonation", under) // it lasted until now
}

// uploadHeaders returns the headers with the inputs of all routes of tus.
func uploadHeaders(parent string) header {
	metadata := "key YQ==,object_id " + base64.StdEncoding.EncodeToString([]byte(parent))
	return header{"Tus-Resumable", "1.0.0", "Upload-Length", "6", "Upload-Offset", "0", "Upload-Metadata", metadata}
}

// asFile returns the entities with the file in the place of the object.
func asFile(things map[string]string) map[string]string {
	other := maps.Clone(things)
	other["obj"] = things["file"]
	return other
}

func (s stranger) tries(r route) bool {
	switch {
	case !r.private(), r.Extensions["x-operation"] == "registry.kinds":
		return false
	case r.everybodys() && s.only == "" && r.method != "GET" && r.path != "/v1/jobs/finish" && !strings.HasPrefix(r.path, "/v1/queues/") &&
		!strings.HasPrefix(r.path, "/v1/access/") && !strings.HasPrefix(r.path, "/v1/authz/"):
		return false // it would happen
	case s.header != nil && (strings.Contains(r.path, "/impersonat") || strings.HasPrefix(r.path, "/v1/audit/")):
		return false // what he does as himself, and the trail of whom he acts for
	}
	return true
}

// walk calls a route with existing and with unknown ids.
func (s stranger) walk(t *testing.T, r route, things, nothings map[string]string) {
	t.Helper()
	ask := func(things map[string]string) answer {
		path, body := r.about(t, func(kind string) string { return things[kind] })
		fmt.Fprintln(s.named, path, body)
		headers := append(header{"Content-Type", r.media}, s.header...)
		if strings.HasPrefix(r.path, "/v1/uploads") {
			fmt.Fprintln(s.named, things["obj"])
			headers = append(headers, uploadHeaders(things["obj"])...)
		}
		return s.ask(t, r.method, path, body, headers...)
	}
	a, b := ask(things), ask(nothings)
	// The trail contains the stranger's own rejected calls, which nodes write later. learnsNothing compares them.
	growing := r.path == "/v1/audit/entries" && a.status == 200 && b.status == 200
	if r.path == "/v1/audit/checkpoint" && a.status == 200 && b.status == 200 {
		// These entries also advance the checkpoint. Only its first line, the name of the log, stays the same.
		a.body, _, _ = bytes.Cut(a.body, []byte("\n"))
		b.body, _, _ = bytes.Cut(b.body, []byte("\n"))
	}
	if !growing && a.blind() != b.blind() {
		t.Errorf("%v\n%v\nabout nothing is\n%v\n%v", a, a.header, b, b.header)
	}
	switch {
	case s.only != "":
		if a.code(t) != s.only {
			t.Errorf("%v; want %s", a, s.only)
		}
	case a.status == 401 || a.status == 403 || a.status == 404 || r.everybodys():
	case a.status != 200 || r.method != "GET":
		t.Errorf("%v; want 401, 403 or 404", a)
	default:
		nothingOf(t, a, s.id)
	}
}

// learnsNothing checks the audit trail that the stranger can see. It must be the same for
// existing and unknown ids, and contain only ids that the stranger has sent.
func (s stranger) learnsNothing(t *testing.T, things, nothings map[string]string) {
	t.Helper()
	s.settled(t)
	for kind := range things {
		if diff := cmp.Diff(s.trail(t, things[kind]), s.trail(t, nothings[kind])); diff != "" {
			t.Errorf("the trail tells %s from nothing (-something +nothing):\n%s", kind, diff)
		}
	}
	for _, e := range s.auditEntries(t, "action=access_check&actor_id="+s.id) {
		if id, _ := e["target_id"].(string); anyID.MatchString(id) && !strings.Contains(s.named.String(), id) {
			t.Errorf("the trail of %v names %s, of which he did not know", e["operation"], id)
		}
	}
}

// auditEntries returns the entries of all pages. For a hidden object, a page covers a part of the trail, and can be empty.
func (p person) auditEntries(t *testing.T, filter string) (all []object) {
	t.Helper()
	for cursor := ""; ; {
		page := p.ask(t, "GET", "/v1/audit/entries?limit=200&"+filter+cursor, nil)
		all = append(all, page.items(t)...)
		next, _ := page.decode(t)["next_cursor"].(string)
		if next == "" {
			return all
		}
		cursor = "&cursor=" + next
	}
}

// nothingOf checks that a response contains only data of a principal.
func nothingOf(t *testing.T, a answer, id string) {
	t.Helper()
	body := a.decode(t)
	if count, ok := body["count"]; ok {
		if num(count) != 0 {
			t.Errorf("%v; want 0", a)
		}
		return
	}
	if entry, ok := body["entry"]; ok {
		if entry != nil {
			t.Errorf("%v; want nothing", a)
		}
		return
	}
	for _, i := range a.items(t) {
		if i["id"] != id && i["actor_id"] != id {
			t.Errorf("%s %s: a list for a stranger holds %v", a.method, a.path, i)
		}
	}
}

// settled waits until the audit trail contains all denied calls so far. Denied reads are
// written in batches a moment later.
func (s stranger) settled(t *testing.T) {
	t.Helper()
	for node := range 3 {
		last := "obj_" + random()[:12] + "70008" + random()[:15]
		fmt.Fprintln(s.named, last)
		s.at(t, node, "GET", "/v1/objects/"+last, nil).is(t, 404, "not-found")
		until(t, "the trace of a refusal", func(context.Context) bool { return len(s.trail(t, last)) > 0 })
	}
}

// trail returns a sorted line for each call about an entity in the audit entries that a caller can see. Equal denials share an entry
// if a node has them at the same time, so only their total is certain.
func (p person) trail(t *testing.T, id string) (all []string) {
	t.Helper()
	for _, e := range p.auditEntries(t, "target_id="+id) {
		facts, _ := e["metadata"].(object)
		calls := 1
		if count, ok := facts["count"]; ok && e["outcome"] == "denied" {
			calls = int(num(count))
			delete(facts, "count")
		}
		line := fmt.Sprint(e["operation"], " ", e["action"], " ", e["outcome"], " ", e["entity"], " ", e["target_type"], " ", facts)
		all = append(all, slices.Repeat([]string{line}, calls)...)
	}
	slices.Sort(all) // nodes write theirs when they like
	return all
}
