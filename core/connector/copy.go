package connector

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// ReasonCopied ends the connectors of the original in a copy of a cluster. No statement contains it.
const ReasonCopied = "copied"

// detachBatch is the number of connectors that one call of Detach closes.
const detachBatch = 20

// ForgetEndpoints makes a copy of a cluster forget the endpoints of its original, so that it never calls them.
func ForgetEndpoints(tx *op.Tx, _ audit.BeginCopyInput) error {
	if own, ok := owns.Find(tx); ok {
		own.Nodes, own.Oldest = nil, own.Newest
		owns.Put(tx.Tx, own)
	}
	return nil
}

// Detached is the result of Detach.
type Detached struct {
	More bool `json:"more" doc:"whether connectors are left for another call"`
}

// Detach closes connectors of the original without a statement, before a copy has its first node. It destroys their imports,
// since withdrawals of the partner never reach the copy.
var Detach = op.NewCommand(Ops, op.Spec[op.Nothing, Detached]{
	Name:    "detach",
	Since:   feature.Connectors,
	Summary: "Close the connectors of the original in a copy of a cluster, without informing the partners.",
	Access:  op.Internal("revoke"),
	Undo:    op.Final(fault.Reason("connector-copied", "the connector belongs to the original cluster; pair again")),
}, func(tx *op.Tx, _ op.Nothing) (Detached, error) {
	if system.CopyID(tx) == "" {
		return Detached{}, nil
	}
	batch := state.Take(notClosed.Under(tx), detachBatch)
	for _, c := range batch {
		// No statement follows, so this need not wait for the removal of the bytes.
		if !c.End.Purged.Local && c.destroyImports(tx) == tx.Time() {
			return Detached{More: true}, nil
		}

		action := "update"
		switch {
		case c.Ended():
		case c.InForce == "":
			action = "reject"
			c.end(tx, Rejected, Local, ReasonCopied)
		default:
			action = "revoke"
			c.end(tx, Revoked, Local, ReasonCopied)
		}

		if !c.End.Purged.Local {
			objects.DestroyContentKey(tx, c.KeyRef)
		}

		c.End.Purged.Local, c.End.Closed = true, true
		c.save(tx, action, fault.Member{Name: "reason", Value: ReasonCopied})
	}
	return Detached{More: len(batch) == detachBatch}, nil
})

var _ = op.Declare(Ops, system.Inheritable{
	Kind: Entity, Prefix: urn.PrefixConnector, Remedy: "it has ended; pair with another partner: weir connector invite",
	Scan: func(v state.View, after urn.ID, add func(urn.ID, bool) bool) {
		All(v, after)(func(c *Row) bool { return add(c.ID, c.End.Reason == ReasonCopied) })
	},
})
