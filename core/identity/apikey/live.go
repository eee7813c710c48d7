package apikey

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// maxLive is the maximum number of active keys of a principal.
const maxLive = 1000

// liveKeys lists the keys of a principal that were active when its newest key was created.
// It allows the active keys to be found without reading all expired and revoked ones.
// Principals without a new key since feature level 4 have no such row.
type liveKeys struct {
	PrincipalID urn.ID   `cbor:"1,keyasint"`
	Keys        []urn.ID `cbor:"2,keyasint"`
}

var liveKeyRows = state.NewTable(state.Spec[liveKeys]{
	Space:      key.CredentialRoll,
	Key:        func(r *liveKeys) key.Key { return state.Key(key.CredentialRoll, string(r.PrincipalID)) },
	References: func(r *liveKeys, to func(key.Key)) { to(state.Key(key.Principal, string(r.PrincipalID))) },
})

// EachLive calls fn for the keys of a principal that are active at t, until fn returns
// false.
func EachLive(v state.View, principal urn.ID, t state.Time, fn func(c *Credential) bool) {
	r, ok := liveKeyRows.Get(v, state.Key(key.CredentialRoll, string(principal)))
	if !ok {
		state.Charge(v, state.RecordWork)
		for c := range state.ChargeLeftovers(v, byPrincipal.Under(v, string(principal))) {
			if c.live(t) && !fn(c) {
				break
			}
		}
		return
	}
	state.Charge(v, len(r.Keys)*state.RecordWork/2)
	for _, id := range r.Keys {
		if c, ok := Find(v, id); ok && c.live(t) && !fn(c) {
			return
		}
	}
}

// addLive adds a new key to the list of active keys, or returns a fault if there are too
// many.
func (c *Credential) addLive(tx *op.Tx) *fault.Fault {
	if !feature.LiveKeys.Enabled(tx) {
		return nil
	}
	r := liveKeys{PrincipalID: c.PrincipalID}
	EachLive(tx, c.PrincipalID, tx.Time(), func(live *Credential) bool {
		r.Keys = append(r.Keys, live.ID)
		return true
	})
	if len(r.Keys) >= maxLive {
		return fault.New(fault.LimitExceeded, "the limit of %d active keys is reached; revoke keys that are no longer used", maxLive)
	}
	r.Keys = append(r.Keys, c.ID)
	liveKeyRows.Put(tx.Tx, &r)
	return nil
}
