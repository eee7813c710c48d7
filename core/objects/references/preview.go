package references

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var _ = op.Declare(objects.Ops, op.Additions{
	Entity: op.EntityObject,
	Find: func(s *op.AdditionSearch, id urn.ID) bool {
		return Preview{Counts: func(h *objects.Header) bool { return h.CreatedBy != s.Creator }}.Cascades(s.View(), id)
	},
	Reason: ReferrersOfOthers,
})

// ReferrersOfOthers is the conflict for an object whose deletion would cascade to the objects of others.
var ReferrersOfOthers = fault.Reason("added-referrers", "objects of another principal refer to the object, "+
	"and would be deleted with it; delete the object, or use the mode overwrite")

// Preview selects the referrers that matter to a caller before a deletion. The zero value selects all that the caller can read.
type Preview struct {
	// Counts narrows them, and may be nil.
	Counts func(h *objects.Header) bool
	// Hidden includes those that the caller cannot read.
	Hidden bool
}

// Cascades reports whether the deletion of an object cascades to a selected referrer. It examines only the first referrers, since
// the others must not use up the caller's budget.
func (p Preview) Cascades(v *op.View, id urn.ID) (found bool) {
	if !inUse(v.Now) {
		return false
	}
	target, ok := objects.Find(v.Now, id)
	if !ok || !takesPart(target) {
		return false
	}
	reader := v.WithPublicIn(op.AnyScope).WithoutOffers()
	state.AsExempt(v.Now, func() {
		for _, r := range state.Take(byTarget.Under(v.Now, id, contract.Cascade), appliedSearch) {
			h, declared := r.binding(v.Now, target, contract.Cascade)
			found = len(declared) > 0 && (p.Counts == nil || p.Counts(h)) && (p.Hidden || isVisible(reader, h, declared))
			if found {
				return
			}
		}
	})
	return found
}

const (
	// appliedListing is the number of referrers that Ask examines in the log. Its rehearsal examines rehearsedSearch.
	appliedListing = 256
	// examinedContracts is the number of contracts of the cluster, and of an organization, that MayCascade reads.
	examinedContracts = 256
)

// MaxListed is the number of referrers at which a Listing ends, although there may be more.
const MaxListed = rehearsedSearch

// List returns the selected active objects that the deletion of an object deletes by cascade, the nearest first. The
// object can be deleted already.
//
// It follows the referrers that Counts leaves out, but not hidden or offered ones, since their own referrers would
// reveal them. It is for queries, and ends after 100,000 visible or 100,000 hidden referrers.
func (p Preview) List(v *op.View, id urn.ID, cache *Cache) Listing {
	return p.search(v, id, rehearsedSearch, cache)
}

// Ask returns the first referrers of List to a command, and whether there are more than limit. It leaves a long search
// to the rehearsal, so that it does not slow the log, and then misses a referrer that is set after the rehearsal.
// Within a command, each object must have the same Preview.
func (p Preview) Ask(tx *op.Tx, id urn.ID, limit int) (referrers []*objects.Header, more bool, _ error) {
	if l := p.searchInLog(tx, id, limit+1, appliedListing); !l.incomplete {
		referrers = l.Referrers[:min(limit, len(l.Referrers))]
		state.Charge(tx, len(referrers)*state.RecordWork) // as below, since hidden referrers decide which case applies

		return referrers, len(l.Referrers) > limit, nil
	}

	question := op.Subject{}.Question("cascade", string(id), strconv.Itoa(limit))
	answer, err := tx.Ask(question, func(r *op.Rehearsal) ([]byte, error) {
		cache := op.Local[longSearches](r).cacheFor(strconv.Itoa(tx.KeysWritten()))

		var ids []urn.ID
		for _, h := range p.search(tx.View(), id, limit+1, cache).Referrers {
			ids = append(ids, h.ID)
		}

		return state.MustMarshal(ids), nil
	})
	if err != nil {
		return nil, false, err
	}

	var ids []urn.ID
	if err := state.Unmarshal(answer, &ids); err != nil {
		return nil, false, fmt.Errorf("references: decode an answer: %w", err)
	}

	for _, id := range ids[:min(limit, len(ids))] {
		state.Charge(tx, state.RecordWork)
		if h, ok := objects.Find(tx, id); ok && h.Lifecycle == objects.Active {
			referrers = append(referrers, h)
		}
	}

	return referrers, len(ids) > limit, nil
}

// MayCascade reports whether a contract of the cluster or of an organization, which may be empty, has a reference to a
// type with on_delete cascade. It reads no object, so a warning of hidden referrers can depend on it.
func MayCascade(v state.View, typ string, org urn.ID) (may bool) {
	cascades := func(r contract.ObjectReference) bool { return r.OnDelete == contract.Cascade && r.Type == typ }

	state.AsExempt(v, func() {
		for _, org := range slices.Compact([]urn.ID{"", org}) {
			types := contract.ActiveTypes(v, org, examinedContracts)
			state.Charge(v, (1+len(types))*state.RecordWork)
			may = may || len(types) == examinedContracts || slices.ContainsFunc(types, func(referring string) bool {
				c, _ := contract.FindActive(v, referring, org)
				return slices.ContainsFunc(c.References, cascades)
			})
		}
	})

	return may
}

// Summarize returns the result of fn for all referrers that List would find. Like Ask, it leaves a long search to the
// rehearsal, and the result then enters the log. Between calls with the same stage, the command may only delete
// objects. about must name all else that fn depends on.
//
// The calls of one command share a limit, towards which only visible referrers count.
func (p Preview) Summarize(
	tx *op.Tx, id urn.ID, stage string, about []string, fn func(Listing) []byte,
) ([]byte, error) {
	if l := p.searchInLog(tx, id, rehearsedSearch, appliedSearch); !l.incomplete {
		return fn(l), nil
	}

	question := op.Subject{}.Question(append([]string{"referrers", string(id), stage}, about...)...)

	return tx.Ask(question, func(r *op.Rehearsal) ([]byte, error) {
		all := op.Local[longSearches](r)
		isFull := all.found >= maxSummarized
		wanted := rehearsedSearch
		cache := all.cacheFor(stage)
		if isFull {
			wanted = appliedSearch + 1
			cache.shortenScans()
		}

		// Without hidden referrers, the log would have made a search with so few results, which has no limit.
		l := p.search(tx.View(), id, wanted, cache)
		if len(l.Referrers) <= appliedSearch {
			return fn(l), nil
		}

		l.IsCut = isFull
		all.found += len(l.Referrers)

		return fn(l), nil
	})
}

// maxSummarized is the number of visible referrers after which Summarize cuts each long search. It suffices for one
// deletion, whose referrers a merge searches twice.
const maxSummarized = 2 * rehearsedSearch

// longSearches is the state that the searches of one rehearsal share.
type longSearches struct {
	// found counts towards maxSummarized.
	found int
	stage string
	cache Cache
}

// cacheFor returns the cache, which is empty at the start of each stage.
func (s *longSearches) cacheFor(stage string) *Cache {
	if s.stage != stage {
		s.stage = stage
		s.cache = Cache{}
	}

	return &s.cache
}
