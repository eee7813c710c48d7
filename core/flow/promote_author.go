package flow

import (
	"errors"

	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A merge can leave a new object to its creator. Neither principal gains a right by that: CheckReviewer
// previews the promotion with the rights of the caller, and PromoteForAuthor makes it with the rights of the creator.

var authorRefused = fault.Reason("merge-author-refused",
	"the user who proposed the object cannot create it or share it into its scope; merge it without keep_authors")

// CheckReviewer returns an error unless the caller could create an object of an environment, and share it into a scope,
// which may be empty. It changes nothing.
func CheckReviewer(tx *op.Tx, id, scope urn.ID) error {
	state.Charge(tx, promotionWork)
	if err := tx.RequireLevel(objects.ActionPromote, op.Read, op.Object(id)); err != nil {
		return err
	}

	h, _ := objects.Find(tx, id)
	if scope != "" {
		if err := mayShareInto(tx, h, tenancy.ProjectInput{ID: scope, ObjectID: id}); err != nil {
			return err
		}

		if err := tx.View().CheckEffect("projection", op.None, op.Object(id)); err != nil {
			return err
		}

		if err := tenancy.CheckShareHooks(tx, scope, h); err != nil {
			return err
		}
	}

	return tx.AttemptOrPreview(true, func() error { return h.PromoteFor(tx, h.OwnerID) })
}

// PromoteForAuthor is PromoteObject with the creator of the object as its owner. CheckReviewer must have passed. The
// audit entries name the caller.
func PromoteForAuthor(tx *op.Tx, e *environments.Environment, id, scope urn.ID, level string) error {
	state.Charge(tx, promotionWork)
	h, _ := objects.Find(tx, id)
	err := asCreator(tx, h, func() error { return (&PromoteInput{ScopeID: scope, Level: level}).release(tx, e, h) })
	if err != nil {
		return withoutDetails(tx, err)
	}

	objects.NoteHandover(tx, id, e.ScopeID, scope)

	return nil
}

// asCreator calls fn with the creator of an object as the caller, if that principal could create the object now.
func asCreator(tx *op.Tx, h *objects.Header, fn func() error) error {
	author, ok := identity.Find(tx, h.OwnerID)
	if !ok || !identity.IsActive(tx, author.ID) {
		return op.NotFound()
	}

	reviewer := tx.Caller
	defer func() { tx.Caller = reviewer }()
	tx.Caller = op.Caller{ID: author.ID, Kind: author.Kind}

	if h.OrgID != "" && !tx.Authorizer.Belongs(tx, author.ID, h.OrgID, tx.Time()) {
		return op.NotFound()
	}

	if err := tx.CheckRules("create", op.NewObject(h.Type)); err != nil {
		return err
	}

	return fn()
}

// withoutDetails replaces a refusal of the author, which can name rules and objects that the reviewer may not see.
func withoutDetails(tx *op.Tx, err error) error {
	f, ok := fault.Of(err)
	if !ok || tx.Outdated {
		return err
	}

	if _, denied := errors.AsType[*op.AccessDenied](err); denied || f.Code == fault.NotFound {
		return fault.New(fault.PermissionDenied, "%s", authorRefused)
	}

	if f.Code == fault.AlreadyExists || f.Code == fault.PermissionDenied || f.Code == fault.ValidationFailed {
		*f = *fault.New(f.Code, "%s", authorRefused) // a rehearsal recognizes its refusal by the address
	}

	return err
}
