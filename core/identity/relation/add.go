package relation

import (
	"bytes"
	"cmp"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// AddInput describes a relationship between two principals.
type AddInput struct {
	ParentID urn.ID  `json:"parent_id" op:"required,id=principal" doc:"the parent principal"`
	ChildID  urn.ID  `json:"child_id" op:"required,id=principal" doc:"the child principal; you must be able to see it"`
	Label    string  `json:"relationship,omitempty" op:"compared,max=64" doc:"type of the relationship from child to parent; member_of if absent; a child with administers can manage the relationships below the parent"`
	Metadata op.JSON `json:"metadata,omitempty" op:"max=16KiB" doc:"metadata of your application, a JSON object"`
	Offer    bool    `json:"offer,omitempty" op:"schema=2,since=11" doc:"for hosts and cluster administrators: make an offer that the receiver has to accept, as other callers do"`
}

// Add creates a relationship. If it exists, it is returned, with the new metadata if there
// are any. A removed relationship is restored with its id.
var Add = op.NewCommand(Ops, op.Spec[AddInput, Relationship]{
	Name:    "add",
	Schema:  2,
	Summary: "Create a relationship between two principals.",
	Doc: "Only cluster administrators and principals that administer the parent can do this. A principal administers the parent if it " +
		"is related to it by an active relationship administers. With member_of and a parent of kind group or team, the child gets the access " +
		"that the group has as a member of scopes and organizations; a principal can be added to 100 groups. Any other relationship gives no " +
		"access to data. The principals above and below a relationship can see that each other exist. The admins of an organization add its " +
		"accepted members to its teams, which do not count towards the 100 groups.",
	Route:  "POST /v1/relationships",
	Status: 201,
	Access: op.Or(op.May("create", op.Admin, func(in AddInput) op.Target { return op.Principal(in.ParentID) }).OrHolding(op.Administer),
		teamManagers, func(v *op.View, in AddInput) *op.Decision {
			return allowedInOrg(v, "create", identity.OrgOf(v.Now, in.ParentID), op.Principal(in.ParentID))
		}),
	Faults:  []fault.Code{fault.PrincipalInactive, fault.LimitExceeded, fault.PreconditionFailed, fault.OrgNotActive, fault.ScopeFrozen},
	Example: AddInput{ParentID: "team", ChildID: "alice", Label: MemberOf},
	Result:  example,
	Undo:    op.Reversible("relationship.remove"),
	Validate: func(in *AddInput) *fault.Fault {
		in.Label = cmp.Or(in.Label, MemberOf)
		if in.ParentID == in.ChildID {
			return fault.InvalidAs("/child_id", "self", "must differ from parent_id")
		}
		return nil
	},
	Options: []op.Option{op.WithCheck(checkParent)},
}, func(tx *op.Tx, in AddInput) (Relationship, error) {
	if !tx.Caller.Holds(op.Administer) {
		if err := tx.RequireLevel("read", op.Read, op.Principal(in.ChildID)); err != nil {
			return Relationship{}, err
		}
	}
	if f := checkEnds(tx, in.ParentID, in.ChildID); f != nil {
		return Relationship{}, f
	}

	r, ok := relationships.Get(tx, at(in.ParentID, in.Label, in.ChildID))
	var before *Relationship
	if ok {
		before = new(*r)
	} else {
		r = &Relationship{ParentID: in.ParentID, ChildID: in.ChildID, Label: in.Label, CreatedAt: tx.Time(), CreatedBy: tx.Caller.ID, OrgID: identity.OrgOf(tx, in.ParentID)}
	}
	if !ok || len(in.Metadata) > 0 {
		r.Metadata = in.Metadata
	}

	switch offeredBy := consent.OfferedBy(tx, r.ChildID, r.OrgID); {
	case r.HasEnded(tx, tx.Time()):
		if f := r.activate(tx, offeredBy); f != nil {
			return Relationship{}, f
		}
		if !ok {
			r.ID = tx.NewID(urn.PrefixRelation)
		}
		r.change(tx, r.addAction(tx), before)
	case r.OfferedBy != "" && offeredBy == "":
		r.OfferedBy = ""
		if f := r.checkLimits(tx); f != nil {
			return Relationship{}, f
		}
		r.change(tx, "update", before)
	case !bytes.Equal(before.Metadata, r.Metadata):
		r.change(tx, "update", before)
	}
	return r.shown(tx, tx.Time()).withWarnings(tx), nil
})

// checkParent returns an error if a principal can have no children.
func checkParent(tx *op.Tx, id urn.ID) error { return checkEnds(tx, id, id).ErrorOrNil() }
