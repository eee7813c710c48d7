package ecma

import (
	"cmp"
	"errors"
	"strings"
	"sync"
	"unicode"

	"github.com/dlclark/regexp2/v2/syntax"
)

// The steps for building the set of a general category, and of any other property.
const (
	categorySteps = 2000
	propertySteps = 200_000
)

// properties has the set for each valid name that a pattern has used. Unicode limits their number.
var properties sync.Map

// property reads the name of a Unicode property in braces.
func (p *pass) property() (set, error) {
	invalid := errors.New(`\p must be followed by a Unicode property in braces, such as {L} or {Script=Greek}`)
	if !p.skip("{") {
		return nil, invalid
	}
	name, rest, closed := strings.Cut(p.rest, "}")
	p.rest = rest
	if !closed {
		return nil, invalid
	}
	build, steps := lookUp(name)
	if build == nil {
		return nil, invalid
	}
	if !p.paid[name] { // also if the node has the set, so that all nodes count alike
		p.Spend(steps)
		if p.paid == nil {
			p.paid = map[string]bool{}
		}
		p.paid[name] = true
	}
	known, ok := properties.Load(name)
	if !ok {
		known, _ = properties.LoadOrStore(strings.Clone(name), build())
	}
	class := known.(set)
	p.Spend(100 + len(class))
	return class, nil
}

// lookUp returns a function that builds the set of a property, and its steps. The function is nil for an unknown name.
// Package unicode lacks the emoji, derived properties and the short names of scripts, so they come from regexp2.
func lookUp(name string) (build func() set, steps int) {
	if table := unicode.Categories[cmp.Or(unicode.CategoryAliases[name], name)]; table != nil {
		return func() set { return fromTable(table) }, categorySteps
	}
	if len(name) > 64 {
		return nil, 0
	}
	tree, err := syntax.Parse(`\p{`+name+`}`, syntax.ParseOptions{RegexOptions: syntax.ECMAScript | syntax.Unicode})
	if err != nil {
		return nil, 0
	}
	return func() set { return collect(tree.Root.Children[0]) }, propertySteps
}

func fromTable(table *unicode.RangeTable) set {
	var all set
	add := func(first, last, stride rune) {
		if stride == 1 {
			all = all.with(first, last)
			return
		}
		for r := first; r <= last; r += stride {
			all = all.with(r, r)
		}
	}
	for _, r := range table.R16 {
		add(rune(r.Lo), rune(r.Hi), rune(r.Stride))
	}
	for _, r := range table.R32 {
		add(rune(r.Lo), rune(r.Hi), rune(r.Stride))
	}
	return all
}

// collect returns the characters that a node of regexp2 matches. The library does not show its ranges, so collect tries each
// character. In a plane without characters of its own, only the last two code points differ from the first.
func collect(node *syntax.RegexNode) set {
	if node.T == syntax.NtOne {
		return single(node.Ch)
	}
	var all set
	for first := rune(0); node.Set != nil && first <= unicode.MaxRune; {
		last := first
		if plane := first >> 16; plane > 3 && plane != 14 && first&0xFFFF == 0 {
			last = first + 0xFFFD
		}
		if node.Set.CharIn(first) {
			all = all.with(first, last)
		}
		first = last + 1
	}
	return all
}
