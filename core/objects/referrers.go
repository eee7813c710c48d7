package objects

import (
	"maps"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Referrers describes the objects of one type that have the ID of an object at one path.
type Referrers struct {
	Count uint64 `json:"count" doc:"number of such objects that you can read, without offered ones"`
	Own   urn.ID `json:"own,omitempty" doc:"the oldest of them that you own; absent if there is none"`
}

// AppendJSON implements op.JSONAppender.
func (r Referrers) AppendJSON(b []byte) []byte {
	b = strconv.AppendUint(append(b, `{"count":`...), r.Count, 10)
	if r.Own != "" {
		b = canon.AppendText(append(b, `,"own":`...), string(r.Own))
	}
	return append(b, '}')
}

// setReferrers adds one entry to the referrers of each object in some lists.
func (r *relations) setReferrers(referrer search.Referrer, lists ...[]Object) error {
	found := map[urn.ID]*Referrers{}
	for _, o := range slices.Concat(lists...) {
		found[o.ID] = &Referrers{}
	}

	if err := r.countReferrers(referrer, found); err != nil {
		return err
	}

	for _, list := range lists {
		for i := range list {
			o := &list[i]
			if o.Referrers == nil {
				o.Referrers = &map[string]Referrers{}
			}
			(*o.Referrers)[referrer.Name] = *found[o.ID]
		}
	}
	return nil
}

// countReferrers fills the entries of some objects. It runs one query for all referrers, and one for the caller's own.
func (r *relations) countReferrers(referrer search.Referrer, found map[urn.ID]*Referrers) error {
	if len(found) == 0 {
		return nil
	}

	referred := slices.Sorted(maps.Keys(found))
	var ids []search.Value
	for _, id := range referred {
		ids = append(ids, search.Text(string(id)))
	}

	var referring search.Query
	paths := withAliases(r.v.Now, referrer.Type, referrer.Path)
	referring.RefersTo(paths, ids)
	referring.SelectReferences(paths)

	in := r.list.within(referrer.Type)
	v := withPublicIn(r.v, in.ScopeID)
	var through *[]urn.ID
	if state.Wired[Wiring](r.v).Inherits(r.v.Now, referrer.Type) {
		through = &referred
		v = r.v // the public access to the objects counts for their referrers
	}

	eachReference := func(note func(from search.ID, to *Referrers)) (uint64, error) {
		q := &query{Query: referring, v: v, in: in, referred: through}
		defer r.hidden.NoteHiddenIn(referrer.Type, &q.Query)

		return q.collect(func(from search.ID, values []search.Value) (work int) {
			for text := range distinctTexts(values) {
				if to := found[urn.ID(text)]; to != nil {
					note(from, to)
				}
			}
			return 0
		})
	}
	count, err := eachReference(func(_ search.ID, to *Referrers) { to.Count++ })
	if err != nil || count == 0 {
		return err
	}
	recordInnerList(v, referrer.Type, count)
	if v.Caller.ID == op.Visitor { // it owns nothing
		return nil
	}
	in.OwnedOnly = true
	_, err = eachReference(func(from search.ID, to *Referrers) {
		if id := objectID(from); to.Own == "" || id < to.Own {
			to.Own = id
		}
	})
	return err
}
