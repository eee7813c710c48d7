package secrets

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// Value is the value of a version.
type Value struct {
	SecretID urn.ID `json:"secret_id" doc:"ID of the secret"`
	Name     string `json:"name" doc:"name of the secret"`
	Version  uint64 `json:"version" doc:"number of the version"`
	Slot     string `json:"slot,omitempty" doc:"the account of the external system that the value belongs to"`
	Value    string `json:"value" doc:"the value"`
	Stored   Stored `json:"stored,omitzero" op:"prepared" doc:"the value, encrypted"`
}

// Read records that the caller reads a version, and returns it sealed.
func (s *Row) Read(tx *op.Tx, action string, v *Version, facts ...fault.Member) Value {
	s.values().AddReader(tx, v.First())
	tx.Record(s.Record(action, append(facts, v.Fact())...))
	stored, _ := s.Stored(tx, v.Version) // without one, Open fails
	return Value{SecretID: s.ID, Name: s.Name, Version: v.Version, Slot: s.SlotOf(v), Stored: stored}
}

// Disclosure opens the result of Row.Read.
func Disclosure(action string) op.Option {
	open := func(env op.Env, out *Value) (err error) {
		out.Value, err = out.Stored.Open(env)
		return err
	}
	return op.WithDisclosure(open, func(out Value) op.Record {
		return (&Row{ID: out.SecretID}).Record(action, fault.Member{Name: "version", Value: out.Version})
	})
}

// RevealInput selects a version of a secret.
type RevealInput struct {
	Input
	Version uint64 `json:"version,omitempty" op:"min=1" doc:"number of the version; default: the active one"`
}

// Reveal returns a value to the owner.
var Reveal = op.NewCommand(Ops, op.Spec[RevealInput, Value]{
	Name:    "reveal",
	Since:   feature.Secrets,
	Summary: "Read the value of a secret that you own.",
	Doc: "A session must be recent. The audit entry is committed before the reply, and idempotency keys are ignored. " +
		"Cluster administrators can disable this operation with secret_reveal of cluster.configure.",
	Route:   "POST /v1/secrets/{id}/reveal",
	Access:  op.Anyone(ActionRead).Refused(ActionRead).RulesInHandler(),
	Faults:  ManagerFaults(fault.StepUpRequired, fault.SecretRefExpired, fault.PreconditionFailed, fault.DependencyUnavailable),
	Example: RevealInput{Input: exampleInput},
	Result:  exampleRead,
	Undo:    op.Final("the value is known to the caller; rotate the secret"),
	Needs:   Needs,
	Options: []op.Option{Disclosure(ActionRead)},
	Frozen:  op.Bookkeeping,
}, func(tx *op.Tx, in RevealInput) (Value, error) {
	v := tx.View()
	s, ok := Find(tx, in.ID)
	if !ok || !s.Visible(v) {
		return Value{}, refuseReveal(refusal(in.ID, op.NotFound(), "not_owner"))
	}
	if d := s.checkReveal(v); d != nil {
		return Value{}, refuseReveal(d)
	}
	if err := session.StepUp(tx); err != nil {
		return Value{}, err
	}
	version, err := s.requireVersion(tx, cmp.Or(in.Version, s.ActiveVersion))
	if err != nil {
		return Value{}, err
	}
	if version.State == Compromised || version.State == Destroyed {
		return Value{}, refuseReveal(refuseVersion(version))
	}
	return s.Read(tx, ActionRead, version), nil
})

func (s *Row) checkReveal(v *op.View) *op.AccessDenied {
	switch {
	case !s.owned(v):
		return refusal(s.ID, fault.New(fault.PermissionDenied, "only the owner can reveal a secret; resolve it by a reference instead"), "not_owner")
	case system.LimitsOf(v).SecretReveal == system.Off:
		return refusal(s.ID, fault.New(fault.PermissionDenied, "revealing secrets is disabled in this cluster; grant a reference and resolve it instead"), "reveal_disabled")
	case s.Archived:
		return refusal(s.ID, archivedFault(), "secret_archived")
	case s.expired(v):
		return s.refuseExpired()
	}
	return s.checkRules(v, ActionRead, "")
}

// refuseReveal returns a refusal with the actions of Reveal.
func refuseReveal(d *op.AccessDenied) *op.AccessDenied {
	d.Action, d.Decision.AuditAction = ActionRead, ActionRead
	return d
}
