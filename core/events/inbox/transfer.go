package inbox

import (
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/events/signature"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// TransferInput is the input of Transfer.
type TransferInput struct {
	Input
	owned.TransferInput
	Sealed op.Sealed `json:"sealed,omitempty" op:"prepared" doc:"the new secret, encrypted"`
}

// Transfer gives a source of an organization another owner and another secret.
var Transfer = op.NewCommand(Ops, op.Spec[TransferInput, NewSource]{
	Name:    "transfer",
	Since:   feature.OrgRecords,
	Summary: "Take over a source of an organization that you own; its new secret is shown once.",
	Doc:     "The old secret ends immediately. If the other system chooses the secret, set that with inbox.update afterwards.",
	Route:   "POST /v1/inbox-sources/{id}/transfer",
	Access:  op.Anyone(owned.ActionTransfer),
	Faults:  owned.TransferFaults(),
	Example: TransferInput{Input: Input{ID: example.ID}},
	Result:  Create.Result.(NewSource),
	Undo:    owned.TransferUndo,
	Prepare: func(env op.Env, in *TransferInput) (secret string, err error) {
		secret = signature.Secret(env.Random(32))
		in.Sealed, err = env.Seal(secret)
		return secret, err
	},
	Assemble: func(out *NewSource, secret string) { out.Secret = secret },
}, func(tx *op.Tx, in TransferInput) (NewSource, error) {
	s, err := sources.Transfer(tx, in.ID, in.TransferInput, func(s *Source, owner urn.ID) error {
		s.OwnerID, s.Sealed = owner, in.Sealed
		return nil
	})
	return NewSource{Source: s}, err
})
