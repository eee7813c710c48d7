package secrets

import (
	"cmp"
	"encoding/base64"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// GrantInput describes a new reference.
type GrantInput struct {
	Input
	HolderID urn.ID `json:"holder_id" op:"required,id=principal" doc:"the active principal that can read the secret"`
	Limits
	Digest op.Digest `json:"digest,omitzero" op:"prepared" doc:"digest of the token"`
}

// GrantOutput contains the token, which is returned only once.
type GrantOutput struct {
	ReferenceStatus
	Token string `json:"token,omitempty" doc:"the token, which only the holder can use; it is not stored and cannot be shown again"`
}

// Grant lets a principal read a secret.
var Grant = op.NewCommand(Ops, op.Spec[GrantInput, GrantOutput]{
	Name:    "grant",
	Since:   Since,
	Summary: "Give a principal a reference, by which it can read the value of a secret.",
	Doc: "For the managers of the secret. The holder can resolve the secret by its name or ID, or by the token in the reply. " +
		"If a policy has max_ref_days, it is the default and the maximum of the lifetime.",
	Route:   "POST /v1/secrets/{id}/refs",
	Status:  201,
	Access:  op.Anyone[GrantInput](ActionGrant),
	Faults:  ManagerFaults(),
	Example: GrantInput{Input: exampleInput, HolderID: exampleRef.HolderID},
	Result:  GrantOutput{exampleRef, exampleToken},
	Undo:    op.Reversible("secret.revoke_ref"),
	Validate: func(in *GrantInput) *fault.Fault {
		if in.ExpiresAt != 0 && in.ExpiresAt <= in.NotBefore {
			return invalid("expires_at", "must be after not_before")
		}
		return nil
	},
	Prepare: func(env op.Env, in *GrantInput) (secret string, err error) {
		secret = base64.RawURLEncoding.EncodeToString(env.Random(tokenSize))
		in.Digest = urn.Token{Secret: secret}.Digest()
		return secret, nil
	},
	Assemble: func(out *GrantOutput, secret string) { out.Token = urn.Token{KeyID: out.ID, Secret: secret}.Reveal() },
}, func(tx *op.Tx, in GrantInput) (GrantOutput, error) {
	s, err := FindOpen(tx.View(), ActionGrant, in.ID)
	if err != nil {
		return GrantOutput{}, err
	}
	r := &Ref{
		ID: tx.NewID(PrefixRef), SecretID: s.ID, HolderID: in.HolderID, GrantedBy: tx.Caller.ID, Digest: in.Digest, Limits: in.Limits,
		Revision: tx.Revision(), CreatedAt: tx.Time(),
	}
	if days := stricter(s.Policy.MaxRefDays, policyOf(tx, s.Classification).MaxRefDays); days > 0 && r.ExpiresAt == 0 {
		r.ExpiresAt = tx.Time() + state.Time(days)*day
	}
	if err := r.checkGrant(tx, s); err != nil {
		return GrantOutput{}, err
	}
	refs.Insert(tx.Tx, r)
	if !holdings.Has(tx, state.Key(key.SecretHolding, string(r.HolderID), s.Name, s.ID)) {
		holdings.Insert(tx.Tx, &holding{r.HolderID, s.Name, s.ID})
	}
	r.record(tx, s, ActionGrant, nil)
	return GrantOutput{ReferenceStatus: r.show(tx.View(), s)}, nil
})

func (r *Ref) checkGrant(tx *op.Tx, s *Row) error {
	if err := apikey.RefuseLeased(tx, ActionGrant, Target(s.ID)); err != nil {
		return err
	}
	if f := cmp.Or(checkPrincipal(tx, "holder_id", r.HolderID), checkFuture(r.ExpiresAt, tx.Time())); f != nil {
		return f
	}
	if r.ScopeID != "" {
		if err := tx.RequireLevel("read", op.Read, op.Scope(r.ScopeID)); err != nil {
			return err
		}
	}
	if d := cmp.Or(
		s.checkPolicy(tx, ActionGrant, "does not allow this scope; choose one of its allowed_scopes", func(p *Policy) bool { return r.ScopeID != "" && p.excludes(r.ScopeID) }),
		s.checkPolicy(tx, ActionGrant, "limits the lifetime of references; choose earlier times", func(p *Policy) bool { return p.outlives(r, max(r.ExpiresAt, r.NotBefore)) }),
	); d != nil {
		return d
	}
	return nil
}

func (r *Ref) record(tx *op.Tx, s *Row, action string, before any) {
	record := s.Record(action, fault.Member{Name: "secret_id", Value: string(s.ID)}, fault.Member{Name: "holder_id", Value: string(r.HolderID)})
	record.Entity, record.TargetType, record.TargetID, record.Before, record.After = EntityRef, EntityRef, r.ID, before, r.State()
	tx.Record(record)
}

// RefInput names a reference.
type RefInput struct {
	ID urn.ID `json:"id" op:"path,id=sref" doc:"ID of the reference"`
}

// RevokeOutput is empty unless the revocation has readers to report.
type RevokeOutput struct {
	Readers          []urn.ID `json:"readers,omitempty" doc:"the principals that have read the active version, at most 1,000; only for managers of the secret"`
	ReadersTruncated bool     `json:"readers_truncated,omitempty" doc:"whether there are more; secret.access lists all reads"`
}

// RevokeRef ends a reference.
var RevokeRef = op.NewCommand(Ops, op.Spec[RefInput, RevokeOutput]{
	Name:    "revoke_ref",
	Since:   Since,
	Summary: "Revoke a reference; the next read by it fails on every node.",
	Doc: "For the managers of the secret, the grantor and the holder. It can be repeated. The holder may still know the value, so rotate the secret too. " +
		"The reply of the POST route lists the principals that have read the active version; DELETE returns no content.",
	Route:   "POST /v1/secret-refs/{id}/revoke",
	Aliases: []string{"DELETE /v1/secret-refs/{id} 204"},
	Access:  op.Anyone[RefInput](ActionRevoke),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied},
	Example: RefInput{ID: exampleRefID},
	Result:  RevokeOutput(exampleReaders),
	Undo:    op.Final("the token may be known to others; grant a new reference"),
	Relief:  true,
}, func(tx *op.Tx, in RefInput) (RevokeOutput, error) {
	v := tx.View()
	r, ok := FindRef(tx, in.ID)
	if !ok || !r.Visible(v) {
		return RevokeOutput{}, system.MissingTarget(v, ActionRevoke, op.Target{Entity: EntityRef, ID: in.ID})
	}
	s := r.secret(tx)
	manages := s.Manageable(v)
	if !manages && !r.involves(v.Caller.ID) {
		return RevokeOutput{}, denied(ActionRevoke, s.ID, "only the managers of the secret, the grantor and the holder can revoke a reference")
	}
	if before := r.State(); r.Revoke(tx) {
		r.record(tx, s, ActionRevoke, before)
	}
	if !manages {
		return RevokeOutput{}, nil
	}
	return RevokeOutput(s.readers(tx, s.ActiveVersion)), nil
})

func (r *Ref) involves(principal urn.ID) bool {
	return r.HolderID == principal || r.GrantedBy == principal
}

// Visible reports whether the caller may see the reference: as its holder or grantor, as a manager of
// the secret, or with the permission audit.read.
func (r *Ref) Visible(v *op.View) bool {
	s := r.secret(v.Now)
	return s.inOrg(v) && (r.involves(v.Caller.ID) || v.Caller.Holds(op.ReadAudit) || s.Manageable(v))
}

// Revoke ends the reference without an audit entry.
func (r *Ref) Revoke(tx *op.Tx) (changed bool) {
	if r.RevokedAt != 0 {
		return false
	}
	r.RevokedAt = tx.Time()
	refs.Put(tx.Tx, r)
	return true
}
