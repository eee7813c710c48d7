package search

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
)

// The names that only a Predicate knows.
const (
	// FirstOwnerID is the property for the principal that owned the object when it was created.
	FirstOwnerID = "first_owner_id"
	// oldName precedes a path into the stored object, and meName is the user for whom a call acts.
	oldName = "old"
	meName  = "me"
)

// Predicate is the condition of a rule or a grant: a filter on one object that can also compare two paths. It is
// immutable, so calls can share it.
type Predicate struct{ query Query }

// dialect is the kind of text that a parser reads.
type dialect uint8

const (
	filterDialect dialect = iota
	objectDialect
	changeDialect
)

// ParsePredicate parses a predicate. With ofChange it can use old. and me. place is its JSON Pointer, for the fault.
func ParsePredicate(text, place string, ofChange bool) (*Predicate, *fault.Fault) {
	result := &Predicate{}
	p := parser{scanner: newScanner(text, place), query: &result.query, withoutSubqueries: true, dialect: objectDialect}
	if ofChange {
		p.dialect = changeDialect
	}

	if f := p.where(); f != nil {
		return nil, f
	}

	return result, nil
}

// Paths returns each path that the predicate reads, in the new or in the stored object, without old.
func (p *Predicate) Paths() []Path {
	var all Query
	for _, path := range p.query.paths {
		if path[0] != meName {
			all.use(path.withoutOld())
		}
	}

	return all.paths
}

// ReadsOld reports whether the predicate has a path with old.
func (p *Predicate) ReadsOld() bool { return p.query.Uses(oldName) }

// ReadsNew reports whether the predicate reads a property without old.
func (p *Predicate) ReadsNew(property string) bool { return p.query.Uses(property) }

// Warning is Query.Warning.
func (p *Predicate) Warning() string { return p.query.warning }

func (p Path) isOld() bool { return p[0] == oldName }

func (p Path) withoutOld() Path {
	if p.isOld() {
		return p[1:]
	}

	return p
}

// operand scans a path of a predicate, me, or a path with old.
func (p *parser) operand() Path {
	start := p.skipSpace()
	switch word := p.word(); {
	case strings.EqualFold(word, meName) && p.peek() != '.':
		p.requireChange(start, "me is only known in a rule; compare with owner_id or first_owner_id")
		return Path{meName}
	case strings.EqualFold(word, oldName) && p.peek() == '.':
		p.requireChange(start, "old. is only known in a rule; remove it")
		if p.fault == nil {
			p.at++
		}

		if !p.atPath() {
			p.fail(start, "after old., a path begins with data, as in old.data.status")
		}

		return append(Path{oldName}, p.predicatePath()...)
	case strings.EqualFold(word, "new") && p.peek() == '.':
		p.fail(start, "remove new., since a path such as data.status has the new value")
	}

	p.at = start

	return p.predicatePath()
}

func (p *parser) requireChange(at int, problem string) {
	if p.dialect != changeDialect {
		p.fail(at, problem)
	}
}

// predicatePath scans a path, which can be FirstOwnerID.
func (p *parser) predicatePath() Path {
	if p.keyword(FirstOwnerID) {
		return Path{FirstOwnerID}
	}

	return p.path()
}

// atPath reports whether the next word can begin a path. A name in backquotes can.
func (p *parser) atPath() bool {
	start := p.skipSpace()
	word := strings.ToLower(p.word())
	p.at = start

	return slices.Contains(Properties, word) || slices.Contains([]string{"", Data, FirstOwnerID}, word)
}

// atOperand reports whether the right side of a comparison is a path, and not a value.
func (p *parser) atOperand() bool {
	start := p.skipSpace()
	if p.dialect == filterDialect {
		p.takeFunction(timeFunction)
		p.skipSpace()
	}

	word := p.word()
	p.at = start

	if p.dialect == filterDialect {
		return word == Data || slices.Contains(Properties, word)
	}

	return slices.Contains(Properties, word) || slices.Contains([]string{Data, FirstOwnerID}, word) ||
		strings.EqualFold(word, oldName) || strings.EqualFold(word, meName)
}

// Literal is a value with which a predicate compares a path.
type Literal struct {
	Path  Path
	Value Value
	// IsOrder reports that the comparison is not one for equality.
	IsOrder bool
}

// Literals returns the values other than null and patterns that the predicate compares with the data.
func (p *Predicate) Literals() []Literal {
	return slices.DeleteFunc(p.appendLiterals(nil, &p.query.filter), func(x Literal) bool { return !x.Path.InData() })
}

// PrincipalLiterals is Literals for me and for the properties that name a principal.
func (p *Predicate) PrincipalLiterals() []Literal {
	principals := []string{meName, "owner_id", FirstOwnerID, "created_by"}

	return slices.DeleteFunc(p.appendLiterals(nil, &p.query.filter), func(x Literal) bool {
		return !slices.Contains(principals, x.Path[0])
	})
}

func (p *Predicate) appendLiterals(all []Literal, c *condition) []Literal {
	for i := range c.operands {
		all = p.appendLiterals(all, &c.operands[i])
	}

	for _, v := range c.values {
		if c.op != like && v != nil {
			all = append(all, Literal{p.query.paths[c.path].withoutOld(), v, c.op&(less|greater) != 0})
		}
	}

	return all
}
