package references

import (
	"cmp"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// cascade is the deletion of an object that had referrers with on_delete cascade. The row stays, so that a rollback finds them.
type cascade struct {
	RootID    urn.ID     `cbor:"1,keyasint"`
	Revision  uint64     `cbor:"2,keyasint"`
	DeletedAt state.Time `cbor:"3,keyasint"`
	// Sequence is the audit entry of the deletion, or one before it in the same command.
	Sequence uint64 `cbor:"4,keyasint"`
	// TenantID is the organization or the owner of the root. Tenants take turns by step.
	TenantID urn.ID `cbor:"5,keyasint"`
	// Queued counts its pending rows so far, and Deleted its deletions.
	Queued  uint64 `cbor:"6,keyasint"`
	Deleted uint64 `cbor:"7,keyasint,omitempty"`
	// ByAgent is set if an agent has deleted the root. Agents change no object in a public scope.
	ByAgent bool `cbor:"8,keyasint,omitempty"`
}

var cascades = state.TableOn(space(0xE3C3, "cascade"), func(c *cascade) []any { return []any{c.RootID, c.Revision} })

// pending is a deleted object whose referrers a cascade has yet to examine.
type pending struct {
	TenantID  urn.ID     `cbor:"1,keyasint"`
	Revision  uint64     `cbor:"2,keyasint"`
	RootID    urn.ID     `cbor:"3,keyasint"`
	Number    uint64     `cbor:"4,keyasint"`
	TargetID  urn.ID     `cbor:"5,keyasint"`
	DeletedAt state.Time `cbor:"6,keyasint"`
	// After is the last referrer that this pass has examined.
	After urn.ID `cbor:"7,keyasint,omitempty"`
	// Pass counts the earlier passes. A referrer that another one restricts needs a further pass, which is useful once
	// cascade.Deleted has reached RetryAt.
	Pass    uint64 `cbor:"8,keyasint,omitempty"`
	RetryAt uint64 `cbor:"9,keyasint,omitempty"`
	// Waits counts the steps whose verdict for the next referrer was outdated.
	Waits uint64 `cbor:"10,keyasint,omitempty"`
}

var queue = state.TableOn(space(0xE3C4, "cascade_pending"), func(p *pending) []any {
	return []any{string(p.TenantID), p.Revision, p.RootID, p.Number}
})

func (p *pending) key() key.Key { return queue.Key(string(p.TenantID), p.Revision, p.RootID, p.Number) }

// hasCascading reports whether an object may have referrers that its deletion deletes.
func hasCascading(v state.View, target urn.ID) (found bool) {
	state.Charge(v, state.RecordWork)
	return byTarget.Open(v, state.After("", targetSpace, target, contract.Cascade)).Exists()
}

// startCascade leaves the referrers of an object that is being deleted to the leader. The caller may not learn whether there are any,
// so the writes are exempt from its budget.
func startCascade(tx *op.Tx, h *objects.Header) {
	if !hasCascading(tx, h.ID) {
		return
	}
	state.AsExempt(tx, func() {
		c := cascades.FindOr(tx, &cascade{RootID: h.ID, Revision: tx.Revision(), DeletedAt: tx.Time(), TenantID: cmp.Or(h.OrgID, h.OwnerID)})
		c.Sequence = tx.Head().Sequence + uint64(len(tx.Records())) + 1
		c.ByAgent = tx.Caller.Agent != nil
		c.enqueue(tx, &pending{TargetID: h.ID, DeletedAt: tx.Time()})
		cascades.Put(tx.Tx, c)
	})
}

// enqueue stores a target at the end of the cascade's queue. The caller stores the cascade.
func (c *cascade) enqueue(tx *op.Tx, p *pending) {
	c.Queued++
	p.TenantID, p.Revision, p.RootID, p.Number = c.TenantID, c.Revision, c.RootID, c.Queued
	queue.Insert(tx.Tx, p)
}

// rootEntry returns the audit entry of the deletion; an empty one if the trail was pruned beyond it.
func (c *cascade) rootEntry(v state.View) *chain.Entry {
	for n := c.Sequence; ; n++ {
		state.Charge(v, state.RecordWork)
		e, ok := audit.EntryAt(v, n)
		if !ok || e.Revision != c.Revision {
			return &chain.Entry{}
		}
		if e.Entity == op.EntityObject && e.TargetID == c.RootID {
			c.Sequence = n
			return e
		}
	}
}

// NextTenant returns the first tenant after another one whose cascades have work left, or else the first of all; empty if there is none.
func NextTenant(v state.View, after urn.ID) urn.ID {
	if !inUse(v) {
		return ""
	}
	all := state.Range{Prefix: queue.Key()}
	later := all
	_, later.After = key.Prefix(queue.Key(string(after)))
	for _, r := range []state.Range{later, all} {
		if p, ok := state.First(queue.Scan(v, r)); ok {
			return p.TenantID
		}
	}
	return ""
}

// FactCascade marks the audit entries of the objects that a cascade deletes, and that the rollback of its root restores. The parent of a
// deletion is the entry of the root.
const FactCascade = "cascade"

// IsCascaded reports whether an audit entry has FactCascade.
func IsCascaded(e *chain.Entry) bool {
	return e.ActorID == op.System && e.Entity == op.EntityObject && canon.Peek(e.Metadata, FactCascade) != nil
}

// HasCascade reports whether an audit entry is about an object whose deletion in that command has started a cascade.
func HasCascade(v state.View, e *chain.Entry) bool {
	return e.Entity == op.EntityObject && inUse(v) && urn.IsValid(e.TargetID, urn.PrefixObject) && cascades.Has(v, cascades.Key(e.TargetID, e.Revision))
}

// LaterRoots returns the newest deletions of an entry's object that have started a cascade after it and before a
// revision, up to a limit. The caller may not learn whether there are any, so the work is exempt from its budget.
func LaterRoots(v state.View, e *chain.Entry, before uint64, limit int) (roots []*chain.Entry) {
	if e.Entity != op.EntityObject || !inUse(v) || !urn.IsValid(e.TargetID, urn.PrefixObject) {
		return nil
	}

	earlier := state.Range{Prefix: cascades.Key(e.TargetID), After: cascades.Key(e.TargetID, before), Reverse: true}
	state.AsExempt(v, func() {
		for c := range cascades.Scan(v, earlier) {
			if c.Revision <= e.Revision || len(roots) == limit {
				return
			}

			roots = append(roots, new(*c).rootEntry(v)) // which changes its receiver
		}
	})

	return roots
}
