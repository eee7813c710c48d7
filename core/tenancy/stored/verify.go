package stored

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Comparison counts the objects of one revision again, in steps. Counters have no history, so it keeps a checksum of them: the sum of
// all amounts, each multiplied by a hash of its organization. It subtracts each object in the same way.
type Comparison struct {
	Revision uint64 `cbor:"1,keyasint"`
	// After is the last object that was subtracted.
	After urn.ID `cbor:"2,keyasint,omitempty"`
	Sum   uint64 `cbor:"3,keyasint,omitempty"`
	// Members is the checksum of the members, and Membership the last one that was subtracted. Memberships follow the objects.
	Members    uint64 `cbor:"4,keyasint,omitempty"`
	Membership urn.ID `cbor:"5,keyasint,omitempty"`
	// HasMembers is set if all members counted at the revision.
	HasMembers bool `cbor:"6,keyasint,omitempty"`
}

// Compare begins a comparison in the newest state.
func Compare(v state.View) Comparison {
	search := state.OrZero(memberSearches.Find(v))
	c := Comparison{Revision: v.Revision(), HasMembers: search.Complete && search.Archivals == 0}
	for row := range state.Where(counters.Under(v, ""), func(row *counter) bool { return isOrg(row.Name) }) {
		c.Sum += checksum(row.Name, row.Amount)
		c.Members += checksum(row.Name, Amount{Objects: row.Amount.Members})
	}
	return c
}

func checksum(org string, a Amount) uint64 {
	hash := sha256.Sum256([]byte(org))
	return binary.BigEndian.Uint64(hash[:])*uint64(a.Objects) + binary.BigEndian.Uint64(hash[8:])*uint64(a.Bytes) // modulo 2^64
}

// SubtractMember counts the next membership, in the state of the revision. The counters are correct if Members is 0 after the last one.
func (c *Comparison) SubtractMember(v state.View, m *tenancy.Membership) {
	c.Membership = m.ID
	if isSeat(v, m) {
		c.Members -= checksum(string(m.ScopeID), Amount{Objects: 1})
	}
}

// Subtract counts the next object, in the state of the revision. The counters are correct if Sum is 0 after the last one.
func (c *Comparison) Subtract(v state.View, h *objects.Header) {
	c.After = h.ID
	if h.IsFile() {
		h, _ = objects.Find(v, h.ID)
	}
	if h.OrgID == "" || (h.IsImport() && !h.IsFile()) || h.ErasedAt != 0 {
		return
	}
	var a Amount
	if h.IsFile() { // only its header has the size of the uploads
		a.Bytes = size(h)
	} else {
		versions := h.Version
		if h.IsDraft() { // only its header has the size that its notes had before they were sealed
			versions = h.Unsummed()
			a.Bytes = int64(h.Bytes)
		}

		for n := range versions {
			if x, ok := objects.FindVersion(v, h.ID, n+1); ok {
				a.Bytes += int64(x.Size)
			}
		}
		if home, ok := tenancy.Find(v, h.HomeID); h.Lifecycle == objects.Active && (!ok || !home.Archived) {
			a.Objects = 1
		}
	}
	c.Sum -= checksum(string(h.OrgID), a)
}
