//go:build e2e

package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
)

// TestReleasedData opens what each release wrote, and compares the answers with those
// that the release gave. TestRecordRelease records them.
func TestReleasedData(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("starts processes")
	}
	files, err := filepath.Glob("testdata/released/*.tar.gz")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".tar.gz"), func(t *testing.T) {
			t.Parallel()
			dir := unpack(t, file)
			at := func(name string) string { return filepath.Join(dir, name) }
			for name, test := range map[string]func(*testing.T, func(string) string){
				"data of a stopped node": stoppedNode, "data of a killed member": killedMember, "backup": releasedBackup, "audit export": releasedExport,
			} {
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					test(t, at)
				})
			}
		})
	}
}

func stoppedNode(t *testing.T, at func(string) string) {
	repeated(t, at("stopped"), at("stopped.json"))
	newProgram(t).ok("audit", "verify", "--data", at("stopped"))
	d := startDev(t, "--data", at("stopped"))
	recorded(t, at("stopped.json"), d.URL).unchanged()
	convertFrames(t, at, d)
}

// convertFrames checks that weir db compact keeps the frames of a release below feature level 12, and converts them at that level.
func convertFrames(t *testing.T, at func(string) string, d *dev) {
	p := newProgram(t)
	restartCompacted := func() (plainEntries int) {
		noError(t, d.Stop())
		p.ok("db", "compact", "--data", at("stopped"))
		tables, err := filepath.Glob(filepath.Join(datadir.Engine(at("stopped")), "*", "*.sst"))
		noError(t, err)
		for _, table := range tables {
			content, err := os.ReadFile(table)
			noError(t, err)
			plainEntries += bytes.Count(content, []byte(`"hash_alg":"weir-entry-1/sha256"`))
		}
		p.ok("audit", "verify", "--data", at("stopped"))
		d = startDev(t, "--data", at("stopped"))
		return plainEntries
	}
	plainEntries := restartCompacted()
	r := recorded(t, at("stopped.json"), d.URL)
	if r.level() < 12 && plainEntries == 0 {
		t.Error("the release can no longer read its audit entries, although the level was not raised")
	}
	p.env = []string{"WEIR_TOKEN=" + r.Names["root"], "WEIR_SERVER=" + d.URL}
	p.ok("db", "migrate")
	if n := restartCompacted(); n > 0 {
		t.Errorf("%d audit entries have plain frames at the newest level", n)
	}
	r.url = d.URL
	r.Answers = slices.DeleteFunc(r.Answers, func(a answered) bool { return !strings.HasPrefix(a.Path, "/v1/objects/") }) // the level changes others
	r.unchanged()
}

func releasedBackup(t *testing.T, at func(string) string) {
	p := newProgram(t)
	p.ok("backup", "verify", at("backup"))
	p.ok("backup", "restore", at("backup"), "--data", at("restored"), "--node-id", "dev", "--keyring", at("killed/keyring"))
	d := startDev(t, "--data", at("restored"))
	recorded(t, at("killed.json"), d.URL).unchanged()

	p.ok("backup", "restore", at("backup"), "--data", at("copy"), "--node-id", "dev", "--keyring", at("killed/keyring"), "--as-copy")
	recorded(t, at("killed.json"), startDev(t, "--data", at("copy")).URL).unchanged()
}

func releasedExport(t *testing.T, at func(string) string) {
	newProgram(t).ok("audit", "verify", "--file", at("export.ndjson"))
}

// usedKey matches the fingerprint of a cluster key.
var usedKey = regexp.MustCompile(`"uses_key": *"[^"]+"`)

// killedMember opens the data of a member of a cluster that was killed. Its last entries are in
// the Raft log alone.
func killedMember(t *testing.T, at func(string) string) {
	p := newProgram(t)
	id := p.field("cluster_id", "cluster", "recover", "--data", at("killed"))
	p.ok("cluster", "recover", "--data", at("killed"), "--accept-loss", id)
	ports := freeAddresses(t, 3)
	p.start("killed", ports[0], "serve", "--node-id", "killed", "--data", at("killed"), "--cluster-key-file", at("cluster.key"),
		"--listen", ports[0], "--cluster-listen", ports[1], "--gossip-listen", ports[2], "--join", ports[2])
	r := recorded(t, at("killed.json"), "http://"+ports[0])
	r.unchanged()
	status := r.clusterStatus()
	was, now := usedKey.FindString(string(status.Body)), usedKey.FindString(string(r.ask(status.call).Body))
	if was == "" || strings.ReplaceAll(was, " ", "") != now {
		t.Errorf("the node used the cluster key %s, and uses %s", was, now)
	}

	// The context that the release saved is used with the new address of the node.
	contexts, err := os.ReadFile(at("weir/contexts.json"))
	if err != nil {
		t.Fatal(err)
	}
	var saved struct {
		Contexts map[string]struct{ Servers []string }
	}
	if err := json.Unmarshal(contexts, &saved); err != nil {
		t.Fatal(err)
	}
	for _, endpoint := range saved.Contexts {
		contexts = []byte(strings.ReplaceAll(string(contexts), endpoint.Servers[0], "http://"+ports[0]))
	}
	if err := errors.Join(os.MkdirAll(filepath.Join(p.home, "weir"), 0o700), os.WriteFile(filepath.Join(p.home, "weir", "contexts.json"), contexts, 0o600)); err != nil {
		t.Fatal(err)
	}
	if got := p.field("id", "principal", "me"); got != "root" {
		t.Errorf("the saved context acts as %s", got)
	}
	if r.level() < 11 {
		recounted(&grownCluster{program: p, recording: r})
	}
}

