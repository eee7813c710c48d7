//go:build e2e

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/key"
)

// field runs a command line and gives a member of the object that it prints.
func (p *program) field(name string, args ...string) string {
	p.t.Helper()
	var object map[string]any
	out := p.ok(append(args, "--output", "json")...)
	if err := json.Unmarshal([]byte(out), &object); err != nil {
		p.t.Fatalf("weir %s printed %q: %v", strings.Join(args, " "), out, err)
	}
	text, ok := object[name].(string)
	if !ok {
		p.t.Fatalf("weir %s printed no %s: %s", strings.Join(args, " "), name, out)
	}
	return text
}

// dev is a development node.
type dev struct {
	*process.Node
	dir string
}

func startDev(t *testing.T, args ...string) *dev {
	t.Helper()
	return newProgram(t).startDev(args...)
}

func (p *program) startDev(args ...string) *dev {
	p.t.Helper()
	address := freeAddresses(p.t, 1)[0]
	d := &dev{dir: filepath.Join(p.home, "data")}
	d.Node = p.start("dev", address, append([]string{"dev", "--data", d.dir, "--listen", address}, args...)...)
	return d
}

// start starts a node, and waits until it is ready.
func (p *program) start(name, address string, args ...string) *process.Node {
	p.t.Helper()
	n := process.New(name, "http://"+address, filepath.Join(p.home, name+".log"))
	if slices.Contains(args, "--tls-cert") {
		n.URL, n.Transport = "https://"+address, anyCertificate
	}
	startNode(p.t, n, p.command("", args...))
	return n
}

// startNode starts a node, waits until it is ready, and kills it at the end of the test.
func startNode(t *testing.T, n *process.Node, c *exec.Cmd) {
	t.Helper()
	t.Cleanup(func() {
		if err := n.Kill(); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			t.Logf("the end of the log of %s:\n%s", n.Name, n.Tail())
		}
	})
	if err := n.Start(c); err != nil {
		t.Fatal(err)
	}
	if err := n.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func freeAddresses(t *testing.T, n int) []string {
	t.Helper()
	addresses, err := process.FreeAddresses(n)
	if err != nil {
		t.Fatal(err)
	}
	return addresses
}

func (d *dev) token(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(d.dir, "root.key"))
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(text))
}

func TestDev(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("starts processes")
	}
	d := startDev(t)
	for _, file := range []string{"root.key", "host.key"} {
		info, err := os.Stat(filepath.Join(d.dir, file))
		if err != nil || info.Mode().Perm() != 0o600 {
			t.Fatalf("%s: %v %v, want it readable by its owner only", file, info, err)
		}
	}
	admin := newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+d.token(t))
	t.Run("main job", func(t *testing.T) { mainJob(t, admin, d) })
	t.Run("acting for a user", func(t *testing.T) { acting(t, d) })
	t.Run("statuses", func(t *testing.T) { statuses(t, admin, d) })
	t.Run("trail", func(t *testing.T) { exported(t, admin) })
	t.Run("batch", func(t *testing.T) { batched(t, admin) })
	t.Run("edit", func(t *testing.T) { edited(t, admin) })
	t.Run("edit with hidden paths", func(t *testing.T) { editedWithHiddenPaths(t, admin) })
	t.Run("names", func(t *testing.T) { named(t, admin, d) })
	t.Run("offers", func(t *testing.T) { offered(t, admin, d) })
	t.Run("sharing", func(t *testing.T) { shared(t, admin, d) })
	t.Run("agents", func(t *testing.T) { delegating(t, admin, d) })
	t.Run("undo", func(t *testing.T) { undone(t, admin, d) })
	t.Run("teams", func(t *testing.T) { teams(t, admin, d) })
	t.Run("confirmation", func(t *testing.T) { confirmed(t, admin) })
	t.Run("watch", func(t *testing.T) { watched(t, admin, "object", "list", "--watch", "-o", "name", "--type", "watched") })
	t.Run("tail", func(t *testing.T) {
		watched(t, admin, "event", "tail", "--since", "1h", "-o", "jsonpath={.target_id}", "--target-type", "tailed")
	})
	t.Run("contexts", func(t *testing.T) { contexts(t, d) })
	t.Run("cluster", func(t *testing.T) {
		if out := admin.ok("cluster", "status"); !strings.Contains(out, "leader") || !strings.Contains(out, "REVISION") {
			t.Errorf("printed\n%s", out)
		}
		admin.ok("cluster", "scrub", "--node-id", "dev")
		for verb, paused := range map[string]string{"pause": `"paused":true`, "resume": `"paused":false`} {
			admin.ok("cluster", verb)
			if out := admin.ok("cluster", "status", "-o", "json"); !strings.Contains(out, paused) {
				t.Errorf("after %s: %s", verb, out)
			}
		}
	})
	t.Run("bench", func(t *testing.T) { measured(t, admin) })
	t.Run("each node", func(t *testing.T) {
		if out := admin.ok("audit", "verify", "--each", "-o", "json"); !strings.Contains(out, `"valid":true`) || !strings.Contains(out, `"odd":false`) {
			t.Errorf("printed\n%s", out)
		}
		if r := admin.run("", "audit", "verify", "--data", d.dir); r.status == 0 || !strings.Contains(r.err, "in use") {
			t.Errorf("the data of a node that runs: status %d\n%s", r.status, r.err)
		}
	})
	t.Run("stop", func(t *testing.T) {
		if err := d.Stop(); err != nil {
			t.Errorf("the node exited with %v", err)
		}
	})
	t.Run("compacted data", func(t *testing.T) { compacted(t, d) })
	t.Run("stopped data", func(t *testing.T) { stopped(t, d) })
}

