package plugins_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/plugins"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
)

// shell runs command lines against a store in this process; without a runner, only those that need no store.
type shell struct {
	t      *testing.T
	runner op.Runner
	stdin  string
}

// weir runs a command line that must end with a status, and returns all that it prints.
func (s shell) weir(status int, args ...string) string {
	s.t.Helper()
	target := remote.New(core.Sets(), func(remote.Endpoint) (op.Runner, error) { return s.runner, nil })
	root := &cobra.Command{Use: "weir", SilenceErrors: true, SilenceUsage: true}
	written := map[string][]*cobra.Command{"plugin": plugins.Commands(target), "listing": plugins.Listings(target)}
	for _, noun := range verbs.Commands([]*op.Set{integrations.Ops, marketplace.Ops}, target) {
		noun.GroupID = ""
		target.Register(noun)
		verbs.Replace(noun, written[noun.Name()]...)
		root.AddCommand(noun)
	}
	var out strings.Builder
	root.SetOut(&out)
	root.SetErr(&out)
	root.SetIn(strings.NewReader(s.stdin))
	target.Timeout = time.Hour
	root.SetArgs(append(args, "--server", "http://node", "--token-file", write(s.t, s.t.TempDir(), "token", "unused")))
	err := root.ExecuteContext(s.t.Context())
	if err != nil {
		failure.Print(&out, err)
	}
	if failure.Status(err) != status {
		s.t.Fatalf("weir %s: status %d, want %d:\n%.3000s", strings.Join(args, " "), failure.Status(err), status, &out)
	}
	if strings.ContainsAny(out.String(), "\x1b\u202e") {
		s.t.Errorf("weir %s prints control characters: %q", strings.Join(args, " "), &out)
	}
	return out.String()
}

func write(t *testing.T, dir, name, content string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func read(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// folder returns the folder of a plugin, without a module if that is nil.
func folder(t *testing.T, manifest string, module []byte) string {
	t.Helper()
	dir := t.TempDir()
	write(t, dir, "plugin.json", manifest)
	write(t, dir, "main.go", "is not packed")
	if module != nil {
		write(t, dir, "plugin.wasm", string(module))
	}
	return dir
}

// manifest returns the manifest of the plugin p with further members.
func manifest(version, members string) string {
	return `{"name": "p", "version": "` + version + `", "hooks": [{"before": "object.write", "types": ["invoice"]}, {"after": "object.created"}]` + members + "}"
}