// recounted raises the feature level to 11 and awaits the recount. The recorded objects are personal, so it first gives an organization
// more objects than one step of the recount takes.
func recounted(c *grownCluster) {
	t := c.program.t
	must := func(as, method, path, input string) (out struct{ Token string }) {
		a := c.ask(call{As: as, Method: method, Path: path, Input: input})
		if err := json.Unmarshal(a.Body, &out); err != nil || a.Status > 299 {
			t.Fatalf("%s: %s", path, a.Body)
		}
		return out
	}
	c.ok("db", "migrate", "--to", "10")
	c.Names["in_org"] = must("alice_key", "POST", "/v1/principals/$alice/keys", `{"name":"org","org_id":"$org"}`).Token
	const note = `{"type":"note","data":{"a":1}}`
	for range 2 {
		must("in_org", "POST", "/v1/objects/bulk", `{"items":[`+strings.Repeat(note+",", 299)+note+`]}`)
	}
	quotas := call{As: "root", Method: "GET", Path: "/v1/orgs/$org/quotas"}
	if got := string(c.ask(quotas).Body); strings.Contains(got, "stored_objects") {
		t.Fatalf("the level was raised too early: %s", got)
	}
	c.ok("db", "migrate")
	c.await(200, `"name":"recount","node_id":"killed","state":"done"`, 1, "cluster", "tasks")
	if got := string(c.ask(call{As: "root", Method: "GET", Path: "/v1/compliance/run?checks=usage_integrity"}).Body); !strings.Contains(got, `"outcome":"passed"`) {
		t.Errorf("usage_integrity: %s", got)
	}
	got := string(c.ask(quotas).Body)
	if !strings.Contains(got, `"stored_objects","limit":null,"used":600,`) || !strings.Contains(got, `"stored_bytes","limit":null,"used":4200,`) {
		t.Errorf("the quotas are %s; want 600 objects of 7 bytes", got)
	}
}

// repeated makes calls again with their idempotency keys, at the time when the release
// made them: results are kept for a day.
func repeated(t *testing.T, data, answers string) {
	engine, err := badgerdb.Open(datadir.Engine(data), badgerdb.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := engine.Close(); err != nil {
			t.Error(err)
		}
	}()
	encoded, err := os.ReadFile(filepath.Join(data, "keyring"))
	if err != nil {
		t.Fatal(err)
	}
	ring, err := keyring.ParseFile(encoded)
	if err != nil {
		t.Fatal(err)
	}
	store := testkit.Open(t, engine)
	store.Configure(func(c *gateway.Config) { c.Keys = ring.Plain() })
	server, err := transport.NewServer(transport.Config{
		Sets: core.Sets(), Runner: store.Gateway, Version: "test", Logger: slog.New(slog.DiscardHandler), Timeout: time.Minute,
	})
	if err != nil {
		t.Fatal(err)
	}
	listening := httptest.NewServer(server.Handler)
	defer listening.Close()
	p, tried := recorded(t, answers, listening.URL), 0
	for _, step := range p.Steps {
		if (step.As == "alice_key" || step.As == "agent_key") && step.Method == http.MethodPost && step.Path == "/v1/objects" {
			tried++
			p.same(step)
		}
	}
	if tried < 4 {
		t.Errorf("only %d calls were repeated", tried)
	}
}

// fullSize is the header of a packed file that has its size with the zeros at its end.
const fullSize = "WEIR.size"

// unpack unpacks what a release wrote.
func unpack(t *testing.T, file string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	packed, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = packed.Close() }() // it was only read
	text, err := gzip.NewReader(packed)
	if err != nil {
		t.Fatal(err)
	}
	archive := tar.NewReader(text)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return dir
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(archive)
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(dir, filepath.FromSlash(header.Name))
		size, err := strconv.ParseInt(header.PAXRecords[fullSize], 10, 64)
		err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600), os.Truncate(path, size))
		if err != nil {
			t.Fatal(err)
		}
	}
}

// call is a request, with $names in it.
type call struct{ As, Method, Path, Input, Key string }

