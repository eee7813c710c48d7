package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/op"
)

// module is the path of the Go module.
const module = "github.com/weir-store/weir/"

// golang returns the reference page with the Go name of each operation.
func golang(root string, sets []*op.Set) (string, error) {
	declared, err := declarations(root)
	if err != nil {
		return "", err
	}
	var b strings.Builder
	b.WriteString(generated)
	b.WriteString("# Operations in Go\n\nThe Go name and package of each [operation](operations.md), for typed calls with the [client](../tasks/clients/go.md):\n\n" +
		"```go\nnote, err := objects.Get.Call(ctx, c, objects.GetInput{ID: id})\n```\n\n| operation | value | input | import |\n|---|---|---|---|\n")
	for _, s := range sets {
		for _, o := range shown(s) {
			d, ok := declared[o.Method+" "+o.Path]
			if !ok {
				return "", fmt.Errorf("%s: no exported variable in core is declared with its route", o.Name)
			}
			fmt.Fprintf(&b, "| [`%s`](%s#%s) | `%s.%s` | `%T` | `%s` |\n",
				o.Name, nounLink(s), anchor(o), path.Base(d.folder), d.name, o.Example, module+d.folder)
		}
	}
	return b.String(), nil
}

// declaration is an exported variable and the folder of its package.
type declaration struct{ folder, name string }

// declarations returns the variables in core by the texts in their declarations. The route of an operation
// is in one declaration only.
func declarations(root string) (map[string]declaration, error) {
	found := map[string]declaration{}
	err := filepath.WalkDir(filepath.Join(root, "core"), func(file string, d fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return err
		}
		tree, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		folder, err := filepath.Rel(root, filepath.Dir(file))
		if err != nil {
			return err
		}
		for _, d := range tree.Decls {
			if group, ok := d.(*ast.GenDecl); ok && group.Tok == token.VAR {
				for _, s := range group.Specs {
					addTexts(found, filepath.ToSlash(folder), s.(*ast.ValueSpec))
				}
			}
		}
		return nil
	})
	return found, err
}

func addTexts(found map[string]declaration, folder string, v *ast.ValueSpec) {
	if len(v.Names) != 1 || !v.Names[0].IsExported() {
		return
	}
	ast.Inspect(v, func(n ast.Node) bool {
		if text, ok := n.(*ast.BasicLit); ok && text.Kind == token.STRING {
			if route, err := strconv.Unquote(text.Value); err == nil {
				found[route] = declaration{folder, v.Names[0].Name}
			}
		}
		return true
	})
}
