package webhook

import (
	"cmp"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// TransferInput is the input of Transfer.
type TransferInput struct {
	GetInput
	owned.TransferInput
	SealedSecret op.Sealed `json:"sealed_secret,omitempty" op:"prepared" doc:"the new secret, encrypted"`
}

// Transfer gives an endpoint of an organization another owner. Another principal has chosen the URL, so nothing is sent there
// until the new owner resumes it.
var Transfer = op.NewCommand(Ops, op.Spec[TransferInput, WithSecret]{
	Name:    "transfer",
	Since:   feature.OrgRecords,
	Summary: "Take over a webhook of an organization that you own; its new signing secret is shown once.",
	Doc: "The webhook is paused, loses its headers and its waiting deliveries, and is restricted to the events of the organization. " +
		"The new owner checks the URL and resumes it.",
	Route:    "POST /v1/webhooks/{id}/transfer",
	Access:   op.Anyone(owned.ActionTransfer),
	Faults:   owned.TransferFaults(fault.LimitExceeded),
	Example:  TransferInput{GetInput: GetInput{ID: exampleID}},
	Result:   exampleWithSecret,
	Undo:     owned.TransferUndo,
	Prepare:  func(env op.Env, in *TransferInput) (string, error) { return newSecret(env, &in.SealedSecret) },
	Assemble: (*WithSecret).assemble,
}, func(tx *op.Tx, in TransferInput) (WithSecret, error) {
	e, err := endpoints.Transfer(tx, in.ID, in.TransferInput, func(e *Endpoint, owner urn.ID) error {
		if err := cmp.Or(e.checkOpen(tx), checkRoom(tx, owner)); err != nil {
			return err
		}
		e.OwnerID, e.Secrets, e.Headers, e.TransferredAt = owner, []Secret{{CreatedAt: tx.Time(), Value: in.SealedSecret}}, nil, tx.Time()
		e.Status, e.Reason, e.OnlyOrg, e.Restrictions = Paused, "", e.OrgID, apikey.Restrictions{OrgID: e.OrgID}
		forget(tx, e.ID)
		return nil
	})
	if err != nil {
		return WithSecret{}, err
	}
	return WithSecret{Webhook: e.shown(tx.View())}, nil
})
