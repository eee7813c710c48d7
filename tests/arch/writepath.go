package arch

import (
	"go/ast"
	"go/types"
	"slices"
)

// The functions through which all objects are written and read, as subjects of findings.
const (
	commitFunction = "core/objects/commit.go:commit"
	storeFunction  = "core/objects/commit.go:Mutation.store"
	outputFunction = "core/objects/output.go:Version.Output"
)

var (
	// headerReads are the methods of the table of headers that write nothing.
	headerReads = []string{"After", "Get", "Has", "Open", "Under"}
	// unmaskedReads are the methods of a version that return its content without applying redaction rules.
	unmaskedReads = []string{"OpenUnmasked", "Unmasked", "UnmaskedText", "unmaskedWith"}
)

// WritePath finds code that stores the header of an object without objects.commit, and code that reads stored content without
// Version.Output, or skips its check of access. Such code needs an exception with its purpose.
func (t *Tree) WritePath() []Finding {
	var found []Finding
	for _, f := range t.files {
		if f.test || within(f.dir, []string{"tests"}) {
			continue
		}

		for _, d := range f.syntax.Decls {
			ast.PreorderStack(d, nil, func(n ast.Node, stack []ast.Node) bool {
				if len(stack) == 0 {
					return true
				}

				finding := Finding{Path: f.path, Line: t.line(n), Name: declared(d)}
				switch parent := stack[len(stack)-1]; {
				case f.dir == "core/objects" && bypassesCommit(n, parent, finding.Subject()):
					finding.Rule, finding.Text = "header", "only commit stores the header of an object; build a Mutation"
				case readsContent(n, parent) && finding.Subject() != outputFunction:
					finding.Rule, finding.Text = "content", "stored content reaches callers only through Version.Output"
				case skipsReadCheck(n):
					finding.Rule, finding.Text = "content", "Version.Output decides whether the caller may read the content; omit Authorized"
				default:
					return true
				}

				found = append(found, finding)
				return true
			})
		}
	}

	return found
}

// bypassesCommit reports whether a node in a declaration of the package objects can write a header outside of commit.
func bypassesCommit(n, parent ast.Node, declaration string) bool {
	if s, ok := n.(*ast.SelectorExpr); ok {
		return s.Sel.Name == "store" && declaration != commitFunction
	}
	if name, ok := n.(*ast.Ident); !ok || name.Name != "headers" || declaration == storeFunction {
		return false
	}
	switch parent := parent.(type) {
	case *ast.SelectorExpr:
		return !slices.Contains(headerReads, parent.Sel.Name)
	case *ast.ValueSpec:
		return !slices.Contains(parent.Names, n.(*ast.Ident))
	}
	return true // the table is passed on
}

// skipsReadCheck reports whether a node is a Recipient with the member Authorized.
func skipsReadCheck(n ast.Node) bool {
	literal, ok := n.(*ast.CompositeLit)
	if !ok {
		return false
	}
	name, _ := literal.Type.(*ast.Ident)
	if s, ok := literal.Type.(*ast.SelectorExpr); ok {
		name = s.Sel
	}
	return name != nil && name.Name == "Recipient" && slices.ContainsFunc(literal.Elts, func(e ast.Expr) bool {
		member, ok := e.(*ast.KeyValueExpr)
		return ok && types.ExprString(member.Key) == "Authorized"
	})
}

// readsContent reports whether a node selects the content of a version, for more than its length.
func readsContent(n, parent ast.Node) bool {
	s, ok := n.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	if call, ok := parent.(*ast.CallExpr); ok && s.Sel.Name == "Bytes" {
		name, _ := call.Fun.(*ast.Ident)
		if call.Fun == n || name != nil && name.Name == "len" { // the former is the body of an HTTP response
			return false
		}
	}
	body, _ := s.X.(*ast.SelectorExpr)
	return slices.Contains(unmaskedReads, s.Sel.Name) || s.Sel.Name == "Bytes" && body != nil && body.Sel.Name == "Body"
}
