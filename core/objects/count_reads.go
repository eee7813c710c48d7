package objects

import (
	"maps"
	"slices"

	"github.com/weir-store/weir/core/objects/search"
)

// countedReads records a count as a list of each type that it has counted, so that groups and extremes do not evade a read policy.
type countedReads struct {
	q *query
	// position is the place of the type among the selected values, if the query has no type.
	position int
	// total and byType are the numbers of objects in the last run.
	total  uint64
	byType map[string]*uint64
}

func newCountedReads(q *query) *countedReads {
	r := &countedReads{q: q}
	if q.in.Type == "" {
		r.position = q.Select(search.Path{"type"})
	}
	return r
}

// run is query.run for options with Collect.
func (r *countedReads) run(o search.Options) (search.Result, error) {
	if r.q.in.Type == "" {
		collect := o.Collect
		r.byType = map[string]*uint64{}
		o.Collect = func(id search.ID, values []search.Value) int {
			n := r.byType[string(values[r.position])]
			if n == nil {
				n = new(uint64)
				r.byType[string(values[r.position])] = n
			}
			*n++
			return collect(id, values)
		}
	}
	found, err := r.q.run(o)
	r.total = found.Count
	return found, err
}

func (r *countedReads) record() {
	if r.q.in.Type != "" {
		recordInnerList(r.q.v, r.q.in.Type, r.total)
	}
	for _, value := range slices.Sorted(maps.Keys(r.byType)) {
		for typ := range search.Value(value).Texts() {
			recordInnerList(r.q.v, typ, *r.byType[value])
		}
	}
}
