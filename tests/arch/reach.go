package arch

import (
	"fmt"
	"go/ast"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Reach finds types with embedded fields that have too many methods, promoted ones
// included. Such a type passes for a component, although everything can reach everything.
// Methods from other modules are not counted.
func (t *Tree) Reach(limit int) []Finding {
	declared := map[string]*reachable{} // by folder and name: core/op.Operation
	for _, f := range t.files {
		if !f.test {
			t.declare(f, declared)
		}
	}
	var found []Finding
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		r := declared[name]
		methods := map[string]bool{}
		collect(declared, name, methods, map[string]bool{})
		if len(r.embedded) == 0 || len(methods) <= limit {
			continue
		}
		_, short, _ := strings.Cut(path.Base(name), ".")
		found = append(found, Finding{
			Rule: "methods", Path: r.file, Line: r.line, Name: short,
			Text: fmt.Sprintf("%s has %d methods with the methods of embedded fields, the limit is %d; use named fields", short, len(methods), limit),
		})
	}
	return found
}

// reachable is a type with its own methods and the names of the types that it embeds.
type reachable struct {
	file     string
	line     int
	methods  []string
	embedded []string
}

// declare adds the types and methods of a file.
func (t *Tree) declare(f *file, declared map[string]*reachable) {
	of := func(name string) *reachable {
		name = f.dir + "." + name
		if declared[name] == nil {
			declared[name] = &reachable{}
		}
		return declared[name]
	}
	for _, d := range f.syntax.Decls {
		if fn, ok := d.(*ast.FuncDecl); ok && fn.Recv != nil {
			r := of(receiver(fn))
			r.methods = append(r.methods, fn.Name.Name)
		}
	}
	ast.Inspect(f.syntax, func(n ast.Node) bool {
		spec, ok := n.(*ast.TypeSpec)
		if !ok {
			return true
		}
		r := of(spec.Name.Name)
		r.file, r.line = f.path, t.line(spec)
		switch x := spec.Type.(type) {
		case *ast.StructType:
			r.embed(t, f, x.Fields)
		case *ast.InterfaceType:
			r.embed(t, f, x.Methods)
		default:
			if spec.Assign.IsValid() { // an alias has the methods of its type
				r.embedded = append(r.embedded, t.typeName(f, x))
			}
		}
		return false
	})
}

// embed adds the embedded fields of a struct, or the members of an interface.
func (r *reachable) embed(t *Tree, f *file, fields *ast.FieldList) {
	for _, field := range fields.List {
		if _, method := field.Type.(*ast.FuncType); method && len(field.Names) == 1 {
			r.methods = append(r.methods, field.Names[0].Name)
		} else if len(field.Names) == 0 {
			r.embedded = append(r.embedded, t.typeName(f, field.Type))
		}
	}
}

// typeName returns the folder and the name of a type; empty for a type of another module.
func (t *Tree) typeName(f *file, e ast.Expr) string {
	switch x := e.(type) {
	case *ast.StarExpr:
		return t.typeName(f, x.X)
	case *ast.IndexExpr:
		return t.typeName(f, x.X)
	case *ast.IndexListExpr:
		return t.typeName(f, x.X)
	case *ast.Ident:
		return f.dir + "." + x.Name
	case *ast.SelectorExpr:
		pkg, ok := x.X.(*ast.Ident)
		if !ok {
			return ""
		}
		for _, spec := range f.syntax.Imports {
			name, err := strconv.Unquote(spec.Path.Value)
			dir, own := strings.CutPrefix(name, t.module+"/")
			if err == nil && own && (spec.Name != nil && spec.Name.Name == pkg.Name || spec.Name == nil && path.Base(name) == pkg.Name) {
				return dir + "." + x.Sel.Name
			}
		}
	}
	return ""
}

// collect adds the names of the methods of a type, and of all types that it embeds.
func collect(declared map[string]*reachable, name string, methods, seen map[string]bool) {
	r := declared[name]
	if r == nil || seen[name] {
		return
	}
	seen[name] = true
	for _, m := range r.methods {
		methods[m] = true
	}
	for _, e := range r.embedded {
		collect(declared, e, methods, seen)
	}
}
