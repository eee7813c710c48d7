package temporal

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// HomeRestore is a rollback of the contents of all objects in an environment to one revision.
type HomeRestore struct {
	HomeID   urn.ID
	Revision uint64
	Cursor   string
	DryRun   bool
}

func (h HomeRestore) request(selected *Selection) request {
	return request{CreateInput{ScopeID: h.HomeID, Cursor: h.Cursor, DryRun: h.DryRun, Mode: Overwrite, ContentOnly: true, Selected: selected}, h.Revision}
}

// Select returns the changes that the next step rolls back. It runs on the node that receives the call.
func (h HomeRestore) Select(v *op.View) (*Selection, error) {
	if pruned := audit.Pruned(v.Now); pruned > 0 && audit.SizeAt(v.Now, h.Revision) == pruned {
		return nil, fault.New(fault.PreconditionFailed, "the audit trail was pruned after this state, so its changes cannot be found; restore a later one")
	}
	return h.request(nil).find(v)
}

// Run rolls back the selected changes.
func (h HomeRestore) Run(tx *op.Tx, selected *Selection) (Outcome, error) {
	return execute(tx, h.request(selected))
}

// inHome reports whether an entry is a later change of an object that has the home now. A merged draft has left it like a promoted
// object, and a draft that is purged or hidden from the caller stays as it is.
func (in *request) inHome(v *op.View, e *chain.Entry) bool {
	if e.Revision <= in.restores || e.Entity != op.EntityObject || e.ScopeID != in.ScopeID {
		return false
	}
	h, ok := objects.Find(v.Now, e.TargetID)
	if !ok || h.HomeID != in.ScopeID {
		return false
	}
	return !h.IsDraft() || h.ErasedAt == 0 && !h.IsMerged(v.Now) && v.Decide("read", op.Read, op.Object(h.ID)).Allowed
}

// restored reports whether an object has the content of the revision. A repeated restore skips it. For a caller with hidden
// paths, only the same version counts, or the answer would show whether a hidden value has changed.
func (in *request) restored(v *op.View, t target) (same bool) {
	now, _ := t.entity.Load(v.Now, t.id)
	v.AtRevision(in.restores, func(past state.View) {
		was, existed := t.entity.Load(past, t.id)
		same = !existed && now.Ended || existed && equalContent(past, &was, &now) && (was.Version == now.Version || v.Mask(t.id) == nil)
	})
	return same
}
