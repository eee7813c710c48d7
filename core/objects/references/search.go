package references

import (
	"cmp"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// A search has to read the hidden referrers to find the visible ones. A limit that several searches share would reveal
// their number, so it counts only visible ones. The hidden ones are bounded in two other ways: each search has the
// limit of a direct deletion, and the searches of one call share a Cache, so that they read no row twice.

// Listing is the result of a search for referrers.
type Listing struct {
	Referrers []*objects.Header
	// Arrived is the last revision at which one of them joined a cascade. Later referrers have a higher one.
	Arrived uint64
	// IsCut reports that the call had room only for the first of them.
	IsCut bool
	// incomplete reports that the search has reached a limit of examined rows.
	incomplete bool
}

// Cache has the direct referrers that earlier searches have read. These must have the same Preview and caller, and
// only deletions may happen between them. The zero value is empty.
type Cache struct {
	byTarget map[urn.ID]*direct
	// maxVisible is the number of visible rows at which a scan ends; 0 for rehearsedSearch.
	maxVisible int
}

// shortenScans is for the searches that need only the first referrers, beyond those that their command can delete.
func (c *Cache) shortenScans() { c.maxVisible = 1000 }

// direct has the referrers with on_delete cascade of one target.
type direct struct {
	visible []arrival
	// hidden counts the other rows, and incomplete reports that there are more.
	hidden     int
	incomplete bool
}

// arrival is a referrer with its field Arrived.
type arrival struct {
	id       urn.ID
	revision uint64
}

// rowCount is a number of rows of the index.
type rowCount struct{ visible, hidden int }

// searchInLog is search for a command, which examines only a few visible rows, and as many hidden ones.
func (p Preview) searchInLog(tx *op.Tx, id urn.ID, wanted, limit int) Listing {
	return p.walk(tx.View(), id, wanted, limit, p.scan)
}

// search returns up to wanted referrers for List.
func (p Preview) search(v *op.View, id urn.ID, wanted int, cache *Cache) Listing {
	if cache.byTarget == nil {
		cache.byTarget = map[urn.ID]*direct{}
	}

	// Each scan has the whole limit, so that a result does not depend on the earlier searches.
	limit := rowCount{cmp.Or(cache.maxVisible, rehearsedSearch), rehearsedSearch}

	return p.walk(v, id, wanted, rehearsedSearch, func(reader *op.View, target *objects.Header, _ rowCount) *direct {
		if cache.byTarget[target.ID] == nil {
			cache.byTarget[target.ID] = p.scan(reader, target, limit)
		}

		return cache.byTarget[target.ID]
	})
}

// walk follows the results of scan from an object, until it has wanted referrers, or has passed limit visible or limit
// hidden rows. Its work is exempt from the budget.
func (p Preview) walk(
	v *op.View, id urn.ID, wanted, limit int, scan func(*op.View, *objects.Header, rowCount) *direct,
) (l Listing) {
	if !inUse(v.Now) {
		return l
	}

	root, ok := objects.Find(v.Now, id)
	if !ok || !takesPart(root) {
		return l
	}

	reader := v.WithPublicIn(op.AnyScope).WithoutOffers()
	reached := map[urn.ID]bool{id: true}
	left := rowCount{limit, limit}
	state.AsExempt(v.Now, func() {
		for targets := []*objects.Header{root}; len(targets) > 0 && !l.incomplete; targets = targets[1:] {
			found := scan(reader, targets[0], left)
			left.visible -= len(found.visible)
			left.hidden -= found.hidden
			l.incomplete = found.incomplete || left.visible < 0 || left.hidden < 0

			for _, r := range found.visible {
				h, exists := objects.Find(v.Now, r.id)
				if !exists || h.Lifecycle != objects.Active || reached[h.ID] {
					continue
				}

				reached[h.ID] = true
				targets = append(targets, h)
				if p.Counts == nil || p.Counts(h) {
					l.Referrers = append(l.Referrers, h)
					l.Arrived = max(l.Arrived, r.revision)
				}

				if len(l.Referrers) == wanted {
					l.incomplete = false
					return
				}
			}
		}
	})

	return l
}

// scan reads the direct referrers of a target, until a further one would exceed a limit.
func (p Preview) scan(reader *op.View, target *objects.Header, limit rowCount) *direct {
	v := reader.Now
	state.Charge(v, state.RecordWork)

	found := &direct{}
	for r := range byTarget.Under(v, target.ID, contract.Cascade) {
		h, declared := r.binding(v, target, contract.Cascade)
		isShown := len(declared) > 0 && (p.Hidden || (h.Accepted(v, reader.Time) && isVisible(reader, h, declared)))

		switch {
		case isShown && len(found.visible) < limit.visible:
			found.visible = append(found.visible, arrival{h.ID, r.Arrived})
		case !isShown && found.hidden < limit.hidden:
			found.hidden++
		default:
			found.incomplete = true
			return found
		}
	}

	return found
}
