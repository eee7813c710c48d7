package schema

import (
	"errors"
	"regexp/syntax"
	"strings"
	"unicode/utf8"
)

const maxPattern = 512

// pattern compiles a regular expression.
func (c *compiler) pattern(at, text string) *syntax.Prog {
	if program := c.patterns[text]; program != nil {
		return program
	}
	if len(text) > maxPattern {
		refuse(at, "too-long", "must be a pattern of at most %d bytes", maxPattern)
	}
	c.spend(parseSteps(text))
	parsed, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		refuse(at, "pattern", "must be a pattern in RE2 syntax, which has no lookahead, lookbehind or backreference: %s", problem(err))
	}
	c.spend(12 * instructions(parsed))
	c.patterns[text], _ = syntax.Compile(parsed.Simplify()) // it has no errors
	return c.patterns[text]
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

func (e *evaluation) isPattern(text string) bool {
	e.spend(parseSteps(text))
	_, err := syntax.Parse(text, syntax.Perl)
	return err == nil
}

// matcher has the memory for running programs. Package regexp cannot count its work, and the upper limit, the program's
// size times the text's length, would refuse ordinary patterns such as ^.{1,255}$.
type matcher struct {
	// visited has for each instruction the last position at which it ran. Positions continue from one text to the next.
	visited       []uint64
	position      uint64
	todo, waiting []uint32
}

// match reports whether a text contains a match. It follows all paths through the program at once.
func (e *evaluation) match(program *syntax.Prog, text string) bool {
	if len(e.visited) < len(program.Inst) {
		e.visited = make([]uint64, len(program.Inst))
	}
	e.todo = e.todo[:0]
	start, before := uint32(program.Start), rune(-1)
	anchored := program.Inst[start].Op == syntax.InstEmptyWidth && program.Inst[start].Arg == uint32(syntax.EmptyBeginText)
	for {
		next, width := utf8.DecodeRuneInString(text)
		if width == 0 {
			next = -1
		}
		if before < 0 || !anchored {
			e.todo = append(e.todo, start)
		}
		if e.advance(program, before, next) {
			return true
		}
		for _, pc := range e.waiting {
			if inst := &program.Inst[pc]; inst.MatchRune(next) {
				e.todo = append(e.todo, inst.Out)
			}
		}
		if width == 0 || anchored && len(e.todo) == 0 {
			return false
		}
		before, text = next, text[width:]
	}
}

// advance runs the instructions in todo between two characters, until they wait for the next one. It reports whether one is a match.
func (e *evaluation) advance(program *syntax.Prog, before, next rune) (matched bool) {
	e.position++
	todo, waiting, work := e.todo, e.waiting[:0], 0
	for len(todo) > 0 && !matched {
		pc := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if e.visited[pc] == e.position {
			continue
		}
		e.visited[pc] = e.position
		work++
		switch inst := &program.Inst[pc]; inst.Op {
		case syntax.InstMatch:
			matched = true
		case syntax.InstAlt, syntax.InstAltMatch:
			todo = append(todo, inst.Out, inst.Arg)
		case syntax.InstEmptyWidth:
			if inst.MatchEmptyWidth(before, next) {
				todo = append(todo, inst.Out)
			}
		case syntax.InstCapture, syntax.InstNop:
			todo = append(todo, inst.Out)
		case syntax.InstFail:
		case syntax.InstRune, syntax.InstRune1, syntax.InstRuneAny, syntax.InstRuneAnyNotNL:
			waiting = append(waiting, pc)
			work += 2
		}
	}
	e.todo, e.waiting = todo, waiting
	e.spend(1 + work/4)
	return matched
}
