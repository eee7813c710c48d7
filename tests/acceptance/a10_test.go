//go:build e2e

package acceptance_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/skip"
)

// shell runs a program with the address of a node and the administrator's key in its
// environment.
func shell(t *testing.T, node int, program string, args ...string) (out string, status int) {
	t.Helper()
	c := exec.CommandContext(t.Context(), program, args...)
	c.Dir = t.TempDir()
	c.Env = append(os.Environ(), "HOME="+c.Dir, "XDG_CONFIG_HOME="+c.Dir, "WEIR_SERVER="+cluster.Nodes()[node], "WEIR_TOKEN="+cluster.Root)
	raw, err := c.CombinedOutput()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	if found := planted.in(raw); err != nil && len(found) > 0 {
		t.Errorf("%s %v failed and printed %v", program, args, found)
	}
	return string(raw), c.ProcessState.ExitCode()
}

func TestA10_01DatabaseCommands(t *testing.T) {
	shareCluster(t)
	program, who := filepath.Join(dir, "weir"), "seeded-"+random()[:8]
	file := filepath.Join(t.TempDir(), "users.json")
	seed := `{"operations":[{"op":"principal.create","input":{"id":"` + who + `","kind":"user","display_name":"S"}}]}`
	if err := os.WriteFile(file, []byte(seed), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, row := range []struct {
		line   string
		status int
		says   string
	}{
		{"db wait --for ready", 0, ""},
		{"db wait --for leader", 0, ""},
		{"db wait --for index=1", 0, ""},
		{"db init", 0, "leader_id"},
		{"db status", 0, "leader_id"},
		{"db migrate -o json", 0, `"level":`},
		{"db migrate --to 999", 5, "feature level"},
		{"db rollback", 5, "can't be lowered"},
		{"db history -o json", 0, `"since":`},
		{"db snapshot -o json", 0, `"log_last":`},
		{"db compact --data nowhere", 2, "does not exist"},
		{"cluster join", 2, "--node-id: is missing"},
		{"db seed " + file + " -o json", 0, `"already_done":false`},
		{"db seed " + file + " -o json", 0, `"already_done":true`},
		{"object create --type note --data {}", 0, ", idempotency key "},
		{"object list --server nowhere", 2, "must be a URL"},
		{"health check -o yaml", 0, `status: "ok"`},
		{"principal get " + who + " -o yaml", 0, `id: "` + who + `"`},
		{"principal get nobody-" + who, 3, "not-found"},
		{"docs show nothing", 3, "does not exist"},
		{"db seed", 2, "takes FILE"},
	} {
		for node := range 3 {
			if strings.HasPrefix(row.line, "db seed /") && strings.HasSuffix(row.says, "false") && node > 0 {
				break // the first node was told already
			}
			out, status := shell(t, node, program, strings.Fields(row.line)...)
			if status != row.status || !strings.Contains(out, row.says) {
				t.Errorf("weir %s at node %d: status %d, want %d and %q\n%s", row.line, node, status, row.status, row.says, out)
			}
		}
	}
}

// The deadline is short, so this test runs alone.
func TestA10_01WaitTimesOut(t *testing.T) {
	for _, condition := range []string{"revision=99999999", "index=99999999"} {
		for node := range 3 {
			out, status := shell(t, node, filepath.Join(dir, "weir"), "db", "wait", "--for", condition, "--timeout", "300ms")
			if status != 6 || !strings.Contains(out, "index-not-reached") {
				t.Errorf("weir db wait --for %s at node %d: status %d, want 6 and index-not-reached\n%s", condition, node, status, out)
			}
		}
	}
}

const pythonScript = `
import os, sys
sys.path.insert(0, sys.argv[1])
import weir

root = weir.Client(os.environ["WEIR_SERVER"], os.environ["WEIR_TOKEN"])
assert root.ping()["status"] in ("ok", "degraded")

def person(name):
    id = name + "-" + sys.argv[2]
    root.principal.create(id=id, kind="user", display_name=name)
    return id, weir.Client(root.server, root.key.create(id, name="k")["token"])

_, alice = person("pyalice")
bob_id, bob = person("pybob")

def refused(code, call, *args, **arguments):
    try:
        call(*args, **arguments)
    except weir.Problem as problem:
        assert problem.code == code and not problem.retryable, problem
    else:
        raise AssertionError("not refused: " + code)

key = "0123456789abcdef-" + sys.argv[2]
note = alice.object.create(type="note", data={"title": "draft"}, idempotency_key=key)
assert alice.object.create(type="note", data={"title": "draft"}, idempotency_key=key)["id"] == note["id"]
refused("idempotency-key-reused", alice.object.create, type="note", data={}, idempotency_key=key)
refused("not-found", bob.object.get, note["id"])

team = alice.scope.create(name="team")
alice.scope.add_member(team["id"], principal_id=bob_id, role="viewer")
alice.scope.project(team["id"], object_id=note["id"], level="read")
assert bob.object.get(note["id"])["data"] == {"title": "draft"}
alice.scope.unproject(team["id"], note["id"])
refused("not-found", bob.object.get, note["id"])

more = {alice.object.create(type="note", data={"n": n})["id"] for n in range(4)} | {note["id"]}
assert {n["id"] for n in weir.pages(alice.object.list, type="note", limit=2)} == more
changed = alice.object.update(note["id"], data={"title": "final"}, if_match='"v1"')
assert changed["version"] == 2
refused("version-conflict", alice.object.update, note["id"], data={}, if_match='"v1"')
alice.object.delete(note["id"])
try:
    weir.Client("http://127.0.0.1:1").ping()
except weir.Unreachable:
    print("done")
`

func TestA10_03PythonClient(t *testing.T) {
	shareCluster(t)
	python := skip.Without(t, "python3")
	first, second := t.TempDir(), t.TempDir()
	for _, folder := range []string{first, second} {
		mustWeir(t, "sdk", "python", "--dir", folder)
	}
	files, err := filepath.Glob(filepath.Join(first, "weir", "*.py"))
	if err != nil || len(files) < 4 {
		t.Fatal(files, err)
	}
	for _, f := range files {
		a, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		if b, err := os.ReadFile(filepath.Join(second, "weir", filepath.Base(f))); err != nil || !bytes.Equal(a, b) {
			t.Errorf("%s is not always the same: %v", f, err)
		}
	}
	script := filepath.Join(t.TempDir(), "main.py")
	if err := os.WriteFile(script, []byte(pythonScript), 0o600); err != nil {
		t.Fatal(err)
	}
	for node := range 3 {
		if out, status := shell(t, node, python, script, first, random()); status != 0 || !strings.HasSuffix(out, "done\n") {
			t.Errorf("node %d: status %d\n%s", node, status, out)
		}
	}
}

const typescriptScript = `
import { Client, Problem, Unreachable, pages, schema } from "./weir.js";
declare const process: { argv: string[]; env: { [name: string]: string } };

const root = new Client(process.env.WEIR_SERVER, process.env.WEIR_TOKEN);
const unlike = (what: unknown) => { throw new Error("unexpected: " + JSON.stringify(what)); };
if ((await root.ping()).status === undefined) unlike("ping");

const who = "ts-" + process.argv[2];
await root.principal.create({ id: who, kind: "user", display_name: "T" });
const store = new Client(root.server, (await root.key.create(who, { name: "k" })).token);

async function refused(code: string, call: () => Promise<unknown>) {
    const problem = await call().then(() => "no refusal", (problem) => problem);
    if (!(problem instanceof Problem) || problem.code !== code) unlike(String(problem));
}

const idempotency_key = "0123456789abcdef-" + who;
const note: schema.Object = await store.object.create({ type: "note", data: { title: "draft" }, idempotency_key });
const again = await store.object.create({ type: "note", data: { title: "draft" }, idempotency_key });
if (again.id !== note.id) unlike(again);
if ((await store.object.get(note.id)).data.title !== "draft") unlike(note);
const changed = await store.object.update(note.id, { data: { title: "final" }, if_match: '"v1"' });
if (changed.version !== 2) unlike(changed);
await refused("version-conflict", () => store.object.update(note.id, { data: {}, if_match: '"v1"' }));
for (let n = 0; n < 4; n++) await store.object.create({ type: "note", data: { n } });
let count = 0;
for await (const one of pages((cursor) => store.object.list({ type: "note", limit: 2, cursor }))) count += one.id ? 1 : 0;
if (count !== 5) unlike(count);
if (await store.object.delete(note.id) !== undefined) unlike("an answer");
await refused("not-found", () => store.object.get(note.id));
const silence = await new Client("http://127.0.0.1:1").ping().catch((problem) => problem);
if (!(silence instanceof Unreachable)) unlike(silence);
console.log("done");
`

func TestA10_03TypeScriptClient(t *testing.T) {
	shareCluster(t)
	node, compiler := skip.Without(t, "node"), skip.Without(t, "tsc")
	folder, out := t.TempDir(), t.TempDir()
	mustWeir(t, "sdk", "ts", "--dir", folder)
	writeAll(t, map[string]string{filepath.Join(folder, "main.ts"): typescriptScript, filepath.Join(out, "package.json"): `{"type":"module"}`})
	if said, status := shell(t, 0, compiler, "--strict", "--noUnusedLocals", "--target", "es2022", "--module", "es2022", "--lib", "es2022,dom",
		"--moduleResolution", "node", "--outDir", out, filepath.Join(folder, "main.ts")); status != 0 {
		t.Fatalf("status %d\n%s", status, said)
	}
	for at := range 3 {
		if said, status := shell(t, at, node, filepath.Join(out, "main.js"), random()); status != 0 || said != "done\n" {
			t.Errorf("node %d: status %d\n%s", at, status, said)
		}
	}
}

const goProgram = `package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"weir"
)

func check(ok bool, what ...any) {
	if !ok {
		panic(fmt.Sprint(what...))
	}
}

func main() {
	ctx, who := context.Background(), "go-"+os.Args[1]
	root := weir.New(os.Getenv("WEIR_SERVER"), os.Getenv("WEIR_TOKEN"))
	check(root.Ping(ctx) == nil, "ping")
	_, err := root.Principal.Create(ctx, weir.PrincipalCreateInput{ID: weir.Some(who), Kind: "user", DisplayName: weir.Some("G")})
	check(err == nil, err)
	key, err := root.Key.Create(ctx, weir.KeyCreateInput{ID: who, Name: "k"})
	check(err == nil, err)
	store := weir.New(root.Server, key.Token)

	draft := weir.ObjectCreateInput{Type: "note", Data: map[string]any{"title": "draft"}, IdempotencyKey: "0123456789abcdef-" + who}
	note, err := store.Object.Create(ctx, draft)
	check(err == nil, err)
	again, err := store.Object.Create(ctx, draft)
	check(err == nil && again.ID == note.ID, err, again)
	read, err := store.Object.Get(ctx, weir.ObjectGetInput{ID: note.ID})
	check(err == nil && string(read.Data) == "{\"title\":\"draft\"}", err, string(read.Data))
	final := weir.ObjectUpdateInput{ID: note.ID, Data: map[string]any{"title": "final"}, IfMatch: "\"v1\""}
	changed, err := store.Object.Update(ctx, final)
	check(err == nil && changed.Version == 2, err, changed)
	_, err = store.Object.Update(ctx, final)
	var problem *weir.Problem
	check(errors.As(err, &problem) && problem.Code == "version-conflict" && problem.IdempotencyKey != "", err)
	for n := range 4 {
		_, err := store.Object.Create(ctx, weir.ObjectCreateInput{Type: "note", Data: map[string]any{"n": n}})
		check(err == nil, err)
	}
	count := 0
	for one, err := range weir.All(func(cursor string) (weir.ObjectPage, error) {
		return store.Object.List(ctx, weir.ObjectListInput{Type: "note", Limit: 2, Cursor: cursor})
	}) {
		check(err == nil && one.ID != "", err)
		count++
	}
	check(count == 5, count)
	file, err := store.File.Put(ctx, weir.FilePutInput{ID: note.ID, Key: "a/100% ?", Content: []byte("hello"), WeirMetadata: []byte("{\n\"n\":1}")})
	check(err == nil && file.Version == 1, err)
	content, err := store.File.Get(ctx, weir.FileGetInput{ID: note.ID, Key: "a/100% ?"})
	check(err == nil && string(content) == "hello", err, content)
	check(store.Object.Delete(ctx, weir.ObjectDeleteInput{ID: note.ID}) == nil, "delete")
	var silence *weir.UnreachableError
	check(errors.As(weir.New("http://127.0.0.1:1", "").Ping(ctx), &silence), "silence")
	fmt.Println("done")
}
`

func TestA10_03GoClient(t *testing.T) {
	shareCluster(t)
	folder := t.TempDir()
	mustWeir(t, "sdk", "go", "--dir", folder)
	writeAll(t, map[string]string{
		filepath.Join(folder, "main.go"): goProgram,
		filepath.Join(folder, "go.mod"):  "module try\n\ngo 1.24\n\nrequire weir v0.0.0\n\nreplace weir => ./weir\n",
	})
	program := filepath.Join(folder, "try")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", program, ".")
	build.Dir, build.Env = folder, append(os.Environ(), "GOPROXY=off", "GOWORK=off")
	if said, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, said)
	}
	for at := range 3 {
		if said, status := shell(t, at, program, random()); status != 0 || said != "done\n" {
			t.Errorf("node %d: status %d\n%s", at, status, said)
		}
	}
}

