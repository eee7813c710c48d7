package gateway

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
)

// idPlace is an entry of op.Item.IDs.
type idPlace struct {
	pointer string
	// rest is the part of the pointer below the current value.
	rest  string
	index int
	id    urn.ID
}

// withIDs returns an input with the chosen IDs of earlier items at their places.
func withIDs(o *op.Operation, input canon.Value, ids map[string]int, earlier []entry.Item) (canon.Value, *fault.Fault) {
	places := make([]idPlace, 0, len(ids))
	for _, pointer := range slices.Sorted(maps.Keys(ids)) {
		p := idPlace{pointer: pointer, rest: pointer, index: ids[pointer]}
		if f := p.check(o, earlier); f != nil {
			return input, f
		}

		p.id = earlier[p.index].ChosenID
		places = append(places, p)
	}

	filled, f := fill(input, places)
	if f != nil {
		return input, f
	}

	return canon.Parse(filled.Append(nil)) // sorts the new members
}

// check returns a fault unless the place is within the content of an operation, and names an earlier create.
func (p *idPlace) check(o *op.Operation, earlier []entry.Item) *fault.Fault {
	if !strings.HasPrefix(p.pointer, "/") {
		return badIDs("", fmt.Sprintf("ids has the key %.100q; write a JSON Pointer such as /data/invoice_id", p.pointer))
	}

	// With two spellings of one place, fill would copy its value for each.
	if strings.Count(p.pointer, "~") != strings.Count(p.pointer, "~0")+strings.Count(p.pointer, "~1") {
		return p.refuse("it has a ~ without 0 or 1; write ~0 for a ~ in a name, and ~1 for a /")
	}

	if !isInContent(o.Input, p.pointer) {
		return p.refuse(`it is not within the content of %s, such as data or patch; for fields such as id, write `+
			`{"$result": [%d, "id"]} in the input`, o.Name, p.index)
	}

	if p.index < 0 || p.index >= len(earlier) {
		return p.refuse("operation %d does not precede this one; count them from 0", p.index)
	}

	if source := earlier[p.index]; source.ChosenID == "" {
		return p.refuse("operation %d is %s, and only object.create can give its ID to content; "+
			"use that, or run the operation in an earlier call", p.index, source.Op)
	}

	return nil
}

// isInContent reports whether a pointer leads to a value within a document that has the option content.
func isInContent(s *op.Shape, pointer string) bool {
	name, rest := cutPointer(pointer)
	if rest == "" {
		return false
	}

	if s.Form == op.FormArray {
		return isInContent(s.Elem, rest)
	}

	f, known := s.Field(name)

	return known && ((f.Content && f.Form == op.FormJSON) || isInContent(f.Shape, rest))
}

// cutPointer returns the first name of a JSON Pointer that is not empty, and the pointer within its value.
func cutPointer(pointer string) (name, rest string) {
	token, _, _ := strings.Cut(pointer[1:], "/")

	return canon.PointerName(token), pointer[1+len(token):]
}

// fill returns a value with IDs at some places, which are sorted. It copies each object and list on their way once. New
// members follow the others.
func fill(v canon.Value, places []idPlace) (canon.Value, *fault.Fault) {
	if places[0].rest == "" {
		return places[0].replace(v)
	}

	if v.Kind != canon.Object && v.Kind != canon.Array {
		return v, places[0].refuse("the input has no object or list that could contain it; add that")
	}

	filled := canon.Value{Kind: v.Kind, Members: slices.Clone(v.Members), Elems: slices.Clone(v.Elems)}
	positions := make(map[string]int, len(v.Members))
	for i, m := range v.Members {
		positions[m.Name] = i
	}

	for len(places) > 0 {
		name, n := descend(places)
		value := valueIn(&filled, name, positions)
		if value == nil {
			return v, places[0].refuse(
				"the list has no such item; put null in its place, and write its index without leading zeros")
		}

		var f *fault.Fault
		if *value, f = fill(*value, places[:n]); f != nil {
			return v, f
		}

		places = places[n:]
	}

	return filled, nil
}

// descend returns the next name of the first place, and the number of places that it moves into the value of that name.
// A place that ends there is moved alone, so that a further one meets its ID.
func descend(places []idPlace) (name string, n int) {
	name, places[0].rest = cutPointer(places[0].rest)
	for n = 1; n < len(places) && places[0].rest != ""; n++ {
		next, rest := cutPointer(places[n].rest)
		if next != name || rest == "" {
			break
		}

		places[n].rest = rest
	}

	return name, n
}

// valueIn returns an item of a list, or nil if it is absent. In an object it adds an absent member.
func valueIn(v *canon.Value, name string, positions map[string]int) *canon.Value {
	if v.Kind == canon.Array {
		i, err := strconv.ParseUint(name, 10, 31)
		if err != nil || int(i) >= len(v.Elems) || name != strconv.FormatUint(i, 10) {
			return nil
		}

		return &v.Elems[i]
	}

	if _, exists := positions[name]; !exists {
		positions[name] = len(v.Members)
		v.Members = append(v.Members, canon.Member{Name: name})
	}

	return &v.Members[positions[name]].Value
}

// replace returns the ID in place of a value. It refuses to drop one that the caller may have meant to store.
func (p *idPlace) replace(v canon.Value) (canon.Value, *fault.Fault) {
	placeholders := []string{`null`, `""`, `{"$result":[` + strconv.Itoa(p.index) + `,"id"]}`}
	if !slices.Contains(placeholders, string(v.Append(nil))) {
		return v, p.refuse("it has a value already; omit that, or write null")
	}

	return canon.Value{Kind: canon.String, Text: string(p.id)}, nil
}

func (p *idPlace) refuse(format string, args ...any) *fault.Fault {
	return badIDs(p.pointer, fmt.Sprintf("ids names %.200s, but ", p.pointer)+fmt.Sprintf(format, args...))
}

func badIDs(at, detail string) *fault.Fault {
	return fault.New(fault.ValidationFailed, "%s", detail).
		At(fault.Item{Pointer: at, Code: "bad-reference", Detail: detail})
}
