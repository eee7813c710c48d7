package arch

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	maxColumns = 120
	// maxParagraph is the size of the longest function that needs no blank line.
	maxParagraph = 20
)

// Baseline contains the lines of code that are older than the rules of Paragraphs. It ignores files and indentation,
// so a line stays old when it moves.
type Baseline map[string]bool

// NewBaseline returns the baseline for the text of all old files.
func NewBaseline(source []byte) Baseline {
	b := Baseline{}
	for line := range bytes.Lines(source) {
		b[normalize(string(line))] = true
	}

	return b
}

func normalize(line string) string { return strings.Join(strings.Fields(line), " ") }

// Paragraphs finds new and changed lines that are hard to read, and changed functions without a blank line.
func (t *Tree) Paragraphs(old Baseline) []Finding {
	var found []Finding
	for _, f := range t.files {
		if f.generated {
			continue
		}

		c := styleCheck{tree: t, file: f, old: old, lines: strings.Split(f.source, "\n"), exempt: map[ast.Node]bool{}}
		ast.Inspect(f.syntax, c.visit)
		c.checkColumns()
		found = append(found, c.found...)
	}

	return found
}

// A styleCheck checks one file.
type styleCheck struct {
	tree  *Tree
	file  *file
	old   Baseline
	lines []string
	// exempt contains the statements in the headers of if, switch and for, which cannot be split.
	exempt map[ast.Node]bool
	// unbreakable lists the lines with a struct tag or with a part of a raw string of several lines.
	unbreakable []int
	found       []Finding
}

func (c *styleCheck) isNew(line string) bool { return !c.old[normalize(line)] }

func (c *styleCheck) add(line int, rule, text string) {
	c.found = append(c.found, Finding{Rule: rule, Path: c.file.path, Line: line, Text: text})
}

func (c *styleCheck) addIfNew(line int, rule, text string) {
	if c.isNew(c.lines[line-1]) {
		c.add(line, rule, text)
	}
}

func (c *styleCheck) lastLine(n ast.Node) int { return c.tree.fset.Position(n.End()).Line }

func (c *styleCheck) visit(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.IfStmt:
		c.exempt[n.Init] = true
	case *ast.SwitchStmt:
		c.exempt[n.Init] = true
	case *ast.ForStmt:
		c.exempt[n.Init] = true
		c.exempt[n.Post] = true
	case *ast.Field:
		if n.Tag != nil {
			c.unbreakable = append(c.unbreakable, c.tree.line(n.Tag))
		}
	case *ast.BasicLit:
		c.noteRawString(n)
	case *ast.AssignStmt:
		c.checkAssignment(n)
	case *ast.BinaryExpr:
		c.checkPrecedence(n)
	case *ast.CallExpr:
		c.checkTestMessage(n)
	case *ast.GenDecl:
		c.checkLiterals(n)
	case *ast.FuncDecl:
		c.checkBlankLines(n)
	}

	return true
}

func (c *styleCheck) noteRawString(literal *ast.BasicLit) {
	first := c.tree.line(literal)
	if last := c.lastLine(literal); last > first {
		for line := first; line <= last; line++ {
			c.unbreakable = append(c.unbreakable, line)
		}
	}
}

func (c *styleCheck) checkColumns() {
	for i, line := range c.lines {
		columns := utf8.RuneCountInString(line)
		if columns <= maxColumns || strings.HasPrefix(line, "//go:") || slices.Contains(c.unbreakable, i+1) {
			continue
		}

		c.addIfNew(i+1, "long-line", fmt.Sprintf("the line has %d columns; wrap it at %d", columns, maxColumns))
	}
}

// checkAssignment allows several values only if one depends on another target, as in a swap.
func (c *styleCheck) checkAssignment(s *ast.AssignStmt) {
	if len(s.Rhs) < 2 || c.exempt[s] {
		return
	}

	for i, target := range s.Lhs {
		if slices.ContainsFunc(s.Rhs[i+1:], func(value ast.Expr) bool { return mentions(value, target) }) {
			return
		}
	}

	c.addIfNew(c.tree.line(s), "tuple-assignment", "the statement assigns several values; give each its own line")
}

func (c *styleCheck) checkPrecedence(or *ast.BinaryExpr) {
	if or.Op != token.LOR {
		return
	}

	for _, operand := range []ast.Expr{or.X, or.Y} {
		if and, ok := operand.(*ast.BinaryExpr); ok && and.Op == token.LAND {
			c.addIfNew(c.tree.line(and), "precedence", "&& within || has no parentheses; add them, or split the condition")
		}
	}
}

var (
	failureCall = regexp.MustCompile(`^(\w+\.)?(t|tb|b|rt)\.(Errorf|Fatalf)$`)
	formatVerb  = regexp.MustCompile(`%[^a-zA-Z%]*[a-zA-Z]|\\[nt]`)
	letter      = regexp.MustCompile(`\pL`)
)

func (c *styleCheck) checkTestMessage(call *ast.CallExpr) {
	if len(call.Args) == 0 || !failureCall.MatchString(types.ExprString(call.Fun)) {
		return
	}

	format, ok := call.Args[0].(*ast.BasicLit)
	if !ok || format.Value == `"%s: %v"` { // a step and its error
		return
	}

	if !letter.MatchString(formatVerb.ReplaceAllString(format.Value, "")) {
		c.addIfNew(c.tree.line(format), "test-message", "the message has no words; state what was got and wanted")
	}
}

// checkLiterals checks the functions in the declaration of a variable, such as the handler of an operation.
func (c *styleCheck) checkLiterals(declaration *ast.GenDecl) {
	ast.Inspect(declaration, func(n ast.Node) bool {
		_, isFunction := n.(*ast.FuncLit)
		if isFunction {
			c.checkBlankLines(n)
		}

		return !isFunction
	})
}

func (c *styleCheck) checkBlankLines(function ast.Node) {
	first := c.tree.line(function)
	lines := c.lines[first-1 : c.lastLine(function)]
	if len(lines) <= maxParagraph || slices.Contains(lines, "") || !slices.ContainsFunc(lines, c.isNew) {
		return
	}

	if countSteps(function) >= minSteps && c.tree.countLines(c.file, function) > maxParagraph {
		c.add(first, "paragraphs", "the changed function has no blank line; separate its steps")
	}
}

// minSteps keeps a function that consists of one switch or one table from needing a blank line.
const minSteps = 3

// countSteps returns the length of the longest list of statements in a function.
func countSteps(function ast.Node) int {
	steps := 0
	for n := range ast.Preorder(function) {
		if block, ok := n.(*ast.BlockStmt); ok && len(block.List) > 0 {
			if _, isSwitch := block.List[0].(*ast.CaseClause); !isSwitch {
				steps = max(steps, len(block.List))
			}
		}
	}

	return steps
}