// compacted writes the data of a node that has ended anew, and has it start on them.
func compacted(t *testing.T, d *dev) {
	p := newProgram(t)
	if out := p.ok("db", "compact", "--data", d.dir); !strings.Contains(out, "takes") || !strings.Contains(out, "feature level 1") {
		t.Errorf("printed %s", out)
	}
	again := p.startDev("--data", d.dir)
	if r := p.run("", "db", "compact", "--data", d.dir); r.status != 1 || !strings.Contains(r.err, "in use") {
		t.Errorf("the data of a node that runs: status %d\n%s", r.status, r.err)
	}
	admin := newProgram(t, "WEIR_SERVER="+again.URL, "WEIR_TOKEN="+d.token(t))
	if out := admin.ok("audit", "verify", "-o", "json"); !strings.Contains(out, `"valid":true`) {
		t.Errorf("the trail: %s", out)
	}
	admin.field("id", "object", "create", "--type", "note", "--data", "{}")
	if err := again.Stop(); err != nil {
		t.Errorf("the node exited with %v", err)
	}
}

// stopped verifies the data of a node that has ended: as they are, with one
// entry rewritten through the engine, and with one bit flipped in a table.
func stopped(t *testing.T, d *dev) {
	offline := newProgram(t)
	verify := func() result { return offline.run("", "audit", "verify", "--data", d.dir, "--bodies", "-o", "json") }
	if r := verify(); r.status != 0 || !strings.Contains(r.out, `"valid":true`) || !strings.Contains(r.out, `"bodies":`) {
		t.Fatalf("status %d\n%s%s", r.status, r.out, r.err)
	}
	dir := filepath.Join(d.dir, "state")
	engine, err := badgerdb.Open(dir, badgerdb.Options{})
	if err != nil {
		t.Fatal(err)
	}
	k := state.Key(key.Audit, uint64(5))
	snapshot, err := engine.Snapshot(engine.Published())
	if err != nil {
		t.Fatal(err)
	}
	row, err := snapshot.Get(k)
	snapshot.Close()
	if err != nil {
		t.Fatal(err)
	}
	changed := bytes.Replace(row, []byte(`"outcome":"ok"`), []byte(`"outcome":"ko"`), 1)
	if err := errors.Join(engine.Apply(&storage.Batch{Commits: []storage.Commit{{
		Revision: engine.Published() + 1, Writes: []storage.Write{{Key: k, Value: changed}},
	}}}), engine.Close()); err != nil {
		t.Fatal(err)
	}
	if r := verify(); r.status != 1 || !strings.Contains(r.out, `"broken_at":5`) {
		t.Errorf("an entry is rewritten: status %d\n%s%s", r.status, r.out, r.err)
	}
	tables, err := filepath.Glob(filepath.Join(dir, "gen-*", "*.sst"))
	if err != nil || len(tables) == 0 {
		t.Fatalf("%d tables, %v", len(tables), err)
	}
	table, err := os.ReadFile(tables[0])
	if err != nil {
		t.Fatal(err)
	}
	table[len(table)/3] ^= 1
	if err := os.WriteFile(tables[0], table, 0o600); err != nil {
		t.Fatal(err)
	}
	if r := verify(); r.status == 0 || strings.Contains(r.out, `"valid"`) {
		t.Errorf("a bit is flipped: status %d\n%s%s", r.status, r.out, r.err)
	}
	p := newProgram(t)
	node := p.command("", "dev", "--data", d.dir, "--listen", "127.0.0.1:0")
	if out, err := node.CombinedOutput(); err == nil || !strings.Contains(string(out), "is damaged") || node.ProcessState.ExitCode() != fault.ExitDamaged {
		t.Errorf("a node starts on it: %v\n%s", err, out)
	}
}

