package tuple

import (
	"errors"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// DeleteInput is the input of Delete.
type DeleteInput struct {
	ID urn.ID `json:"id" op:"path,id=tup" doc:"ID of the tuple"`
}

// Delete ends a relationship. Lists and checks ignore it immediately, and it remains in the
// history. Relationships that follow from a membership end with the membership only.
var Delete = op.NewCommand(Ops, op.Spec[DeleteInput, op.Nothing]{
	Name:    "delete",
	Summary: "Delete a relation tuple.",
	Doc:     "Requires the same rights as creating tuples of the object. The subject can always delete a tuple that it has not accepted.",
	Route:   "DELETE /v1/tuples/{id}",
	Access:  op.Always(op.Anyone("tuple_delete"), isOwnOffer),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.ManagedTuple},
	Example: DeleteInput{ID: exampleID},
	Undo:    op.Reversible("tuple.create"),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in DeleteInput) (op.Nothing, error) {
	none := op.Nothing{}
	if m, ok := tenancy.FindGrant(tx, in.ID); ok && InOrg(tx.View(), m.ScopeID) {
		if err := checkVisible(tx, in.ID, impliedKey(m)); err != nil {
			return none, err
		}
		return none, errManaged()
	}
	r, ok := Find(tx, in.ID)
	if !ok || r.EndedAt != 0 || r.Lapsed(tx, tx.Time()) || !InOrg(tx.View(), r.ObjectID) {
		return none, system.MissingTarget(tx.View(), "tuple_delete", op.Target{Entity: Entity, ID: in.ID})
	}
	if !isOwnOffer(tx.View(), in) {
		if err := callerOf(tx.View()).checkWrite("tuple_delete", r.ObjectID); err != nil {
			return none, deleteError(tx, r, err)
		}
	}
	r.end(tx)
	return none, nil
})

// deleteError returns the error for a caller who cannot delete a relationship. It is
// permission-denied if the caller can see the relationship, and not-found otherwise.
func deleteError(tx *op.Tx, r *Row, err error) error {
	var why *op.AccessDenied
	switch {
	case !errors.As(err, &why):
		return err
	case checkVisible(tx, r.ID, r.Key()) != nil:
		return hidden(tx, r.ID, why)
	case why.Fault.Code == fault.NotFound:
		shown := *why
		shown.Fault, shown.Decision = denied(), op.Decision{Visible: true}
		return &shown
	}
	return err
}

// checkVisible returns a not-found error if the caller cannot see a relationship. A rule that
// denies its deletion does not hide it.
func checkVisible(tx *op.Tx, id urn.ID, k Key) error {
	if err := checkQuery(tx.View(), "list", k.Subject, k.Object); err != nil {
		return hidden(tx, id, err)
	}
	return nil
}

// hidden replaces a permission error with not-found.
func hidden(tx *op.Tx, id urn.ID, err error) error {
	var why *op.AccessDenied
	if !errors.As(err, &why) {
		return err
	}
	if feature.UniformNotFound.Enabled(tx) {
		return system.MissingTarget(tx.View(), "tuple_delete", op.Target{Entity: Entity, ID: id})
	}
	r := *why
	r.Fault, r.Action = op.NotFound(), "tuple_delete"
	return &r
}
