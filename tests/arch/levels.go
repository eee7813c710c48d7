package arch

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strconv"
)

// featurePackage has the gates, and is the only package that compares feature levels.
const featurePackage = "core/feature"

var (
	// levelSource matches the expressions that are a feature level.
	levelSource = regexp.MustCompile(`\.FeatureLevel\(\)$|([hH]ead|Head\(\))\.Format$|^feature\.[\w.]+(\(\))?$|` +
		`^(system\.Level|state\.Format|state\.FirstFormat)$`)
	// levelName matches variables and fields that may hold one. Other things have levels too.
	levelName = regexp.MustCompile(`(^|\.)[lL]evel$`)
	// sinceName matches the names of constants that would be a gate outside of the list.
	sinceName = regexp.MustCompile(`^[sS]ince($|[A-Z])|Since$`)

	comparisons = []token.Token{token.LSS, token.LEQ, token.GTR, token.GEQ, token.EQL, token.NEQ}
)

// Levels finds code that compares a feature level, or names one by its number, instead of using a gate.
func (t *Tree) Levels() []Finding {
	var found []Finding
	for _, f := range t.files {
		if f.test || within(f.dir, []string{featurePackage, "tests"}) {
			continue
		}

		for _, d := range f.syntax.Decls {
			for _, n := range bypassedGates(d) {
				found = append(found, Finding{
					Rule: "level", Path: f.path, Line: t.line(n), Name: declared(d),
					Text: "only core/feature knows feature levels; add a gate to its list, and call Enabled or set Since to it",
				})
			}
		}
	}

	return found
}

// bypassedGates returns the nodes of a declaration that Levels reports.
func bypassedGates(d ast.Decl) (nodes []ast.Node) {
	variables := levelVariables{}
	for n := range ast.Preorder(d) {
		switch n := n.(type) {
		case *ast.AssignStmt:
			variables.add(n)
		case *ast.BinaryExpr:
			if slices.Contains(comparisons, n.Op) && (variables.compared(n.X, n.Y) || variables.compared(n.Y, n.X)) {
				nodes = append(nodes, n)
			}
		case *ast.ValueSpec:
			if len(n.Values) == 1 && sinceName.MatchString(n.Names[0].Name) && isLevelNumber(n.Values[0]) {
				nodes = append(nodes, n)
			}
		case *ast.KeyValueExpr:
			if types.ExprString(n.Key) == "Since" && isLevelNumber(n.Value) {
				nodes = append(nodes, n)
			}
		}
	}

	return nodes
}

// levelVariables are the variables and fields to which a declaration has assigned a feature level.
type levelVariables map[string]bool

func (v levelVariables) add(s *ast.AssignStmt) {
	for i, value := range s.Rhs {
		if v.isLevel(value) {
			v[types.ExprString(s.Lhs[i])] = true
		}
	}
}

func (v levelVariables) isLevel(e ast.Expr) bool {
	text := types.ExprString(ast.Unparen(e))
	return v[text] || levelSource.MatchString(text)
}

// compared reports whether a is a feature level in a comparison with b.
func (v levelVariables) compared(a, b ast.Expr) bool {
	return v.isLevel(a) || (levelName.MatchString(types.ExprString(a)) && isLevelNumber(b))
}

// isLevelNumber reports whether an expression is a number that a gate could have. No gate has the first level, and the
// upper bound leaves out revisions and times.
func isLevelNumber(e ast.Expr) bool {
	n, err := strconv.Atoi(types.ExprString(e))
	return err == nil && n > 1 && n < 40
}
