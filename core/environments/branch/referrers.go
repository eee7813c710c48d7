package branch

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The number of referrers that one item names, and that all results of a merge name.
const (
	maxNamed        = 100
	maxNamedInMerge = 2000
)

// Referrers are the objects that a deletion deletes by cascade.
type Referrers struct {
	IDs         []urn.ID `json:"ids" doc:"the first 100 that you can read; the results of one merge name at most 2,000"`
	Count       uint64   `json:"count" doc:"the number of those that you can read"`
	MaybeHidden bool     `json:"maybe_hidden" doc:"whether the contracts allow further ones, which you cannot read"`
	Unchecked   bool     `json:"unchecked,omitempty" doc:"true if the call had no room to count them all, or to compare them with the review"`
}

func idsOf(headers []*objects.Header) []urn.ID {
	return slicesx.Map(headers, func(h *objects.Header) urn.ID { return h.ID })
}

// The ends of the first two parts of digestOfReferrers.
const (
	idsEnd   = 16
	countEnd = idsEnd + 5
)

// digestOfReferrers returns the part of a state that describes a set of referrers; empty for none. It has a digest of
// their IDs, their number, and the revision of their last arrival.
func digestOfReferrers(l references.Listing) string {
	if len(l.Referrers) == 0 {
		return ""
	}

	ids := slices.Sorted(slices.Values(idsOf(l.Referrers)))

	return fmt.Sprintf("%s%05x%011x", digestOf(ids)[:idsEnd], len(ids), l.Arrived)
}

// isWithin reports whether some referrers are the reviewed ones, or fewer and no later ones. Both arguments are results
// of digestOfReferrers, whose numbers have a fixed width and so compare as texts.
func isWithin(now, reviewed string) bool {
	if now == "" || len(reviewed) != len(now) {
		return now == ""
	}

	if now[:idsEnd] == reviewed[:idsEnd] {
		return true
	}

	return now[idsEnd:countEnd] < reviewed[idsEnd:countEnd] && now[countEnd:] <= reviewed[countEnd:]
}

// newReferrers returns the referrers of an object for an output; nil if its type can have none.
func newReferrers(v state.View, target *objects.Header, named []urn.ID, count int) *Referrers {
	maybeHidden := references.MayCascade(v, target.Type, target.OrgID)
	if count == 0 && !maybeHidden {
		return nil
	}

	return &Referrers{
		IDs: append([]urn.ID{}, named...), Count: uint64(count), MaybeHidden: maybeHidden,
		Unchecked: count == references.MaxListed,
	}
}

// referrerBytes is the size with which a referrer counts towards readBytes.
const referrerBytes = 256

// addReferrers adds the cascade of a deletion to its item, and returns the digest of that effect.
func (r *review) addReferrers(item *Change, target *objects.Header) (digest string) {
	if !feature.ReviewedMerges.Enabled(r.v.Now) {
		item.Cascades = new(references.Preview{}.Cascades(r.v, target.ID))
		return ""
	}

	found := references.Preview{}.List(r.v, target.ID, &r.referrers)
	ids := idsOf(found.Referrers)
	r.read += uint64(len(ids)) * referrerBytes
	item.Cascades = new(len(ids) > 0)
	item.Referrers = newReferrers(r.v.Now, target, ids[:min(len(ids), maxNamed)], len(ids))

	return digestOfReferrers(found)
}

// reviewedCascade compares the referrers of a deletion with its review, before the merge writes. It is stored in log
// entries.
type reviewedCascade struct {
	// Reviewed reports that the review has covered all of these referrers.
	Reviewed bool `cbor:"1,keyasint,omitempty"`
	// Items are the indexes of the items of the merge that are among them.
	Items []int `cbor:"2,keyasint,omitempty"`
	// IsCut reports that the search has found only some of them, so the others were not compared.
	IsCut bool `cbor:"3,keyasint,omitempty"`
}

