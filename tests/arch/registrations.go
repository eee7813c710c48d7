package arch

import (
	"go/ast"
	"go/token"
	"slices"
)

// Registrations finds the ways in which a deterministic package could get a function of a higher layer without the wiring: a
// function that assigns to a package variable, and a function literal that runs to initialize the blank identifier.
func (t *Tree) Registrations(p *Policy) []Finding {
	var found []Finding
	for _, group := range t.packages() {
		group = slices.DeleteFunc(group, func(f *file) bool { return f.test || !within(f.dir, p.pure) })
		variables := packageVariables(group)
		for _, f := range group {
			for _, d := range f.syntax.Decls {
				for _, n := range registrationsIn(d, variables) {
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

// registrationsIn returns the nodes of a declaration that Registrations reports.
func registrationsIn(d ast.Decl, variables map[string]bool) (nodes []ast.Node) {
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
			} else if n.Names[0].Name == "_" && slices.ContainsFunc(n.Values, callsLiteral) {
				nodes = append(nodes, n)
			}
		case *ast.RangeStmt:
			define(rootOf(n.Key), rootOf(n.Value))
		case *ast.AssignStmt:
			for _, target := range n.Lhs {
				name := rootOf(target)
				if n.Tok == token.DEFINE {
					define(name)
				} else if variables[name.Name] && !local[name.Name] {
					nodes = append(nodes, n)
				}
			}
		}
		return true
	})
	return nodes
}

func callsLiteral(e ast.Expr) bool {
	call, ok := e.(*ast.CallExpr)
	if !ok {
		return false
	}
	_, ok = call.Fun.(*ast.FuncLit)
	return ok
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
