package ecma

import (
	"math"
	"regexp/syntax"
	"slices"
)

// Program is a pattern for the Matcher. Repetitions are not expanded, so it grows only with the length of the pattern.
type Program struct {
	code []instruction
	// registers counts two for each group, with its beginning and its end, and then two for each loop, with the number of its
	// iterations and the position at which the current one began.
	registers int32
}

type opcode uint8

const (
	succeed        opcode = iota
	consume               // reads from least to most characters of a set, and prefers more
	assert                // requires a condition at the position
	fork                  // continues, and at target after a failure
	jump                  // continues at target
	save                  // stores the position in a register
	compare               // reads the text of the group at a register again
	look                  // runs what follows as a program of its own, and continues at target
	enterLoop             // sets the number of iterations to 0
	chooseLoop            // begins an iteration, or leaves for target
	beginIteration        // resets the groups within the loop
	endIteration          // counts the iteration, and returns to target
)

type instruction struct {
	op        opcode
	condition syntax.EmptyOp
	// backward is set within a lookbehind.
	backward, lazy, negated bool
	target, register        int32
	least, most             int32
	// groups are the registers that beginIteration resets.
	groups     span
	characters set
}

// span is the registers from first to before end.
type span struct{ first, end int32 }

func (s span) join(other span) span {
	switch {
	case s == span{}:
		return other
	case other == span{}:
		return s
	}
	return span{min(s.first, other.first), max(s.end, other.end)}
}

var conditions = map[syntax.Op]syntax.EmptyOp{
	syntax.OpBeginText:      syntax.EmptyBeginText,
	syntax.OpEndText:        syntax.EmptyEndText,
	syntax.OpWordBoundary:   syntax.EmptyWordBoundary,
	syntax.OpNoWordBoundary: syntax.EmptyNoWordBoundary,
}

// Compile returns the program of a pattern.
func (p *Pattern) Compile(spend func(steps int)) *Program {
	c := compiler{Program: Program{registers: groupRegister(p.groups + 1)}, spend: spend}
	c.emit(p.tree, false)
	c.add(instruction{op: succeed})
	return &Program{code: slices.Clone(c.code), registers: c.registers}
}

// groupRegister returns the first register of a group. Groups count from 1.
func groupRegister(group int) int32 { return int32(2 * (group - 1)) }

type compiler struct {
	Program
	spend func(steps int)
}

// add appends an instruction, and returns its address.
func (c *compiler) add(i instruction) int32 {
	c.spend(12)
	c.code = append(c.code, i)
	return int32(len(c.code) - 1)
}

// continueHere makes the next instruction the target of an earlier one.
func (c *compiler) continueHere(address int32) { c.code[address].target = int32(len(c.code)) }

// emit appends the instructions for a tree, and returns the registers of its groups.
func (c *compiler) emit(tree *syntax.Regexp, backward bool) (groups span) {
	switch tree.Op {
	case syntax.OpCharClass:
		c.add(instruction{op: consume, characters: tree.Rune, least: 1, most: 1, backward: backward})
	case syntax.OpConcat:
		terms := slices.All(tree.Sub)
		if backward {
			terms = slices.Backward(tree.Sub)
		}
		for _, term := range terms {
			groups = groups.join(c.emit(term, backward))
		}
	case syntax.OpAlternate:
		return c.alternatives(tree.Sub, backward)
	case syntax.OpRepeat:
		return c.repetition(tree, backward)
	case syntax.OpCapture:
		return c.capture(tree, backward)
	case opBackreference:
		c.add(instruction{op: compare, register: groupRegister(tree.Cap), backward: backward})
	case opLookahead, opNegativeLookahead, opLookbehind, opNegativeLookbehind:
		start := c.add(instruction{op: look, negated: tree.Op == opNegativeLookahead || tree.Op == opNegativeLookbehind})
		groups = c.emit(tree.Sub[0], tree.Op == opLookbehind || tree.Op == opNegativeLookbehind)
		c.add(instruction{op: succeed})
		c.continueHere(start)
	default:
		c.add(instruction{op: assert, condition: conditions[tree.Op]})
	}
	return groups
}

func (c *compiler) alternatives(branches []*syntax.Regexp, backward bool) (groups span) {
	var exits []int32
	for _, branch := range branches[:len(branches)-1] {
		choice := c.add(instruction{op: fork})
		groups = groups.join(c.emit(branch, backward))
		exits = append(exits, c.add(instruction{op: jump}))
		c.continueHere(choice)
	}
	groups = groups.join(c.emit(branches[len(branches)-1], backward))
	for _, exit := range exits {
		c.continueHere(exit)
	}
	return groups
}

func (c *compiler) capture(group *syntax.Regexp, backward bool) span {
	register := groupRegister(group.Cap)
	before, after := register, register+1
	if backward {
		before, after = after, before
	}
	c.add(instruction{op: save, register: before})
	inner := c.emit(group.Sub[0], backward)
	c.add(instruction{op: save, register: after})
	return inner.join(span{register, register + 2})
}

func (c *compiler) repetition(tree *syntax.Regexp, backward bool) span {
	body, lazy := tree.Sub[0], tree.Flags&syntax.NonGreedy != 0
	least, most := int32(tree.Min), int32(tree.Max)
	if most < 0 {
		most = math.MaxInt32
	}
	if body.Op == syntax.OpCharClass && !lazy {
		c.add(instruction{op: consume, characters: body.Rune, least: least, most: most, backward: backward})
		return span{}
	}
	register := c.registers
	c.registers += 2
	c.add(instruction{op: enterLoop, register: register})
	choice := c.add(instruction{op: chooseLoop, register: register, least: least, most: most, lazy: lazy})
	start := c.add(instruction{op: beginIteration, register: register})
	groups := c.emit(body, backward)
	c.code[start].groups = groups
	c.add(instruction{op: endIteration, register: register, least: least, target: choice})
	c.continueHere(choice)
	return groups
}
