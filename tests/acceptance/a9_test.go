//go:build e2e

package acceptance_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
)

// described visits each operation of the document.
func described(visit func(method, path string, o *openapi3.Operation)) {
	for path, item := range watched.document.Paths.Map() {
		for method, o := range item.Operations() {
			visit(method, path, o)
		}
	}
}

func TestA9_01DocumentIsCompleteAndTheSameEverywhere(t *testing.T) {
	shareCluster(t)
	first := person{}.at(t, 0, "GET", "/openapi.json", nil)
	sum := sha256.Sum256(first.body)
	for node := range 3 {
		if a := (person{}).at(t, node, "GET", "/v1/openapi.json", nil); !bytes.Equal(a.body, first.body) {
			t.Errorf("node %d serves another document", node)
		}
		if v := (person{}).at(t, node, "GET", "/v1/version", nil).good(t); v["openapi_sha256"] != hex.EncodeToString(sum[:]) || v["api"] != "v1" {
			t.Errorf("node %d: %v", node, v)
		}
	}
	d := watched.document
	if err := d.Validate(t.Context()); err != nil { // examples too
		t.Error(err)
	}
	if len(d.Servers) == 0 || !strings.HasPrefix(d.OpenAPI, "3.1") {
		t.Errorf("OpenAPI %s with the servers %v", d.OpenAPI, d.Servers)
	}
	ids := map[string]string{}
	described(func(method, path string, o *openapi3.Operation) {
		at := method + " " + path
		if other := ids[o.OperationID]; o.OperationID == "" || other != "" {
			t.Errorf("%s has the id %q, and so has %q", at, o.OperationID, other)
		}
		ids[o.OperationID] = at
		for _, tag := range o.Tags {
			if known := d.Tags.Get(tag); known == nil || known.Description == "" {
				t.Errorf("%s: the tag %s is not described", at, tag)
			}
		}
		for _, name := range []string{"x-codeSamples", "x-permissions", "x-rate-cost", "x-idempotency", "x-consistency"} {
			if o.Extensions[name] == nil {
				t.Errorf("%s has no %s", at, name)
			}
		}
		if o.Security == nil {
			t.Errorf("%s does not say which keys it takes", at)
		}
		if o.RequestBody != nil {
			for mediaType, content := range o.RequestBody.Value.Content {
				if content.Example == nil && content.Examples == nil {
					t.Errorf("%s has no example of its body as %s", at, mediaType)
				}
			}
		}
		for status, answer := range o.Responses.Map() {
			if content := answer.Value.Content["application/json"]; content != nil && content.Example == nil {
				t.Errorf("%s has no example of its answer %s", at, status)
			}
		}
	})
}

// TestA9_01PartsMakeTheWhole checks that each part is a valid document.
func TestA9_01PartsMakeTheWhole(t *testing.T) {
	shareCluster(t)
	found := map[string]int{}
	for _, name := range []string{"auth", "tenancy", "objects", "rules", "audit", "ops"} {
		a := person{}.ask(t, "GET", "/v1/openapi/"+name+".json", nil)
		a.good(t)
		part, err := openapi3.NewLoader().LoadFromData(a.body)
		if err == nil {
			err = part.Validate(t.Context())
		}
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if page := (person{}).ask(t, "GET", "/docs/"+name, nil, "Accept", "text/html"); page.status != 200 {
			t.Errorf("the page of %s: %v", name, page)
		}
		for path, item := range part.Paths.Map() {
			for method, o := range item.Operations() {
				found[method+" "+path]++
				if whole := watched.document.Paths.Value(path).GetOperation(method); whole == nil || whole.OperationID != o.OperationID {
					t.Errorf("%s: %s %s differs from the whole document", name, method, path)
				}
			}
		}
	}
	described(func(method, path string, o *openapi3.Operation) {
		if n := found[method+" "+path]; n > 1 || n == 0 && len(o.Tags) == 1 && o.Tags[0] == "object" {
			t.Errorf("%s %s is in %d parts", method, path, n)
		}
	})
	person{}.ask(t, "GET", "/v1/openapi/nothing.json", nil).is(t, 404, "not-found")
}

