package arch

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

// HiddenStatements finds statements in the header of an if, a switch or a for that the rest of the header does not use, as in
// "if rows.Close(); done", or that count or append. A reader looks for a condition there, and misses them.
func (t *Tree) HiddenStatements() []Finding {
	var found []Finding
	for _, f := range t.files {
		if f.generated {
			continue
		}
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			first, rest := header(n)
			_, isLoop := n.(*ast.ForStmt)
			var problem string
			switch {
			case first == nil:
				return true
			case !isUsedBy(first, rest):
				problem = "the condition does not depend on the statement before it"
			case !isLoop && accumulates(first):
				problem = "the statement before the condition counts or appends"
			default:
				return true
			}
			found = append(found, Finding{Rule: "hidden-statement", Path: f.path, Line: t.line(first), Text: problem + "; put the statement on its own line"})
			return true
		})
	}
	return found
}

// header returns the statement before the condition of n, if it has one, and the parts that can use its results.
func header(n ast.Node) (first ast.Stmt, rest []ast.Node) {
	switch n := n.(type) {
	case *ast.IfStmt:
		return n.Init, []ast.Node{n.Cond}
	case *ast.TypeSwitchStmt:
		return n.Init, []ast.Node{n.Assign}
	case *ast.SwitchStmt:
		rest = []ast.Node{n.Tag}
		for _, clause := range n.Body.List {
			for _, condition := range clause.(*ast.CaseClause).List {
				rest = append(rest, condition)
			}
		}
		return n.Init, rest
	case *ast.ForStmt:
		if s, ok := n.Init.(*ast.AssignStmt); ok && s.Tok == token.DEFINE {
			return nil, nil // the variables of the loop
		}
		return n.Init, []ast.Node{n.Cond, n.Post}
	}
	return nil, nil
}

// accumulates reports whether a statement has the form x++, x += y or x = append(...), or a similar one.
func accumulates(s ast.Stmt) bool {
	switch s := s.(type) {
	case *ast.IncDecStmt:
		return true
	case *ast.AssignStmt:
		if s.Tok == token.ASSIGN {
			return slices.ContainsFunc(s.Rhs, isAppend)
		}
		return s.Tok != token.DEFINE
	}
	return false
}

func isAppend(e ast.Expr) bool {
	call, ok := e.(*ast.CallExpr)
	return ok && types.ExprString(call.Fun) == "append"
}

// isUsedBy reports whether the nodes use every value that a statement assigns. Of the results of one call, one is enough.
func isUsedBy(s ast.Stmt, nodes []ast.Node) bool {
	isUsed := func(target ast.Expr) bool {
		return slices.ContainsFunc(nodes, func(n ast.Node) bool { return mentions(n, target) })
	}
	switch s := s.(type) {
	case *ast.IncDecStmt:
		return isUsed(s.X)
	case *ast.AssignStmt:
		if len(s.Rhs) == 1 {
			return slices.ContainsFunc(s.Lhs, isUsed)
		}
		return !slices.ContainsFunc(s.Lhs, func(target ast.Expr) bool { return !isUsed(target) })
	}
	return false
}

// mentions reports whether n, which can be nil, contains an expression.
func mentions(n ast.Node, target ast.Expr) bool {
	if n == nil {
		return false
	}
	text := types.ExprString(target)
	for part := range ast.Preorder(n) {
		if e, ok := part.(ast.Expr); ok && types.ExprString(e) == text {
			return true
		}
	}
	return false
}
