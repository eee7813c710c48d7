package rule

import (
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// TransferInput is the input of Transfer.
type TransferInput struct {
	GetInput
	owned.TransferInput
}

// Transfer gives a rule of an organization another owner.
var Transfer = op.NewCommand(Ops, op.Spec[TransferInput, Rule]{
	Name:    "transfer",
	Since:   feature.OrgRecords,
	Summary: "Take over a notification rule of an organization that you own.",
	Doc:     "A rule that notified only its owner notifies the new one. The channel webhook works only while the rule and the webhook have the same owner.",
	Route:   "POST /v1/notification-rules/{id}/transfer",
	Access:  op.Anyone(owned.ActionTransfer),
	Faults:  owned.TransferFaults(fault.LimitExceeded),
	Example: TransferInput{GetInput: GetInput{ID: exampleID}},
	Result:  example,
	Undo:    owned.TransferUndo,
}, func(tx *op.Tx, in TransferInput) (Rule, error) {
	return rules.Transfer(tx, in.ID, in.TransferInput, func(r *Rule, owner urn.ID) error {
		if r.OnlyForOwner() {
			r.Recipients.Principals = []urn.ID{owner}
		}
		r.OwnerID = owner
		return nil
	})
})
