package marketplace

import (
	"github.com/weir-store/weir/core/op"
)

// VerifyRow compares a listing with its versions, its installers and its card. It returns the difference, which is empty if there is none.
func VerifyRow(v *op.View, l *Row) (problem string) {
	var n uint64
	for x := range versions.Under(v, l.ID) {
		n++
		if x.Number != n || n == l.Published && x.Version != l.Latest {
			return "its versions have a gap, or the last one is not its latest"
		}
	}
	if n != l.Published {
		return "it lacks a version"
	}
	now, _ := Find(v.Now, l.ID) // the other rows have no history
	t, counted := tallyOf(v.Now, l.ID), tally{ListingID: l.ID}
	for i := range counting.Under(v.Now, l.ID) {
		counted.Reviews, counted.Stars = counted.Reviews+1, counted.Stars+i.Rating
	}
	counted.Installs = t.Installs
	if counted != t {
		return "its rating differs from its reviews"
	}
	if want := cardOf(now, t.Installs); want != nil {
		if got, ok := cards.Find(v.Now, want.key()...); !ok || *got != *want {
			return "lists do not show it as it is"
		}
	}
	return ""
}
