package objects

import (
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// NextHolding returns the first pair of an owner and an organization after the given one, such that the owner has objects in the
// organization outside of environments. An empty owner is the beginning, and an empty org skips all organizations of the owner. It costs
// one seek. The organization can be OfferedOrg.
func NextHolding(v state.View, owner, org urn.ID) (nextOwner, nextOrg urn.ID, ok bool) {
	r := state.Range{Prefix: state.Key(key.ObjectOrg)}
	switch {
	case org != "":
		r.After = append(holding{owner, org}.key(), 0xFF) // after all types
	case owner != "":
		r.After = key.New(key.ObjectOrg).String(string(owner)).Fixed16(lastID)
	}
	rows := byOrg.Open(v, r)
	defer rows.Close()
	if !rows.Next() {
		return "", "", false
	}
	next := holdingOf(rows.Key())
	return next.owner, next.org, true
}