// answered is a call and its answer.
type answered struct {
	call
	Status int
	Body   json.RawMessage
}

// recording is the calls that were made to a store, and their answers.
type recording struct {
	t *testing.T
	// url is the address of the store that is asked now.
	url string
	// Names are ids and tokens.
	Names map[string]string
	// Steps made the history, and Answers are to later questions.
	Steps, Answers []answered
}

// recorded reads a recording, to ask another store the same.
func recorded(t *testing.T, file, url string) *recording {
	t.Helper()
	p := &recording{t: t, url: url}
	text, err := os.ReadFile(file)
	if err = errors.Join(err, json.Unmarshal(text, p)); err != nil {
		t.Fatal(err)
	}
	return p
}

// clusterStatus returns the recorded status of the cluster.
func (p *recording) clusterStatus() answered {
	return p.Steps[slices.IndexFunc(p.Steps, func(a answered) bool { return a.Path == "/v1/cluster" })]
}

// level returns the feature level at which the release was recorded.
func (p *recording) level() int {
	p.t.Helper()
	var status struct{ Level int }
	if err := json.Unmarshal(p.clusterStatus().Body, &status); err != nil {
		p.t.Fatal(err)
	}
	return status.Level
}

func (p *recording) ask(c call) answered {
	p.t.Helper()
	fill := func(text string) string {
		return os.Expand(text, func(name string) string { return p.Names[name] })
	}
	r, err := http.NewRequestWithContext(p.t.Context(), c.Method, p.url+fill(c.Path), strings.NewReader(fill(c.Input)))
	if err != nil {
		p.t.Fatal(err)
	}
	for name, value := range map[string]string{"Authorization": "Bearer " + p.Names[c.As], "Content-Type": "application/json", "Idempotency-Key": c.Key} {
		if value != "" && value != "Bearer " {
			r.Header.Set(name, value)
		}
	}
	answer, err := loopback.Client.Do(r)
	if err != nil {
		p.t.Fatal(err)
	}
	body, err := io.ReadAll(answer.Body)
	if err = errors.Join(err, answer.Body.Close()); err != nil {
		p.t.Fatal(err)
	}
	if len(body) == 0 {
		body = []byte("null")
	}
	return answered{c, answer.StatusCode, body}
}

// unchanged asks all questions again.
func (p *recording) unchanged() {
	p.t.Helper()
	for _, was := range p.Answers {
		p.same(was)
	}
	if got := p.ask(call{As: "root", Method: http.MethodGet, Path: "/v1/audit/verify?bodies=true"}); !strings.Contains(string(got.Body), `"valid":true`) {
		p.t.Errorf("the trail: %s", got.Body)
	}
}

// same makes a call again. The answer may have more members than it had.
func (p *recording) same(was answered) {
	p.t.Helper()
	now := p.ask(was.call)
	if string(was.Body) == "null" && now.Status == was.Status {
		return // only the status was recorded
	}
	var before, after any
	if err := errors.Join(json.Unmarshal(was.Body, &before), json.Unmarshal(now.Body, &after)); err != nil {
		p.t.Fatalf("%+v: %v", was.call, err)
	}
	if problem, ok := before.(map[string]any); ok && was.Status > 299 {
		before = map[string]any{"code": problem["code"]}
	}
	if strings.HasSuffix(was.Path, "/quotas") {
		p.expireInvitation(before)
	}
	if erasure, ok := before.(map[string]any); ok && strings.HasPrefix(was.Path, "/v1/erasures/") {
		delete(erasure, "remains") // the backup that is taken after this call adds to the list
	}
	if now.Status != was.Status || before != nil && !contains(after, before) {
		p.t.Errorf("%s %s %s as %s\nwas %d %v\nis  %d %v", was.Method, was.Path, was.Input, was.As, was.Status, before, now.Status, after)
	}
}

// expireInvitation removes the invitation from recorded quotas, if it has expired since the recording.
func (p *recording) expireInvitation(quotas any) {
	end, err := time.Parse(time.RFC3339, p.Names["soon"])
	if err != nil {
		p.t.Fatal(err)
	}
	for _, item := range quotas.(map[string]any)["quotas"].([]any) {
		if quota := item.(map[string]any); quota["metric"] == "invitations" && time.Now().After(end) {
			quota["used"] = 0.0
		}
	}
}

// contains reports whether an answer has all that another has.
func contains(now, was any) bool {
	switch was := was.(type) {
	case map[string]any:
		object, ok := now.(map[string]any)
		for name, value := range was {
			ok = ok && contains(object[name], value)
		}
		return ok
	case []any:
		list, ok := now.([]any)
		ok = ok && len(list) == len(was)
		for i := range was {
			ok = ok && contains(list[i], was[i])
		}
		return ok
	}
	return reflect.DeepEqual(now, was)
}
