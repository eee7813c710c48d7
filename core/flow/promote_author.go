package flow

import (
	"errors"

	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/fault"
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
	if err := checkReviewerShare(tx, h, scope); err != nil {
		return err
	}

	return tx.AttemptOrPreview(true, func() error { return h.PromoteFor(tx, h.OwnerID) })
}

// checkReviewerShare returns an error unless the caller could share an object of its own like h into a scope, which may
// be empty.
func checkReviewerShare(tx *op.Tx, h *objects.Header, scope urn.ID) error {
	if scope == "" {
		return nil
	}

	if err := mayShareInto(tx, h, tenancy.ProjectInput{ID: scope, ObjectID: h.ID}); err != nil {
		return err
	}

	if err := tx.View().CheckEffect("projection", op.None, op.Object(h.ID)); err != nil {
		return err
	}

	return tenancy.CheckShareHooks(tx, scope, h)
}

// PromoteForAuthor is PromoteObject with the creator of the object as its owner. CheckReviewer must have passed. The
// audit entries name the caller.
func PromoteForAuthor(tx *op.Tx, e *environments.Environment, id, scope urn.ID, level string) error {
	state.Charge(tx, promotionWork)
	h, _ := objects.Find(tx, id)
	err := h.AsAuthor(tx, func() error { return (&PromoteInput{ScopeID: scope, Level: level}).release(tx, e, h) })
	if err != nil {
		return withoutDetails(tx, err)
	}

	objects.NoteHandover(tx, id, e.ScopeID, scope)

	return nil
}

var needsReview = fault.Reason("merge-redo-public",
	"the object's scope is public, and an undo does not publish the object of another user; repeat the merge")

// repeatForAuthor checks a rollback that repeats an undone merge with keep_authors, with the rights of both principals.
// The rollback then moves the object, and restores its share.
func repeatForAuthor(tx *op.Tx, merged *objects.Handover, id urn.ID) error {
	state.Charge(tx, 2*promotionWork)
	h, _ := objects.Find(tx, id)
	if err := checkReviewerShare(tx, h, merged.ScopeID); err != nil {
		return err
	}

	if tenancy.PublicOf(tx, merged.ScopeID) != nil {
		return fault.New(fault.PreconditionFailed, "%s", needsReview)
	}

	asAuthor := func() error {
		if err := h.PromoteAgain(tx); err != nil || merged.ScopeID == "" {
			return err
		}

		return mayShareInto(tx, h, tenancy.ProjectInput{ID: merged.ScopeID, ObjectID: id})
	}
	if err := tx.AttemptOrPreview(true, func() error { return h.AsAuthor(tx, asAuthor) }); err != nil {
		return withoutDetails(tx, err)
	}

	objects.NoteHandover(tx, id, merged.HomeID, merged.ScopeID)

	return nil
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
