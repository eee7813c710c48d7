package atomicfile

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

func names(t *testing.T, dir string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// Neither the old content nor leftovers of a crash affect the new file.
func TestWrite(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "secret")
	left := filepath.Join(dir, ".secret.1.tmp")
	for _, file := range []string{path, left} {
		if err := os.WriteFile(file, []byte("something longer"), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(file, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, mode := range []os.FileMode{0o600, 0o640, 0o600} {
		if err := Write(path, []byte("new"), mode); err != nil {
			t.Fatal(err)
		}
		content, err := os.ReadFile(path)
		info, statErr := os.Stat(path)
		if err != nil || statErr != nil || string(content) != "new" || info.Mode() != mode {
			t.Errorf("the file is %q with mode %v, want mode %v; %v %v", content, info.Mode(), mode, err, statErr)
		}
	}
	if got := names(t, dir); !slices.Equal(got, []string{filepath.Base(left), "secret"}) {
		t.Errorf("the directory holds %v", got)
	}
}

func TestWriteHere(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := Write("secret", []byte("new"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := names(t, "."); !slices.Equal(got, []string{"secret"}) {
		t.Errorf("the directory holds %v", got)
	}
}

// A failed write leaves no files behind.
func TestWriteFails(t *testing.T) {
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, "taken", "inside"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := Write(filepath.Join(dir, "taken"), []byte("new"), 0o600); err == nil {
		t.Error("a directory was replaced")
	}
	if err := Write(filepath.Join(dir, "none", "file"), []byte("new"), 0o600); err == nil {
		t.Error("a file was written where there is no directory")
	}
	if got := names(t, dir); !slices.Equal(got, []string{"taken"}) {
		t.Errorf("the directory holds %v", got)
	}
}

func TestWritersDoNotMix(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	var writers sync.WaitGroup
	for _, letter := range []string{"a", "bb", "ccc"} {
		writers.Go(func() {
			for range 20 {
				if err := Write(path, []byte(strings.Repeat(letter, 5000)), 0o600); err != nil {
					t.Error(err)
				}
				b, err := os.ReadFile(path)
				if n := len(b) / 5000; err != nil || n == 0 || string(b) != strings.Repeat(string(b[0]), n*5000) || n != int(b[0]-'a')+1 {
					t.Errorf("the file holds %d bytes of more than one writer, or too few: %v", len(b), err)
				}
			}
		})
	}
	writers.Wait()
}

func TestRemoveLeftovers(t *testing.T) {
	dir := t.TempDir()
	stays := map[string]bool{"keyring": true, ".other.1.tmp": true, ".keyring.1.tmp": false}
	for name := range stays {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := RemoveLeftovers(filepath.Join(dir, "keyring")); err != nil {
		t.Fatal(err)
	}
	for name, want := range stays {
		if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != want {
			t.Errorf("%s: %v", name, err)
		}
	}
}
