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

// EffectShare is Proposal.Effect for a share, which changes no header.
const EffectShare = "share"

// Proposal is a change of an object that plugins can refuse.
type Proposal struct {
	Point  string
	Header *Header
	// OrgID is the organization in which the change happens. ScopeID is the scope of a share or a deployment.
	OrgID, ScopeID urn.ID
	// Version is the stored version that is replaced, deleted, shared or deployed; 0 for a new object.
	Version uint64
	// Effect is the name of the effect, for the hook.
	Effect string
	// Reverts is set for a rollback or a restore, for which only the hooks with rollbacks: true run.
	Reverts bool
	// Mutation is the change of a write or a deletion; nil for a share or a deployment.
	Mutation *Mutation
}

// Verdict lists the plugins that have allowed a change, and the plugins that failed and may be skipped.
type Verdict struct{ Allowed, Skipped []urn.ID }

// Add adds the plugins of another verdict.
func (v *Verdict) Add(other Verdict) {
	v.Allowed, v.Skipped = append(v.Allowed, other.Allowed...), append(v.Skipped, other.Skipped...)
}

// Record adds the plugins to the last audit entry.
func (v *Verdict) Record(tx *op.Tx) { v.each(tx.Annotate) }

// RecordLater adds the plugins to the entry that a rollback will record about a target.
func (v *Verdict) RecordLater(tx *op.Tx, target urn.ID) {
	v.each(func(name string, id urn.ID) { tx.AnnotateLater(target, name, id) })
}

func (v *Verdict) each(annotate func(name string, id urn.ID)) {
	for _, id := range v.Allowed {
		annotate("plugin", id)
	}
	for _, id := range v.Skipped {
		annotate("failed_plugin", id)
	}
}

// Propose returns an error unless the hooks of all plugins allow a share or a deployment. Call it after the caller's access was checked.
func Propose(tx *op.Tx, p Proposal) (Verdict, error) { return state.Wired[Wiring](tx).Propose(tx, p) }
