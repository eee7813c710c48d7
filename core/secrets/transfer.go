package secrets

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/values"
	"github.com/weir-store/weir/core/urn"
)

// TransferInput names the new owner of a secret.
type TransferInput struct {
	Input
	OwnerID urn.ID `json:"owner_id" op:"required,id=principal" doc:"the new owner, an active principal"`
	Offer   bool   `json:"offer,omitempty" op:"schema=2,since=11" doc:"for hosts and cluster administrators: make an offer that the new owner has to accept, as other callers do"`
	// Keys has the version numbers, so that the handler notices a version that was added after Prepare.
	Keys []values.RewrappedKey `json:"keys,omitempty" op:"prepared,max=500" doc:"the version keys, newest first"`
}

// Transfer gives a secret to another principal.
var Transfer = op.NewCommand(Ops, op.Spec[TransferInput, StoredSecret]{
	Name:    "transfer",
	Schema:  2,
	Since:   feature.Secrets,
	Summary: "Give a secret to another owner.",
	Doc: "For its managers and cluster administrators. References keep working until the new owner accepts an offered secret; see offer.accept. " +
		"A secret of an organization can be owned only by its members.",
	Route:   "POST /v1/secrets/{id}/transfer",
	Access:  op.Anyone(ActionTransfer),
	Faults:  ManagerFaults(fault.AlreadyExists, fault.OrgMismatch, fault.OrgNotActive, fault.ScopeFrozen, fault.StepUpRequired, fault.DependencyUnavailable, fault.PreconditionFailed),
	Example: TransferInput{Input: exampleInput, OwnerID: "alice"},
	Result:  example,
	Undo:    op.Final("the new owner may have read the value; transfer the secret back and rotate it"),
	Needs:   Needs,
	Prepare: func(env op.Env, in *TransferInput) (string, error) { return "", in.rewrap(env) },
}, func(tx *op.Tx, in TransferInput) (StoredSecret, error) {
	s, err := FindOpen(tx.View(), ActionTransfer, in.ID, op.Administer)
	if err != nil {
		return StoredSecret{}, err
	}
	if s.OwnerID == in.OwnerID {
		return s.Show(tx.View()), nil
	}
	if err := apikey.RefuseLeased(tx, ActionTransfer, Target(s.ID)); err != nil {
		return StoredSecret{}, err
	}
	op.EndProbe(tx)
	previous := s.OwnerID
	if f := assignOwner(tx, s, in.OwnerID); f != nil {
		return StoredSecret{}, f
	}
	if err := s.values().ReplaceKeys(tx, in.Keys); err != nil {
		return StoredSecret{}, err
	}
	s.Save(tx, ActionTransfer, fault.Member{Name: "from", Value: string(previous)}, fault.Member{Name: "to", Value: string(s.OwnerID)})
	return s.Show(tx.View()), nil
})

// rewrap sets Keys, unless the handler is going to refuse the caller.
func (in *TransferInput) rewrap(env op.Env) (err error) {
	var set values.Set
	var stored []*values.Key
	if err := env.Look(func(v *op.View) {
		if s, err := FindOpen(v, ActionTransfer, in.ID, op.Administer); err == nil {
			s.OwnerID = in.OwnerID
			set = s.values()
			stored = set.NewestKeys(v)
		}
	}); err != nil {
		return err
	}
	in.Keys, err = set.Rewrap(env, stored)
	return err
}