// finalCascade has the referrers of a deletion after the earlier steps. It is stored in log entries.
type finalCascade struct {
	Unreviewed bool     `cbor:"1,keyasint,omitempty"`
	Count      int      `cbor:"2,keyasint,omitempty"`
	IDs        []urn.ID `cbor:"3,keyasint,omitempty"`
	IsCut      bool     `cbor:"4,keyasint,omitempty"`
}

// summarize is references.Preview.Summarize for a typed result.
func summarize[T any](
	tx *op.Tx, id urn.ID, stage string, about []string, fn func(references.Listing) T,
) (result T, _ error) {
	answer, err := references.Preview{}.Summarize(tx, id, stage, about, func(l references.Listing) []byte {
		return state.MustMarshal(fn(l))
	})
	if err != nil {
		return result, err
	}

	if err := state.Unmarshal(answer, &result); err != nil {
		return result, fmt.Errorf("branch: decode an answer: %w", err)
	}

	return result, nil
}

// planCascade sets step.cascade for a deletion whose review has shown referrers.
func (m *merger) planCascade(s *step) (err error) {
	_, reviewed := splitState(m.in.Items[s.index].State)
	if s.result != Deleted || reviewed == "" {
		return nil
	}

	stage := "reviewed " + m.digestOfInput()
	about := []string{reviewed}
	s.cascade, err = summarize(m.tx, s.original.ID, stage, about, func(l references.Listing) (c reviewedCascade) {
		c.IsCut = l.IsCut
		c.Reviewed = isWithin(digestOfReferrers(l), reviewed)
		for _, h := range l.Referrers {
			if index, isItem := m.indexes[h.ID]; isItem {
				c.Items = append(c.Items, index)
			}
		}

		return c
	})

	return err
}

// digestOfInput names the items in questions, since a batch can have several merges.
func (m *merger) digestOfInput() string {
	if m.digest == "" {
		m.digest = digestOf(m.in.Items)
	}

	return m.digest
}

var unreviewedReferrers = fault.Reason("merge-referrers-unreviewed", "the deletion would also delete objects that "+
	"refer to this one, which the review has not shown; merge the other changes first, and review it again")

// checkReferrers refuses a deletion that cascades to an object which the caller can read, and the review has not shown.
// It returns the referrers for the result.
func (m *merger) checkReferrers(s *step) (*Referrers, error) {
	isUnreviewed := func(id urn.ID) bool {
		index, isItem := m.indexes[id]
		addedByMerge := isItem && !s.cascade.IsCut && !slices.Contains(s.cascade.Items, index)

		return !s.cascade.Reviewed || addedByMerge
	}

	v := m.tx.View()
	mayName := objects.HasReadScope(v, s.original.ID)
	room := min(maxNamed, maxNamedInMerge-m.named)
	stage := "final " + m.digestOfInput() // the deletions are the last steps
	about := []string{strconv.Itoa(room), strconv.Itoa(m.applied)}
	c, err := summarize(m.tx, s.original.ID, stage, about, func(l references.Listing) finalCascade {
		ids := idsOf(l.Referrers)
		if slices.ContainsFunc(ids, isUnreviewed) {
			return finalCascade{Unreviewed: true}
		}

		return finalCascade{Count: len(ids), IDs: ids[:min(len(ids), room)], IsCut: l.IsCut}
	})
	if err != nil {
		return nil, err
	}

	if c.Unreviewed {
		return nil, fault.New(fault.VersionConflict, "%s", unreviewedReferrers)
	}

	isCut := c.IsCut || s.cascade.IsCut || c.Count == references.MaxListed
	if !mayName && isCut {
		return &Referrers{IDs: []urn.ID{}, Unchecked: true}, nil
	}

	if !mayName {
		return nil, nil
	}

	m.named += len(c.IDs)
	referrers := newReferrers(m.tx, s.original, c.IDs, c.Count)
	if referrers != nil && isCut {
		referrers.Unchecked = true
	}

	return referrers, nil
}
