// Package arch checks the repository against its own rules: imports, determinism and sizes.
// The checks run as an ordinary test, so no tool has to be installed.
package arch

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
)

// Finding is a violation of a rule.
type Finding struct {
	// Rule is the name of the rule, as used in exceptions.
	Rule string
	// Path is a file or folder relative to the root, with slashes.
	Path string
	// Line is 0 if the finding is about the whole of Path.
	Line int
	// Name is the declaration that the finding is about, if any.
	Name string
	// Text describes the problem and the fix.
	Text string
}

// Subject returns the subject as used in exceptions: Path, or Path:Name.
func (f Finding) Subject() string {
	if f.Name == "" {
		return f.Path
	}
	return f.Path + ":" + f.Name
}

func (f Finding) String() string {
	if f.Line == 0 {
		return fmt.Sprintf("%s: %s: %s", f.Path, f.Rule, f.Text)
	}
	return fmt.Sprintf("%s:%d: %s: %s", f.Path, f.Line, f.Rule, f.Text)
}

// Tree is the syntax of all files in a module, regardless of build constraints. It excludes
// nested modules and testdata.
type Tree struct {
	root    string
	module  string
	require map[string]bool
	fset    *token.FileSet
	files   []*file
}

type file struct {
	path, dir string
	test      bool
	generated bool
	source    string
	syntax    *ast.File
}

// Load parses the module in a folder.
func Load(root string) (*Tree, error) {
	root, err := filepath.Abs(root)
	if err != nil {
		return nil, err
	}
	t := &Tree{root: root, require: map[string]bool{}, fset: token.NewFileSet()}
	name := filepath.Join(root, "go.mod")
	raw, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	mod, err := modfile.Parse(name, raw, nil)
	if err != nil {
		return nil, err
	}
	t.module = mod.Module.Mod.Path
	for _, r := range mod.Require {
		t.require[r.Mod.Path] = true
	}
	return t, filepath.WalkDir(root, t.visit)
}

func (t *Tree) visit(name string, d fs.DirEntry, err error) error {
	if err != nil {
		return err
	}
	if d.IsDir() {
		return t.enter(name, d.Name())
	}
	if !strings.HasSuffix(name, ".go") {
		return nil
	}

	source, err := os.ReadFile(name)
	if err != nil {
		return err
	}

	syntax, err := parser.ParseFile(t.fset, name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return err
	}

	rel, err := filepath.Rel(t.root, name)
	if err != nil {
		return err
	}
	rel = filepath.ToSlash(rel)
	t.files = append(t.files, &file{
		path: rel, dir: path.Dir(rel),
		test:      strings.HasSuffix(rel, "_test.go"),
		generated: ast.IsGenerated(syntax),
		source:    string(source),
		syntax:    syntax,
	})
	return nil
}

func (t *Tree) enter(name, base string) error {
	if name == t.root {
		return nil
	}
	if base == "testdata" || base == "vendor" || strings.HasPrefix(base, ".") || strings.HasPrefix(base, "_") {
		return filepath.SkipDir
	}
	if _, err := os.Stat(filepath.Join(name, "go.mod")); err == nil {
		return filepath.SkipDir
	}
	return nil
}

func (t *Tree) line(n ast.Node) int { return t.fset.Position(n.Pos()).Line }

// packages returns the files grouped by folder, sorted by name.
func (t *Tree) packages() [][]*file {
	files := slices.Clone(t.files)
	slices.SortStableFunc(files, func(a, b *file) int { return cmp.Compare(a.dir, b.dir) })
	var groups [][]*file
	for i, f := range files {
		if i == 0 || f.dir != files[i-1].dir {
			groups = append(groups, nil)
		}
		last := len(groups) - 1
		groups[last] = append(groups[last], f)
	}
	return groups
}

// within reports whether dir is in one of the folders.
func within(dir string, folders []string) bool {
	return slices.ContainsFunc(folders, func(f string) bool {
		return dir == f || strings.HasPrefix(dir, f+"/")
	})
}
