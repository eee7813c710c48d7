package arch

import (
	"go/ast"
	"go/token"
)

// countLines returns the size of a node in lines, without blank and wrapped lines, so that no limit rewards dense code.
// A line counts if a declaration, a statement, a field or a row of a table begins in it, or a block ends. A comment
// counts once.
func (t *Tree) countLines(f *file, node ast.Node) int {
	counted := map[int]bool{}
	count := func(p token.Pos) { counted[t.fset.Position(p).Line] = true }

	for n := range ast.Preorder(node) {
		switch n := n.(type) {
		case *ast.BlockStmt:
			count(n.Rbrace)
		case *ast.File, ast.Decl, ast.Spec, ast.Stmt:
			count(n.Pos())
		default:
			for _, member := range members(n) {
				count(member.Pos())
			}
		}
	}

	for _, comment := range f.syntax.Comments {
		if node == f.syntax || (comment.Pos() > node.Pos() && comment.Pos() < node.End()) {
			count(comment.Pos())
		}
	}

	return len(counted)
}

// members returns the fields of a struct, the methods of an interface, and the rows of a table.
func members(n ast.Node) []ast.Node {
	var found []ast.Node
	addFields := func(list *ast.FieldList) {
		for _, field := range list.List {
			found = append(found, field)
		}
	}

	switch n := n.(type) {
	case *ast.StructType:
		addFields(n.Fields)

	case *ast.InterfaceType:
		addFields(n.Methods)

	case *ast.CompositeLit:
		_, isMap := n.Type.(*ast.MapType)
		for _, element := range n.Elts {
			if _, isRow := element.(*ast.CompositeLit); isRow || isMap {
				found = append(found, element)
			}
		}
	}

	return found
}
