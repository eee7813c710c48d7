// Package ecma parses and matches the regular expressions of ECMA-262, as with the flag u. It counts all its work in steps.
package ecma

import (
	"errors"
	"math"
	"regexp/syntax"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxNesting limits the groups within each other, and so the stack.
const maxNesting = 1000

// A pattern is a tree of package regexp/syntax, with these operators, which RE2 lacks.
const (
	opLookahead syntax.Op = 64 + iota
	opNegativeLookahead
	opLookbehind
	opNegativeLookbehind
	opBackreference
)

// lookarounds lists the beginnings of the groups that consume no text.
var lookarounds = []struct {
	opening string
	op      syntax.Op
}{{"(?=", opLookahead}, {"(?!", opNegativeLookahead}, {"(?<=", opLookbehind}, {"(?<!", opNegativeLookbehind}}

// Pattern is a parsed regular expression.
type Pattern struct {
	tree *syntax.Regexp
	// groups is the number of groups that capture; 0 without backreferences.
	groups int
}

// Parser parses the patterns of one schema.
type Parser struct {
	// Spend counts steps. It may end the work by a panic.
	Spend func(steps int)

	// paid has the Unicode properties whose tables have been counted.
	paid map[string]bool
}

// Parse returns a pattern, or an error that contains no part of the text. Beyond the syntax of the flag u, it accepts what
// Annex B allows for punctuation: escapes such as \- and \@, single braces and brackets, and [\w-.].
func (p *Parser) Parse(text string) (*Pattern, error) {
	first := &pass{Parser: p, rest: text}
	tree, err := first.pattern()
	if err != nil || !first.hasReferences {
		return &Pattern{tree: tree}, err
	}
	second := &pass{Parser: p, rest: text, earlier: first}
	tree, err = second.pattern()
	return &Pattern{tree: tree, groups: second.groups}, err
}

// pass reads a pattern once. Groups capture only in a second pass, which a pattern needs if it has backreferences.
type pass struct {
	*Parser
	rest    string
	earlier *pass
	nesting int
	groups  int
	names   map[string]int

	hasReferences bool
	// hasEmptyClass is set after [] or [^].
	hasEmptyClass bool
}

func (p *pass) pattern() (*syntax.Regexp, error) {
	p.Spend(20 + 20*len(p.rest))
	tree, err := p.disjunction()
	if err == nil && p.rest != "" {
		return nil, errors.New("unexpected )")
	}
	return tree, err
}

// skip consumes a prefix, and reports whether the rest began with it.
func (p *pass) skip(prefix string) (found bool) {
	p.rest, found = strings.CutPrefix(p.rest, prefix)
	return found
}

func (p *pass) character() rune {
	r, width := utf8.DecodeRuneInString(p.rest)
	p.rest = p.rest[width:]
	return r
}

func (p *pass) disjunction() (*syntax.Regexp, error) {
	var branches []*syntax.Regexp
	for more := true; more; more = p.skip("|") {
		branch, err := p.sequence()
		if err != nil {
			return nil, err
		}
		branches = append(branches, branch)
	}
	if len(branches) == 1 {
		return branches[0], nil
	}
	var sets []set
	for _, branch := range branches {
		if branch.Op != syntax.OpCharClass {
			return &syntax.Regexp{Op: syntax.OpAlternate, Sub: branches}, nil
		}
		sets = append(sets, branch.Rune)
	}
	return p.union(sets).node(), nil // (a|b) is [ab], which takes fewer steps to match
}

func (p *pass) sequence() (*syntax.Regexp, error) {
	var terms []*syntax.Regexp
	for p.rest != "" && p.rest[0] != '|' && p.rest[0] != ')' {
		term, err := p.term()
		if err != nil {
			return nil, err
		}
		terms = append(terms, term)
	}
	if len(terms) == 1 {
		return terms[0], nil
	}
	return &syntax.Regexp{Op: syntax.OpConcat, Sub: terms}, nil
}

func (p *pass) term() (*syntax.Regexp, error) {
	switch {
	case p.skip("^"):
		return &syntax.Regexp{Op: syntax.OpBeginText}, nil
	case p.skip("$"):
		return &syntax.Regexp{Op: syntax.OpEndText}, nil
	case p.skip(`\b`):
		return &syntax.Regexp{Op: syntax.OpWordBoundary}, nil
	case p.skip(`\B`):
		return &syntax.Regexp{Op: syntax.OpNoWordBoundary}, nil
	}
	for _, look := range lookarounds {
		if p.skip(look.opening) {
			inner, err := p.enclosed()
			return &syntax.Regexp{Op: look.op, Sub: []*syntax.Regexp{inner}}, err
		}
	}
	atom, err := p.atom()
	if err != nil {
		return nil, err
	}
	least, most, repeated := p.quantifier()
	if !repeated {
		return atom, nil
	}
	if most >= 0 && least > most {
		return nil, errors.New("the numbers of a repetition are out of order")
	}
	repetition := &syntax.Regexp{Op: syntax.OpRepeat, Min: least, Max: most, Sub: []*syntax.Regexp{atom}}
	if p.skip("?") {
		repetition.Flags = syntax.NonGreedy
	}
	return repetition, nil
}

// quantifier consumes a quantifier, if one follows. most is -1 without an upper limit.
func (p *pass) quantifier() (least, most int, found bool) {
	before := p.rest
	switch {
	case p.skip("*"):
		return 0, -1, true
	case p.skip("+"):
		return 1, -1, true
	case p.skip("?"):
		return 0, 1, true
	case p.skip("{"):
		least = p.number()
		most = least
		if p.skip(",") {
			most = p.number()
		}
		if least >= 0 && p.skip("}") {
			return least, most, true
		}
	}
	p.rest = before
	return 0, 0, false
}

// number consumes decimal digits, and returns -1 if none follows. A number that is too large becomes the largest one.
func (p *pass) number() int {
	after := strings.TrimLeft(p.rest, "0123456789")
	digits := p.rest[:len(p.rest)-len(after)]
	p.rest = after
	if digits == "" {
		return -1
	}
	n, err := strconv.ParseInt(digits, 10, 32)
	if err != nil {
		return math.MaxInt32
	}
	return int(n)
}

func (p *pass) atom() (*syntax.Regexp, error) {
	if _, _, found := p.quantifier(); found {
		return nil, errors.New("a quantifier has nothing to repeat")
	}
	switch {
	case p.skip("("):
		return p.group()
	case p.skip("."):
		return anyButLineEnd.node(), nil
	case p.skip("["):
		class, err := p.class()
		return class.node(), err
	case p.skip(`\`):
		return p.atomEscape()
	case p.rest[0] == ']' && p.hasEmptyClass: // the author means the class []a] of RE2
		return nil, errors.New(`a ] within a class must be written as \]`)
	}
	return single(p.character()).node(), nil
}

// group reads a group after its opening parenthesis.
func (p *pass) group() (*syntax.Regexp, error) {
	if p.skip("?:") {
		return p.enclosed()
	}
	p.groups++
	number := p.groups
	if p.skip("?") {
		name, ok := p.groupName()
		if !ok {
			return nil, errors.New("(? must begin a lookaround, (?: or (?<name>")
		}
		if p.names[name] != 0 {
			return nil, errors.New("two groups have the same name")
		}
		if p.names == nil {
			p.names = map[string]int{}
		}
		p.names[name] = number
	}
	inner, err := p.enclosed()
	if p.earlier == nil {
		return inner, err
	}
	return &syntax.Regexp{Op: syntax.OpCapture, Cap: number, Sub: []*syntax.Regexp{inner}}, err
}

// enclosed reads the content of a group and its closing parenthesis.
func (p *pass) enclosed() (*syntax.Regexp, error) {
	p.nesting++
	if p.nesting > maxNesting {
		return nil, errors.New("groups are nested too deeply")
	}
	inner, err := p.disjunction()
	p.nesting--
	if err == nil && !p.skip(")") {
		return nil, errors.New("missing closing )")
	}
	return inner, err
}

// groupName consumes an identifier in angle brackets.
func (p *pass) groupName() (name string, ok bool) {
	if !p.skip("<") {
		return "", false
	}
	name, p.rest, ok = strings.Cut(p.rest, ">")
	for i, r := range name {
		begins := r == '_' || r == '$' || unicode.In(r, unicode.L, unicode.Nl)
		if !begins && (i == 0 || !unicode.In(r, unicode.Nd, unicode.Mn, unicode.Mc, unicode.Pc)) {
			return "", false
		}
	}
	return name, ok && name != ""
}

// atomEscape reads what follows a backslash outside of a class.
func (p *pass) atomEscape() (*syntax.Regexp, error) {
	var group int
	switch {
	case p.skip("k"):
		name, ok := p.groupName()
		if !ok {
			return nil, errors.New(`\k must be followed by <name>`)
		}
		if p.earlier != nil {
			group = p.earlier.names[name]
		}
	case p.rest != "" && '1' <= p.rest[0] && p.rest[0] <= '9':
		group = p.number()
	default:
		characters, _, err := p.escape()
		return characters.node(), err
	}
	p.hasReferences = true
	if p.earlier != nil && (group == 0 || group > p.earlier.groups) {
		return nil, errors.New("a backreference names no group")
	}
	return &syntax.Regexp{Op: opBackreference, Cap: group}, nil
}

// maxCopies is the limit of RE2 for the copies that nested repetitions make of their content.
const maxCopies = 1000

// Regular returns the pattern for the compiler of package regexp/syntax, unless it has a lookaround, a backreference or a
// longer repetition than RE2 allows.
func (p *Pattern) Regular() (*syntax.Regexp, bool) { return p.tree, isRegular(p.tree, maxCopies) }

func isRegular(tree *syntax.Regexp, copies int) bool {
	if tree.Op == syntax.OpRepeat {
		copies /= max(tree.Min, tree.Max, 1)
	}
	if tree.Op >= opLookahead || copies == 0 {
		return false
	}
	for _, sub := range tree.Sub {
		if !isRegular(sub, copies) {
			return false
		}
	}
	return true
}
