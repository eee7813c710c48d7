package tuple

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Source is a source of queries: the objects of one type on which a subject has a tuple that grants rights and has not
// ended. The tuples that are stored as offers form a source of their own, so that a stranger cannot enlarge the other.
type Source struct {
	Subject urn.ID
	Type    string
	Offers  bool
}

// sourceMark begins the names of sources. It is not a valid type of subjects, so no stored key has it.
const sourceMark = "query source"

// Prefix returns the name of the source for objects.Source.
func (s Source) Prefix() key.Key {
	var offers uint64
	if s.Offers {
		offers = 1
	}

	return key.New(key.TupleSubject).String(sourceMark).String(string(s.Subject)).Uint64(offers).String(s.Type)
}

// SourceAt is the inverse of Source.Prefix. It returns false for the prefixes of other sources.
func SourceAt(prefix key.Key) (Source, bool) {
	if key.SpaceID(prefix) != key.TupleSubject.ID {
		return Source{}, false
	}

	_, parts := key.Decode(prefix)
	_ = parts.String()

	return Source{Subject: urn.ID(parts.String()), Offers: parts.Uint64() == 1, Type: parts.String()}, true
}

// SourcesOf returns the sources of a subject for a stored type, or for all types if it is empty. Some can be empty.
func SourcesOf(v state.View, subject urn.ID, typ string) (all []Source) {
	if !isPrincipal(subject) {
		return nil
	}

	var types []string
	if typ == "" {
		types = typesOf(v, subject)
	} else if bySubject.Open(v, state.Range{Prefix: ofSubject(subject, walkType, typ)}).Exists() {
		types = []string{typ}
	}

	offers := len(types) > 0 && openOffers(v, subject).Exists()
	for _, typ := range types {
		all = append(all, Source{Subject: subject, Type: typ})
		if offers {
			all = append(all, Source{Subject: subject, Type: typ, Offers: true})
		}
	}

	return all
}

// typesOf returns the types of the objects on which a subject has rights by tuples. It costs one seek for each type.
func typesOf(v state.View, subject urn.ID) (types []string) {
	r := state.Range{Prefix: ofSubject(subject, walkType)}
	for {
		found := bySubject.Open(v, r)
		if !found.Next() {
			found.Close()
			return types
		}

		_, typ := ObjectAt(found.Key(), op.ObjectQuery{ByType: true})
		found.Close()
		types = append(types, typ)
		r.After = append(ofSubject(subject, walkType, typ), lastID...)
	}
}

// IDs is objects.Source.IDs.
func (s Source) IDs(v state.View, after urn.ID, reverse bool) iter.Seq[search.ID] {
	return func(yield func(search.ID) bool) {
		r := state.Range{Prefix: ofSubject(s.Subject, walkType, s.Type), Reverse: reverse}
		if id, ok := after.Bytes(); ok {
			r.After = slices.Clip(r.Prefix).Fixed16(id)
			if !reverse {
				r.After = append(r.After, lastID...)
			}
		}

		tuples := bySubject.Open(v, r)
		defer tuples.Close()
		offers := offerSet{unread: openOffers(v, s.Subject)}
		defer offers.unread.Close()

		var last search.ID
		for tuples.Next() {
			id := search.ID(tuples.Key()[len(r.Prefix):])
			if id == last || offers.has(tuples) != s.Offers {
				continue
			}

			last = id
			if !yield(id) {
				return
			}
		}
	}
}

// offerSet finds out which tuples of a subject are stored as offers. It reads the rows of the tuples, and with each a
// part of the index of offers, until it has all of that. So its work is small both for few tuples and for many.
type offerSet struct {
	unread   *state.Rows[Row]
	ids      search.IDSet
	complete bool
}

// has reports whether the current tuple of a scan is an offer.
func (o *offerSet) has(tuples *state.Rows[Row]) bool {
	const keysPerRow = 16
	for i := 0; i < keysPerRow && !o.complete; i++ {
		o.complete = !o.unread.Next()
		if !o.complete {
			o.ids.Add(o.unread.Tail())
		}
	}

	if o.complete {
		return o.ids.Has(tuples.Tail())
	}

	return tuples.Row().OfferedBy != ""
}

// openOffers returns the tuples of a subject that are stored as offers and have not ended.
func openOffers(v state.View, subject urn.ID) *state.Rows[Row] {
	return byOffer.Open(v, state.Range{Prefix: state.Key(key.TupleOffer, string(subject))})
}

// Contains reports whether an object is in the source.
func (s Source) Contains(v state.View, object urn.ID) bool {
	return slices.ContainsFunc(To(v, s.Subject, object, false), s.Has)
}

// Has reports whether a tuple of the subject on an object of the type puts that object into the source.
func (s Source) Has(r *Row) bool {
	return r.EndedAt == 0 && r.grantsRights() && s.Offers == (r.OfferedBy != "")
}

// Written returns the tuple in a write of the space key.Tuple, and the sources that the write can change.
func Written(k key.Key, value []byte) (*Row, []Source) {
	r := rows.Decode(k, value)
	if !r.grantsRights() {
		return r, nil
	}

	changed := []Source{{Subject: r.SubjectID, Type: r.Type, Offers: r.OfferedBy != ""}}
	if r.OfferedBy == "" && r.Version > 1 { // it may have been an offer
		changed = append(changed, Source{Subject: r.SubjectID, Type: r.Type, Offers: true})
	}

	return r, changed
}

// grantsRights reports whether the tuple gives a principal a level on an object.
func (r *Row) grantsRights() bool {
	return LevelOf(r.Relation) > op.None && isPrincipal(r.SubjectID) && kind(r.ObjectID) == urn.PrefixObject
}

// takesTuples reports whether a decision about an object looks at its tuples.
func takesTuples(h *objects.Header) bool {
	return !h.IsFile() && !h.IsDraft() && !h.IsImport() && h.HomeID == ""
}
