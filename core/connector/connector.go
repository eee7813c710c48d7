// Package connector implements connectors, through which an organization exchanges objects with one on another cluster: pairing, the
// agreement, and its suspension and end. Package exchange moves the objects, and package federation talks to the partner.
package connector

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops contains the operations on connectors.
var Ops = &op.Set{
	Noun: "connector", Group: "Data", Short: "Exchange objects with another cluster", InOrgs: true,
	Doc: "A connector exchanges chosen objects with an organization on another cluster, under an agreement that both approve and either can end.",
}

// Entity is the name of connectors in audit entries.
const Entity = "connector"

// The states of a connector. Rejected and Revoked are final.
const (
	Invited   = "invited"
	Pending   = "pending"
	Active    = "active"
	Suspended = "suspended"
	Rejected  = "rejected"
	Revoked   = "revoked"
)

// The roles in the pairing.
const (
	Inviter  = "inviter"
	Acceptor = "acceptor"
)

// The sides of a connector.
const (
	Local  = "local"
	Remote = "remote"
)

// Row is a stored connector. Audit entries commit to its JSON encoding.
type Row struct {
	ID          urn.ID     `cbor:"1,keyasint" json:"id"`
	Link        string     `cbor:"2,keyasint" json:"link"`
	OrgID       urn.ID     `cbor:"3,keyasint" json:"org_id"`
	Name        string     `cbor:"4,keyasint,omitempty" json:"name,omitempty"`
	Role        string     `cbor:"5,keyasint" json:"role"`
	State       string     `cbor:"6,keyasint" json:"state"`
	SuspendedBy Suspension `cbor:"7,keyasint,omitzero" json:"suspended_by,omitzero"`
	Partner     Partner    `cbor:"8,keyasint,omitzero" json:"partner,omitzero"`
	// InForce, Offered and Proposed are digests of agreements: the one with both approvals, the newest that waits for the local
	// approval, and the newest that waits for the approval of the partner. While the connector is invited, Offered is the draft.
	InForce         string     `cbor:"9,keyasint,omitempty" json:"in_force,omitempty"`
	Offered         string     `cbor:"10,keyasint,omitempty" json:"offered,omitempty"`
	Proposed        string     `cbor:"11,keyasint,omitempty" json:"proposed,omitempty"`
	IncomingScopeID urn.ID     `cbor:"12,keyasint" json:"incoming_scope_id"`
	AllowInternal   bool       `cbor:"13,keyasint,omitempty" json:"allow_internal,omitempty"`
	ExpiresAt       state.Time `cbor:"14,keyasint" json:"expires_at"`
	// ResumedAt is the revision at which the last suspension ended.
	ResumedAt  uint64     `cbor:"15,keyasint,omitempty" json:"resumed_at,omitempty"`
	CreatedAt  state.Time `cbor:"16,keyasint" json:"created_at"`
	CreatedBy  urn.ID     `cbor:"17,keyasint" json:"created_by"`
	ApprovedAt state.Time `cbor:"18,keyasint,omitempty" json:"approved_at,omitzero"`
	ApprovedBy urn.ID     `cbor:"19,keyasint,omitempty" json:"approved_by,omitempty"`
	End        End        `cbor:"20,keyasint,omitzero" json:"end,omitzero"`
	// KeyRef names the key that all imports share below feature.PartnerRecords. It is destroyed once each has its own.
	KeyRef string `cbor:"21,keyasint" json:"key_ref"`
	// Incarnation is the incarnation of this cluster at the pairing.
	Incarnation uint64 `cbor:"22,keyasint" json:"incarnation"`
	Lost        Losses `cbor:"23,keyasint,omitzero" json:"lost,omitzero"`
	Version     uint64 `cbor:"24,keyasint" json:"version"`
	// Checks applies the schemas of this side to the partner's objects.
	Checks bool `cbor:"25,keyasint,omitempty" json:"checks,omitempty"`
}

// Suspension contains the reason of each side that has suspended the connector.
type Suspension struct {
	Local  string `cbor:"1,keyasint,omitempty" json:"local,omitempty"`
	Remote string `cbor:"2,keyasint,omitempty" json:"remote,omitempty"`
}

