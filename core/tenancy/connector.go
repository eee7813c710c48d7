package tenancy

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ConnectorScopes describes the two scopes of a new connector. Its principal and its outgoing scope
// have the same UUID.
type ConnectorScopes struct {
	OrgID, PrincipalID, OutgoingID urn.ID
	Name                           string
}

// maxNameBytes is the limit for the names of scopes.
const maxNameBytes = 128

// CreateConnectorScopes creates the outgoing and the incoming scope of a connector below its
// organization. The caller becomes their owner if it is a member of the organization.
func CreateConnectorScopes(tx *op.Tx, s ConnectorScopes) (incoming urn.ID, f *fault.Fault) {
	org, f := findOpen(tx, s.OrgID)
	if f != nil {
		return "", f
	}
	incoming = tx.NewID(urn.PrefixScope)
	member := Belongs(tx, org, tx.Caller.ID, tx.Time())
	for _, h := range []*Header{
		{ID: s.OutgoingID, Name: withSuffix(s.Name, ": outgoing"), Description: "Objects in this scope are sent to the partner.", IncomingID: incoming},
		{ID: incoming, Name: withSuffix(s.Name, ": incoming"), Description: "Members of this scope read the objects of the partner.", SourceID: s.PrincipalID, Leased: true},
	} {
		h.Kind, h.ParentID, h.Depth, h.OwnerID, h.CreatedAt, h.Version = KindPlain, org.ID, 1, s.PrincipalID, tx.Time(), 1
		if member {
			h.OwnerID = tx.Caller.ID
		}
		if f := h.create(tx); f != nil {
			return "", f
		}
		if member {
			grant(tx, h.ID, tx.Caller.ID, Owner, 0)
		}
	}
	return incoming, nil
}

// withSuffix shortens a name so that it is a valid name of a scope with the suffix.
func withSuffix(name, suffix string) string {
	return strings.ToValidUTF8(name[:min(len(name), maxNameBytes-len(suffix))], "") + suffix
}

// SetConnectorScope makes a scope follow the state of its connector, regardless of the state of the
// scope and of its organization.
func SetConnectorScope(tx *op.Tx, id urn.ID, suspended, archived bool) {
	h, ok := Find(tx, id)
	if !ok || h.Suspended == suspended && h.Archived == archived {
		return
	}
	before := *h
	h.Suspended, h.Archived = suspended, archived
	if archived && !before.Archived {
		h.change(tx, "scope_dissolve", before, endCounts(tx, id)...)
		return
	}
	h.change(tx, "lifecycle_change", before)
}

// IsOutgoing reports whether the scope is the outgoing scope of a connector.
func (h *Header) IsOutgoing() bool { return h.IncomingID != "" }

// IsIncoming reports whether the scope is the incoming scope of a connector.
func (h *Header) IsIncoming() bool { return h.SourceID != "" }

// ConnectorID returns the connector that the scope belongs to; empty for other scopes.
func (h *Header) ConnectorID() urn.ID {
	switch {
	case h.IsOutgoing():
		return h.ID.WithPrefix(urn.PrefixConnector)
	case h.IsIncoming():
		return h.SourceID.WithPrefix(urn.PrefixConnector)
	}
	return ""
}

// OutgoingOf returns the outgoing scope of a connector. id is the connector or its principal.
func OutgoingOf(v state.View, id urn.ID) (*Header, bool) {
	h, ok := Find(v, id.WithPrefix(urn.PrefixScope))
	return h, ok && h.IsOutgoing()
}

// IncomingOf returns the incoming scope of a connector. id is the connector or its principal.
func IncomingOf(v state.View, id urn.ID) (*Header, bool) {
	out, ok := OutgoingOf(v, id)
	if !ok {
		return nil, false
	}
	return Find(v, out.IncomingID)
}

var byIncoming = state.IndexOn(key.ScopeIncoming, func(h *Header) []any { return state.If(h.IsIncoming() && !h.Archived, h.ID) })

// IncomingScopes returns the incoming scopes of all organizations, without archived ones.
func IncomingScopes(v state.View) *state.Rows[Header] {
	return byIncoming.Open(v, state.Range{Prefix: state.Key(key.ScopeIncoming)})
}

// ConnectorsKey is the key of the cached result of HasConnectors.
type ConnectorsKey struct{}

// HasConnectors reports whether the cluster has a connector that has not ended. The result is cached for queries.
func HasConnectors(v state.View) bool {
	return state.Memoize(v, ConnectorsKey{}, func(v state.View) bool {
		rows := IncomingScopes(v)
		defer rows.Close()

		return rows.Next()
	})
}

// checkOrdinary returns an error for a scope that follows the lifecycle of a connector.
func (h *Header) checkOrdinary() *fault.Fault {
	if h.ConnectorID() == "" {
		return nil
	}
	return h.connectorError("the scope belongs to a connector and follows its state; suspend, resume or revoke the connector instead")
}

// connectorError returns the error for something that the scopes of a connector do not allow.
func (h *Header) connectorError(detail string) *fault.Fault {
	return fault.New(fault.PreconditionFailed, "%s", detail).With("connector_id", string(h.ConnectorID()))
}
