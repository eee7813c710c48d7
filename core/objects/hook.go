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
	Written *Changed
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

// PluginLayer has the functions of the layer that knows plugins.
type PluginLayer struct {
	// Hooked reports whether a hook covers a point for a type. It is called for every write.
	Hooked func(v state.View, point, typ string, org urn.ID) bool
	// Check returns an error unless all hooks allow a change.
	Check func(tx *op.Tx, p Proposal) (Verdict, error)
	// Created is called for a new object of a plugin.
	Created func(tx *op.Tx, h *Header) error
}

var pluginLayer = PluginLayer{Hooked: func(state.View, string, string, urn.ID) bool { return false }}

// SetPluginLayer must be called only to initialize a package variable.
func SetPluginLayer(l PluginLayer) bool {
	pluginLayer = l
	return true
}

// Propose lets the hooks check a change, after the caller's access was checked. Commands of the cluster itself have no hooks.
func Propose(tx *op.Tx, p Proposal) (Verdict, error) {
	if tx.Caller.ID == op.System || !pluginLayer.Hooked(tx, p.Point, p.Header.Type, p.OrgID) {
		return Verdict{}, nil
	}
	return pluginLayer.Check(tx, p)
}

// Hooks run last, so they see only content that satisfies the contracts.
var _ = OnChange(Check{
	Order:   100,
	Applies: func(v state.View, typ string, org urn.ID) bool { return pluginLayer.Hooked(v, PointWrite, typ, org) },
	Run:     proposeWrite,
})

func proposeWrite(tx *op.Tx, c *Changed) error {
	if !c.Written {
		return nil
	}
	verdict, err := Propose(tx, Proposal{Point: PointWrite, Header: c.Header, OrgID: c.Header.OrgID, Version: max(c.Header.Version, 1) - 1, Written: c})
	verdict.Record(tx)
	return err
}
