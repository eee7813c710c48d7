//go:build e2e

package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/tests/built"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/wasm"
	packages "github.com/weir-store/weir/worker/plugin/archive"
)

var release = flag.String("release", "", "commit whose program writes testdata/released/COMMIT.tar.gz")

// TestRecordRelease has the program of a commit write one of each kind of file that later
// versions have to read:
//
//	go test -tags e2e ./cmd/weir -run TestRecordRelease -release $(git rev-parse --short HEAD)
func TestRecordRelease(t *testing.T) {
	if *release == "" {
		t.Skip("-release names no commit")
	}
	binary, dir := buildRelease(t, *release), t.TempDir()
	old := &oldProgram{t: t, binary: binary, dir: dir}

	ports := freeAddresses(t, 10)
	stopped := old.start("stopped", ports[9], "dev", "--data", "stopped", "--listen", ports[9], "--dev-expose-tokens")
	if err := stopped.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	recordHistory(t, stopped.URL, filepath.Join(dir, "stopped")).save(filepath.Join(dir, "stopped.json"))
	if err := stopped.Stop(); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(filepath.Join(dir, "cluster.key"), []byte(strings.Repeat("released", 5)+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var nodes []*process.Node
	for i, name := range []string{"killed", "second", "third"} {
		nodes = append(nodes, old.start(name, ports[3*i], "serve", "--node-id", name, "--data", name, "--dev-expose-tokens", "--cluster-key-file", "cluster.key",
			"--listen", ports[3*i], "--cluster-listen", ports[3*i+1], "--gossip-listen", ports[3*i+2],
			"--join", ports[2]+","+ports[5]+","+ports[8], "--bootstrap-expect", "3"))
	}
	for _, n := range nodes {
		if err := n.Ready(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	url := "http://" + ports[0]
	p := recordHistory(t, url, filepath.Join(dir, "killed"), filepath.Join(dir, "second"), filepath.Join(dir, "third"))
	p.save(filepath.Join(dir, "killed.json"))
	old.run(p.Names["root"], "login", "--server", url)
	old.run("", "backup", "create", "backup")
	old.run("", "audit", "export", "--file", "export.ndjson")
	for _, n := range nodes {
		if err := n.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	if err := pack(dir, []string{"stopped", "stopped.json", "killed", "killed.json", "cluster.key", "weir", "backup", "export.ndjson"}, "testdata/released/"+*release+".tar.gz"); err != nil {
		t.Fatal(err)
	}
}

// buildRelease builds the program of a commit.
func buildRelease(t *testing.T, commit string) (binary string) {
	t.Helper()
	dir := t.TempDir()
	binary = filepath.Join(dir, "weir")
	for _, line := range [][]string{
		{"git", "-C", "../..", "archive", "--output", filepath.Join(dir, "source.tar"), commit},
		{"tar", "-C", dir, "-xf", filepath.Join(dir, "source.tar")},
		{"go", "-C", dir, "build", "-o", binary, "./cmd/weir"},
	} {
		if out, err := exec.CommandContext(t.Context(), line[0], line[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
	}
	return binary
}

// oldProgram is the program of another commit, with a home of its own.
type oldProgram struct {
	t           *testing.T
	binary, dir string
}

func (p *oldProgram) command(args ...string) *exec.Cmd {
	c := exec.CommandContext(p.t.Context(), p.binary, args...)
	c.Dir, c.Env = p.dir, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + p.dir, "XDG_CONFIG_HOME=" + p.dir, built.AnyFreeShare}
	return c
}

func (p *oldProgram) run(stdin string, args ...string) {
	p.t.Helper()
	c := p.command(args...)
	c.Stdin = strings.NewReader(stdin)
	if out, err := c.CombinedOutput(); err != nil {
		p.t.Fatalf("weir %s: %v\n%s", args, err, out)
	}
}

// start starts a node.
func (p *oldProgram) start(name, address string, args ...string) *process.Node {
	p.t.Helper()
	n := process.New(name, "http://"+address, filepath.Join(p.t.TempDir(), name+".log"))
	p.t.Cleanup(func() {
		_ = n.Kill() // it usually has exited
		if p.t.Failed() {
			p.t.Logf("the end of the log of %s:\n%s", name, n.Tail())
		}
	})
	if err := n.Start(p.command(args...)); err != nil {
		p.t.Fatal(err)
	}
	return n
}

// recordHistory makes the calls of history.txt, as the administrator whose key is in one of the
// directories.
func recordHistory(t *testing.T, url string, dirs ...string) *recording {
	t.Helper()
	p := &recording{t: t, url: url, Names: map[string]string{"soon": time.Now().AddDate(0, 0, 2).UTC().Format(time.RFC3339)}}
	for _, dir := range dirs {
		if key, err := os.ReadFile(filepath.Join(dir, "root.key")); err == nil {
			p.Names["root"] = strings.TrimSpace(string(key))
		}
	}
	members, end := packages.Service{}.Pack(integrations.Files{Manifest: []byte(testkit.Manifest), Module: wasm.Module("refuse")})
	p.Names["package"] = string(members) + string(end)
	defer delete(p.Names, "package")
	text, err := os.ReadFile("testdata/released/history.txt")
	if err != nil {
		t.Fatal(err)
	}
	steps, questions, _ := strings.Cut(string(text), "\n== asked\n")
	for i, line := range lines(steps) {
		c, names := parseCall(line)
		if c.Method != http.MethodGet && names["until"] == "" {
			c.Key = fmt.Sprintf("recorded-%032d", i)
		}
		a := p.askUntil(c, names["until"])
		delete(names, "until")
		if want := names[""]; a.Status > 299 && fmt.Sprint(a.Status) != want {
			t.Fatalf("%s: %d %s", line, a.Status, a.Body)
		}
		for name, path := range names {
			if name != "" {
				p.Names[name] = textAt(t, a.Body, path)
			}
		}
		p.Steps = append(p.Steps, a)
	}
	for _, line := range lines(questions) {
		c, names := parseCall(line)
		a := p.ask(c)
		want := names[""]
		if want != fmt.Sprint(a.Status) && (want != "" || a.Status == http.StatusBadRequest || a.Status == http.StatusUnprocessableEntity || a.Status >= 500) {
			t.Fatalf("%s: %d %s", line, a.Status, a.Body)
		}
		if want != "" {
			a.Body = nil
		}
		p.Answers = append(p.Answers, a)
	}
	return p
}

// askUntil repeats a call until its answer contains a text.
func (p *recording) askUntil(c call, text string) (a answered) {
	p.t.Helper()
	for range 300 {
		if a = p.ask(c); bytes.Contains(a.Body, []byte(text)) {
			return a
		}
		<-time.After(100 * time.Millisecond)
	}
	p.t.Fatalf("%s never shows %s: %s", c.Path, text, a.Body)
	return a
}

// lines returns the lines of text for the release that is recorded, without empty ones and
// comments.
func lines(text string) (all []string) {
	for line := range strings.Lines(text) {
		if commit, rest, limited := strings.Cut(line, ": "); limited && !strings.Contains(commit, " ") {
			if commit != *release {
				continue
			}
			line = rest
		}
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			all = append(all, line)
		}
	}
	return all
}

// parseCall reads a line of history.txt. The status is under the empty name.
func parseCall(line string) (call, map[string]string) {
	words := strings.SplitN(line, " ", 4)
	c, names, rest := call{As: words[0], Method: words[1], Path: words[2]}, map[string]string{}, ""
	if len(words) == 4 {
		cut := strings.LastIndexByte(words[3], '}') + 1
		c.Input, rest = words[3][:cut], words[3][cut:]
	}
	for _, word := range strings.Fields(rest) {
		name, path, named := strings.Cut(word, "=")
		if !named {
			name, path = "", word
		}
		names[name] = path
	}
	return c, names
}

func textAt(t *testing.T, raw json.RawMessage, path string) string {
	t.Helper()
	for name := range strings.SplitSeq(path, ".") {
		var items []json.RawMessage
		if name == "0" && json.Unmarshal(raw, &items) == nil && len(items) > 0 {
			raw = items[0]
			continue
		}
		var object map[string]json.RawMessage
		if err := json.Unmarshal(raw, &object); err != nil {
			t.Fatalf("%s of %s: %v", path, raw, err)
		}
		raw = object[name]
	}
	var text string
	if err := json.Unmarshal(raw, &text); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return text
}

func (p *recording) save(path string) {
	p.t.Helper()
	text, err := json.MarshalIndent(p, "", " ")
	if err = errors.Join(err, os.WriteFile(path, text, 0o600)); err != nil {
		p.t.Fatal(err)
	}
}

// pack writes files below dir into an archive. The zeros at the end of a file, which
// engines allocate in advance, are a number in its header.
func pack(dir string, names []string, to string) (err error) {
	var packed bytes.Buffer
	zip, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	if err != nil {
		return err
	}
	archive := tar.NewWriter(zip)
	for _, name := range names {
		err = errors.Join(err, filepath.WalkDir(filepath.Join(dir, name), func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() || entry.Name() == "reserve" {
				return err
			}
			content, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			inside, err := filepath.Rel(dir, path)
			if err != nil {
				return err
			}
			short := bytes.TrimRight(content, "\x00")
			header := &tar.Header{Name: filepath.ToSlash(inside), Mode: 0o600, Size: int64(len(short)), PAXRecords: map[string]string{fullSize: fmt.Sprint(len(content))}}
			if err := archive.WriteHeader(header); err != nil {
				return err
			}
			_, err = io.Copy(archive, bytes.NewReader(short))
			return err
		}))
	}
	return errors.Join(err, archive.Close(), zip.Close(), os.WriteFile(to, packed.Bytes(), 0o644))
}
