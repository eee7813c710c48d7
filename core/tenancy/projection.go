package tenancy

import (
	"iter"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Projection shares an object with the members of a scope. There is one row per scope and
// object, which is reused.
type Projection struct {
	ID               urn.ID     `cbor:"1,keyasint" json:"id" doc:"ID of the share"`
	ScopeID          urn.ID     `cbor:"2,keyasint" json:"scope_id" doc:"ID of the scope"`
	ObjectID         urn.ID     `cbor:"3,keyasint" json:"object_id" doc:"ID of the object"`
	Level            op.Level   `cbor:"4,keyasint" json:"level" doc:"highest level for members: read, write or admin; a member's role can grant less"`
	Status           string     `cbor:"5,keyasint" json:"status" doc:"active or revoked"`
	ProjectedAt      state.Time `cbor:"6,keyasint" json:"projected_at" doc:"when it was last shared"`
	ProjectedBy      urn.ID     `cbor:"7,keyasint" json:"projected_by" doc:"who last shared it"`
	ProjectedByActor urn.ID     `cbor:"20,keyasint,omitempty" json:"projected_by_actor,omitempty" doc:"the agent or impersonator that acted for projected_by, if any"`
	RevokedAt        state.Time `cbor:"8,keyasint,omitempty" json:"revoked_at,omitzero" doc:"when the share was revoked"`
	RevokedBy        urn.ID     `cbor:"9,keyasint,omitempty" json:"revoked_by,omitempty" doc:"who revoked the share"`
	RevokedByActor   urn.ID     `cbor:"21,keyasint,omitempty" json:"revoked_by_actor,omitempty" doc:"the agent or impersonator that acted for revoked_by, if any"`
	Version          uint64     `cbor:"10,keyasint" json:"version" doc:"incremented with each change"`
	ObjectType       string     `cbor:"11,keyasint" json:"object_type" doc:"type of the object"`
	// Outgoing is set if the scope is the outgoing scope of a connector.
	Outgoing bool `cbor:"12,keyasint,omitempty" json:"-"`
	// Published is set if the scope was public when the share was made.
	Published bool `cbor:"13,keyasint,omitempty" json:"-"`
	Moderated bool `cbor:"14,keyasint,omitempty" json:"moderated,omitempty" doc:"whether it was made by the public right to share; rules that belong to the object then do not restrict the members of the scope"`
	// ConnectorID is set if the object is an import, and is the connector that has received it.
	ConnectorID urn.ID `cbor:"15,keyasint,omitempty" json:"-"`
	// Public is set in replies only.
	Public *Public `cbor:"-" json:"public,omitempty" doc:"the public access of the scope, by which others than its members read the object; absent if it has none"`
	// Warnings are set in the reply of Project only. The pointer keeps projections comparable.
	Warnings *[]string `cbor:"-" json:"warnings,omitempty" doc:"after scope.project: why a connector does not send the object, and the findings"`
	op.Examined
}

// SetFindings replaces the findings, and repeats them in the warnings.
func (p *Projection) SetFindings(all []op.GuardFinding) {
	p.Examined.SetFindings(all)
	for _, f := range all {
		p.Warnings = new(append(optional.Or(p.Warnings, nil), f.Warning()))
	}
}

// TableColumns implements op.Listed.
func (Projection) TableColumns() []string {
	return []string{"object_id", "scope_name!", "level!", "status", "object_type", "projected_by", "projected_at", "id"}
}

// Live reports whether the row is active. It does not check the scope and the object.
func (p *Projection) Live() bool { return p.Status == StatusActive }

// setShared records that the caller shares the object.
func (p *Projection) setShared(tx *op.Tx) {
	p.Status, p.ProjectedAt, p.ProjectedBy, p.ProjectedByActor = StatusActive, tx.Time(), tx.Caller.ID, tx.Delegate()
	p.RevokedAt, p.RevokedBy, p.RevokedByActor = 0, "", ""
}

// setRevoked records that the caller ends the share.
func (p *Projection) setRevoked(tx *op.Tx) {
	p.Status, p.RevokedAt, p.RevokedBy, p.RevokedByActor = StatusRevoked, tx.Time(), tx.Caller.ID, tx.Delegate()
}

var byObject = &state.Index[Projection]{
	Space: key.ProjectionObject,
	Keys: func(p *Projection, add func(key.Key)) {
		add(state.Key(key.ProjectionObject, p.ObjectID, p.ScopeID))
	},
}

// byType lists the active projections by object type.
var byType = &state.Index[Projection]{
	Space: key.ProjectionType,
	Keys: func(p *Projection, add func(key.Key)) {
		if p.Live() {
			add(state.Key(key.ProjectionType, p.ScopeID, p.ObjectType, p.ObjectID))
		}
	},
}

var projections = state.NewTable(state.Spec[Projection]{
	Space:     key.Projection,
	Cacheable: state.AlwaysCacheable[Projection],
	Key:       func(p *Projection) key.Key { return state.Key(key.Projection, p.ScopeID, p.ObjectID) },
	References: func(p *Projection, to func(key.Key)) {
		to(state.Key(key.Scope, p.ScopeID))
		to(state.Key(key.Object, p.ObjectID))
	},
	Indexes: []*state.Index[Projection]{byObject, byProjection, byType, byOutgoing, byPublished, byRouted},
})

// byProjection finds a projection by ID.
var byProjection = &state.Index[Projection]{
	Space: key.ProjectionID,
	Keys: func(p *Projection, add func(key.Key)) {
		add(state.Key(key.ProjectionID, p.ID))
	},
}

// FindProjection returns a projection by ID.
func FindProjection(v state.View, id urn.ID) (*Projection, bool) {
	return state.First(byProjection.Under(v, id))
}

// Projected returns the projection of an object into a scope.
func Projected(v state.View, scope, object urn.ID) (*Projection, bool) {
	return projections.Get(v, state.Key(key.Projection, scope, object))
}

// Shown returns the projections into a scope, ordered by object ID, after a given object.
func Shown(v state.View, scope, after urn.ID) iter.Seq[*Projection] {
	return projections.After(v, after, scope)
}

// Listed returns the projections into a scope that match a query. If the query uses the index
// by type, it contains active projections only.
func Listed(v state.View, scope urn.ID, g op.ObjectQuery) *state.Rows[Projection] {
	r := state.Range{Reverse: g.Reverse}
	if g.Type == "" && !g.ByType {
		r.Prefix = state.Key(key.Projection, scope)
		if g.After != "" {
			r.After = state.Key(key.Projection, scope, g.After)
		}
		return projections.Open(v, r)
	}
	r.Prefix = state.Key(key.ProjectionType, scope)
	if g.Type != "" {
		r.Prefix = state.Key(key.ProjectionType, scope, g.Type)
	}
	if g.After != "" {
		r.After = state.Key(key.ProjectionType, scope, objects.TypeOfLast(v, g), g.After)
	}
	return byType.Open(v, r)
}

// SharedPrefix returns the beginning of the keys of the active projections into a scope. The type and the ID of an object follow.
func SharedPrefix(scope urn.ID) key.Key { return state.Key(key.ProjectionType, scope) }

// SharesAfter returns the same as Shares, after a given scope.
func SharesAfter(v state.View, object, after urn.ID) iter.Seq[*Projection] {
	return byObject.After(v, after, object)
}

// Shares returns the projections of an object, ordered by scope.
func Shares(v state.View, object urn.ID) *state.Rows[Projection] {
	return byObject.Open(v, state.Range{Prefix: state.Key(key.ProjectionObject, object)})
}

// SharedInto returns the scopes of Shares as input for Subject.Reaching, without reading the rows.
func SharedInto(v state.View, object urn.ID) iter.Seq[urn.ID] {
	return func(yield func(urn.ID) bool) {
		rows := Shares(v, object)
		defer rows.Close()
		for rows.Next() {
			if !yield(state.TailID(urn.PrefixScope, rows.Key())) {
				return
			}
		}
	}
}

// AllShares returns the projections into all scopes, ordered by object ID, after a given object.
func AllShares(v state.View, after urn.ID, reverse bool) *state.Rows[Projection] {
	r := state.After(after, key.ProjectionObject)
	r.Reverse = reverse
	if after != "" && !reverse {
		_, r.After = key.Prefix(r.After)
	}
	return byObject.Open(v, r)
}

// ShareAt returns the object at a key of AllShares, and the scope as input for Subject.Reaching.
func ShareAt(k key.Key) (object, scope urn.ID) {
	return state.TailID(urn.PrefixObject, k[:len(k)-16]), state.TailID(urn.PrefixScope, k)
}

// put stores the next version of a projection.
func (p *Projection) put(tx *op.Tx) {
	if p.Outgoing && p.Live() {
		if was, ok := Projected(tx, p.ScopeID, p.ObjectID); ok && !was.Live() {
			state.Wired[Wiring](tx).Reshared(tx, p.ScopeID, p.ObjectID)
		}
	}

	p.Version++
	projections.Put(tx.Tx, p)
	if p.Outgoing && !p.Live() {
		state.Wired[Wiring](tx).Withdrawn(tx, p.ScopeID)
	}
}

// save stores a projection and adds an audit record.
func (p *Projection) save(tx *op.Tx, action string, before *Projection, more ...fault.Member) {
	p.put(tx)
	tx.Record(op.Record{
		Action: action, Entity: EntityProjection, TargetID: p.ID, ScopeID: p.ScopeID, Before: optional.Any(before), After: p,
		Metadata: append([]fault.Member{{Name: "object_id", Value: string(p.ObjectID)}, {Name: "level", Value: p.Level.String()}}, more...),
	})
}

var exampleProjection = Projection{
	ID: "prj_01890a5d0c1e7000a000000000000006", ScopeID: sample.Scope, ObjectID: sample.Object, Level: op.Read,
	Status: StatusActive, ProjectedAt: sample.Time, ProjectedBy: exampleOwner, Version: 1, ObjectType: "note",
}
