package branch_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// fields are the data of a ticket in the model: the text s, the number n, the list l, and the texts a and b in the map m.
type fields map[string]string

var fieldNames = []string{"a", "b", "l", "n", "s"}

// encode returns the canonical data, or a merge patch if some values are null.
func (f fields) encode() string {
	nested := map[string]json.RawMessage{}
	data := map[string]any{"m": nested}
	for name, value := range f {
		if name == "a" || name == "b" {
			nested[name] = json.RawMessage(value)
		} else {
			data[name] = json.RawMessage(value)
		}
	}
	text, _ := json.Marshal(data) // the values are JSON
	return string(text)
}

// with returns the fields after a merge patch.
func (f fields) with(patch fields) fields {
	out := maps.Clone(f)
	maps.Copy(out, patch)
	maps.DeleteFunc(out, func(_, value string) bool { return value == "null" })
	return out
}

// ticket is an object of zoe in the reference implementation, with its draft.
type ticket struct {
	id   string
	data fields
	// isNew is set while it is a new object of the branch, and shared while pat reads it.
	isNew, shared, deleted, gone bool
	draft                        *draft
}

type draft struct {
	// first has the data that the draft started from.
	first, base, data fields
	deletes           bool
}

// shown returns the data that zoe or pat gets, inside or outside of the branch.
func (t *ticket) shown(caller string, inBranch bool) (fields, bool) {
	switch {
	case t.gone || t.deleted:
		return nil, false
	case t.isNew:
		return t.data, inBranch
	case caller == "pat" && !t.shared:
		return nil, false
	case inBranch && t.draft != nil:
		return t.draft.data, !t.draft.deletes
	}
	return t.data, true
}

// propose returns the draft, which starts from the live data.
func (t *ticket) propose() *draft {
	if t.draft == nil {
		t.draft = &draft{first: t.data, base: t.data, data: t.data}
	}
	return t.draft
}

// patchDraft takes over the live values of the fields that the draft has not changed, and then applies a patch.
func (t *ticket) patchDraft(patch fields) {
	if t.draft == nil && maps.Equal(t.data.with(patch), t.data) {
		return
	}

	d := t.propose()
	for _, name := range fieldNames {
		live := fields{name: cmp.Or(t.data[name], "null")}
		if d.data[name] == d.base[name] {
			d.data = d.data.with(live)
			d.base = d.base.with(live)
		}

		if patch[name] == cmp.Or(d.base[name], "null") && d.base[name] != t.data[name] {
			d.base = d.base.with(fields{name: cmp.Or(d.data[name], "null")})
		}
	}

	d.data = d.data.with(patch)
}

// change returns the kind of the ticket's item in the diff of zoe or pat; empty if there is none.
func (t *ticket) change(caller string) string {
	switch d := t.draft; {
	case t.gone:
	case t.isNew && !t.deleted:
		return "created"
	case d == nil, caller == "pat" && (!t.shared || t.deleted):
	case d.deletes:
		return "deleted"
	case !maps.Equal(d.data, d.base):
		return "changed"
	}
	return ""
}

// conflicts returns the names of the conflicting fields in order, and "object" for a deletion against a change.
func (t *ticket) conflicts() (names []string) {
	d := t.draft
	switch {
	case d == nil:
		return nil
	case d.deletes && !t.deleted && !maps.Equal(t.data, d.first):
		return []string{"object"}
	case d.deletes:
		return nil
	case t.deleted:
		names = []string{"object"}
	}
	for _, name := range fieldNames {
		if base, mine, live := d.base[name], d.data[name], t.data[name]; mine != base && live != base && (mine != live || name == "n" && mine != "") {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// merge applies an item that the store has accepted.
func (t *ticket) merge(resolve string) {
	d, conflicts := t.draft, t.conflicts()
	loses := func(name string) bool { return resolve == "original" && slices.Contains(conflicts, name) }
	t.draft = nil
	switch {
	case resolve == "reject":
		t.gone = t.isNew
	case t.isNew:
		t.isNew, t.shared = false, true
	case loses("object"):
	case d.deletes:
		t.deleted = true
	default:
		patch := fields{}
		for _, name := range fieldNames {
			if value, has := d.data[name]; value != d.base[name] && !loses(name) {
				patch[name] = "null"
				if has {
					patch[name] = value
				}
			}
		}
		t.data, t.deleted = t.data.with(patch), false
	}
}

// describe returns the texts of some tickets, without the empty ones.
func describe(tickets []*ticket, text func(*ticket) string) string {
	var lines []string
	for _, t := range tickets {
		if line := text(t); line != "" {
			lines = append(lines, fmt.Sprint(t.id, " ", line))
		}
	}
	return strings.Join(lines, "\n")
}
