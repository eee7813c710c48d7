package schema

import (
	"regexp/syntax"
	"unicode/utf8"
)

// matcher has the memory for running programs. Package regexp cannot count its work, and the upper limit, the program's
// size times the text's length, would refuse ordinary patterns such as ^.{1,255}$.
type matcher struct {
	// visited has for each instruction the last position at which it ran. Positions continue from one text to the next.
	visited       []uint64
	position      uint64
	todo, waiting []uint32
}

// runAutomaton reports whether a text contains a match. It follows all paths through the program at once.
func (e *evaluation) runAutomaton(program *syntax.Prog, text string) bool {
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
