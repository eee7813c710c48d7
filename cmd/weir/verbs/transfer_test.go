package verbs_test

import (
	"context"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// meddling runs calls as root, and lets a test change them and their replies.
type meddling struct {
	*testkit.Solo
	before func(*op.Call)
	after  func(*op.Reply)
}

func (m *meddling) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	call.Token = m.Root
	if m.before != nil {
		m.before(call)
	}
	reply, err := m.Solo.Run(ctx, call)
	if err == nil && m.after != nil {
		m.after(reply)
	}
	return reply, err
}

func TestTransfers(t *testing.T) {
	t.Chdir(t.TempDir())
	store := &meddling{Solo: testkit.New(t)}
	parent, err := objects.Create.Call(t.Context(), store, objects.CreateInput{Type: "invoice", Data: op.JSON(`{}`)})
	if err != nil {
		t.Fatal(err)
	}
	file := func(status int, want, verb string, args ...string) {
		t.Helper()
		out, err := runOn(t, store, "input", append([]string{"file", verb, string(parent.ID), "--timeout", "1h"}, args...)...)
		if err != nil {
			out += err.Error()
		}
		if failure.Status(err) != status || !strings.Contains(out, want) {
			t.Errorf("%s %q: status %d: %s", verb, args, failure.Status(err), out)
		}
	}
	write := func(name, text string) {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	long := strings.Repeat("发", 85)
	write("o\u0308.txt", "local")
	file(0, `"key":"ö.txt"`, "put", "./o\u0308.txt")
	file(0, `"size":5`, "put", "-", "--key", "a/"+long)
	file(2, "--key: must be set", "put", "-")
	file(2, "is a folder", "put", ".")
	file(2, "no such file", "put", "absent")
	file(5, "exists", "put", "o\u0308.txt", "--if-match", "0")
	file(0, "local", "get", "o\u0308.txt", "--to", "-")
	file(0, "", "get", "a/"+long)
	file(2, "exists already", "get", "a/"+long)
	file(2, "segments", "get", "a/..")
	file(3, "", "get", "absent", "--to", "absent")
	file(0, `"size":5`, "put", "-", "--key", long+"x")
	file(2, "too long for this file system", "get", long+"x")
	file(0, "", "delete", long+"x")
	file(0, "tombstoned", "list", "--include", "tombstoned")

	store.after = func(r *op.Reply) {
		_ = r.Stream.Close()
		r.Stream = io.NopCloser(strings.NewReader("wrong"))
	}
	file(1, "digest", "get", "ö.txt", "--to", long)
	store.before, store.after = func(*op.Call) { write("o\u0308.txt", "local, and more") }, nil
	if _, err := runOn(t, store, "", "file", "put", string(parent.ID), "o\u0308.txt"); err == nil {
		t.Error("a file that changed during its upload was stored")
	}

	entries, _ := os.ReadDir(".")
	if text, _ := os.ReadFile(long); string(text) != "input" || len(entries) != 2 || slices.ContainsFunc(entries, os.DirEntry.IsDir) {
		t.Errorf("the download has %q, and the folder %v", text, entries)
	}
}
