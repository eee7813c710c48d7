package arch

import (
	"go/ast"
	"go/token"
	"slices"
	"strings"
)

// Registrations finds the ways in which a deterministic package could get a function of a higher layer without the wiring: an
// assignment to one of its package variables, and a blank variable that runs a function literal or a method of another package's variable.
func (t *Tree) Registrations(p *Policy) []Finding {
	var found []Finding
	for _, group := range t.packages() {
		group = slices.DeleteFunc(group, func(f *file) bool { return f.test })
		own := packageVariables(group)
		for _, f := range group {
			r := registrations{imported: t.importsWithin(f, p.pure)}
			if within(f.dir, p.pure) {
				r.own = own
			}
			for _, d := range f.syntax.Decls {
				for _, n := range r.in(d) {
					found = append(found, Finding{
						Rule: "registration", Path: f.path, Line: t.line(n), Name: declared(d),
						Text: "a package variable must not change; add a callback to core/wiring.go, or use op.Declare",
					})
				}
			}
		}
	}
	return found
}

// importsWithin returns the names under which a file imports the packages in some folders.
func (t *Tree) importsWithin(f *file, folders []string) map[string]bool {
	names := map[string]bool{}
	for _, spec := range f.syntax.Imports {
		imported := strings.Trim(spec.Path.Value, `"`)
		if dir, ok := strings.CutPrefix(imported, t.module+"/"); ok && within(dir, folders) {
			names[importedAs(f.syntax, imported)] = true
		}
	}
	return names
}

// registrations has the names of one file that must not be assigned to: its package's variables, and its imports.
type registrations struct{ own, imported map[string]bool }

// packageVariables returns the names of the variables that the files declare at the top level.
func packageVariables(files []*file) map[string]bool {
	names := map[string]bool{}
	for _, f := range files {
		for _, d := range f.syntax.Decls {
			if g, ok := d.(*ast.GenDecl); ok && g.Tok == token.VAR {
				for _, spec := range g.Specs {
					for _, name := range spec.(*ast.ValueSpec).Names {
						names[name.Name] = name.Name != "_"
					}
				}
			}
		}
	}
	return names
}

// in returns the nodes of a declaration that Registrations reports.
func (r registrations) in(d ast.Decl) (nodes []ast.Node) {
	local := map[string]bool{} // a name that the declaration defines anywhere hides the variable in all of it
	define := func(names ...*ast.Ident) {
		for _, name := range names {
			local[name.Name] = true
		}
	}
	ast.PreorderStack(d, nil, func(n ast.Node, stack []ast.Node) bool {
		switch n := n.(type) {
		case *ast.Field:
			define(n.Names...)
		case *ast.ValueSpec:
			if len(stack) > 1 {
				define(n.Names...)
			} else if n.Names[0].Name == "_" && slices.ContainsFunc(n.Values, r.runsCode) {
				nodes = append(nodes, n)
			}
		case *ast.RangeStmt:
			define(rootOf(n.Key), rootOf(n.Value))
		case *ast.AssignStmt:
			for _, target := range n.Lhs {
				name := rootOf(target)
				if n.Tok == token.DEFINE {
					define(name)
				} else if (r.own[name.Name] || r.imported[name.Name]) && !local[name.Name] {
					nodes = append(nodes, n)
				}
			}
		}
		return true
	})
	return nodes
}

// runsCode reports whether an expression calls a function literal, or a method of a variable of an imported package.
func (r registrations) runsCode(e ast.Expr) bool {
	call, ok := e.(*ast.CallExpr)
	if !ok {
		return false
	}
	if method, ok := call.Fun.(*ast.SelectorExpr); ok {
		_, ofVariable := method.X.(*ast.SelectorExpr)
		return ofVariable && r.imported[rootOf(method).Name]
	}
	_, literal := call.Fun.(*ast.FuncLit)
	return literal && r.own != nil
}

// rootOf returns the variable of which an expression is a part; a blank identifier if there is none.
func rootOf(e ast.Expr) *ast.Ident {
	switch e := e.(type) {
	case *ast.Ident:
		return e
	case *ast.SelectorExpr:
		return rootOf(e.X)
	case *ast.IndexExpr:
		return rootOf(e.X)
	case *ast.StarExpr:
		return rootOf(e.X)
	}
	return ast.NewIdent("_")
}
