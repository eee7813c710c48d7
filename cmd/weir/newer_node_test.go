package main

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/weir-store/weir/client/weirtest"
	"github.com/weir-store/weir/cmd/weir/failure"
)

// newerNode is a proxy that gives a real node the fields of a later release: the output shard, the input tone, and both
// as color. Stages have the output reached and the input deadline.
type newerNode struct {
	t          *testing.T
	url, token string
	node       *httputil.ReverseProxy

	mu sync.Mutex // guards the rest
	// requests has the method, the target and the body of each request.
	requests []string
	// hidesSchema makes the request for the OpenAPI document fail.
	hidesSchema bool
}

const newMember = `"(color|tone|deadline)":("\w*"|null)`

var newInputs = regexp.MustCompile(newMember + ",|," + newMember + `|&?tone=\w+`)

func startNewerNode(t *testing.T) *newerNode {
	t.Helper()
	store := weirtest.Start(t)
	address, err := url.Parse(store.URL)
	if err != nil {
		t.Fatal(err)
	}

	user := store.Principal("usr_01890a5d0c1e7000a000000000000001")
	n := &newerNode{t: t, token: user.Token, node: httputil.NewSingleHostReverseProxy(address)}
	n.node.ModifyResponse = addNewFields
	server := httptest.NewServer(n)
	t.Cleanup(server.Close)
	n.url = server.URL
	return n
}

func (n *newerNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		n.t.Error(err)
	}

	n.mu.Lock()
	n.requests = append(n.requests, r.Method+" "+r.URL.RequestURI()+" "+string(body))
	hidden := n.hidesSchema && r.URL.Path == "/v1/openapi.json"
	n.mu.Unlock()
	if hidden {
		http.NotFound(w, r)
		return
	}

	if !strings.HasPrefix(r.URL.Path, "/v1/objects") { // data can have any field
		body = newInputs.ReplaceAll(body, nil)
	}
	r.URL.RawQuery = newInputs.ReplaceAllString(r.URL.RawQuery, "")
	r.Body = io.NopCloser(bytes.NewReader(body))
	r.ContentLength = int64(len(body))
	r.Header.Set("Accept-Encoding", "identity")
	n.node.ServeHTTP(w, r)
}

func addNewFields(r *http.Response) error {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}

	switch {
	case r.Request.URL.Path == "/v1/openapi.json":
		body, err = newerDocument(body)
	case r.StatusCode < 300:
		body = bytes.ReplaceAll(body, []byte(`"created_at":`), []byte(`"shard":7,"color":"red","created_at":`))
		body = bytes.ReplaceAll(body, []byte(`"entry":`), []byte(`"reached":2,"deadline":"noon","entry":`))
	}

	_ = r.Body.Close() // it was read
	r.Body = io.NopCloser(bytes.NewReader(body))
	r.Header.Del("Content-Length")
	return err
}

func newerDocument(raw []byte) ([]byte, error) {
	var document map[string]any
	if err := json.Unmarshal(raw, &document); err != nil {
		return nil, err
	}

	at := func(path string) map[string]any {
		found := document
		for name := range strings.FieldsSeq(path) {
			found = found[name].(map[string]any)
		}
		return found
	}

	const body = " requestBody content application/json schema properties"
	for path, names := range map[string]string{
		"components schemas Org properties":                            "shard color",
		"components schemas Object properties":                         "shard color",
		"components schemas Pipeline properties":                       "shard color",
		"components schemas Stage properties":                          "reached deadline",
		"paths /v1/orgs/{id} patch" + body:                             "color tone",
		"paths /v1/orgs post" + body:                                   "color tone",
		"paths /v1/environments/{id}/merge post" + body:                "tone",
		"paths /v1/pipelines post" + body + " stages items properties": "deadline",
	} {
		for name := range strings.FieldsSeq(names) {
			at(path)[name] = map[string]any{"type": "string"}
		}
	}
	at("paths /v1/orgs/{id} patch" + body + " color")["type"] = []string{"string", "null"}

	patch := at("paths /v1/objects/{id} patch")
	tone := map[string]any{"name": "tone", "in": "query", "schema": map[string]any{"type": "string"}}
	patch["parameters"] = append(patch["parameters"].([]any), tone)
	return json.Marshal(document)
}

// newerOutcome is the result of a command. notes has the standard error and the error, and requests one line for each.
type newerOutcome struct {
	out, notes, requests string
}

