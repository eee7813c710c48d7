package identity

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// KindConnector is the kind of the principals that represent connectors.
const KindConnector = "connector"

var isAgent = fault.Reason("principal-is-agent", "the principal is an agent, so it cannot be changed or given credentials or rights; it uses the rights of its user, and agent.revoke ends it")

// AddConnector creates the suspended principal of a connector. The two have the same UUID.
func AddConnector(tx *op.Tx, id urn.ID, name string) *fault.Fault {
	if _, taken := Find(tx, id); taken {
		return fault.New(fault.AlreadyExists, "a principal has the ID of the new connector; repeat the request")
	}
	return insert(tx, &Principal{
		ID: id, Kind: KindConnector, DisplayName: name, Lifecycle: Suspended, CreatedAt: tx.Time(), CreatedBy: tx.Caller.ID, Version: 1,
		ConnectorID: id.WithPrefix(urn.PrefixConnector),
	})
}

// SetConnector sets the display name of a connector's principal, and makes it active or suspended.
func SetConnector(tx *op.Tx, id urn.ID, name string, active bool) {
	p, ok := Find(tx, id)
	if !ok || !p.IsConnector() {
		return
	}
	before := *p
	p.DisplayName, p.Lifecycle = name, Suspended
	if active {
		p.Lifecycle = Active
	}
	switch {
	case p.Lifecycle != before.Lifecycle:
		p.change(tx, "lifecycle_change", before, fault.Member{Name: "lifecycle", Value: p.Lifecycle})
	case p.DisplayName != before.DisplayName:
		p.change(tx, "update", before)
	}
}

// IsConnector reports whether the principal represents a connector.
func (p *Principal) IsConnector() bool { return p.ConnectorID != "" }

// CheckOrdinary returns a fault if the principal represents a connector or a plugin, or is an agent. The operations on principals do
// not change such a principal, and it gets no credentials and no permissions.
func (p *Principal) CheckOrdinary() *fault.Fault {
	if p.PluginID != "" {
		return fault.New(fault.PreconditionFailed, "%s", isPlugin)
	}
	return p.CheckReceiver()
}

// CheckReceiver returns a fault if nothing can be granted to the principal, because it represents a connector or is an agent.
func (p *Principal) CheckReceiver() *fault.Fault {
	if p.IsAgent() {
		return fault.New(fault.PreconditionFailed, "%s", isAgent)
	}
	if !p.IsConnector() {
		return nil
	}
	return fault.New(fault.PreconditionFailed, "the principal represents a connector, so it cannot be changed or given credentials or rights; manage the connector instead").
		With("connector_id", string(p.ConnectorID))
}

// CheckReceiver is Principal.CheckReceiver for an ID. It returns nil if the principal does not exist.
func CheckReceiver(v state.View, id urn.ID) *fault.Fault {
	if p, ok := Find(v, id); ok {
		return p.CheckReceiver()
	}
	return nil
}
