package tuple

import (
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// CreateInput is the input of Create.
type CreateInput struct {
	KeyInput
	Offer bool `json:"offer,omitempty" op:"schema=2,since=11" doc:"for hosts and cluster administrators: make an offer that the receiver has to accept, as other callers do"`
}

// Create creates a relationship. Errors take precedence in this order: the relation follows
// from memberships, the caller cannot write relationships of the object, and the relationship
// already exists. A relationship that came with an invitation is replaced if the membership is
// suspended or has ended.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Tuple]{
	Name:     "create",
	Schema:   2,
	Summary:  "Create a relation tuple between a subject and an object.",
	Doc:      "Requires the relation owner or admin to the object, ownership of it, or the permission tuples.write or org.host. The relations owner, admin, editor, member, viewer and guest to an organization or scope follow from memberships and cannot be created. If the subject is a group, its members have the tuple too. A tuple to an object or a scope of an organization ends when the subject leaves the organization.",
	Route:    "POST /v1/tuples",
	Status:   201,
	Access:   op.Anyone("tuple_create"),
	Faults:   []fault.Code{fault.ScopeFrozen, fault.OrgNotActive, fault.NotFound, fault.PermissionDenied, fault.ManagedTuple, fault.DuplicateTuple, fault.InvalidFormat, fault.InvalidID, fault.PreconditionFailed, fault.ImportedObject},
	Example:  CreateInput{KeyInput: exampleKey},
	Result:   example,
	Undo:     op.Reversible("tuple.delete"),
	Validate: func(in *CreateInput) *fault.Fault { return in.validate() },
	Options:  []op.Option{op.Changes(placeOfGrant)},
}, func(tx *op.Tx, in CreateInput) (Tuple, error) {
	k := in.key()
	if err := Grantable(tx, k); err != nil {
		return Tuple{}, err
	}
	var offeredBy urn.ID
	if isPrincipal(k.Subject) {
		offeredBy = consent.OfferedBy(tx, k.Subject, orgOf(tx, k.Object))
	}
	r, existed, err := grant(tx, k, tx.Caller.ID, "", offeredBy)
	switch {
	case err != nil:
		return Tuple{}, err
	case existed:
		return Tuple{}, fault.New(fault.DuplicateTuple, "the subject already has this relation to the object").With("tuple_id", string(r.ID))
	}
	return r.ShownAt(tx, tx.Time()), nil
})

func placeOfGrant(_ *op.View, in CreateInput) op.Target {
	t, _ := target(in.key().Object)
	return t
}
