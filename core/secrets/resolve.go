package secrets

import (
	"cmp"
	"errors"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ruleResolve is the action by which rules deny Resolve.
const ruleResolve = "secret_resolve"

// ResolveInput selects a reference of the caller.
type ResolveInput struct {
	Token    string    `json:"token,omitempty" op:"secret,verbatim" doc:"the token of your reference"`
	SecretID urn.ID    `json:"secret_id,omitempty" op:"id=sec" doc:"instead of token: ID of a secret that you have a reference to"`
	Name     string    `json:"name,omitempty" op:"compared,max=128" doc:"instead of token: name of a secret that you have a reference to"`
	OwnerID  urn.ID    `json:"owner_id,omitempty" op:"id=principal" doc:"with name: the owner, if you have references to several secrets with the name, or have not accepted the reference"`
	ScopeID  urn.ID    `json:"scope_id,omitempty" op:"id=scp|org" doc:"the scope that you act in; required if the reference or a policy is limited to scopes"`
	Version  uint64    `json:"version,omitempty" op:"min=1" doc:"the previous version, during the overlap of a rotation; default: the active one"`
	RefID    urn.ID    `json:"ref_id,omitempty" op:"prepared" doc:"the reference that the token names"`
	Digest   op.Digest `json:"digest,omitzero" op:"prepared" doc:"digest of the token"`
}

// Resolve returns a value to the holder of a reference.
var Resolve = op.NewCommand(Ops, op.Spec[ResolveInput, Value]{
	Name:    "resolve",
	Since:   feature.Secrets,
	Summary: "Read the value of a secret that you have a reference to.",
	Doc: "Send one of token, secret_id and name. Without a token, your newest live reference counts. The owner needs a reference too, or can use secret.reveal. " +
		"The audit entry is committed before the reply. Idempotency keys are ignored: each call is checked, counted and recorded.",
	Route:     "POST /v1/secrets/resolve",
	Access:    op.Anyone(ruleResolve).Refused(ActionResolve).RulesInHandler(),
	Faults:    []fault.Code{fault.SecretAccessDenied, fault.SecretRefExpired, fault.PermissionDenied, fault.PreconditionFailed, fault.DependencyUnavailable},
	Example:   ResolveInput{Name: example.Name},
	Result:    exampleRead,
	Undo:      op.Final("the value is known to the caller; revoke the reference and rotate the secret"),
	Normalize: (*ResolveInput).check,
	Needs:     Needs,
	Options:   []op.Option{Disclosure(ActionResolve)},
	Prepare: func(_ op.Env, in *ResolveInput) (string, error) {
		// Other texts leave no digest, because they may be values.
		if token, ok := reference.ParseToken(strings.TrimSpace(strings.TrimPrefix(in.Token, "\uFEFF"))); ok {
			in.RefID, in.Digest = token.KeyID, token.Digest()
		}
		in.Token = ""
		return "", nil
	},
	Screen: func(v *op.View, in ResolveInput) error {
		if _, known := reference.FindByToken(v, in.RefID, in.Digest); !known && in.byToken() {
			return &op.WrongSecret{Fault: accessDenied()}
		}
		return nil
	},
	Frozen: op.Bookkeeping,
}, func(tx *op.Tx, in ResolveInput) (Value, error) {
	h := newHolder(tx.View())
	r, f := in.find(h)
	if f != nil {
		return Value{}, f
	}
	if r == nil {
		return Value{}, refusal(in.SecretID, accessDenied(), "no_reference")
	}
	s := Of(tx, r)
	version, d := in.judge(h, r, s)
	if d != nil {
		d.Decision.AuditAction, d.Metadata = ActionResolve, append(d.Metadata, refFact(r))
		return Value{}, d
	}
	r.AddUse(tx)
	return s.Read(tx, ActionResolve, version, refFact(r)), nil
})

func refFact(r *reference.Row) fault.Member { return fault.Member{Name: "ref_id", Value: string(r.ID)} }

func (in *ResolveInput) check() *fault.Fault {
	switch {
	case in.Token == "" && in.byToken():
		return fault.Invalid("/token", "or secret_id or name is required")
	case in.Token != "" && !in.byToken(), in.SecretID != "" && in.Name != "":
		return fault.Invalid("/token", "and secret_id and name exclude each other; send one of them")
	case in.OwnerID != "" && in.Name == "":
		return fault.Invalid("/owner_id", "applies only to name; omit it")
	}
	return nil
}

func (in *ResolveInput) byToken() bool { return in.SecretID == "" && in.Name == "" }

func (in *ResolveInput) names(scope urn.ID) bool {
	return in.ScopeID != "" && tenancy.SameScope(scope, in.ScopeID)
}

// find returns the reference that the input selects, or nil.
func (in *ResolveInput) find(h *holder) (r *reference.Row, f *fault.Fault) {
	h.fits = func(r *reference.Row) bool { return r.ScopeID == "" || in.names(r.ScopeID) }
	if in.byToken() {
		r, _ = reference.FindByToken(h.view, in.RefID, in.Digest)
	} else if in.Name != "" {
		r, f = h.refByName(in.Name, in.OwnerID)
	} else if s, ok := Find(h.view, in.SecretID); ok && s.inOrg(h.view) {
		r, _ = h.refTo(s)
	}
	return r, f
}

// judge makes the checks in their documented order, and returns the version to serve.
func (in *ResolveInput) judge(h *holder, r *reference.Row, s *Row) (*Version, *op.AccessDenied) {
	v := h.view
	switch status := r.Status(v, s.Cutoff, s.OrgID); {
	case r.HolderID != v.Caller.ID || !s.inOrg(v):
		return nil, refusal(s.ID, accessDenied(), audit.ReasonNotHolder)
	case s.Archived:
		return nil, refusal(s.ID, accessDenied(), "secret_archived")
	case status == reference.Revoked:
		return nil, refusal(s.ID, accessDenied(), status)
	case status != reference.Active:
		return nil, refusal(s.ID, fault.New(fault.SecretRefExpired, "%s", statusDetails[status]), status)
	case s.expired(v):
		return nil, s.refuseExpired()
	case !h.fits(r):
		return nil, refusal(s.ID, accessDenied(), "scope_mismatch")
	case r.ScopeID != "" && !h.memberOf(r.ScopeID), h.barred(s):
		return nil, refusal(s.ID, accessDenied(), "not_member")
	}
	if d := cmp.Or(in.checkPolicies(h, r, s), s.checkRules(v, ruleResolve, in.ScopeID)); d != nil {
		return nil, d
	}
	version, ok := s.FindVersion(v, cmp.Or(in.Version, s.ActiveVersion))
	switch {
	case ok && (version.State == Active || v.Time < version.UsableUntil):
		return version, nil
	case ok && version.Version == s.ActiveVersion:
		return nil, refuseVersion(version)
	}
	return nil, refusal(s.ID, accessDenied(), "version_not_usable")
}

var statusDetails = map[string]string{
	reference.Pending:   "the reference is not valid yet; wait until its not_before",
	reference.Expired:   "the reference has expired; ask a manager of the secret for a new one",
	reference.Exhausted: "all uses of the reference are spent; ask a manager of the secret for a new one",
}

func (in *ResolveInput) checkPolicies(h *holder, r *reference.Row, s *Row) *op.AccessDenied {
	d := cmp.Or(
		s.checkPolicy(h.view, ruleResolve, "allows it only in certain scopes; send the scope_id of one that you are a member of", func(p *Policy) bool {
			return len(p.AllowedScopes) > 0 && (p.excludes(in.ScopeID) || !h.memberOf(in.ScopeID))
		}),
		s.checkPolicy(h.view, ruleResolve, "limits the lifetime of references; ask a manager of the secret for a new one", func(p *Policy) bool {
			return p.outlives(r, h.view.Time)
		}),
	)
	if d != nil {
		d.Metadata = reason("policy")
	}
	return d
}

// checkRules returns a denial if a rule denies the action: for the object type secret, or through the
// scope of the secret or the scope of the call.
func (s *Row) checkRules(v *op.View, action string, scope urn.ID) *op.AccessDenied {
	for _, id := range [...]urn.ID{s.ScopeID, scope} {
		target := op.Target{Entity: op.EntityScope, ID: id, Type: Entity, OrgID: s.OrgID}
		if d, ok := errors.AsType[*op.AccessDenied](v.CheckRules(action, target)); ok {
			d.Target, d.Metadata = Target(s.ID), reason("rule")
			return d
		}
	}
	return nil
}

// accessDenied has one text for all causes, so that a caller learns nothing about references of others.
func accessDenied() *fault.Fault {
	return fault.New(fault.SecretAccessDenied, "you have no valid reference for this request; check the token or name, scope_id and version, or ask a manager of the secret for a reference")
}

// refusal returns a refusal of Resolve whose audit entry has the real reason. secret may be empty.
func refusal(secret urn.ID, f *fault.Fault, why string) *op.AccessDenied {
	d := &op.AccessDenied{Fault: f, Action: ruleResolve, Decision: op.Decision{AuditAction: ActionResolve}, Metadata: reason(why)}
	if secret != "" {
		d.Target = Target(secret)
	}
	return d
}

func reason(why string) []fault.Member { return []fault.Member{{Name: "reason", Value: why}} }

func (s *Row) expired(v *op.View) bool { return s.ExpiresAt != 0 && v.Time >= s.ExpiresAt }

func (s *Row) refuseExpired() *op.AccessDenied {
	return refusal(s.ID, fault.New(fault.SecretRefExpired, "the secret has expired; a manager can change its expires_at"), "secret_expired")
}

func refuseVersion(v *Version) *op.AccessDenied {
	f := fault.New(fault.PreconditionFailed, "version %d of the secret is %s; a manager must rotate the secret if this is the active version", v.Version, v.State)
	return refusal(v.SecretID, f.With("state", v.State), "version_"+v.State)
}