// TestA9_02ProblemsAreAsTheDocumentSays triggers errors of the gateway and the state machine.
// The responses of all other tests are compared with the document too; see reader.
func TestA9_02ProblemsAreAsTheDocumentSays(t *testing.T) {
	shareCluster(t)
	alice, bob := newcomer(t, "alice"), newcomer(t, "bob")
	id := alice.note(t, object{"n": 1})
	path, key := "/v1/objects/"+id, random()
	alice.ask(t, "POST", "/v1/objects", content(`{}`), "Idempotency-Key", key)
	narrow := person{token: root().must(t, "POST", "/v1/principals/"+alice.id+"/keys", object{"name": "n", "scopes": []string{"object.get"}})["token"].(string)}
	rows := append(malformed(id), misplaced(id, alice.id)...)
	rows = append(rows,
		refused{"version that is gone", "PUT", path, `{"data":{},"version":7}`, nil, 409, "version-conflict", ""},
		refused{"tag that is gone", "PUT", path, `{"data":{}}`, header{"If-Match", `"v7"`}, 412, "version-conflict", ""},
		refused{"key of another call", "POST", "/v1/objects", content(`{"n":2}`), header{"Idempotency-Key", key}, 409, "idempotency-key-reused", ""},
		refused{"large header", "GET", path, nil, header{"X-Large", strings.Repeat("x", 70_000)}, 431, "header-too-large", ""},
		refused{"no key", "GET", path, nil, header{"Authorization", ""}, 401, "unauthenticated", ""},
		refused{"key of nobody", "GET", path, nil, header{"Authorization", "Bearer weir_x"}, 401, "api-key-invalid", ""},
		refused{"key for something else", "DELETE", path, nil, header{"Authorization", "Bearer " + narrow.token}, 403, "insufficient-scope", ""},
		refused{"somebody else's", "GET", path, nil, header{"Authorization", "Bearer " + bob.token}, 404, "not-found", ""},
	)
	codes := map[string]bool{}
	for _, row := range rows {
		a := alice.ask(t, row.method, row.path, row.body, row.header...)
		if a.status != row.status {
			t.Errorf("%s: %v", row.name, a)
		}
		code := a.code(t)
		codes[code] = true
		page := person{}.ask(t, "GET", a.decode(t)["type"].(string), nil)
		if page.status != 200 || !strings.Contains(string(page.body), code) {
			t.Errorf("the type of %s leads to %v", code, page)
		}
		for status, name := range map[int]string{401: "WWW-Authenticate", 405: "Allow", 415: "Accept-Post", 429: "Retry-After", 503: "Retry-After"} {
			if a.status == status && a.header.Get(name) == "" {
				t.Errorf("%v has no %s", a, name)
			}
		}
	}
	if len(codes) < 20 {
		t.Errorf("only %d codes were provoked", len(codes))
	}
	for _, wrong := range watched.findings() {
		t.Error(wrong)
	}
}

func TestA9_03DocumentHasNoFindings(t *testing.T) {
	shareCluster(t)
	mustWeir(t, "dx", "openapi", "lint")
	var paths []string
	for path := range watched.document.Paths.Map() {
		paths = append(paths, path)
	}
	t.Run("what is served is described", func(t *testing.T) {
		metrics := person{}.ask(t, "GET", "/metrics", nil)
		routes := regexp.MustCompile(`(?m)^http_server_inflight_requests\{route="([^"]+)"\}`).FindAllSubmatch(metrics.body, -1)
		served := map[string]bool{}
		for _, m := range routes {
			route := strings.NewReplacer("/files/{path...}", "/files/{key}", "...}", "}").Replace(string(m[1])) // OpenAPI has one name for both
			served[route] = true
			if route != "unmatched" && !slices.Contains(paths, route) {
				t.Errorf("%s is served and not described", route)
			}
		}
		if len(served) != len(paths)+1 {
			t.Errorf("%d routes are served, and %d described", len(served)-1, len(paths))
		}
	})
}