// Partner is the other side of a connector.
type Partner struct {
	Name       string   `cbor:"1,keyasint" json:"name" doc:"the name of the organization, as it gave it"`
	ClusterID  string   `cbor:"2,keyasint" json:"cluster_id,omitempty" doc:"the ID of its cluster"`
	LogKey     string   `cbor:"3,keyasint" json:"log_key,omitempty" doc:"the pinned key of its audit trail"`
	TLSKeys    []string `cbor:"4,keyasint" json:"tls_keys,omitempty" doc:"the pins of its TLS keys"`
	WitnessKey string   `cbor:"5,keyasint,omitempty" json:"witness_key,omitempty" doc:"the key with which it cosigns checkpoints"`
	Endpoints  []string `cbor:"6,keyasint,omitempty" json:"endpoints,omitempty" doc:"its addresses"`
}

// End describes how a connector ended.
type End struct {
	At     state.Time `cbor:"1,keyasint" json:"at"`
	Side   string     `cbor:"2,keyasint" json:"side"`
	Reason string     `cbor:"3,keyasint" json:"reason"`
	Purged Purged     `cbor:"4,keyasint" json:"purged"`
	// Closed connectors have no more contact with the partner.
	Closed bool `cbor:"5,keyasint,omitempty" json:"closed,omitempty"`
}

// Purged reports which sides have destroyed their copies.
type Purged struct {
	Local  bool `cbor:"1,keyasint,omitempty" json:"local" doc:"whether this cluster has destroyed the keys of the imports"`
	Remote bool `cbor:"2,keyasint,omitempty" json:"remote" doc:"whether the partner has confirmed the same in a statement"`
}

// Losses describes the last restore of each side.
type Losses struct {
	Local  *wire.Loss `cbor:"1,keyasint,omitempty" json:"local,omitempty" doc:"what this cluster lost in its last restore"`
	Remote *wire.Loss `cbor:"2,keyasint,omitempty" json:"remote,omitempty" doc:"what the partner lost in its last restore"`
}

var byLink = state.IndexOn(key.ConnectorLink, func(c *Row) []any { return []any{c.Link} })

var byOrg = state.IndexOn(key.ConnectorOrg, func(c *Row) []any { return []any{c.OrgID, c.ID} })

var notClosed = state.IndexOn(key.ConnectorOpen, func(c *Row) []any { return state.If(!c.End.Closed, c.ID) })

var connectors = state.NewTable(state.Spec[Row]{
	Space: key.Connector,
	Parts: func(c *Row) []any { return []any{c.ID} },
	References: func(c *Row, to func(key.Key)) {
		for _, scope := range []urn.ID{c.OrgID, c.OutgoingScopeID(), c.IncomingScopeID} {
			to(state.Key(key.Scope, scope))
		}
		to(state.Key(key.Principal, string(c.PrincipalID())))
	},
	Indexes: []*state.Index[Row]{byLink, byOrg, notClosed},
})

// Find returns a connector.
func Find(v state.View, id urn.ID) (*Row, bool) {
	return connectors.FindByID(v, urn.PrefixConnector, id)
}

// FindLink returns the connector with a link.
func FindLink(v state.View, link string) (*Row, bool) {
	if wire.IsLink(link) {
		return state.First(byLink.Under(v, link))
	}
	return nil, false
}

// All returns the connectors after the given one, ordered by ID.
func All(v state.View, after urn.ID) iter.Seq[*Row] {
	return connectors.After(v, after)
}

// Open returns the connectors that are not closed.
func Open(v state.View) []*Row {
	open := slices.Collect(notClosed.Under(v))
	state.Charge(v, len(open)*state.RecordWork)
	return open
}

// includingOrg returns connectors that include the open ones of an organization. It reads the connectors of other organizations
// only if this one has more than can be open.
func includingOrg(v state.View, org urn.ID) []*Row {
	own := state.Take(byOrg.Under(v, org), maxOpen+1)
	state.Charge(v, len(own)*state.RecordWork)
	if len(own) > maxOpen {
		return Open(v)
	}
	return own
}

// OfOutgoing returns the ID that the connector of an outgoing scope has.
func OfOutgoing(scope urn.ID) urn.ID { return scope.WithPrefix(urn.PrefixConnector) }

