package edit

import (
	"bytes"
	"math/big"

	"github.com/weir-store/weir/core/canon"
)

// Step is the effect of add, insert or remove on one path. Unlike the operand, it contains only what has changed.
type Step struct {
	Path []string `cbor:"1,keyasint"`
	// Added is the difference of a number. It is empty for a list.
	Added string `cbor:"2,keyasint,omitempty"`
	// Inserted and Removed are values in JSON.
	Inserted []string `cbor:"3,keyasint,omitempty"`
	Removed  []string `cbor:"4,keyasint,omitempty"`
	// Created is 1 if the path had no value before, and -1 if it has none afterwards.
	Created int64 `cbor:"5,keyasint,omitempty"`
}

// StepBetween returns the step that leads from one number or list to another. Either can be nil. It returns false if
// there is no such step, or if it has no effect.
func StepBetween(path []string, before, after *canon.Value) (Step, bool) {
	s := Step{Path: path, Created: presence(after) - presence(before)}
	was, wasNumber := numberIn(before)
	is, isNumber := numberIn(after)
	if wasNumber && isNumber {
		difference := is.plus(was.negated())
		s.Added = difference.String()

		return s, len(s.Added) <= canon.MaxNumber && (s.Created != 0 || difference.units.Sign() != 0)
	}

	had, wasList := listIn(before)
	has, isList := listIn(after)
	if !wasList || !isList {
		return s, false
	}

	s.Inserted = lacking(had, has)
	s.Removed = lacking(has, had)

	return s, s.Created != 0 || len(s.Inserted)+len(s.Removed) > 0
}

// Inverse returns the step that reverts this one.
func (s Step) Inverse() Step {
	inverse := Step{Path: s.Path, Inserted: s.Removed, Removed: s.Inserted, Created: -s.Created}
	if added, isNumber := parseDecimal(s.Added); s.Added != "" && isNumber {
		inverse.Added = added.negated().String()
	}

	return inverse
}

// Apply returns a value after the step, in the form of canon.ParseObjects. A missing value is nil, and counts as 0 or
// as an empty list. It returns false if the value has another kind, or if the sum is too long.
func (s Step) Apply(value *canon.Value) (*canon.Value, bool) {
	if s.Added != "" {
		number, isNumber := numberIn(value)
		if !isNumber {
			return nil, false
		}

		added, _ := parseDecimal(s.Added) // StepBetween has checked it
		text := number.plus(added).String()

		return &canon.Value{Kind: canon.Number, Text: text}, len(text) <= canon.MaxNumber
	}

	list, isList := listIn(value)
	if !isList || (value == nil && len(s.Inserted) == 0) {
		return nil, isList
	}

	kept, _ := canon.Parse(removed(list, parseEach(s.Removed))) // a part of valid content

	return &canon.Value{Kind: canon.Array, Text: string(inserted(kept.Elems, parseEach(s.Inserted)))}, true
}

func presence(value *canon.Value) int64 {
	if value == nil {
		return 0
	}

	return 1
}

// numberIn returns a value as a number, and 0 for a missing one.
func numberIn(value *canon.Value) (decimal, bool) {
	if value == nil {
		return decimal{units: new(big.Int)}, true
	}

	if value.Kind != canon.Number {
		return decimal{}, false
	}

	return parseDecimal(value.Text)
}

// listIn returns the elements of a value, and none for a missing one.
func listIn(value *canon.Value) ([]canon.Value, bool) {
	if value == nil || value.Kind != canon.Array {
		return nil, value == nil
	}

	list, f := canon.Parse(value.Append(nil)) // ParseObjects keeps it encoded

	return list.Elems, f == nil
}

// lacking returns the distinct values that a list lacks.
func lacking(list, values []canon.Value) (texts []string) {
	missing := newValueSet(values)
	for i := range list {
		missing.take(&list[i])
	}

	for i := range values {
		if missing.take(&values[i]) {
			texts = append(texts, string(values[i].Append(nil)))
		}
	}

	return texts
}

func parseEach(texts []string) []canon.Value {
	values := make([]canon.Value, len(texts))
	for i, text := range texts {
		values[i], _ = canon.Parse([]byte(text)) // lacking has encoded it
	}

	return values
}

// At returns the value at a path through maps; nil if there is none.
func At(v canon.Value, path []string) *canon.Value {
	for _, name := range path {
		var found bool
		v, found = v.Get(name)
		if !found {
			return nil
		}
	}

	return &v
}

// Steps returns the effects of add, insert and remove, given the data before and after the change.
func (e *Edit) Steps(before, after []byte) (steps []Step) {
	if len(e.steps) == 0 {
		return nil
	}

	was, _ := canon.ParseObjects(before) // content is valid
	is, _ := canon.ParseObjects(after)
	for i := range e.steps {
		s := &e.steps[i]
		if effect, changed := s.effect(At(was, s.path), At(is, s.path)); changed {
			steps = append(steps, effect)
		}
	}

	return steps
}

// effect is StepBetween for the values before and after the step. It compares only the operands, since a list can be
// much longer.
func (s *step) effect(before, after *canon.Value) (Step, bool) {
	if s.part == add || before == nil || after == nil {
		return StepBetween(s.path, before, after)
	}

	effect := Step{Path: s.path}
	if before.Equal(*after) {
		return effect, false
	}

	if s.part == insert { // the encoded list has only grown at its end
		end := after.Append(nil)[len(before.Append(nil))-1:]
		added, _ := canon.Parse(append([]byte("["), bytes.TrimPrefix(end, []byte(","))...))
		effect.Inserted = lacking(nil, added.Elems)

		return effect, true
	}

	list, _ := listIn(before)
	unwanted := newValueSet(s.operand.Elems)
	for i := range list {
		if unwanted.take(&list[i]) {
			effect.Removed = append(effect.Removed, string(list[i].Append(nil)))
		}
	}

	return effect, true
}