// weir runs a command line that must end with a status.
func (n *newerNode) weir(status int, stdin, line string) newerOutcome {
	n.t.Helper()
	n.t.Setenv("WEIR_SERVER", n.url)
	n.t.Setenv("WEIR_TOKEN", n.token)

	var out, notes strings.Builder
	root := newRoot(strings.Fields(line)...)
	root.SetArgs(strings.Fields(line))
	root.SetIn(strings.NewReader(stdin))
	root.SetOut(&out)
	root.SetErr(&notes)
	err := root.ExecuteContext(n.t.Context())
	if err != nil {
		failure.Print(&notes, err)
	}
	if got := failure.Status(err); got != status {
		n.t.Fatalf("weir %s exits with %d, want %d:\n%s", line, got, status, &notes)
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	requests := strings.Join(n.requests, "\n")
	n.requests = nil
	return newerOutcome{out: strings.TrimSpace(out.String()), notes: notes.String(), requests: requests}
}

// expect checks that a text contains the parts, apart from those that begin with "no ".
func (n *newerNode) expect(what, text string, parts ...string) {
	n.t.Helper()
	for _, part := range parts {
		if rest, absent := strings.CutPrefix(part, "no "); strings.Contains(text, rest) == absent {
			n.t.Errorf("%s: want %s in\n%s", what, part, text)
		}
	}
}

func TestRecordsOfANewerNodeCanBePassedBack(t *testing.T) {
	n := startNewerNode(t)
	org := n.weir(0, "name: Acme", "org create -f - -o jsonpath=.org.id")
	n.expect("a file with known fields", org.requests, "no openapi")

	for _, format := range []string{"yaml", "json"} {
		read := n.weir(0, "", "org get "+org.out+" -o "+format)
		n.expect("org get", read.out, "shard", "color")

		updated := n.weir(0, strings.Replace(read.out, "Acme", "Acme2", 1), "org update -f -")
		n.expect("the requests of org update", updated.requests, `"color":"red"`, `"name":"Acme2`, "no shard")
		n.expect("the notes of org update", updated.notes, "shard", "no color")
	}

	cleared := n.weir(0, "color: null\ntone: null\nname: A", "org update -f - "+org.out)
	n.expect("null for a nullable input", cleared.requests, `"color":null`, "no tone")

	batch := n.weir(0, `[{"name":"B"},{"name":"C","tone":"low"},{"name":"D","color":"blue"}]`, "org create -f -")
	n.expect("a batch", batch.requests, `"tone":"low"`, `"color":"blue"`)
	if got := strings.Count(batch.requests, "openapi"); got != 1 {
		t.Errorf("a batch requests the schema %d times, want once", got)
	}

	template := n.weir(0, `{"type":"template","data":{"name":"E","tone":"high"}}`, "object create -f - -o name")
	n.expect("a template", n.weir(0, "", "org create --template "+template.out).requests, `"tone":"high"`)

	patched := n.weir(0, "patch: {a: 1}\ntone: low", "object patch -f - "+template.out)
	n.expect("an input in the query", patched.requests, `?tone=low {"a":1}`)

	t.Setenv("VISUAL", "sed -i s/high/low/")
	n.expect("object edit", n.weir(0, "", "object edit "+template.out).requests, `{"tone":"low"}`, "no openapi")
}

func TestNestedFieldsOfANewerNode(t *testing.T) {
	n := startNewerNode(t)
	scope := n.weir(0, "", "scope create --name team -o name").out
	create := "pipeline create -o name --scope-id " + scope
	first := n.weir(0, "", create+` --name first --stages [{"name":"draft"},{"name":"done"}]`)
	n.expect("known nested fields", first.requests, "no openapi")

	fromFile := n.weir(0, n.weir(0, "", "pipeline get -o yaml "+first.out).out, create+" --name second -f -")
	stages := n.weir(0, "", "pipeline get -o jsonpath=.stages "+first.out).out
	fromFlag := n.weir(0, stages, create+" --name third --stages -")
	for _, created := range []newerOutcome{fromFile, fromFlag} {
		n.expect("the requests of pipeline create", created.requests, `"deadline":"noon"`, "no reached")
		n.expect("the notes of pipeline create", created.notes, "stages.reached")
	}

	misspelled := n.weir(2, "name: fourth\nstages:\n- name: draft\n  reached: 1\n  rol: admin", create+" -f -")
	n.expect("a misspelled nested field", misspelled.notes, "standard input:5", "unknown field")
}

func TestFieldsThatANewerNodeLacksAreRefused(t *testing.T) {
	n := startNewerNode(t)
	refused := n.weir(2, "name: Acme\ncolor: red\ncolour: red", "org create -f -")
	n.expect("a misspelled field", refused.notes, `standard input:3: unknown field "colour"`, "no warning")
	n.expect("the requests with a misspelled field", refused.requests, "no POST")

	n.mu.Lock()
	n.hidesSchema = true
	n.mu.Unlock()
	refused = n.weir(2, "name: Acme\ncolor: red", "org create -f -")
	n.expect("a node without a schema", refused.notes, `unknown field "color"`, "warning: failed to ask the node")
	n.expect("the requests without a schema", refused.requests, "no POST")
}

func TestEachStepOfAMergeHasTheInputsOfANewerNode(t *testing.T) {
	n := startNewerNode(t)
	note := n.weir(0, "", `object create --type note --data {"a":1} -o name`).out
	branch := n.weir(0, "", "environment create --name work --branch -o name").out
	n.weir(0, "", `object patch --patch {"a":2} --branch `+branch+" "+note)

	n.expect("environment merge", n.weir(0, "tone: low", "environment merge --yes -f - "+branch).requests, `"tone":"low"`)
}

func TestPropertiesOfANewerNodeAreNotImportedAsData(t *testing.T) {
	n := startNewerNode(t)
	note := n.weir(0, "", `object create --type note --data {"title":"draft"} -o name`).out
	file := filepath.Join(t.TempDir(), "notes.csv")
	table := "id,version,shard,data.title,owner\n" + note + ",1,7,final,Bob\n"
	if err := os.WriteFile(file, []byte(table), 0o600); err != nil {
		t.Fatal(err)
	}

	n.expect("the notes of import", n.weir(0, "", "import --by-id "+file).notes, "not imported: shard")
	n.expect("the imported data", n.weir(0, "", "object get -o jsonpath=.data "+note).out, "final", "Bob", "no shard")
}