// user makes a principal with a key, and gives a program that acts as it.
func user(admin *program, d *dev, name string) (id string, as *program) {
	admin.t.Helper()
	id = admin.field("id", "principal", "create", "--kind", "user", "--display-name", name)
	token := admin.field("token", "key", "create", id, "--name", "laptop")
	return id, newProgram(admin.t, "WEIR_SERVER="+d.URL, "WEIR_TOKEN="+token)
}

// acting is what the first host does for a user, by flag and by variable.
func acting(t *testing.T, d *dev) {
	host := newProgram(t, "WEIR_SERVER="+d.URL)
	with := []string{"--token-file", filepath.Join(d.dir, "host.key")}
	id := host.field("id", append([]string{"user", "create", "--display-name", "Ada"}, with...)...)
	for name, p := range map[string]*program{
		id:     newProgram(t, "WEIR_SERVER="+d.URL, "WEIR_ACT_AS="+id),
		"host": host,
	} {
		if got := p.field("id", append([]string{"principal", "me"}, with...)...); got != name {
			t.Errorf("the call is %s's, want %s", got, name)
		}
	}
	if got := host.field("id", append([]string{"principal", "me", "--act-as", id}, with...)...); got != id {
		t.Errorf("the call is %s's, want %s", got, id)
	}
	if r := host.run("", append([]string{"principal", "me", "--act-as", "nobody"}, with...)...); r.status != 3 {
		t.Errorf("for nobody: status %d\n%s%s", r.status, r.out, r.err)
	}
}

func mainJob(t *testing.T, admin *program, d *dev) {
	admin = &program{t, admin.home, admin.env}
	_, alice := user(admin, d, "Alice")
	bobID, bob := user(admin, d, "Bob")
	note := alice.field("id", "object", "create", "--type", "note", "--data", `{"n":1152921504606846977}`)
	want := func(p *program, status int, args ...string) {
		t.Helper()
		if r := p.run("", args...); r.status != status {
			t.Fatalf("weir %s: status %d, want %d\n%s%s", strings.Join(args, " "), r.status, status, r.out, r.err)
		}
	}
	want(bob, 3, "object", "get", note)
	scope := alice.field("id", "scope", "create", "--name", "project")
	alice.ok("scope", "add-member", scope, "--principal-id", bobID, "--role", "viewer")
	alice.ok("scope", "project", scope, "--object-id", note, "--level", "read")
	if out := bob.ok("object", "get", note); !strings.Contains(out, `{"n":1152921504606846977}`) {
		t.Errorf("Bob reads\n%s", out)
	}
	want(bob, 4, "object", "update", note, "--data", "{}")
	alice.ok("scope", "unproject", scope, note)
	want(bob, 3, "object", "get", note)
	if out := admin.ok("audit", "verify", "-o", "json"); !strings.Contains(out, `"valid":true`) {
		t.Errorf("verify printed %s", out)
	}
}