// TestA10_03PostmanCollection sends a request of the collection like Postman.
func TestA10_03PostmanCollection(t *testing.T) {
	shareCluster(t)
	folder := t.TempDir()
	mustWeir(t, "sdk", "postman", "--dir", folder)
	raw, err := os.ReadFile(filepath.Join(folder, "weir.postman_collection.json"))
	if err != nil {
		t.Fatal(err)
	}
	type pair struct{ Key, Value string }
	var collection struct {
		Item []struct {
			Item []struct {
				Name    string
				Request struct {
					Method string
					Header []pair
					Body   struct{ Raw string }
					URL    struct {
						Raw      string
						Variable []pair
					}
				}
			}
		}
	}
	if err := json.Unmarshal(raw, &collection); err != nil {
		t.Fatal(err)
	}
	requests := 0
	for _, folder := range collection.Item {
		for _, item := range folder.Item {
			requests++
			r := item.Request
			if strings.Count(r.URL.Raw, "/:") != len(r.URL.Variable) {
				t.Errorf("%s: %s has %d variables", item.Name, r.URL.Raw, len(r.URL.Variable))
			}
			if item.Name != "object.create" {
				continue
			}
			fill := strings.NewReplacer("{{server}}", cluster.Nodes()[0], "{{$guid}}", random())
			q, err := http.NewRequestWithContext(t.Context(), r.Method, fill.Replace(r.URL.Raw), strings.NewReader(r.Body.Raw))
			if err != nil {
				t.Fatal(err)
			}
			q.Header.Set("Authorization", "Bearer "+cluster.Root)
			for _, h := range r.Header {
				q.Header.Set(h.Key, fill.Replace(h.Value))
			}
			answer, err := web.Do(q)
			if err != nil {
				t.Fatal(err)
			}
			if answer.StatusCode != http.StatusCreated {
				t.Errorf("%s: status %d", item.Name, answer.StatusCode)
			}
			_ = answer.Body.Close()
		}
	}
	if requests < 150 {
		t.Errorf("there are %d requests only", requests)
	}
}

func writeAll(t *testing.T, files map[string]string) {
	t.Helper()
	for path, text := range files {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
