package schema

import (
	"errors"
	"regexp/syntax"
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/server/schema/ecma"
)

// maxRE2Pattern limits the patterns of the first edition.
const maxRE2Pattern = 512

// maxAutomatonSteps limits the expansion of all patterns of a schema. Further ones of ECMA-262 are matched by backtracking.
const maxAutomatonSteps = contract.Steps

// pattern is a compiled regular expression. It has one of two programs: an automaton takes linear time, and backtracking can
// run all patterns.
type pattern struct {
	automaton    *syntax.Prog
	backtracking *ecma.Program
}

// pattern compiles a regular expression, once for each schema.
func (c *compiler) pattern(at, text string) *pattern {
	switch {
	case c.patterns[text] != nil:
	case c.edition.ecma:
		c.patterns[text] = c.ecmaPattern(at, text)
	default:
		c.patterns[text] = c.re2Pattern(at, text)
	}
	return c.patterns[text]
}

// ecmaPattern compiles a pattern of ECMA-262, or else one of RE2.
func (c *compiler) ecmaPattern(at, text string) *pattern {
	parsed, err := c.parser.Parse(text)
	if err != nil {
		tree, re2Err := parseRE2(text, c.spend)
		if re2Err != nil {
			refuse(at, "pattern", "must be a pattern in ECMA-262 or RE2 syntax; as ECMA-262: %s; as RE2: %s", err, problem(re2Err))
		}
		return c.automaton(tree)
	}
	if tree, ok := parsed.Regular(); ok && c.automatonSteps+expansionSteps(tree) <= maxAutomatonSteps {
		return c.automaton(tree)
	}
	return &pattern{backtracking: parsed.Compile(c.spend)}
}

func (c *compiler) re2Pattern(at, text string) *pattern {
	if len(text) > maxRE2Pattern {
		refuse(at, "too-long", "must be a pattern of at most %d bytes%s", maxRE2Pattern, c.edition.hint)
	}
	tree, err := parseRE2(text, c.spend)
	if err != nil {
		refuse(at, "pattern", "must be a pattern in RE2 syntax, which has no lookahead, lookbehind or backreference: %s%s", problem(err), c.edition.hint)
	}
	return c.automaton(tree)
}

func (c *compiler) automaton(tree *syntax.Regexp) *pattern {
	steps := expansionSteps(tree)
	c.automatonSteps += steps
	c.spend(steps)
	program, _ := syntax.Compile(tree.Simplify()) // it has no errors
	return &pattern{automaton: program}
}

// match reports whether a text contains a match.
func (e *evaluation) match(p *pattern, text string) bool {
	if p.automaton != nil {
		return e.runAutomaton(p.automaton, text)
	}
	return e.backtracker.Match(p.backtracking, text, e.spend)
}

func (e *evaluation) isECMAPattern(text string) bool {
	parser := ecma.Parser{Spend: e.spend}
	_, err := parser.Parse(text)
	return err == nil
}

func (e *evaluation) isRE2Pattern(text string) bool {
	_, err := parseRE2(text, e.spend)
	return err == nil
}

func parseRE2(text string, spend func(steps int)) (*syntax.Regexp, error) {
	spend(parseSteps(text))
	return syntax.Parse(text, syntax.Perl)
}

// problem describes an error of the parser without the text of the pattern.
func problem(err error) syntax.ErrorCode {
	if invalid, ok := errors.AsType[*syntax.Error](err); ok {
		return invalid.Code
	}
	return syntax.ErrInternalError
}

// parseSteps estimates the work of the parser, which copies the table of each Unicode class, and visits each character of a
// range that ignores case.
func parseSteps(text string) int {
	steps := 20 + 10*len(text) + len(text)*min(len(text), 1<<14)/64 + 4000*(strings.Count(text, `\p`)+strings.Count(text, `\P`))
	folds := false
	for _, group := range strings.Split(text, "(?")[1:] {
		flags := group[:len(group)-len(strings.TrimLeft(group, "imsU-"))]
		folds = folds || strings.Contains(flags, "i")
	}
	if !folds {
		return steps
	}
	steps += 100 * strings.Count(text, `\`)
	for _, end := range strings.Split(text, "-")[1:] {
		if last, _ := utf8.DecodeRuneInString(end); strings.HasPrefix(end, `\x{`) || last > 0xFFFF {
			steps += 130_000
		} else {
			steps += max(int(last), 0x200)
		}
	}
	return steps
}

func expansionSteps(tree *syntax.Regexp) int { return 12 * instructions(tree) }

// instructions returns an upper limit for the size of a program, in which counted repetitions are expanded.
func instructions(re *syntax.Regexp) int {
	n := 2
	if re.Op == syntax.OpLiteral {
		n = len(re.Rune)
	}
	for _, sub := range re.Sub {
		n += instructions(sub) + 1
	}
	if re.Op == syntax.OpRepeat {
		n = (n - 2) * max(re.Min, re.Max, 1)
	}
	return n
}
