package database_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/database"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

type seedResult struct {
	Done      bool   `json:"already_done"`
	Undone    bool   `json:"undone"`
	RequestID string `json:"request_id"`
	stderr    string
}

func runSeed(t *testing.T, s *testkit.Solo, args ...string) (r seedResult) {
	t.Helper()
	t.Setenv("WEIR_TOKEN", s.Root)
	file := filepath.Join(t.TempDir(), "first.json")
	const operations = `{"operations": [{"op": "object.create", "input": {"type": "note", "data": {}}}]}`
	if err := os.WriteFile(file, []byte(operations), 0o600); err != nil {
		t.Fatal(err)
	}

	c := database.Command(remote.New(core.Sets(), func(remote.Endpoint) (op.Runner, error) { return s.As(s.Root), nil }))
	var stdout, stderr strings.Builder
	c.SetOut(&stdout)
	c.SetErr(&stderr)
	c.SetArgs(append([]string{"seed", file, "--server", "http://node", "-o", "json"}, args...))
	if err := c.ExecuteContext(t.Context()); err != nil {
		t.Fatalf("db seed %v: %v", args, err)
	}

	if err := json.Unmarshal([]byte(stdout.String()), &r); err != nil {
		t.Fatal(err)
	}
	r.stderr = stderr.String()

	return r
}

func TestSeedAfterUndo(t *testing.T) {
	for _, contentOnly := range []bool{false, true} {
		s := testkit.New(t)
		root := s.As(s.Root)
		expectNotes := func(when string, want float64) {
			t.Helper()
			if got := s.Call(root, "object.count", `{"type":"note"}`)["count"]; got != want {
				t.Fatalf("content_only %t, %s: got %v notes, want %v", contentOnly, when, got, want)
			}
		}

		run := runSeed(t, s)
		for range 2 {
			if r := runSeed(t, s, "--again"); !r.Done || r.Undone || !strings.Contains(r.stderr, "--name") {
				t.Errorf("--again without an undo: got %+v, want already_done and a note", r)
			}
			expectNotes("before the undo", 1)

			s.Call(root, "rollback.create", `{"request_id":%q,"content_only":%t}`, run.RequestID, contentOnly)
			if r := runSeed(t, s); !r.Done || !r.Undone || !strings.Contains(r.stderr, "--again") {
				t.Errorf("seed after an undo: got %+v, want undone and a warning", r)
			}
			expectNotes("after the undo", 0)

			if run = runSeed(t, s, "--again"); run.Done || run.Undone {
				t.Errorf("--again after an undo: got %+v, want a new run", run)
			}
			expectNotes("after --again", 1)
		}
	}
}

func TestSeedIsNotUndoneByADeletion(t *testing.T) {
	s := testkit.New(t)
	root := s.As(s.Root)
	runSeed(t, s)
	note := s.Call(root, "object.list", `{}`)["items"].([]any)[0].(map[string]any)
	s.Call(root, "object.delete", `{"id":%q}`, note["id"])

	if r := runSeed(t, s); !r.Done || r.Undone || r.stderr != "" {
		t.Errorf("seed after a deletion: got %+v, want only already_done", r)
	}
}
