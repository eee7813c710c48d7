package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// A condition is the condition of an if or of a case, or one of its alternatives if it has the form a || b. It can
// also be a requirement.
type condition struct {
	id         string // FILE:LINE:COLUMN, from the root of the module
	file       string
	start, end int // byte offsets
	// name has the declaration and the text of the condition, and among equal ones its number and their count. Unlike
	// the ID, it stays when lines move. It changes when an equal condition is added or removed.
	name string
	// refuses reports whether the branch returns a refusal. Other branches leave early or clear a field.
	refuses bool
	// isRequirement reports whether it is a part of a && b in a result or an assignment. It refuses by being false.
	isRequirement bool
	// isEquivalent reports whether equivalent.txt lists it.
	isEquivalent bool
}

// findConditions returns the conditions in a layer and its subfolders, without their tests.
func findConditions(layer string) ([]condition, error) {
	mode := packages.NeedName | packages.NeedFiles | packages.NeedSyntax | packages.NeedTypes | packages.NeedTypesInfo
	loaded, err := packages.Load(&packages.Config{Mode: mode}, "./"+layer+"/...")
	if err != nil {
		return nil, err
	}

	root, err := os.Getwd()
	if err != nil {
		return nil, err
	}

	var found []condition
	for _, pkg := range loaded {
		if len(pkg.Errors) > 0 {
			return nil, pkg.Errors[0]
		}

		for _, syntax := range pkg.Syntax {
			file, err := filepath.Rel(root, pkg.Fset.File(syntax.Pos()).Name())
			if err != nil {
				return nil, err
			}

			f := finder{pkg: pkg, file: filepath.ToSlash(file)}
			for _, declaration := range syntax.Decls {
				f.declaration = nameOf(declaration)
				ast.Inspect(declaration, f.visit)
			}
			found = append(found, numbered(f.found)...)
		}
	}

	return found, nil
}

// nameOf returns the name of a function, or of the first variable of a declaration.
func nameOf(declaration ast.Decl) string {
	if function, ok := declaration.(*ast.FuncDecl); ok {
		return function.Name.Name
	}

	for node := range ast.Preorder(declaration) {
		if name, ok := node.(*ast.Ident); ok {
			return name.Name
		}
	}

	return ""
}

// A finder collects the conditions of one file.
type finder struct {
	pkg               *packages.Package
	file, declaration string
	found             []condition
}

func (f *finder) visit(node ast.Node) bool {
	switch node := node.(type) {
	case *ast.IfStmt:
		f.addBranch(node.Cond, node.Body.List)

	case *ast.ReturnStmt:
		f.addRequirements(node.Results)

	case *ast.AssignStmt:
		f.addRequirements(node.Rhs)

	case *ast.SwitchStmt:
		if node.Tag != nil {
			break
		}

		for _, statement := range node.Body.List {
			clause := statement.(*ast.CaseClause)
			for _, test := range clause.List {
				f.addBranch(test, clause.Body)
			}
		}
	}

	return true
}

func (f *finder) addBranch(test ast.Expr, body []ast.Stmt) {
	if len(body) == 0 {
		return
	}

	if or, ok := ast.Unparen(test).(*ast.BinaryExpr); ok && or.Op == token.LOR {
		f.addBranch(or.X, body)
		f.addBranch(or.Y, body)
		return
	}

	var refuses bool
	switch last := body[len(body)-1].(type) {
	case *ast.ReturnStmt:
		refuses = slices.ContainsFunc(last.Results, f.isDenial) || f.endsWithFailure(last.Results)
	case *ast.BranchStmt:
	case *ast.AssignStmt:
		if !slices.ContainsFunc(last.Rhs, isEmpty) {
			return
		}
	default:
		return
	}

	f.add(test, condition{refuses: refuses})
}

func (f *finder) addRequirements(values []ast.Expr) {
	for _, value := range values {
		if parts := conjuncts(value); len(parts) > 1 {
			for _, part := range parts {
				f.add(part, condition{isRequirement: true})
			}
		}
	}
}

// conjuncts returns a, b and c for a && b && c.
func conjuncts(value ast.Expr) []ast.Expr {
	if and, ok := value.(*ast.BinaryExpr); ok && and.Op == token.LAND {
		return append(conjuncts(and.X), and.Y)
	}

	return []ast.Expr{value}
}

// add completes a condition with its position and name.
func (f *finder) add(test ast.Expr, c condition) {
	start := f.pkg.Fset.Position(test.Pos())
	c.id = fmt.Sprintf("%s:%d:%d", f.file, start.Line, start.Column)
	c.file = f.file
	c.start = start.Offset
	c.end = f.pkg.Fset.Position(test.End()).Offset
	c.name = f.declaration + ": " + types.ExprString(test)

	f.found = append(f.found, c)
}

// numbered makes the names of a file's conditions unique.
func numbered(conditions []condition) []condition {
	counts := map[string]int{}
	for _, c := range conditions {
		counts[c.name]++
	}

	seen := map[string]int{}
	for i, c := range conditions {
		if counts[c.name] > 1 {
			seen[c.name]++
			conditions[i].name += fmt.Sprintf(" #%d/%d", seen[c.name], counts[c.name])
		}
	}

	return conditions
}

var errorType = types.Universe.Lookup("error").Type().Underlying().(*types.Interface)

// endsWithFailure reports whether the last result is false or an error.
func (f *finder) endsWithFailure(results []ast.Expr) bool {
	if len(results) == 0 {
		return false
	}

	last := results[len(results)-1]
	return types.ExprString(last) == "false" || types.Implements(f.pkg.TypesInfo.TypeOf(last), errorType)
}

// deniedName matches the constants for no access, and for the status of a grant or credential that has ended.
var deniedName = regexp.MustCompile(`(^op\.None|Revoked|Expired|Suspended)$`)

// isDenial reports whether a result is such a constant, or an op.Decision that does not set Allowed.
func (f *finder) isDenial(result ast.Expr) bool {
	if f.pkg.TypesInfo.Types[result].Value != nil {
		return deniedName.MatchString(types.ExprString(result))
	}

	if pointer, ok := result.(*ast.UnaryExpr); ok {
		result = pointer.X
	}

	literal, ok := result.(*ast.CompositeLit)
	if !ok || !strings.HasSuffix(f.pkg.TypesInfo.TypeOf(literal).String(), "/op.Decision") {
		return false
	}

	return !slices.ContainsFunc(literal.Elts, func(element ast.Expr) bool {
		field, ok := element.(*ast.KeyValueExpr)
		return ok && types.ExprString(field.Key) == "Allowed"
	})
}

func isEmpty(value ast.Expr) bool {
	return slices.Contains([]string{`""`, "nil", "false", "op.None"}, types.ExprString(value))
}
