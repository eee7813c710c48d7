//go:build e2e

package acceptance_test

import (
	"archive/tar"
	"context"
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// installer is the owner of an organization with the permission plugin.install. Its person is restricted to the organization, and
// therefore lacks that permission.
type installer struct {
	person
	org          string
	unrestricted person
}

func newInstaller(t *testing.T) installer {
	t.Helper()
	x := user(t, "owner").tenant(t)
	return x.key.asInstaller(t, x.id)
}

func (p person) asInstaller(t *testing.T, org string) installer {
	t.Helper()
	root().must(t, "POST", "/v1/principals/"+p.id+"/permissions", object{"permission": "plugin.install"})
	return installer{p, org, root().keyOf(t, p.id)}
}

// beforeWrite returns the manifest of a plugin that checks the objects with a type.
func beforeWrite(typ string) object {
	return object{"name": typ, "version": "1.0.0", "hooks": []object{{"before": "object.write", "types": []string{typ}}}}
}

// afterCreate returns the manifest of a plugin that reacts to new objects with a type.
func afterCreate(typ string, permissions ...string) object {
	m := object{"name": typ, "version": "1.0.0", "hooks": []object{{"after": "object.created", "types": []string{typ}}}}
	if len(permissions) > 0 {
		m["permissions"] = permissions
	}
	return m
}

// packed returns the package of a plugin.
func packed(t *testing.T, manifest object, module []byte) string {
	t.Helper()
	described, err := json.Marshal(manifest)
	noError(t, err)
	var archive strings.Builder
	w := tar.NewWriter(&archive)
	noError(t, w.AddFS(fstest.MapFS{"plugin.json": {Data: described}, "plugin.wasm": {Data: module}}))
	noError(t, w.Close())
	return archive.String()
}

// plugin is an installed plugin.
type plugin struct {
	manager                     person
	id, route, principal, scope string
}

// install installs a plugin with all grants that it asks for, and does not activate it.
func (p installer) install(t *testing.T, manifest object, module []byte) plugin {
	t.Helper()
	made := p.unrestricted.must(t, "POST", "/v1/plugins", packed(t, manifest, module), "Weir-Org", p.org, "Content-Type", "application/x-tar")
	x := plugin{p.person, made["id"].(string), "/v1/plugins/" + made["id"].(string), made["principal_id"].(string), made["scope_id"].(string)}
	p.must(t, "PATCH", x.route, object{"grants": made["ungranted"]})
	return x
}

// activate activates a plugin until the end of the test.
func (x plugin) activate(t *testing.T) plugin {
	t.Helper()
	x.manager.must(t, "POST", x.route+"/activate", nil)
	t.Cleanup(func() {
		a, err := (&load{who: x.manager}).post(context.WithoutCancel(t.Context()), 0, x.route+"/suspend", nil)
		if err != nil || a.status != 200 {
			t.Error(a, err)
		}
	})
	return x
}

// feed creates objects that the plugin can read, exactly once even if the leader has just changed.
func (x plugin) feed(t *testing.T, typ string, count int) {
	t.Helper()
	var items []object
	for n := range count {
		items = append(items, object{"type": typ, "data": object{"n": n}})
	}
	a, err := (&load{who: x.manager}).post(t.Context(), 0, "/v1/objects/import", object{"items": items, "scope_id": x.scope}, "Idempotency-Key", random()[:20])
	if err != nil || a.status != 200 || strings.Count(string(a.body), `"created"`) != count {
		t.Fatal(a, err)
	}
}

// awaitRun waits for a run of an after-hook with an outcome, and returns the newest one.
func (x plugin) awaitRun(t *testing.T, outcome string) (run object) {
	t.Helper()
	var last answer
	(&rig{cluster, dir}).await(t, func() bool {
		last = x.manager.ask(t, "GET", x.route+"/runs", nil)
		for _, run = range last.items(t) {
			if run["outcome"] == outcome {
				return true
			}
		}
		return false
	}, func() string { return "no run has " + outcome + ": " + last.String() })
	return run
}

// serveHost starts an HTTPS server that nodes can call, and returns its host and port.
func serveHost(t *testing.T, handler http.HandlerFunc) string {
	t.Helper()
	server, err := serveReceiver(sink.TLS, handler)
	noError(t, err)
	t.Cleanup(func() { server.CloseClientConnections(); server.Close() })
	return strings.TrimPrefix(server.URL, "https://")
}

// requestTo returns the line with which an after-hook calls a host.
func requestTo(host string) string { return `{"http":{"url":"https://` + host + `/"}}` + "\n" }

// allItems returns the items on all pages of a list. The path must have a query.
func (p person) allItems(t *testing.T, node int, path string) (all []object) {
	t.Helper()
	for cursor, more := "", true; more; {
		a := p.at(t, node, "GET", path+"&limit=200"+cursor, nil)
		page := a.good(t)
		all, more = append(all, a.items(t)...), page["has_more"] == true
		if more {
			cursor = "&cursor=" + page["next_cursor"].(string)
		}
	}
	return all
}

// buildModule compiles the Go program in a folder to a module.
func buildModule(t *testing.T, folder string) []byte {
	t.Helper()
	file := filepath.Join(t.TempDir(), "plugin.wasm")
	c := exec.CommandContext(t.Context(), "go", "build", "-o", file, ".")
	c.Dir, c.Env = folder, append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	module, err := os.ReadFile(file)
	noError(t, err)
	return module
}
