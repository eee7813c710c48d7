package secrets

import (
	"cmp"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The third part of the keys of byOrgName keeps offers apart, so that they never slow down a search.
const (
	partAccepted = "accepted"
	partOffered  = "offered"
)

var (
	// byName has the secrets from the time when a name was unique across the organizations of its owner.
	byName = state.IndexOn(key.SecretName, func(s *Row) []any {
		return state.If(!s.Archived && !s.NamedInOrg && s.Name != "", string(s.OwnerID), s.Name)
	})
	byOrgName = &state.Index[Row]{Space: key.SecretOrgName, Keys: func(s *Row, add func(key.Key)) {
		part := partAccepted
		if s.OfferedBy != "" {
			part = partOffered
		}
		if !s.Archived && s.NamedInOrg && s.Name != "" {
			add(state.Key(key.SecretOrgName, string(s.OwnerID), s.Name, part, string(orgOf(s)), s.ID))
		}
	}}
)

// orgOf returns the organization of a secret as a call names it.
func orgOf(s *Row) urn.ID { return cmp.Or(s.OrgID, op.Personal) }

// findNamed returns the active secrets with a name whose ownership a principal has accepted. org is like View.OrgID.
func findNamed(v state.View, owner urn.ID, name string, org urn.ID) (found []*Row) {
	if s, ok := byName.Find(v, string(owner), name); ok && (org == "" || org == orgOf(s)) {
		found = append(found, s)
	}
	scan := func(part string) {
		prefix := []any{string(owner), name, part}
		if org != "" {
			prefix = append(prefix, string(org))
		}
		for s := range byOrgName.Under(v, prefix...) {
			found = append(found, s)
			if len(found) >= maxSearch {
				break
			}
		}
	}
	scan(partAccepted)
	if consent.TrustsAll(v) {
		scan(partOffered)
	}
	return found
}

// matchesName reports whether a search by name can return a secret. owner is the one that the search names, if any. An offered
// secret is never found as one of its receiver, but its other holders and managers still find it by the name alone.
func matchesName(v *op.View, s *Row, owner urn.ID) bool {
	if owner != "" {
		return s.OwnerID == owner && s.Accepted(v.Now)
	}
	return s.OwnerID != v.Caller.ID || s.Accepted(v.Now)
}

// CheckNameFree returns a fault if the owner has another active secret with the name in the organization. An offer needs no free name.
func (s *Row) CheckNameFree(v state.View) *fault.Fault {
	if s.Archived || !s.Accepted(v) {
		return nil
	}
	var org urn.ID
	if feature.SecretNamesByOrg.Enabled(v) {
		org = orgOf(s)
	}
	for _, other := range findNamed(v, s.OwnerID, s.Name, org) {
		if other.ID != s.ID {
			return fault.New(fault.AlreadyExists, "the owner already has an active secret with this name; rotate or archive that one, or choose another name")
		}
	}
	return nil
}
