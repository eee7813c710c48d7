package ecma

import (
	"math"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	// workPerStep is the number of instructions, characters and frames that count as one step.
	workPerStep = 2
	// workPerSpend is the work after which the matcher reports its steps.
	workPerSpend = 512
	// maxFrames limits the stack of a match to 12 MiB.
	maxFrames = 1 << 20
	// unset is the value of a register whose group has not matched.
	unset = -1
)

// Matcher runs programs by backtracking. It keeps its memory from one match to the next. The zero value is ready for use.
type Matcher struct {
	code      []instruction
	text      string
	spend     func(steps int)
	work      int
	registers []int32
	stack     []frame
}

// frame is an entry of the stack. After a failure, the matcher continues at address, with each position from value to last.
// If address is negative, it restores value to the register ^address instead.
type frame struct{ address, value, last int32 }

// Match reports whether a text contains a match. It calls spend, which must end a long match by a panic. A match that needs too
// much memory spends more steps than any budget has.
func (m *Matcher) Match(p *Program, text string, spend func(steps int)) bool {
	m.code, m.text, m.spend = p.code, text, spend
	m.stack, m.registers, m.work = m.stack[:0], m.registers[:0], int(p.registers)/4
	for range p.registers {
		m.registers = append(m.registers, unset)
	}
	last := int32(len(text))
	if p.code[0].condition == syntax.EmptyBeginText {
		last = 0
	}
	m.stack = append(m.stack, frame{address: 0, value: 0, last: last})
	matched := m.search(0)
	spend(2 + m.work/workPerStep)
	return matched
}

// search tries the frames above a height of the stack, until one leads to a match.
func (m *Matcher) search(height int) bool {
	for len(m.stack) > height {
		m.work++
		top := &m.stack[len(m.stack)-1]
		f := *top
		if f.value == f.last {
			m.stack = m.stack[:len(m.stack)-1]
		} else {
			_, top.value = m.read(f.value, f.last < f.value)
		}
		if f.address < 0 {
			m.registers[^f.address] = f.value
		} else if m.run(f.address, f.value) {
			return true
		}
	}
	return false
}

// run executes instructions until one fails or the program succeeds.
func (m *Matcher) run(address, at int32) bool {
	for ok := true; ok; {
		m.count()
		i := &m.code[address]
		address++
		switch i.op {
		case succeed:
			return true
		case consume:
			at, ok = m.consume(i, address, at)
		case assert:
			before, _ := m.read(at, true)
			after, _ := m.read(at, false)
			ok = syntax.EmptyOpContext(before, after)&i.condition != 0
		case fork:
			m.push(i.target, at)
		case jump:
			address = i.target
		case save:
			m.set(i.register, at)
		case compare:
			at, ok = m.compare(i, at)
		case look:
			ok = m.look(address, at) != i.negated
			address = i.target
		case enterLoop:
			m.set(i.register, 0)
		case chooseLoop:
			address = m.choose(i, address, at)
		case beginIteration:
			m.set(i.register+1, at)
			for register := i.groups.first; register < i.groups.end; register++ {
				m.set(register, unset)
			}
		case endIteration:
			iterations := m.registers[i.register]
			ok = iterations < i.least || at != m.registers[i.register+1] // an optional iteration must not be empty
			m.set(i.register, iterations+1)
			address = i.target
		}
	}
	return false
}

// count counts an instruction, and enforces the limits.
func (m *Matcher) count() {
	m.work++
	if m.work < workPerSpend {
		return
	}
	if len(m.stack) > maxFrames {
		m.spend(math.MaxInt32)
	}
	m.spend(m.work / workPerStep)
	m.work = 0
}

// read returns the character after a position or before it, and the position beyond that character. At an end it returns -1.
func (m *Matcher) read(at int32, backward bool) (r rune, next int32) {
	switch {
	case backward && at > 0:
		r, width := utf8.DecodeLastRuneInString(m.text[:at])
		return r, at - int32(width)
	case !backward && int(at) < len(m.text):
		r, width := utf8.DecodeRuneInString(m.text[at:])
		return r, at + int32(width)
	}
	return -1, at
}

func (m *Matcher) push(address, at int32) { m.stack = append(m.stack, frame{address, at, at}) }

// set changes a register until the matcher backtracks.
func (m *Matcher) set(register, value int32) {
	m.work++
	if old := m.registers[register]; old != value {
		m.push(^register, old)
		m.registers[register] = value
	}
}

// consume reads as many characters as it may. One frame stands for all shorter alternatives.
func (m *Matcher) consume(i *instruction, address, at int32) (end int32, ok bool) {
	count, shortest, previous := int32(0), at, at
	for count < i.most {
		r, next := m.read(at, i.backward)
		if !i.characters.contains(r) {
			break
		}
		count, previous, at = count+1, at, next
		if count == i.least {
			shortest = at
		}
	}
	m.work += int(count) * min(1+len(i.characters)/16, 3) // a large set takes longer to search
	if count > i.least {
		m.stack = append(m.stack, frame{address, previous, shortest})
	}
	return at, count >= i.least
}

// compare reads the text of a group again. A group that has not matched stands for the empty text.
func (m *Matcher) compare(i *instruction, at int32) (end int32, ok bool) {
	first, last := m.registers[i.register], m.registers[i.register+1]
	if first == unset || last == unset {
		return at, true
	}
	captured := m.text[first:last]
	m.work += len(captured) / 64
	if i.backward {
		return at - (last - first), strings.HasSuffix(m.text[:at], captured)
	}
	return at + (last - first), strings.HasPrefix(m.text[at:], captured)
}

// look reports whether a lookaround matches. Its groups keep their texts, but the matcher never backtracks into it.
func (m *Matcher) look(address, at int32) bool {
	height := len(m.stack)
	m.push(address, at)
	matched := m.search(height)
	m.work += len(m.stack) - height
	kept := slices.DeleteFunc(m.stack[height:], func(f frame) bool { return f.address >= 0 })
	m.stack = m.stack[:height+len(kept)]
	return matched
}

// choose returns the address of a loop's body or of its exit, and keeps the other one if both are allowed.
func (m *Matcher) choose(i *instruction, body, at int32) int32 {
	switch iterations := m.registers[i.register]; {
	case iterations < i.least:
		return body
	case iterations == i.most:
		return i.target
	case i.lazy:
		m.push(body, at)
		return i.target
	}
	m.push(i.target, at)
	return body
}