func TestOps(t *testing.T) {
	t.Parallel()
	p := newProgram(t)
	out := p.ok("ops", "show", "object.create")
	for _, said := range []string{"POST /v1/objects", "core/objects/create.go:", "weir object create --type note", "every active principal"} {
		if !strings.Contains(out, said) {
			t.Errorf("show does not say %q:\n%s", said, out)
		}
	}
	if out := p.ok("ops", "list"); !strings.Contains(out, "scope.add_member") {
		t.Errorf("list printed\n%s", out)
	}
	if r := p.run("", "ops", "show", "object.paint"); r.status != 2 {
		t.Errorf("an operation that is not there: status %d", r.status)
	}
	if out := p.ok("version"); !strings.HasPrefix(out, "weir ") {
		t.Errorf("version printed %q", out)
	}
}

func statuses(t *testing.T, admin *program, d *dev) {
	admin = &program{t, admin.home, admin.env}
	note := admin.field("id", "object", "create", "--type", "note", "--data", "{}")
	for _, row := range []struct {
		name   string
		env    []string
		args   string
		status int
		says   string
	}{
		{"success", nil, "object get " + note, 0, ""},
		{"unknown command", nil, "objekt list", 2, `weir: weir has no command "objekt"; did you mean object?` + "\n"},
		{"unknown verb", nil, "object creat", 2, `weir: weir object has no command "creat"; did you mean create or create-many?` + "\n"},
		{"unknown flag", nil, "object list --nope", 2, "weir: unknown flag: --nope; see weir object list --help\n"},
		{"a secret for all to see", nil, "auth login --password hunter2hunter2", 2, `weir: wrong value for "--password" flag: secrets are not accepted`},
		{"refused input", nil, "object create --type= --data {}", 2, "--type: must have at least 1 characters"},
		{"a thing that is not there", nil, "object get obj_01890a5d0c1e7000a000000000000003", 3, "weir: Not found (not-found)\n"},
		{"a token of nobody", []string{"WEIR_TOKEN=weir_01890a5d0c1e7000a000000000000002_" + strings.Repeat("x", 43)}, "object list", 4, "next: "},
		{"no token", []string{"WEIR_TOKEN="}, "object list", 2, "weir: no token was given; set WEIR_TOKEN, use --token-file, or run weir login\n"},
		{"an old version", nil, "object update " + note + " --data {} --version 9", 5, "weir: Version conflict (version-conflict)\n"},
		{"an old If-Match", nil, "object update " + note + " --data {} --if-match v9", 5, "weir: Version conflict (version-conflict)\n"},
		{"a node's name that none may have", nil, "cluster join-token --node-id a/b", 2, "--node-id: "},
		{"the past before the first", nil, "object get " + note + " --at 0", 2, "before the first revision"},
		{"healing nothing", nil, "cluster heal --data nowhere", 2, "weir: --data: does not exist"},
		{"recovering a node that runs", nil, "cluster recover --data " + d.dir, 1, "in use"},
		{"a backup of nobody", []string{"WEIR_SERVER=http://127.0.0.1:1"}, "backup create backups --timeout 200ms", 6, "weir: Dependency unavailable"},
		{"the first of two nodes is gone", []string{"WEIR_SERVER=http://127.0.0.1:1," + d.URL}, "object get " + note, 0, ""},
		{"the same by flags", nil, "object get " + note + " --server http://127.0.0.1:1," + d.URL, 0, ""},
		{"a thing that fails", nil, "audit verify --data " + d.dir, 1, "in use"},
		{"a route to nowhere", nil, "health check http://127.0.0.1:1", 6, "weir: Dependency unavailable"},
		{"a key that nothing is verified with", nil, "audit verify --key a+b+c", 2, "--key: requires --file"},
		{"nobody there", []string{"WEIR_SERVER=http://127.0.0.1:1"}, "object list --timeout 200ms", 6, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			p := newProgram(t, append([]string{"WEIR_SERVER=" + d.URL, "WEIR_TOKEN=" + d.token(t)}, row.env...)...)
			r := p.run("", strings.Fields(row.args)...)
			if r.status != row.status || !strings.Contains(r.err, row.says) {
				t.Errorf("status %d, want %d, and %q in\n%s", r.status, row.status, row.says, r.err)
			}
		})
	}
}

