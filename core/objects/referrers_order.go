package objects

import (
	"slices"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// countOrderedReferrers counts the referrers by whose number the query orders. These are the ones that the parameter
// referrers counts.
func (q *query) countOrderedReferrers() error {
	var matches *[]urn.ID

	for _, counts := range q.OrderedReferrers() {
		err := requireList(q.v)
		if err != nil {
			return err
		}

		referring := &query{in: q.in.within(counts.Type)}
		referring.v = withPublicIn(q.v, referring.in.ScopeID)

		if state.Wired[Wiring](q.v).Inherits(q.v.Now, counts.Type) {
			if matches == nil {
				if matches, err = q.matchingIDs(); err != nil {
					return err
				}
			}

			referring.referred = matches
			referring.v = q.v // the public access to the objects counts for their referrers
		}

		referring.SelectReferences(withAliases(q.v.Now, counts.Type, counts.Path))

		q.collected = append(q.collected, counts.Size)
		referring.collected = slices.Clip(q.collected)

		count, err := referring.collect(counts.Collect)
		if err != nil {
			return err
		}

		q.NoteHiddenIn(counts.Type, &referring.Query)
		recordInnerList(referring.v, counts.Type, count)
	}

	return nil
}

// matchingIDs returns the objects that match the query, sorted.
func (q *query) matchingIDs() (*[]urn.ID, error) {
	const bytesPerSource = 512 // each of them becomes a source of its referrers

	var ids []urn.ID
	q.collected = append(q.collected, func() int { return bytesPerSource * len(ids) })

	found, err := q.run(search.Options{Count: true, Collect: func(id search.ID, _ []search.Value) int {
		ids = append(ids, objectID(id))
		return 0
	}})
	if err == nil && found.Incomplete {
		err = tooMuch()
	}

	slices.Sort(ids)

	return &ids, err
}
