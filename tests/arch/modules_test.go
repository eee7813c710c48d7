package arch

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"
)

// TestEveryModuleHasItsReason compares the direct requirements in go.mod with the rows of
// docs/internals/dependencies.md, which omit github.com/.
func TestEveryModuleHasItsReason(t *testing.T) {
	mod := module(t, "../../go.mod")
	var required, explained []string
	for _, r := range mod.Require {
		if !r.Indirect {
			required = append(required, r.Mod.Path)
		}
	}
	for _, row := range regexp.MustCompile("(?m)^\\| `([^`]+)` \\|").FindAllStringSubmatch(read(t, "../../docs/internals/dependencies.md"), -1) {
		path := row[1]
		if !external(path) {
			path = "github.com/" + path
		}
		explained = append(explained, path)
	}
	slices.Sort(required)
	slices.Sort(explained)
	if diff := cmp.Diff(required, explained); diff != "" {
		t.Errorf("required directly (-) and explained in docs/internals/dependencies.md (+):\n%s", diff)
	}
}

// TestModulesBesideKeepUp finds nested modules that use this one and require older versions of
// its dependencies. go build fails there until someone runs go mod tidy. The test needs no
// network.
func TestModulesBesideKeepUp(t *testing.T) {
	main := module(t, "../../go.mod")
	needed := map[string]string{}
	for _, r := range main.Require {
		needed[r.Mod.Path] = r.Mod.Version
	}
	found := 0
	err := filepath.WalkDir("../..", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.Name() == "testdata" {
			return fs.SkipDir
		}
		if d.Name() != "go.mod" || path == "../../go.mod" {
			return nil
		}
		mod := module(t, path)
		if !slices.ContainsFunc(mod.Require, func(r *modfile.Require) bool { return r.Mod.Path == main.Module.Mod.Path }) {
			return nil
		}
		found++
		for _, r := range mod.Require {
			if want := needed[r.Mod.Path]; semver.Compare(r.Mod.Version, want) < 0 {
				t.Errorf("%s requires %s, and this module %s: run go mod tidy there", path, r.Mod, want)
			}
		}
		return nil
	})
	if err != nil || found == 0 {
		t.Fatalf("%d modules beside use this one (%v)", found, err)
	}
}

func module(t *testing.T, path string) *modfile.File {
	t.Helper()
	mod, err := modfile.Parse(path, []byte(read(t, path)), nil)
	if err != nil {
		t.Fatal(err)
	}
	return mod
}
