package temporal

import (
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
)

var offerInUse = fault.Reason("rollback-offer-in-use",
	"the object was changed or shared after it was offered; ask its receiver to transfer it back")

// admitTransfer is admit for the transfer of an object that the caller does not own, and may not be able to read.
// Cluster administrators can undo it, since they can transfer the object. So can the previous owner, until its offer is
// accepted. It does not apply to other entries and callers.
func (r *rollback) admitTransfer(t target, e *chain.Entry) (applies bool, _ error) {
	if r.contentOnly || r.tx.Caller.Agent != nil || (e.Action != actionTransfer && e.Action != actionRollback) {
		return false, nil
	}

	state.Charge(r.tx, conflictWork)
	was, existed := objects.Find(r.tx.Past(e.Revision-1), t.id)
	given, _ := objects.Find(r.tx.Past(e.Revision), t.id)
	now, _ := objects.Find(r.tx, t.id)
	if !existed || !given.IsTransferOf(was) || !now.IsTransferable() || now.OwnerID == r.tx.Caller.ID {
		return false, nil
	}

	d := r.decideAsAdministrator(was)
	isGiver := was.OwnerID == r.tx.Caller.ID && now.OwnerID == given.OwnerID && now.IsOfferOf(r.tx, was.OwnerID)
	if !d.Allowed && (!isGiver || !r.view.InOrg(t.opTarget())) {
		return false, nil
	}

	if err := r.tx.CheckRules("rollback", t.opTarget()); err != nil {
		return true, r.asRollbackDenied(err)
	}

	if !d.Allowed && r.isUsedSince(e.Revision, given, now) {
		return true, fault.New(fault.RollbackConflict, "%s", offerInUse)
	}

	if d.Allowed {
		if err := session.StepUpPermitted(r.view, &d); err != nil {
			return true, err
		}
	}

	r.admitAsWriter(e)

	return true, nil
}

// decideAsAdministrator decides whether a cluster permission lets the caller give an object to an earlier owner.
func (r *rollback) decideAsAdministrator(was *objects.Header) op.Decision {
	if r.tx.RequireGrantable(actionTransfer, op.Object(was.ID), op.Administer) != nil {
		return op.Decision{}
	}

	return *op.Authorize(objects.Transfer.Operation, *r.view, objects.TransferInput{ID: was.ID, OwnerID: was.OwnerID})
}

// isUsedSince reports whether an offered object has got content or grants after a revision. The previous owner must not
// gain the receiver's data, or take its grants for its own.
func (r *rollback) isUsedSince(revision uint64, then, now *objects.Header) bool {
	if now.Version != then.Version || now.FilesVersion != then.FilesVersion {
		return true
	}

	past := r.tx.Past(revision)
	isNewShare := func(p *tenancy.Projection) bool {
		was, existed := tenancy.Projected(past, p.ScopeID, p.ObjectID)
		return p.Live() && (!existed || was.Version != p.Version)
	}

	isNewTuple := func(row *tuple.Row) bool {
		was, existed := tuple.Find(past, row.ID)
		return !existed || was.EndedAt != 0
	}

	return state.Any(state.ChargeLeftovers(r.tx, tenancy.Shares(r.tx, now.ID).Each), isNewShare) ||
		state.Any(state.ChargeLeftovers(r.tx, tuple.Granting(r.tx, now.ID, "")), isNewTuple)
}
