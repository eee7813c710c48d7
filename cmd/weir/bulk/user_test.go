package bulk_test

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

func TestUserExportWritesAPrivateFolder(t *testing.T) {
	t.Parallel()
	w := worldOf(t, testkit.NewSealed(t))
	note := w.ann.createOfType("note", `{"n":1}`)
	keys := []string{"a.txt", "A.txt", "x/a.txt", "x/...", "~ -rf", "con", "é:*?.", strings.Repeat("ü", 200) + ".pdf"}
	for _, key := range keys {
		w.ann.put(note, key, "of "+key)
	}
	w.ann.put(note, "a.txt", "second version")
	w.ann.put(note, "gone", "deleted bytes")
	w.Call(w.ann, "file.delete", `{"id":%q,"key":"gone"}`, note)
	w.ann.put(note, "gone", "same key")

	testkit.Contains(t, w.ann.weir(0, "user-export", "--to", w.path("out")), "wrote the data of ann", "file_bytes")
	var contents []string
	for line := range strings.Lines(w.read("out/file.jsonl")) {
		var file struct{ Path string }
		if err := json.Unmarshal([]byte(line), &file); err != nil {
			t.Fatal(err)
		}
		if file.Path != "" {
			testkit.EqualText(t, filepath.Dir(file.Path), "files")
			contents = append(contents, strings.TrimPrefix(w.read("out/"+file.Path), "of "))
		}
	}
	want := append(slices.Clone(keys), "second version", "same key")
	testkit.EqualText(t, slices.Sorted(slices.Values(contents)), slices.Sorted(slices.Values(want)))
	testkit.Contains(t, w.read("out/manifest.json"), `"format": "weir-user-export/1"`, `"user_id": "ann"`, `"object": 1`)
	testkit.Contains(t, w.read("out/object.jsonl"), `"data":{"n":1}`)

	err := filepath.WalkDir(w.path("out"), func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err == nil && info.Mode().Perm()&0o077 != 0 && runtime.GOOS != "windows" {
			t.Errorf("%s has the mode %s", path, info.Mode())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	testkit.Contains(t, w.ann.weir(fault.ExitUsage, "user-export", "--to", w.path("out")), "is not an empty folder")
	testkit.Contains(t, w.root.weir(0, "user-export", "ann", "--to", w.path("audit"), "-o", "json"), `"withheld"`)
	if _, err := os.Stat(w.path("audit/object.jsonl")); err == nil {
		t.Error("the administrator gets the objects")
	}
}

func TestFailedUserExportLeavesNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.ann.put(w.ann.createOfType("note", `{}`), "a.txt", "text")
	w.ann.intercept = func(call *op.Call, run func() (*op.Reply, error)) (*op.Reply, error) {
		if call.Op == "file.get" {
			return nil, fault.New(fault.Internal, "a failure")
		}
		return run()
	}
	testkit.Contains(t, w.ann.weir(fault.ExitFailure, "user-export", "--to", w.path("out")), "the export stopped at the file")
	left, err := os.ReadDir(w.dir)
	if err != nil || len(left) != 1 || left[0].Name() != "token" {
		t.Errorf("the folder has %v: %v", left, err)
	}
}

func TestUserExportContinuesAfterALostFile(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	note := w.ann.createOfType("note", `{"n":1}`)
	w.ann.put(note, "lost.txt", "lost")
	w.ann.put(note, "kept.txt", "kept")
	w.ann.intercept = func(call *op.Call, run func() (*op.Reply, error)) (*op.Reply, error) {
		if call.Op == "file.get" && strings.Contains(string(call.Input), "lost.txt") {
			return nil, fault.New(fault.DataDamaged, "no node has the chunk")
		}
		return run()
	}
	testkit.Contains(t, w.ann.weir(fault.ExitDamaged, "user-export", "--to", w.path("out")), "lacks the bytes of 1 files")
	testkit.Contains(t, w.read("out/manifest.json"), `"lost_files"`, `"file_bytes": 1`, `"file": 2`)
	testkit.Contains(t, w.read("out/file.jsonl"), "-v1-kept.txt")
}

// A shell that is in the folder would not see a new one with the same name.
func TestUserExportFillsAnEmptyFolder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	if err := os.Mkdir(w.path("out"), 0o700); err != nil {
		t.Fatal(err)
	}
	opened, err := os.OpenRoot(w.path("out"))
	if err != nil {
		t.Fatal(err)
	}
	w.ann.weir(0, "user-export", "--to", w.path("out"))
	_, manifestErr := opened.Stat("manifest.json")
	_, principalErr := opened.Stat("principal.jsonl")
	left, err := fs.Glob(opened.FS(), ".*")
	if err := errors.Join(manifestErr, principalErr, err, opened.Close()); err != nil || len(left) > 0 {
		t.Errorf("the folder has %v: %v", left, err)
	}
}
