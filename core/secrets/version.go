package secrets

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/values"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The states of a version.
const (
	Candidate   = "candidate"
	Active      = "active"
	Superseded  = "superseded"
	Compromised = "compromised"
	Destroyed   = "destroyed"
)

// Version describes one value of a secret.
type Version struct {
	SecretID    urn.ID     `cbor:"1,keyasint" json:"secret_id" doc:"ID of the secret"`
	Version     uint64     `cbor:"2,keyasint" json:"version" doc:"number of the version, from 1 without gaps"`
	State       string     `cbor:"3,keyasint" json:"state" doc:"candidate, active, superseded, compromised or destroyed"`
	Slot        string     `cbor:"4,keyasint,omitempty" json:"slot,omitempty" doc:"the account of the external system that the value belongs to"`
	Reason      string     `cbor:"5,keyasint,omitempty" json:"reason,omitempty" doc:"why the version was created or, if it is compromised, why it was marked so"`
	UsableUntil state.Time `cbor:"6,keyasint,omitempty" json:"usable_until,omitzero" doc:"until when references can still read a superseded version"`
	CreatedBy   urn.ID     `cbor:"7,keyasint" json:"created_by" doc:"the principal that stored the value"`
	CreatedAt   state.Time `cbor:"8,keyasint" json:"created_at" doc:"time of the creation"`
	CopyOf      uint64     `cbor:"9,keyasint,omitempty" json:"copy_of,omitempty" doc:"the first version with this value, if secret.restore has copied it"`
	// Leaked is set on the first version with a compromised value. It applies to all copies, without a write for each.
	Leaked bool `cbor:"10,keyasint,omitempty" json:"-"`
}

// Columns implements op.Tabular.
func (Version) Columns() []string {
	return []string{"version", "state", "created_at", "created_by", "reason"}
}

var versions = state.NewTable(state.Spec[Version]{
	Space:      key.SecretVersion,
	Parts:      func(v *Version) []any { return []any{v.SecretID, v.Version} },
	References: func(v *Version, to func(key.Key)) { to(state.Key(key.Secret, v.SecretID)) },
})

// FindVersion returns a version of the secret. A copy of a compromised value is compromised too.
func (s *Row) FindVersion(v state.View, number uint64) (*Version, bool) {
	version, ok := versions.Find(v, s.ID, number)
	if ok && version.CopyOf != 0 && version.State != Destroyed {
		if first, _ := s.FindVersion(v, version.CopyOf); first.Leaked {
			version.State, version.UsableUntil, version.Reason = Compromised, 0, first.Reason
		}
	}
	return version, ok
}

// First returns the number of the first version with the same value, under which its readers are stored.
func (v *Version) First() uint64 { return cmp.Or(v.CopyOf, v.Version) }

// readers returns the principals that have read the value of a version.
func (s *Row) readers(v state.View, number uint64) values.Readers {
	version, _ := s.FindVersion(v, number)
	return s.values().Readers(v, version.First())
}

// requireVersion returns the version that an input names.
func (s *Row) requireVersion(v state.View, number uint64) (*Version, error) {
	version, ok := s.FindVersion(v, number)
	if !ok {
		return nil, fault.New(fault.NotFound, "the secret has no version %d; its newest one is %d", number, s.NewestVersion)
	}
	return version, nil
}

// Fact returns the number of the version as a fact of an audit entry.
func (v *Version) Fact() fault.Member { return fault.Member{Name: "version", Value: v.Version} }

func (v *Version) setState(tx *op.Tx, to string) {
	v.State, v.UsableUntil = to, 0
	versions.Put(tx.Tx, v)
}

// Supersede keeps a candidate that will not be confirmed.
func (v *Version) Supersede(tx *op.Tx) { v.setState(tx, Superseded) }

// AddCandidate stores a value from Seal as the next version. The caller must Save the secret. It
// returns the errors of values.Set.Add, which the handler must return unchanged.
func (s *Row) AddCandidate(tx *op.Tx, sealed *Sealed, slot, reason string) (*Version, error) {
	if sealed != nil && sealed.WithoutKMS && s.denier(tx, func(p *Policy) bool { return p.RequireKMS }) != "" {
		return nil, fault.New(fault.PreconditionFailed,
			"a policy of the secret requires a key management system, but a member runs without one; set --keyring-wrap to transit or awskms on all nodes, and check weir keyring status")
	}
	v := s.appendVersion(tx, slot, reason)
	return v, s.values().Add(tx, v.Version, sealed)
}

func (s *Row) appendVersion(tx *op.Tx, slot, reason string) *Version {
	s.NewestVersion++
	v := &Version{SecretID: s.ID, Version: s.NewestVersion, State: Candidate, Slot: slot, Reason: reason, CreatedBy: tx.Caller.ID, CreatedAt: tx.Time()}
	versions.Insert(tx.Tx, v)
	return v
}

// Activate makes a candidate the active version. References can name the previous one for the length
// of the overlap, unless it is compromised. The caller must Save the secret.
func (s *Row) Activate(tx *op.Tx, candidate *Version, overlap state.Time) {
	if previous, ok := s.FindVersion(tx, s.ActiveVersion); ok {
		if previous.State == Active {
			previous.State = Superseded
			if overlap > 0 {
				previous.UsableUntil = tx.Time() + overlap
			}
		}
		versions.Put(tx.Tx, previous) // a copy that is compromised is still stored as active
	}
	candidate.setState(tx, Active)
	s.ActiveVersion, s.LastRotatedAt = candidate.Version, tx.Time()
}

// DestroyVersion deletes the key and the value of a version. The caller must Save the secret.
func (s *Row) DestroyVersion(tx *op.Tx, v *Version) {
	v.setState(tx, Destroyed)
	s.values().Delete(tx, v.Version)
}