func exported(t *testing.T, admin *program) {
	admin = &program{t, admin.home, admin.env}
	file := filepath.Join(t.TempDir(), "trail.ndjson")
	admin.ok("audit", "export", "--file", file)
	offline := newProgram(t)
	if out := offline.ok("audit", "verify", "--file", file, "-o", "json"); !strings.Contains(out, `"valid":true`) {
		t.Errorf("the export: %s", out)
	}
	if r := offline.run("", "audit", "verify", "--file", file, "--key", "weir/1+edb5"); r.status != 2 || !strings.Contains(r.err, "--key: is not a verifier key") {
		t.Errorf("half a key: status %d\n%s%s", r.status, r.out, r.err)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	changed := bytes.Replace(text, []byte(`"action":"create"`), []byte(`"action":"delete"`), 1)
	if err := os.WriteFile(file, changed, 0o600); err != nil {
		t.Fatal(err)
	}
	r := offline.run("", "audit", "verify", "--file", file, "-o", "json")
	if r.status != 1 || !strings.Contains(r.out, `"verdict":"broken"`) {
		t.Errorf("the tampered copy: status %d\n%s%s", r.status, r.out, r.err)
	}
	if r := admin.run("", "audit", "export", "--file", file); r.status != 2 {
		t.Errorf("an export over a file that exists: status %d", r.status)
	}
}

func contexts(t *testing.T, d *dev) {
	p := newProgram(t)
	if r := p.run(d.token(t)+"\n", "login", "--server", d.URL, "--name", "here"); r.status != 0 || strings.Contains(r.out+r.err, d.token(t)) {
		t.Fatalf("login: status %d\n%s%s", r.status, r.out, r.err)
	}
	info, err := os.Stat(filepath.Join(p.home, "weir", "contexts.json"))
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("contexts: %v %v, want a file for its owner only", info, err)
	}
	p.ok("object", "list")
	if out := p.ok("context", "list"); !strings.Contains(out, "here") || strings.Contains(out, "weir_") {
		t.Errorf("list printed %s", out)
	}
	// The token of a context does not go to another server.
	if r := p.run("", "object", "list", "--server", "http://127.0.0.1:1"); r.status != 2 {
		t.Errorf("another server: status %d\n%s", r.status, r.err)
	}
	p.ok("context", "remove", "here")
	if r := p.run("", "context", "use", "here"); r.status != 2 {
		t.Errorf("a context that was removed: status %d", r.status)
	}
	if r := p.run("weir_nothing\n", "login", "--server", d.URL); r.status != 4 {
		t.Errorf("login with a wrong token: status %d\n%s", r.status, r.err)
	}
}

func measured(t *testing.T, admin *program) {
	admin = &program{t, admin.home, admin.env}
	for _, args := range []string{
		"--workload object-create", "--workload object-get --as member", "--workload mixed --rate 50", "--workload check --as member", "--workload list",
	} {
		out := admin.ok(append([]string{"bench", "--clients", "2", "--duration", "200ms", "--warmup", "10ms", "--objects", "5", "-o", "json"}, strings.Fields(args)...)...)
		var report struct {
			Workload     string  `json:"workload"`
			Clients      int     `json:"clients"`
			OpsPerSecond float64 `json:"ops_per_second"`
			P50          float64 `json:"p50_ms"`
			P99          float64 `json:"p99_ms"`
			Errors       *int    `json:"errors"`
		}
		if err := json.Unmarshal([]byte(out), &report); err != nil || strings.Count(out, "\n") != 1 {
			t.Fatalf("bench %s printed %q: %v", args, out, err)
		}
		if report.Clients != 2 || report.OpsPerSecond <= 0 || report.P50 <= 0 || report.P99 < report.P50 || report.Errors == nil || *report.Errors != 0 {
			t.Errorf("bench %s: %s", args, out)
		}
	}
}
