package search

import "slices"

// maxSearchedBlocks bounds the work of Finder.Find, to about a tenth of reading the object.
const maxSearchedBlocks = 256

// Finder looks up single objects in tables, for the steps of another query. It answers only for rows that the caller
// reads as they are, so an object that it does not find must be read from the state.
type Finder struct {
	run    *Run
	blocks []sourcePart
	values []Value
}

// sourcePart is a block with its Input.Source.
type sourcePart struct {
	*part
	source int
}

// NewFinder returns a finder for the selected paths of the run, which is good for nothing else afterwards.
func (r *Run) NewFinder(inputs []Input, gate Gate) *Finder {
	f := &Finder{run: r}
	r.at.gate = gate

	for _, in := range inputs {
		for _, c := range in.Table.ChangedAfter(r.Revision) {
			r.overtaken.Add(c.ID)
		}

		for i := range in.Table.parts {
			f.blocks = append(f.blocks, sourcePart{&in.Table.parts[i], in.Source})
		}
	}

	slices.SortStableFunc(f.blocks, func(a, b sourcePart) int { return b.live - a.live })
	f.blocks = f.blocks[:min(len(f.blocks), maxSearchedBlocks)]

	return f
}

// Find is Document.ValueAt for the selected paths of an object.
func (f *Finder) Find(id ID) (v Value, found bool) {
	r := f.run
	if r.isOutdated(id) {
		return nil, false
	}

	for _, b := range f.blocks {
		n, ok := b.find(id)
		if !ok || b.isDead(n) {
			continue
		}

		if r.at.part != b.part || r.at.source != b.source {
			r.enter(b.part, b.source, false)
		}

		if how, _ := r.at.admit(n); how == Cached {
			r.NoteMarks(r.at.class.at(n).tag())

			v = f.selected()
			return v, v.tag() != tagCut
		}
	}

	return nil, false
}

// Marks is Query.Marks for the objects that were found.
func (f *Finder) Marks() byte { return f.run.Marks() }

func (f *Finder) selected() Value {
	f.values = f.values[:0]
	for _, path := range f.run.selected {
		f.values = append(f.values, f.run.at.At(path))
	}

	if !f.run.paths[f.run.selected[0]].InData() {
		return either(f.values)
	}

	return either(f.values).qualified(f.run.at.importerOf(f.run.at.n))
}
