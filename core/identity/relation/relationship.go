// Package relation stores the relationships between principals, which form a graph of
// labelled edges from child to parent, and answers queries over it. For example, a user is
// a member of a team.
package relation

import (
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on relationships.
var Ops = &op.Set{Noun: "relationship", Group: "Data model", Short: "Connect principals, such as users and teams", Doc: "A relationship connects " +
	"two principals: for example, a user is a member of a team, and a team is a member of a company."}

// EntityRelationship is the entity name of relationships in audit entries.
const EntityRelationship = "principal_relationship"

// Target returns a relationship as the target of an access check. Principals that can see
// both ends can see it, and principals that can manage the parent can manage it.
func Target(id urn.ID) op.Target { return op.Target{Entity: EntityRelationship, ID: id} }

// The labels with a meaning in Weir. Applications can use any others.
const (
	// MemberOf is the default label.
	MemberOf = "member_of"
	// Administers allows the child to manage the relationships below the parent.
	Administers = "administers"
)

// Relationship is an edge from a child to a parent. There is one row for each parent, label
// and child; a relationship that is added again keeps its id. It has effect only while both
// ends are active.
type Relationship struct {
	ID        urn.ID     `cbor:"1,keyasint" json:"id" doc:"ID of the relationship"`
	ParentID  urn.ID     `cbor:"2,keyasint" json:"parent_id" doc:"the parent principal"`
	ChildID   urn.ID     `cbor:"3,keyasint" json:"child_id" doc:"the child principal"`
	Label     string     `cbor:"4,keyasint" json:"relationship" doc:"type of the relationship from child to parent, for example member_of"`
	Lifecycle string     `cbor:"5,keyasint" json:"lifecycle" doc:"active, suspended or archived, taking into account the state of both ends"`
	Metadata  op.JSON    `cbor:"6,keyasint,omitempty" json:"metadata,omitempty" doc:"metadata of your application"`
	CreatedAt state.Time `cbor:"7,keyasint" json:"created_at" doc:"time at which it was first added"`
	CreatedBy urn.ID     `cbor:"8,keyasint" json:"created_by" doc:"the principal that first added it"`
	Version   uint64     `cbor:"9,keyasint" json:"version" doc:"increases with each change"`
	// AddedAt is when it was added again after its removal; 0 if it never was, or before feature
	// level 7.
	AddedAt state.Time `cbor:"10,keyasint,omitempty" json:"-"`
	// Past is the result of Periods once the relationship was removed or added again at feature level 11 or later.
	Past []Period `cbor:"16,keyasint,omitempty" json:"-"`
	// OfferedBy is consent.Grant.OfferedBy.
	OfferedBy urn.ID `cbor:"11,keyasint,omitempty" json:"offered_by,omitempty" doc:"the principal that offered the relationship; absent once the child has accepted it"`
	// Left is set if the child removed the relationship itself.
	Left  bool   `cbor:"12,keyasint,omitempty" json:"-"`
	OrgID urn.ID `cbor:"13,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization that the parent belongs to; the relationship ends when the child leaves it"`
	// Stay is the ID of the child's identity.Stay in OrgID.
	Stay urn.ID `cbor:"14,keyasint,omitempty" json:"-"`
	// Accepted is set in replies only.
	Accepted *bool `cbor:"-" json:"accepted,omitempty" doc:"false for an offer, which gives access and nothing else; absent below feature level 11"`
	// Warnings are set in the reply of Add only.
	Warnings []string `cbor:"-" json:"warnings,omitempty" doc:"reasons why the relationship may not have the expected effect"`
}

// TableColumns implements op.Listed.
func (Relationship) TableColumns() []string {
	return []string{"id", "parent_name!", "relationship", "child_name!", "lifecycle", "accepted?", "created_at"}
}

// The rows are sorted by parent, so the children of a principal are adjacent.
var (
	relationships = state.NewTable(state.Spec[Relationship]{
		Space:     key.Relationship,
		Cacheable: state.AlwaysCacheable[Relationship],
		Key:       func(r *Relationship) key.Key { return at(r.ParentID, r.Label, r.ChildID) },
		References: func(r *Relationship, to func(key.Key)) {
			to(state.Key(key.Principal, string(r.ParentID)))
			to(state.Key(key.Principal, string(r.ChildID)))
		},
		Indexes: []*state.Index[Relationship]{byID, byChild, byOffer, byGiver},
	})
	byID    = state.IndexOn(key.RelationshipID, func(r *Relationship) []any { return []any{r.ID} })
	byChild = state.IndexOn(key.RelationshipChild, func(r *Relationship) []any { return []any{string(r.ChildID), r.Label, string(r.ParentID)} })
)

func at(parent urn.ID, label string, child urn.ID) key.Key {
	return state.Key(key.Relationship, string(parent), label, string(child))
}

// Find returns a relationship by its id.
func Find(v state.View, id urn.ID) (*Relationship, bool) {
	if !urn.IsValid(id, urn.PrefixRelation) {
		return nil, false
	}
	return state.First(byID.Under(v, id))
}

// IsActive reports whether a relationship exists and both of its ends are active.
func IsActive(v state.View, parent urn.ID, label string, child urn.ID) bool {
	r, ok := relationships.Get(v, at(parent, label, child))
	return ok && r.isActive(v)
}

func (r *Relationship) isActive(v state.View) bool {
	return r.effective(v, 0).Lifecycle == identity.Active
}

// effective returns the relationship with its effective lifecycle at a time. The time 0 disregards the expiry
// of the child's stay.
func (r *Relationship) effective(v state.View, at state.Time) Relationship {
	s := *r
	if s.Lifecycle == identity.Active {
		s.Lifecycle, _ = r.inStay(v, at)
	}
	for _, end := range []urn.ID{r.ParentID, r.ChildID} {
		if p, ok := identity.Find(v, end); ok && p.Lifecycle != identity.Active && s.Lifecycle != identity.Archived {
			s.Lifecycle = p.Lifecycle
		}
	}
	return s
}

// shown returns the relationship for a reply.
func (r *Relationship) shown(v state.View, at state.Time) Relationship {
	s := r.effective(v, at)
	s.Accepted = consent.Shown(v, r.accepted(v))
	return s
}

// activate makes a new or ended relationship active, or returns a fault if it is not permitted.
func (r *Relationship) activate(tx *op.Tx, offeredBy urn.ID) *fault.Fault {
	r.Lifecycle, r.OfferedBy, r.Left = identity.Active, offeredBy, false
	if r.Version > 0 && feature.Groups.Enabled(tx) {
		r.AddedAt = tx.Time()
	}
	if f := r.bindToStay(tx); f != nil {
		return f
	}
	return r.checkLimits(tx)
}

// remove ends the relationship and records it.
func (r *Relationship) remove(tx *op.Tx) {
	before := *r
	r.Lifecycle = identity.Archived
	r.Left = r.ChildID == tx.Caller.ID && feature.Offers.Enabled(tx)
	r.change(tx, "revoke", &before)
}

// change stores a relationship and records the change.
func (r *Relationship) change(tx *op.Tx, action string, before *Relationship) {
	r.write(tx)
	tx.Record(op.Record{
		Action: action, Entity: EntityRelationship, TargetID: r.ID, ScopeID: r.OrgID, Before: optional.Any(before), After: r,
		Metadata: []fault.Member{{Name: "parent_id", Value: string(r.ParentID)}, {Name: "child_id", Value: string(r.ChildID)}},
	})
}

func (r *Relationship) write(tx *op.Tx) {
	r.trackPeriods(tx)
	r.Version++
	relationships.Put(tx.Tx, r)
}

// checkEnds returns a fault if one of the principals does not exist, is not active or represents a connector.
func checkEnds(v state.View, parent, child urn.ID) *fault.Fault {
	for i, end := range [...]urn.ID{parent, child} {
		p, ok := identity.Find(v, end)
		if !ok {
			return op.NotFound()
		}
		if f := p.CheckOrdinary(); f != nil && (i == 0 || p.PluginID == "") { // bindToStay checks a plugin as the child
			return f
		}
		if p.Lifecycle != identity.Active {
			return fault.New(fault.PrincipalInactive, "only active principals can be related").With("principal_id", string(end))
		}
	}
	return nil
}

var example = Relationship{
	ID: "rel_01890a5d0c1e7000a000000000000007", ParentID: "team", ChildID: "alice", Label: MemberOf, Lifecycle: identity.Active,
	CreatedAt: sample.Time, CreatedBy: "root", Version: 1,
}