// PrincipalID returns the principal that reads the outgoing objects and owns the imports.
func (c *Row) PrincipalID() urn.ID { return c.ID.WithPrefix(urn.PrefixService) }

// OutgoingScopeID returns the scope whose objects are sent.
func (c *Row) OutgoingScopeID() urn.ID { return c.ID.WithPrefix(urn.PrefixScope) }

// Ended reports whether the state is final.
func (c *Row) Ended() bool { return c.State == Rejected || c.State == Revoked }

// Paired reports whether the partner is known.
func (c *Row) Paired() bool { return c.Partner.LogKey != "" }

// nextState returns the state that follows from the other fields.
func (c *Row) nextState() string {
	switch {
	case c.Ended():
		return c.State
	case !c.Paired():
		return Invited
	case c.InForce == "":
		return Pending
	case c.SuspendedBy != Suspension{}:
		return Suspended
	}
	return Active
}

// save stores a change with its audit entry, and brings the scopes and the principal in line with the state.
func (c *Row) save(tx *op.Tx, action string, facts ...fault.Member) {
	before, existed := Find(tx, c.ID)
	c.State = c.nextState()
	if existed && before.State != Active && c.State == Active {
		updateFlow(tx, c.ID, func(f *Flow) { f.ActiveAt = tx.Time() })
		if before.State == Suspended {
			c.ResumedAt = tx.Revision()
		}
	}
	c.Version++
	connectors.Put(tx.Tx, c)
	r := op.Record{Action: action, Entity: Entity, TargetID: c.ID, ScopeID: c.OrgID, After: *c}
	r.Metadata = append([]fault.Member{{Name: "link", Value: c.Link}, {Name: "state", Value: c.State}}, facts...)
	if existed {
		r.Before = *before
	}
	tx.Record(r)
	deadline.Set(tx, deadlineKind, string(c.ID), c.due())
	if c.Paired() {
		identity.SetConnector(tx, c.PrincipalID(), c.Partner.Name, c.State == Active)
	}
	for _, scope := range []urn.ID{c.OutgoingScopeID(), c.IncomingScopeID} {
		tenancy.SetConnectorScope(tx, scope, c.State == Suspended, c.Ended())
	}
}

// CheckActive returns the fault for a partner that sends data to a connector which is not active.
func (c *Row) CheckActive() *fault.Fault {
	if c.State == Active {
		return nil
	}
	return fault.New(fault.NotActive, "the connector is %s", c.State).With("state", c.State)
}

// inactive returns the fault for an operation that the state does not allow.
func (c *Row) inactive(remedy string) *fault.Fault {
	if c.Ended() {
		remedy = "that is final, so pair again"
	}
	return fault.New(fault.ConnectorInactive, "the connector is %s; %s", c.State, remedy).With("state", c.State)
}

var _ = op.NewRowEntity(Ops, op.RowEntity[Row]{
	Name: Entity, Since: feature.Connectors, Prefixes: []string{urn.PrefixConnector}, Find: Find,
	State: func(_ state.View, c *Row) op.EntityState {
		return op.EntityState{ScopeID: c.OrgID, OrgID: c.OrgID, Version: c.Version, Ended: c.Ended(), State: c, Content: c.Version}
	},
	RowRights: func(_ state.View, c *Row) (see, revert []op.Right) {
		manage := op.Right{Target: op.Scope(c.OrgID), Level: op.Admin}
		return []op.Right{manage, {Permission: op.Administer}}, []op.Right{manage}
	},
	Revert: func(*op.Tx, *Row, *Row) error {
		return fault.New(fault.PreconditionFailed, "a connector cannot be rolled back, because the partner has its statements; suspend or revoke it instead")
	},
})

// Entries after the position of an active connector are still needed, and so are statements that a partner has not handled.
var _ = op.NewConsumer(Ops, func(v state.View) (lowest uint64, reading bool) {
	lowest = audit.Size(v)
	for _, c := range Open(v) {
		f := FlowOf(v, c.ID)
		if c.State == Active {
			lowest, reading = min(lowest, f.Out.Position), true
		}
		if waiting := Undelivered(v, f); len(waiting) > 0 && c.Paired() {
			lowest, reading = min(lowest, waiting[0]-1), true
		}
	}
	return lowest, reading
})
