package objects

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The points at which plugins check a change.
const (
	PointWrite   = "object.write"
	PointDelete  = "object.delete"
	PointProject = "scope.project"
	PointDeploy  = "deployment.create"
)

// Proposal is a change of an object that plugins can refuse.
type Proposal struct {
	Point  string
	Header *Header
	// OrgID is the organization in which the change happens. ScopeID is the scope of a share or a deployment.
	OrgID, ScopeID urn.ID
	// Version is the stored version that is replaced, deleted, shared or deployed; 0 for a new object.
	Version uint64
	// Written is the new content of a write.
	Written *Mutation
}

// Verdict lists the plugins that have allowed a change, and the plugins that failed and may be skipped.
type Verdict struct{ Allowed, Skipped []urn.ID }

// Record adds the plugins to the last audit entry.
func (v Verdict) Record(tx *op.Tx) {
	for _, id := range v.Allowed {
		tx.Annotate("plugin", id)
	}
	for _, id := range v.Skipped {
		tx.Annotate("failed_plugin", id)
	}
}

// Propose returns an error unless the hooks of all plugins allow a share or a deployment. Call it after the caller's access was checked.
func Propose(tx *op.Tx, p Proposal) (Verdict, error) { return state.Wired[Wiring](tx).Propose(tx, p) }
