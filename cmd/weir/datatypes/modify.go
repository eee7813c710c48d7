package datatypes

import (
	"slices"

	"github.com/weir-store/weir/core/datapath"
)

// maxPaths limits the paths that a modification can name, because shared definitions can multiply them exponentially.
const maxPaths = 1000

// modification returns the shape of the parts of object.modify, given the shape of a patch.
func (b *builder) modification(set *shape) *shape {
	anyValue := &shape{unknown: true}
	anyNumber := &shape{scalars: number, bigint: b.language.bigints}

	add := &shape{values: anyNumber}
	lists := &shape{values: &shape{items: anyValue}}
	if set.records != nil {
		add = b.byPath("Add", set, func(s *shape) *shape {
			if s.unknown {
				return anyNumber
			}
			return &shape{scalars: s.scalars & number, large: s.large, bigint: s.bigint}
		})

		lists = b.byPath("Lists", set, func(s *shape) *shape {
			if s.unknown {
				return &shape{items: anyValue}
			}
			return &shape{items: s.items}
		})
	}

	return &shape{records: []*record{{fields: []field{
		{name: "set", shape: set, optional: true},
		{name: "add", shape: add, optional: true},
		{name: "insert", shape: lists, optional: true},
		{name: "remove", shape: lists, optional: true},
	}}}}
}

// byPath returns a record with a field for each path in the data whose operand is not empty.
func (b *builder) byPath(suffix string, data *shape, operand func(*shape) *shape) *shape {
	r := &record{name: b.prefix + suffixes[modify] + suffix}
	for _, f := range fieldsByPath(data.records[0]) {
		if f.shape = operand(f.shape); !f.shape.isEmpty() {
			r.fields = append(r.fields, f)
		}
	}

	return &shape{records: []*record{r}}
}

// fieldsByPath returns the fields of a patch and of the objects in it, named by their paths, the shortest first. It
// does not enter a record within itself.
func fieldsByPath(root *record) (all []field) {
	type visit struct {
		path datapath.Path
		// records are those along the path. The last one is visited.
		records []*record
	}

	for pending := []visit{{records: []*record{root}}}; len(pending) > 0 && len(all) < maxPaths; pending = pending[1:] {
		v := pending[0]
		for _, f := range v.records[len(v.records)-1].fields {
			path := slices.Concat(v.path, datapath.Of(f.name))
			f.name = datapath.Spell(path)
			all = append(all, f)

			for _, inner := range f.shape.records { // a patch has at most one
				if !slices.Contains(v.records, inner) {
					pending = append(pending, visit{path, append(slices.Clip(v.records), inner)})
				}
			}
		}
	}

	return all
}
