package reference

import (
	"iter"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The first part of the keys of byHolder separates revoked references from the others, so that they never slow down a read.
const (
	partOpen    = "open"
	partRevoked = "revoked"
)

func partOf(revoked bool) string {
	if revoked {
		return partRevoked
	}
	return partOpen
}

func (r *Row) holderKey(revoked bool) key.Key {
	return state.Key(key.SecretRefHolder, partOf(revoked), string(r.HolderID), r.SecretID, r.ID)
}

// OfHolder returns the references of a holder that were not revoked one by one, ordered by secret. after may be nil.
func OfHolder(v state.View, holder urn.ID, after *Row) iter.Seq[*Row] {
	r := state.Range{Prefix: state.Key(key.SecretRefHolder, partOpen, string(holder))}
	if after != nil {
		r.After = after.holderKey(false)
	}
	return byHolder.Scan(v, r)
}

// Held returns the references of a holder to a secret, newest first: either those that were revoked one by one, or the others.
func Held(v state.View, holder, secret urn.ID, revoked bool) iter.Seq[*Row] {
	return byHolder.Before(v, "", partOf(revoked), string(holder), secret)
}

// Secrets returns in order the secrets of the references in OfHolder that follow an ID, at most limit.
func Secrets(v state.View, holder, after urn.ID, limit int) (ids []urn.ID) {
	for len(ids) < limit {
		r := state.After(after, key.SecretRefHolder, partOpen, string(holder))
		if after != "" {
			r.After = append(r.After, 0xFF) // behind the references to that secret, whose IDs begin with a time
		}
		found := len(ids)
		for ref := range byHolder.Scan(v, r) {
			if ref.SecretID == after {
				break // to seek past the other references to it
			}
			after, ids = ref.SecretID, append(ids, ref.SecretID)
			if len(ids) >= limit {
				break
			}
		}
		if len(ids) == found {
			break
		}
	}
	return ids
}

// holding records that a principal has accepted a reference to a secret, to find it by its name.
type holding struct {
	HolderID urn.ID `cbor:"1,keyasint"`
	Name     string `cbor:"2,keyasint"`
	SecretID urn.ID `cbor:"3,keyasint"`
}

func (h *holding) key() key.Key {
	return state.Key(key.SecretHolding, string(h.HolderID), h.Name, h.SecretID)
}

var (
	holdings = state.NewTable(state.Spec[holding]{
		Space:      key.SecretHolding,
		Key:        (*holding).key,
		References: func(h *holding, to func(key.Key)) { to(state.Key(key.Secret, h.SecretID)) },
	})
	byOffer = state.IndexOn(key.SecretRefOffer, func(r *Row) []any {
		return state.If(r.Offer.By != "" && r.RevokedAt == 0, string(r.HolderID), r.ID)
	})
	// byOfferedName finds the offers that count as accepted since their holder has joined their organization.
	byOfferedName = state.IndexOn(key.SecretRefOfferName, func(r *Row) []any {
		return state.If(r.Offer.By != "" && r.RevokedAt == 0 && r.Offer.Name != "", string(r.HolderID), r.Offer.Name, string(r.Offer.OrgID), r.ID)
	})
)

// Offers is consent.Source.Candidates for references.
var Offers = consent.Indexed(byOffer, Prefix)

// EachNamed calls fn with the secrets with a name to which a holder has or had an accepted reference, until it returns false. A
// secret can be repeated. It skips the offers of strangers without reading them, so they cannot use up the limit of a search.
func EachNamed(v state.View, holder urn.ID, name string, at state.Time, fn func(secret urn.ID) bool) {
	more := true
	for h := range holdings.Before(v, "", string(holder), name) {
		if more = fn(h.SecretID); !more {
			break
		}
	}
	offered := func(org ...any) iter.Seq[*Row] {
		return byOfferedName.Under(v, append([]any{string(holder), name}, org...)...)
	}
	visit := func(r *Row) bool {
		more = more && fn(r.SecretID)
		return more
	}
	var hasOffers bool
	for r := range offered() {
		hasOffers = true
		if !consent.TrustsAll(v) || !visit(r) {
			break
		}
	}
	if !hasOffers || consent.TrustsAll(v) {
		return
	}
	subject := tenancy.SubjectOf(v, holder)
	subject.EachJoinedOrg(v, at, func(org *tenancy.Header, _ tenancy.Role) bool {
		offered(string(org.ID))(visit)
		return more
	})
}
