package model

import (
	"slices"

	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/slicesx"
)

// renames are the entries of renamed in a contract.
type renames object

func renamesIn(contract object) renames { return asObject(contract["renamed"]) }

// renamesOf returns the entries that a type has after the apply.
func (p *Plan) renamesOf(typ string) renames {
	id := identity{contractKind, typ}
	var wanted, from object
	if c := p.model.records[id]; c != nil {
		wanted = c.fields
	}

	if c := p.store.records[id]; c != nil && !p.options.Prune {
		from = c.fields
	}

	return keptRenames(wanted, from)
}

// newest returns the names that the path of a guard has after all renames.
func (r renames) newest(path string) []string {
	names := namesIn(path)
	for range len(r) {
		before := names
		for _, old := range sortedNames(r) {
			if prefix := namesIn(old); hasPrefix(names, prefix) {
				names = slices.Concat(namesIn(asText(r[old])), names[len(prefix):])
			}
		}

		if slices.Equal(names, before) {
			break
		}
	}

	return names
}

// namesIn returns the names of a path below the data, as a filter reads it.
func namesIn(path string) []string {
	readings := datapath.Readings(path)
	if len(readings) == 0 {
		return []string{path}
	}

	return readings[len(readings)-1].Names()
}

func hasPrefix(names, prefix []string) bool {
	return len(prefix) <= len(names) && slices.Equal(names[:len(prefix)], prefix)
}

// covers reports whether a guard of one path also guards another.
func (r renames) covers(path, other string) bool { return hasPrefix(r.newest(other), r.newest(path)) }

// joins reports whether two paths are one field.
func (r renames) joins(path, other string) bool { return slices.Equal(r.newest(path), r.newest(other)) }

// includes reports whether a list of paths has each field of another.
func (r renames) includes(paths, others any) bool {
	return !slices.ContainsFunc(asTexts(others), func(other string) bool {
		return !slices.ContainsFunc(asTexts(paths), func(path string) bool { return r.joins(path, other) })
	})
}

// fields returns the entries in the form in which the store reads data with them.
func (r renames) fields() rename.Fields {
	entries := slicesx.Map(sortedNames(r), func(old string) rename.Entry {
		return rename.Entry{Old: namesIn(old), New: namesIn(asText(r[old]))}
	})
	all, _, _ := rename.Group(entries) // a store has accepted them

	return all
}

// last returns the path at the end of the entries that begin at a path.
func (r renames) last(path string) string {
	for range len(r) {
		if next, ok := r[path].(string); ok {
			path = next
		}
	}

	return path
}

// keptRenames returns the entries of renamed in a model, with those that keep the paths of each stored entry one field.
// The stored entry itself may contradict the model: it can have the same old path, or close a cycle.
func keptRenames(wanted, from object) object {
	kept := renames(merged(renamesIn(wanted)))
	stored := renamesIn(from)
	for _, old := range sortedNames(stored) {
		next := asText(stored[old])

		switch {
		case kept.last(old) == kept.last(next):
		case kept[old] == nil:
			kept[old] = next
		default:
			kept[kept.last(next)] = kept.last(old)
		}
	}

	return kept
}

// referenceAt returns the reference that a contract declares for a field at one of its paths, or nil.
func referenceAt(contract object, path string, known renames) object {
	references := asObject(contract["references"])
	if reference := asObject(references[path]); reference != nil {
		return reference
	}

	for _, other := range sortedNames(references) {
		if known.joins(path, other) {
			return asObject(references[other])
		}
	}

	return nil
}

// keptReferences returns the references of a model, and the stored ones of other fields. A reference that has moved to
// another path of its field is not kept, since its on_delete would act beside the new one.
func keptReferences(wanted, from object) object {
	known := keptRenames(wanted, from)
	kept := merged(asObject(wanted["references"]))
	for path, reference := range asObject(from["references"]) {
		if referenceAt(wanted, path, known) == nil {
			kept[path] = reference
		}
	}

	return kept
}
