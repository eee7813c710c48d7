package secrets

import (
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Limits restrict the use of a reference.
type Limits reference.Limits

// Of returns the secret of a reference.
func Of(v state.View, r *reference.Row) *Row {
	s, _ := Find(v, r.SecretID)
	return s
}

// RevokeReferences revokes all references, since a backup can contain some that were revoked after it was taken.
func RevokeReferences(tx *op.Tx, in auth.RevokeAllInput) error {
	if in.After == "" && feature.Secrets.Enabled(tx) {
		reference.RevokeAll(tx)
	}
	return nil
}

// Reference is a reference in outputs.
type Reference struct {
	ID        urn.ID `json:"id" doc:"ID of the reference"`
	SecretID  urn.ID `json:"secret_id" doc:"ID of the secret"`
	HolderID  urn.ID `json:"holder_id" doc:"the principal that can read the secret"`
	GrantedBy urn.ID `json:"granted_by" doc:"the principal that granted the reference"`
	Limits
	CreatedAt state.Time `json:"created_at" doc:"time of the grant"`
	RevokedAt state.Time `json:"revoked_at,omitzero" doc:"time of the revocation"`
	OfferedBy urn.ID     `json:"offered_by,omitempty" doc:"the principal that offered the reference; absent after offer.accept"`
}

// RefState returns a reference for its history.
func RefState(r *reference.Row) Reference {
	return Reference{
		ID: r.ID, SecretID: r.SecretID, HolderID: r.HolderID, GrantedBy: r.GrantedBy, Limits: Limits(r.Limits), CreatedAt: r.CreatedAt, RevokedAt: r.RevokedAt,
		OfferedBy: r.Offer.By,
	}
}

// ReferenceStatus is a reference with its status and its uses.
type ReferenceStatus struct {
	Reference
	Status     string     `json:"status" doc:"active, pending (before not_before), expired, exhausted (max_uses) or revoked"`
	Accepted   *bool      `json:"accepted,omitempty" doc:"whether the holder has accepted the reference; until then, a name finds it only together with owner_id"`
	Uses       uint64     `json:"uses" doc:"how often the reference was resolved until now"`
	LastUsedAt state.Time `json:"last_used_at,omitzero" doc:"when it was last resolved"`
}

// Columns implements op.Tabular.
func (ReferenceStatus) Columns() []string {
	return []string{"id", "holder_id", "status", "accepted", "expires_at", "uses", "last_used_at"}
}

func showRef(v *op.View, r *reference.Row, s *Row) ReferenceStatus {
	u := r.Use(v.Now)
	shown := ReferenceStatus{
		Reference: RefState(r), Status: r.Status(v, s.Cutoff, s.OrgID), Accepted: consent.Shown(v.Now, r.Accepted(v, v.At)), Uses: u.Uses, LastUsedAt: u.LastUsedAt,
	}
	shown.RevokedAt = r.RevokedSince(v, s.Cutoff)
	return shown
}
