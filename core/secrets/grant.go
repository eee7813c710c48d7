package secrets

import (
	"cmp"
	"encoding/base64"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// GrantInput describes a new reference.
type GrantInput struct {
	Input
	HolderID urn.ID `json:"holder_id" op:"required,id=principal" doc:"the active principal that can read the secret"`
	Limits
	Offer  bool      `json:"offer,omitempty" op:"schema=2,since=11" doc:"for hosts and cluster administrators: make an offer that the holder has to accept, as other callers do"`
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
	Schema:  2,
	Since:   feature.Secrets,
	Summary: "Give a principal a reference, by which it can read the value of a secret.",
	Doc: "For the managers of the secret. The holder can resolve the secret by its name or ID, or by the token in the reply. " +
		"Until the holder has accepted the reference, the name finds it only together with the owner. " +
		"If a policy has max_ref_days, it is the default and the maximum of the lifetime.",
	Route:   "POST /v1/secrets/{id}/refs",
	Status:  201,
	Access:  op.Anyone(ActionGrant),
	Faults:  ManagerFaults(fault.PreconditionFailed),
	Example: GrantInput{Input: exampleInput, HolderID: exampleRef.HolderID},
	Result:  GrantOutput{exampleRef, exampleToken},
	Undo:    op.Reversible("secret.revoke_ref"),
	Validate: func(in *GrantInput) *fault.Fault {
		if in.ExpiresAt != 0 && in.ExpiresAt <= in.NotBefore {
			return fault.Invalid("/expires_at", "must be after not_before")
		}
		return nil
	},
	Prepare: func(env op.Env, in *GrantInput) (secret string, err error) {
		secret = base64.RawURLEncoding.EncodeToString(env.Random(reference.TokenSize))
		in.Digest = urn.Token{Secret: secret}.Digest()
		return secret, nil
	},
	Assemble: func(out *GrantOutput, secret string) { out.Token = urn.Token{KeyID: out.ID, Secret: secret}.Reveal() },
}, func(tx *op.Tx, in GrantInput) (GrantOutput, error) {
	s, err := FindOpen(tx.View(), ActionGrant, in.ID)
	if err != nil {
		return GrantOutput{}, err
	}
	op.EndProbe(tx)
	r := &reference.Row{
		ID: tx.NewID(PrefixRef), SecretID: s.ID, HolderID: in.HolderID, GrantedBy: tx.Caller.ID, Digest: in.Digest, Limits: reference.Limits(in.Limits),
		Revision: tx.Revision(), CreatedAt: tx.Time(),
	}
	if days := stricter(s.Policy.MaxRefDays, policyOf(tx, s.Classification).MaxRefDays); days > 0 && r.ExpiresAt == 0 {
		r.ExpiresAt = tx.Time() + state.Time(days)*state.Day
	}
	if err := checkGrant(tx, r, s); err != nil {
		return GrantOutput{}, err
	}
	if by := consent.OfferedBy(tx, r.HolderID, s.OrgID); by != "" {
		r.Offer = reference.Offer{By: by, OrgID: s.OrgID, Name: s.Name}
	}
	r.Put(tx, s.Name)
	RecordRef(tx, r, s, ActionGrant, nil)
	return GrantOutput{ReferenceStatus: showRef(tx.View(), r, s)}, nil
})

func checkGrant(tx *op.Tx, r *reference.Row, s *Row) error {
	if err := apikey.RefuseLeased(tx, ActionGrant, Target(s.ID)); err != nil {
		return err
	}
	if f := cmp.Or(checkPrincipal(tx, "holder_id", r.HolderID, s.OrgID), checkFuture(r.ExpiresAt, tx.Time())); f != nil {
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

// RecordRef records the change of a reference to a secret.
func RecordRef(tx *op.Tx, r *reference.Row, s *Row, action string, before any) {
	record := s.Record(action, fault.Member{Name: "secret_id", Value: string(s.ID)}, fault.Member{Name: "holder_id", Value: string(r.HolderID)})
	record.Entity, record.TargetType, record.TargetID, record.Before, record.After = EntityRef, EntityRef, r.ID, before, RefState(r)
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
	Since:   feature.Secrets,
	Summary: "Revoke a reference; the next read by it fails on every node.",
	Doc: "For the managers of the secret, the grantor and the holder. It can be repeated. The holder may still know the value, so rotate the secret too. " +
		"The reply of the POST route lists the principals that have read the active version; DELETE returns no content.",
	Route:   "POST /v1/secret-refs/{id}/revoke",
	Aliases: []string{"DELETE /v1/secret-refs/{id} 204"},
	Access:  op.Anyone(ActionRevoke),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied},
	Example: RefInput{ID: exampleRefID},
	Result:  RevokeOutput(exampleReaders),
	Undo:    op.Final("the token may be known to others; grant a new reference"),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in RefInput) (RevokeOutput, error) {
	v := tx.View()
	r, ok := reference.Find(tx, in.ID)
	if !ok || !seesRef(v, r) {
		return RevokeOutput{}, system.MissingTarget(v, ActionRevoke, op.Target{Entity: EntityRef, ID: in.ID})
	}
	s := Of(tx, r)
	manages := s.Manageable(v)
	if !manages && !involves(r, v.Caller.ID) {
		return RevokeOutput{}, denied(ActionRevoke, s.ID, "only the managers of the secret, the grantor and the holder can revoke a reference")
	}
	EndRef(tx, r)
	if !manages {
		return RevokeOutput{}, nil
	}
	return RevokeOutput(s.readers(tx, s.ActiveVersion)), nil
})

func involves(r *reference.Row, principal urn.ID) bool {
	return r.HolderID == principal || r.GrantedBy == principal
}

// seesRef reports whether the caller may see a reference: as its holder or grantor, as a manager of
// the secret, or with the permission audit.read.
func seesRef(v *op.View, r *reference.Row) bool {
	s := Of(v.Now, r)
	return s.inOrg(v) && (involves(r, v.Caller.ID) || v.Caller.Holds(op.ReadAudit) || s.Manageable(v))
}

// EndRef revokes a reference, unless it is revoked, and records that.
func EndRef(tx *op.Tx, r *reference.Row) {
	before := RefState(r)
	if r.Revoke(tx) {
		RecordRef(tx, r, Of(tx, r), ActionRevoke, before)
	}
}
