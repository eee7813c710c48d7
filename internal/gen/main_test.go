package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestFilesAreCurrent checks that the generated files match the declarations.
func TestFilesAreCurrent(t *testing.T) {
	all, err := files(filepath.Join("..", ".."))
	if err != nil {
		t.Fatal(err)
	}

	for _, page := range nounPages(t, "../..") {
		if !slices.ContainsFunc(all, func(f file) bool { return f.path == page }) {
			t.Errorf("%s is not the page of a noun; run make docs", page)
		}
	}

	for _, f := range all {
		t.Run(f.path, func(t *testing.T) {
			got, err := os.ReadFile(filepath.Join("..", "..", f.path))
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(f.text, string(got)); diff != "" {
				t.Errorf("out of date; run make docs (-declared +file):\n%s", diff)
			}
		})
	}
}

func TestStalePagesAreRemoved(t *testing.T) {
	root := t.TempDir()
	for _, page := range []string{nounFolder + "/old.md", nounFolder + "/new.md"} {
		if err := replace(root, []file{{page, "# noun\n"}}); err != nil {
			t.Fatal(err)
		}

		if got := nounPages(t, root); !slices.Equal(got, []string{page}) {
			t.Errorf("after generating %s, the folder has %q, want only that page", page, got)
		}
	}
}

func nounPages(t *testing.T, root string) []string {
	t.Helper()
	pages, err := fs.Glob(os.DirFS(root), nounFolder+"/*")
	if err != nil {
		t.Fatal(err)
	}

	return pages
}
