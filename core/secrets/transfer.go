package secrets

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// maxRewrapped is the number of version keys that a transfer wraps for the new owner. Older ones stay
// readable under the data key of the previous owner.
const maxRewrapped = 500

// TransferInput names the new owner of a secret.
type TransferInput struct {
	Input
	OwnerID urn.ID `json:"owner_id" op:"required,id=principal" doc:"the new owner, an active principal"`
	// Keys has the version numbers, so that the handler notices a version that was added after Prepare.
	Keys []RewrappedKey `json:"keys,omitempty" op:"prepared,max=500" doc:"the version keys, newest first"`
}

// RewrappedKey is a version key under a data key of the new owner.
type RewrappedKey struct {
	Version uint64        `json:"version" op:"required" doc:"number of the version"`
	Key     keys.Envelope `json:"key" op:"required" doc:"its key, encrypted"`
}

// Transfer gives a secret to another principal.
var Transfer = op.NewCommand(Ops, op.Spec[TransferInput, Secret]{
	Name:    "transfer",
	Since:   Since,
	Summary: "Give a secret to another owner.",
	Doc:     "For its managers and cluster administrators. References keep working. A secret of an organization can be owned only by its members.",
	Route:   "POST /v1/secrets/{id}/transfer",
	Access:  op.Anyone[TransferInput](ActionTransfer),
	Faults:  ManagerFaults(fault.AlreadyExists, fault.OrgMismatch, fault.OrgNotActive, fault.ScopeFrozen, fault.StepUpRequired, fault.DependencyUnavailable),
	Example: TransferInput{Input: exampleInput, OwnerID: "alice"},
	Result:  example,
	Undo:    op.Final("the new owner may have read the value; transfer the secret back and rotate it"),
	Needs:   Needs,
	Prepare: func(env op.Env, in *TransferInput) (string, error) { return "", in.rewrap(env) },
}, func(tx *op.Tx, in TransferInput) (Secret, error) {
	s, err := FindOpen(tx.View(), ActionTransfer, in.ID, op.Administer)
	if err != nil {
		return Secret{}, err
	}
	if s.OwnerID == in.OwnerID {
		return s.Show(tx.View()), nil
	}
	if err := apikey.RefuseLeased(tx, ActionTransfer, Target(s.ID)); err != nil {
		return Secret{}, err
	}
	previous := s.OwnerID
	s.OwnerID = in.OwnerID
	if f := s.checkOwner(tx); f != nil {
		return Secret{}, f
	}
	if err := s.replaceKeys(tx, in.Keys); err != nil {
		return Secret{}, err
	}
	s.Save(tx, ActionTransfer, fault.Member{Name: "from", Value: string(previous)}, fault.Member{Name: "to", Value: string(s.OwnerID)})
	return s.Show(tx.View()), nil
})

// rewrap sets Keys, unless the handler is going to refuse the caller.
func (in *TransferInput) rewrap(env op.Env) error {
	var s *Row
	var stored []*versionKey
	if err := env.Look(func(v *op.View) {
		if found, err := FindOpen(v, ActionTransfer, in.ID, op.Administer); err == nil {
			s, stored = found, found.newestKeys(v)
		}
	}); err != nil {
		return err
	}
	service := op.Use[keys.Service](env)
	for _, k := range stored {
		plain, err := service.Unwrap(env.Context(), k.Wrapped, keyBinding+s.SealID)
		if err != nil {
			return err
		}
		wrapped, err := service.Wrap(env, keys.Owner{PrincipalID: in.OwnerID, OrgID: s.OrgID}, keyBinding+s.SealID, plain)
		if err != nil {
			return err
		}
		in.Keys = append(in.Keys, RewrappedKey{k.Version, wrapped})
	}
	return nil
}

func (s *Row) newestKeys(v state.View) (found []*versionKey) {
	versionKeys.Scan(v, state.Range{Prefix: state.Key(key.SecretKey, s.ID), Reverse: true}).Each(func(k *versionKey) bool {
		found = append(found, k)
		return len(found) < maxRewrapped
	})
	return found
}

func (s *Row) replaceKeys(tx *op.Tx, rewrapped []RewrappedKey) (err error) {
	stored := s.newestKeys(tx)
	if len(stored) != len(rewrapped) {
		return keys.Outdated()
	}
	for i, k := range stored {
		if k.Version != rewrapped[i].Version {
			return keys.Outdated()
		}
		if k.Wrapped, err = rewrapped[i].Key.Accept(tx, s.keyOwner()); err != nil {
			return err
		}
		versionKeys.PutWithoutHistory(tx.Tx, state.Key(key.SecretKey, s.ID, k.Version), k)
	}
	return nil
}
