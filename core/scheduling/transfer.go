package scheduling

import (
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
)

// TransferInput is the input of Transfer.
type TransferInput struct {
	Input
	owned.TransferInput
}

// Transfer gives a schedule of an organization another owner. Only that owner can grant its rights to the workers.
var Transfer = op.NewCommand(Ops, op.Spec[TransferInput, Schedule]{
	Name:    "transfer",
	Since:   feature.OrgRecords,
	Summary: "Take over a schedule of an organization that you own.",
	Doc:     "Later jobs belong to the new owner, who needs the write level on the scope. A schedule whose job has a grant loses it and is paused.",
	Route:   "POST /v1/schedules/{id}/transfer",
	Access:  op.Anyone(owned.ActionTransfer),
	Faults:  owned.TransferFaults(fault.InvalidTransition, fault.LimitExceeded),
	Example: TransferInput{Input: Input{ID: exampleID}},
	Result:  example,
	Undo:    owned.TransferUndo,
}, func(tx *op.Tx, in TransferInput) (Schedule, error) {
	s, err := schedules.FindOpen(tx, owned.ActionTransfer, in.ID)
	if err != nil {
		return Schedule{}, err
	}
	before := *s
	if s.OwnerID, err = in.NewOwner(tx, s.fields().Record); err != nil {
		return Schedule{}, err
	}
	if len(s.Job.Grant) > 0 && s.Status == Active {
		s.Status = Paused
	}
	s.Job.Grant, s.Restrictions = nil, nil
	return s.commit(tx, owned.ActionTransfer, &before, nil)
})
