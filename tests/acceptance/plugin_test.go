//go:build e2e

package acceptance_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
)

// cli runs the command line as a person against the shared cluster.
func (p person) cli(t *testing.T, args ...string) (string, error) {
	t.Helper()
	c := cluster.Command(t.Context(), args...)
	c.Env = append(c.Env, "HOME="+t.TempDir(), "WEIR_TOKEN="+p.token)
	out, err := c.CombinedOutput()
	return string(out), err
}

// installExample activates the plugin of weir plugin new in the way of a new user, and waits until all nodes have compiled it.
func (p installer) installExample(t *testing.T) {
	t.Helper()
	run := func(args ...string) {
		if out, err := p.unrestricted.cli(t, args...); err != nil {
			t.Fatalf("weir %v: %v\n%s", args, err, out)
		}
	}
	folder := filepath.Join(t.TempDir(), "check-total")
	run("plugin", "new", folder)
	noError(t, os.WriteFile(filepath.Join(folder, "plugin.wasm"), buildModule(t, folder), 0o600))
	run("plugin", "install", folder, "--grant-all", "--org", p.org)
	run("plugin", "activate", "check-total", "--org", p.org)
	for node, r := 0, (&rig{cluster, dir}); node < 3; node++ {
		var status int
		r.await(t, func() bool { // on a busy machine, the compilation outlasts a call
			status, _ = r.askAs(p.token, node, "POST", "/v1/objects", `{"type":"invoice","data":{"total":-1}}`)
			return status != 0 && status != 503
		}, func() string { return r.Name(node) + " has not compiled the plugin" })
		if status != 422 {
			t.Fatalf("%s answers a negative total with %d", r.Name(node), status)
		}
	}
}

// invoiceWrites returns the ways to write an invoice with a total. Each returns its output, and whether it has succeeded.
func (p person) invoiceWrites(t *testing.T, total int) map[string]func() (string, bool) {
	data := object{"total": total}
	made := object{"type": "invoice", "data": data}
	existing := "/v1/objects/" + p.must(t, "POST", "/v1/objects", object{"type": "invoice", "data": object{}})["id"].(string)
	template := p.must(t, "POST", "/v1/objects", object{"type": "template", "data": made})["id"].(string)
	call := func(method, path string, body any, more ...string) func() (string, bool) {
		return func() (string, bool) {
			a := p.ask(t, method, path, body, more...)
			if a.status >= 300 {
				a.is(t, 422, "hook-refused")
			}
			return string(a.body), a.status < 300 && !bytes.Contains(a.body, []byte(`"failed"`))
		}
	}
	return map[string]func() (string, bool){
		"create": call("POST", "/v1/objects", made),
		"update": call("PUT", existing, object{"data": data}),
		"patch":  call("PATCH", existing, object{"total": 2 * total}, "Content-Type", "application/merge-patch+json"),
		"batch":  call("POST", "/v1/batch", object{"operations": []object{create(1), {"op": "object.create", "input": made}}}),
		"import": call("POST", "/v1/objects/import", object{"items": []object{made}}),
		"template": func() (string, bool) {
			out, err := p.cli(t, "object", "create", "--template", template)
			return out, err == nil
		},
	}
}

// The tests with modules in Go run alone, because a compilation has a time limit and a low priority.
func TestA23_12ExamplePluginRefusesNegativeTotals(t *testing.T) {
	const reason = "the total must be a number that is not negative"
	checked, other := newInstaller(t), user(t, "owner").tenant(t).key
	checked.installExample(t)
	for name, writes := range map[string]map[string]func() (string, bool){"a positive total": checked.invoiceWrites(t, 1), "another organization": other.invoiceWrites(t, -1)} {
		for way, write := range writes {
			if out, ok := write(); !ok {
				t.Errorf("%s by %s: %s", name, way, out)
			}
		}
	}
	writes := checked.invoiceWrites(t, -1)
	before := checked.ask(t, "GET", "/v1/objects", nil).body
	for way, write := range writes {
		if out, ok := write(); ok || !strings.Contains(out, reason) {
			t.Errorf("a negative total by %s: %s", way, out)
		}
	}
	if after := checked.ask(t, "GET", "/v1/objects", nil).body; !bytes.Equal(before, after) {
		t.Errorf("refused calls have changed\n%s\nto\n%s", before, after)
	}
}

// installChat installs the example of an integration, which can call both hosts and send its secret to the first.
func (p installer) installChat(t *testing.T, first, second string) plugin {
	t.Helper()
	const folder = "../../docs/examples/chat"
	described, err := os.ReadFile(folder + "/plugin.json")
	noError(t, err)
	var manifest object
	noError(t, json.Unmarshal(bytes.ReplaceAll(described, []byte("chat.example.org"), []byte(first)), &manifest))
	manifest["permissions"] = append(manifest["permissions"].([]any), "http:"+second)
	return p.install(t, manifest, buildModule(t, folder))
}

// TestMain searches the logs, data, metrics and traces of the nodes for the planted token.
func TestChatExampleKeepsItsTokenSecret(t *testing.T) {
	token := random()
	for name, form := range encodings(token) {
		planted.add("token of the chat as "+name, form)
	}
	var posts atomic.Int64
	chat := serveHost(t, func(w http.ResponseWriter, r *http.Request) {
		posts.Add(1)
		body, err := io.ReadAll(r.Body)
		if err != nil || r.Header.Get("Authorization") != "Bearer "+token || !bytes.Contains(body, []byte("object.created: order obj_")) {
			t.Errorf("the chat got %v %s: %v", r.Header, body, err)
		}
		_, _ = fmt.Fprint(w, token) // the run fails without the response
	})
	other := serveHost(t, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("the second host got %v", r.Header) })
	owner := newInstaller(t)
	x, secret := owner.installChat(t, chat, other), owner.unrestricted.secret(t, "chat", token)
	owner.unrestricted.reference(t, secret, object{"holder_id": x.principal})
	owner.must(t, "PATCH", x.route, object{"config": object{"url": "https://" + chat + "/send"}, "secrets": object{"token": secret}})
	x.activate(t).feed(t, "order", 1)
	if run := x.awaitRun(t, "succeeded"); posts.Load() == 0 || !strings.HasPrefix(text(run["log"]), "posted evt_") {
		t.Errorf("%d posts, and the run %v", posts.Load(), run)
	}

	owner.must(t, "PATCH", x.route, object{"config": object{"url": "https://" + other + "/send"}})
	x.feed(t, "order", 1)
	if run := x.awaitRun(t, "failed"); !strings.Contains(text(run["log"]), "permission-denied: the plugin has no grant secret:") {
		t.Errorf("the run for the second host: %v", run)
	}
	if resolves := (person{id: x.principal}).resolves(t); int64(resolves["ok"]) != posts.Load() {
		t.Errorf("%d posts have the resolves %v", posts.Load(), resolves)
	}
	for place, control := range map[string]string{
		x.route: secret, x.route + "/runs": "posted", "/v1/audit/entries?target_id=" + x.id: "secret-not-granted",
		"/v1/audit/entries?actor_id=" + x.principal: "secret_ref_resolve", "/v1/audit/entries?actor_id=" + owner.id: secret,
	} {
		reader := owner.person
		if strings.HasPrefix(place, "/v1/audit") {
			reader = root()
		}
		if a := reader.ask(t, "GET", place, nil); !bytes.Contains(a.body, []byte(control)) || len(planted.in(a.body)) > 0 {
			t.Errorf("%s must have %s and no secret: %s", place, control, a.body)
		}
	}
}
