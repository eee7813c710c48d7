package arch

import (
	"fmt"
	"go/ast"
	"go/token"
)

// Limits are the maximum sizes: lines of files and functions, cases of a switch, and members of types.
type Limits struct {
	File, FileNever, Function, Switch, Struct, Interface int
}

// DefaultLimits are the limits of this repository.
var DefaultLimits = Limits{File: 500, FileNever: 700, Function: 80, Switch: 15, Struct: 25, Interface: 8}

// Budgets returns a finding for everything above its limit. It skips generated files. Files
// above FileNever violate a separate rule, which has no exceptions.
func (t *Tree) Budgets(l Limits) []Finding {
	b := budget{tree: t, limits: l}
	for _, f := range t.files {
		if !f.generated {
			b.measure(f)
		}
	}
	return b.found
}

type budget struct {
	tree   *Tree
	limits Limits
	found  []Finding
}

func (b *budget) over(path string, line int, rule, name, what string, size, limit int) {
	if size <= limit {
		return
	}
	b.found = append(b.found, Finding{
		Rule: rule, Path: path, Line: line, Name: name,
		Text: fmt.Sprintf("%s %s has size %d, the limit is %d", what, name, size, limit),
	})
}

func (b *budget) measure(f *file) {
	head := b.tree.line(f.syntax.Name)
	if lines := b.tree.countLines(f, f.syntax); lines > b.limits.FileNever {
		b.over(f.path, head, "file-never", "", "file", lines, b.limits.FileNever)
	} else {
		b.over(f.path, head, "file-size", "", "file", lines, b.limits.File)
	}

	for _, d := range f.syntax.Decls {
		name := declared(d)
		if fn, ok := d.(*ast.FuncDecl); ok {
			b.function(f, fn, name)
		}
		ast.Inspect(d, func(n ast.Node) bool {
			if s, ok := n.(*ast.TypeSpec); ok {
				name = s.Name.Name
			}
			b.node(f, n, name)
			return true
		})
	}
}

func (b *budget) function(f *file, fn *ast.FuncDecl, name string) {
	lines := b.tree.countLines(f, fn)
	b.over(f.path, b.tree.line(fn), "function-size", name, "function", lines, b.limits.Function)
}

func (b *budget) node(f *file, n ast.Node, name string) {
	switch n := n.(type) {
	case *ast.SwitchStmt:
		b.over(f.path, b.tree.line(n), "switch-size", name, "switch in", len(n.Body.List), b.limits.Switch)
	case *ast.TypeSwitchStmt:
		b.over(f.path, b.tree.line(n), "switch-size", name, "switch in", len(n.Body.List), b.limits.Switch)
	case *ast.SelectStmt:
		b.over(f.path, b.tree.line(n), "switch-size", name, "select in", len(n.Body.List), b.limits.Switch)
	case *ast.StructType:
		b.over(f.path, b.tree.line(n), "struct-size", name, "struct", n.Fields.NumFields(), b.limits.Struct)
	case *ast.InterfaceType:
		b.over(f.path, b.tree.line(n), "interface-size", name, "interface", n.Methods.NumFields(), b.limits.Interface)
	}
}

// declared returns the name of a declaration as used in exceptions: F, T.Method or T.
func declared(d ast.Decl) string {
	switch d := d.(type) {
	case *ast.FuncDecl:
		if d.Recv != nil {
			return receiver(d) + "." + d.Name.Name
		}
		return d.Name.Name
	case *ast.GenDecl:
		if d.Tok == token.VAR || d.Tok == token.CONST {
			if v, ok := d.Specs[0].(*ast.ValueSpec); ok {
				return v.Names[0].Name
			}
		}
	}
	return ""
}

func receiver(fn *ast.FuncDecl) string {
	e := fn.Recv.List[0].Type
	for {
		switch x := e.(type) {
		case *ast.StarExpr:
			e = x.X
		case *ast.IndexExpr:
			e = x.X
		case *ast.IndexListExpr:
			e = x.X
		case *ast.ParenExpr:
			e = x.X
		case *ast.Ident:
			return x.Name
		default:
			return ""
		}
	}
}
