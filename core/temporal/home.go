package temporal

import (
	"bytes"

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

func (h HomeRestore) input(selected *Selection) CreateInput {
	return CreateInput{ScopeID: h.HomeID, Cursor: h.Cursor, DryRun: h.DryRun, Mode: Overwrite, ContentOnly: true, Selected: selected}
}

// Select returns the changes that the next step rolls back. It runs on the node that receives the call.
func (h HomeRestore) Select(v *op.View) (*Selection, error) {
	in := h.input(nil)
	at, f := parsePosition(h.Cursor)
	if f != nil {
		return nil, f
	}
	if pruned := audit.Pruned(v.Now); pruned > 0 && audit.SizeAt(v.Now, h.Revision) == pruned {
		return nil, fault.New(fault.PreconditionFailed, "the audit trail was pruned after this state, so its changes cannot be found; restore a later one")
	}
	s := newSelector(v, &in, &h)
	s.read(at.before)
	return s.next(at), nil
}

// Run rolls back the selected changes.
func (h HomeRestore) Run(tx *op.Tx, selected *Selection) (Outcome, error) {
	r := newRollback(tx, h.input(selected))
	r.home = &h
	return r.execute()
}

// selected reports whether an entry is a later change of an object that has the home now.
func (h *HomeRestore) selected(v state.View, e *chain.Entry) bool {
	if e.Revision <= h.Revision || e.Entity != op.EntityObject || e.ScopeID != h.HomeID {
		return false
	}
	object, ok := objects.Find(v, e.TargetID)
	return ok && object.HomeID == h.HomeID
}

// restored reports whether an object has the content of the revision. A repeated restore skips it.
func (h *HomeRestore) restored(v *op.View, t target) (same bool) {
	now, _ := t.entity.Load(v.Now, t.id)
	v.AtRevision(h.Revision, func(past state.View) {
		was, existed := t.entity.Load(past, t.id)
		same = !existed && now.Ended || existed && bytes.Equal(contentOf(&was), contentOf(&now))
	})
	return same
}
