package tuple

import (
	"bytes"
	"math"
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Terms are the parts of a tuple on which its effect depends, apart from its creation. Most tuples of a Source have the
// same ones, so a query decides once for all of them.
type Terms struct {
	Stay, OfferedBy urn.ID
	Extends         bool
}

// Hold reports whether tuples with the terms are in effect for a principal, unless their subject has Departed. Their
// objects are active and belong to org, which may be empty. The group is their subject; it is zero for the principal
// itself. Hold must agree with Holding.InactiveReason.
func (t Terms) Hold(v state.View, principal urn.ID, group *relation.Group, org urn.ID, at state.Time) bool {
	if group.ID != "" && (!t.Extends || !group.Lasts(at) || !identity.IsActive(v, group.ID)) {
		return false
	}

	if !(&Row{Stay: t.Stay}).stayContinues(v, at) {
		return false
	}

	if org == "" {
		return true
	}

	h, ok := tenancy.Find(v, org)
	if !ok || scopeInactiveReason(v, org) != "" || tenancy.Barred(v, h, principal, at) {
		return false
	}

	return group.ID == "" || !tenancy.Barred(v, h, group.ID, at)
}

// Summary describes the tuples that one object has in a Source.
type Summary struct {
	Terms
	// Created is the creation of the newest one. Floor is not later, and is the same for most tuples: if the subject
	// has not Departed since Floor, it has not since Created. Both are zero for an object without an organization.
	Created, Floor state.Moment
}

// TermsReader reads the tuples of a Source for objects in ascending order.
type TermsReader struct {
	source Source
	view   state.View
	// prefix is followed by the object in the key of each row.
	prefix key.Key
	// rows is nil until the first use. key is the key of its current row; nil at the end.
	rows *state.Rows[Row]
	key  key.Key
	// departures has the last departure of the subject from each organization.
	departures map[urn.ID]state.Moment
}

// NewTermsReader returns a reader that must be closed before its view.
func (s Source) NewTermsReader(v state.View) *TermsReader {
	prefix := state.Key(key.Tuple, kind(s.Subject), s.Subject, urn.PrefixObject)

	return &TermsReader{source: s, view: v, prefix: slices.Clip(prefix), departures: map[urn.ID]state.Moment{}}
}

// Close ends the scan of the reader.
func (t *TermsReader) Close() {
	if t.rows != nil {
		t.rows.Close()
	}
}

// maxSteps is the number of rows that a TermsReader passes before it seeks, and reads for one object.
const maxSteps = 32

// Read returns false if the object needs a decision of its own, for example because the terms of its tuples differ.
func (t *TermsReader) Read(h *objects.Header) (sum Summary, ok bool) {
	id, _ := h.ID.Bytes()
	prefix := t.prefix.Fixed16(id)
	t.seek(prefix)

	for n := 0; bytes.HasPrefix(t.key, prefix); n++ {
		if n == maxSteps {
			return Summary{}, false
		}

		if r := t.rows.Row(); t.source.Has(r) {
			terms := Terms{Stay: r.Stay, OfferedBy: r.OfferedBy, Extends: r.Extends}
			if ok && terms != sum.Terms {
				return Summary{}, false
			}

			sum.Terms = terms
			sum.Created = sum.Created.Max(state.MomentOf(r.CreatedAt, r.ID))
			ok = true
		}

		t.next()
	}

	if h.OrgID == "" {
		sum.Created = state.Moment{}
	} else if last := t.lastDeparture(h.OrgID); last.Before(sum.Created) {
		sum.Floor = momentAfter(last)
	}

	return sum, ok && takesTuples(h) && h.Type == t.source.Type
}

// seek moves to the first row from a key on.
func (t *TermsReader) seek(k key.Key) {
	for n := 0; t.rows != nil && n < maxSteps; n++ {
		if t.key == nil || bytes.Compare(t.key, k) >= 0 {
			return
		}

		t.next()
	}

	t.Close()
	t.rows = rows.Open(t.view, state.Range{Prefix: t.prefix, After: k})
	t.next()
}

func (t *TermsReader) next() {
	t.key = nil
	if t.rows.Next() {
		t.key = t.rows.Key()
	}
}

func (t *TermsReader) lastDeparture(org urn.ID) state.Moment {
	last, known := t.departures[org]
	if known {
		return last
	}

	head, err := state.LoadHead(t.view)
	if _, exists := tenancy.Find(t.view, org); exists && err == nil { // any result gives a valid floor
		last = DepartureKey{t.source.Subject, org}.Last(t.view, head.Time)
	}

	t.departures[org] = last

	return last
}

func momentAfter(m state.Moment) state.Moment {
	if m.Order == math.MaxUint64 {
		return state.Moment{Time: m.Time + 1}
	}

	return state.Moment{Time: m.Time, Order: m.Order + 1}
}
