package flow

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/share"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// promotion is the newest promotion of an object.
type promotion struct {
	ObjectID urn.ID `cbor:"1,keyasint"`
	By       urn.ID `cbor:"2,keyasint"`
	ScopeID  urn.ID `cbor:"3,keyasint,omitempty"`
	// Version and FilesVersion describe an object as it has left a branch, from feature.ReviewedMerges.
	Version      uint64 `cbor:"4,keyasint,omitempty"`
	FilesVersion uint64 `cbor:"5,keyasint,omitempty"`
}

// put stores the promotion of an object from a home.
func (p *promotion) put(tx *op.Tx, h *objects.Header, home urn.ID) {
	if home.IsBranch() && feature.ReviewedMerges.Enabled(tx) {
		p.Version = h.Version
		p.FilesVersion = h.FilesVersion
	}

	promotions.Put(tx.Tx, p)
}

// noteLiveChanges makes the caller an author of an object that it returns to a branch with later changes. Otherwise a
// merge with keep_authors would attribute them to the creator.
func (p *promotion) noteLiveChanges(tx *op.Tx, h *objects.Header, home urn.ID) {
	isChanged := h.Version != p.Version || h.FilesVersion != p.FilesVersion
	if isChanged && home.IsBranch() && feature.ReviewedMerges.Enabled(tx) {
		objects.NoteAuthor(tx, h)
	}
}

var promotions = state.TableOn(key.Declare(key.Space{ID: 0xE208, Layer: "flow", Name: "promotion"}), func(p *promotion) []any { return []any{p.ObjectID} })

var (
	homeDiscarded = fault.Reason("promotion-environment-discarded", "the environment of the object is discarded; roll that back first")
	otherOwner    = fault.Reason("promotion-by-other", "the object would leave its environment with another owner than you; use environment.promote")
	usedOutside   = fault.Reason("promotion-object-in-use", "the object has another owner, organization, share, relation tuple, link or rule since its promotion; roll these back first")
)

// RevertMove follows a rollback that returns a promoted object to its environment, or promotes it again.
func RevertMove(tx *op.Tx, h, was *objects.Header) error {
	if was.HomeID == "" {
		return promoteAgain(tx, h, was)
	}
	return demote(tx, h, was.HomeID)
}

// promoteAgain checks a rollback that takes an object out of its environment.
// Like a promotion, it makes only the caller the owner, unless it repeats the caller's merge with keep_authors.
func promoteAgain(tx *op.Tx, h, was *objects.Header) error {
	merged := objects.UndoneHandover(tx, h)
	forAuthor := merged != nil && merged.OwnerID == was.OwnerID
	if was.OwnerID != tx.Caller.ID && !forAuthor {
		return fault.New(fault.PreconditionFailed, "%s", otherOwner)
	}
	if err := tx.RequireLevel(objects.ActionPromote, op.Admin, op.Scope(h.HomeID)); err != nil {
		return err
	}
	if err := op.Require(Promote.Operation, tx.View(), PromoteInput{}); err != nil {
		return err
	}

	if forAuthor {
		if err := repeatForAuthor(tx, merged, h.ID); err != nil {
			return err
		}
	}

	p, _ := promotions.Find(tx, h.ID)
	p.By = was.OwnerID
	p.put(tx, h, h.HomeID)
	return tx.CheckRules(objects.ActionPromote, op.Object(h.ID))
}

// demote ends the share of a promotion, unless the object has been given to others since.
func demote(tx *op.Tx, h *objects.Header, home urn.ID) error {
	p, _ := promotions.Find(tx, h.ID)
	scope, _ := tenancy.Find(tx, home)
	if scope.Archived {
		return fault.New(fault.RollbackConflict, "%s", homeDiscarded)
	}

	_, related := state.First(tuple.Granting(tx, h.ID, ""))
	shared := state.Any(tenancy.Shares(tx, h.ID).Each, func(s *tenancy.Projection) bool {
		state.Charge(tx, state.RecordWork)
		return s.Live() && s.ScopeID != p.ScopeID
	})
	ruled := slices.ContainsFunc(rules.BoundRules(tx, rules.TargetObject, string(h.ID)), func(r rules.Rule) bool { return r.ObjectID != nil }) // only an owner can end it
	if h.OwnerID != p.By || ruled || h.OrgID != scope.ParentID || shared || related || share.Any(tx, h.ID, tx.Time()) {
		return fault.New(fault.RollbackConflict, "%s", usedOutside)
	}

	if objects.ReversibleHandover(tx.View(), h.ID) == nil {
		if err := tx.RequireLevel("rollback", op.Own, op.Object(h.ID)); err != nil {
			return err
		}
	}
	if err := tx.RequireLevel("rollback", op.Admin, op.Scope(home)); err != nil {
		return err
	}

	p.noteLiveChanges(tx, h, home)
	objects.EndHandover(tx, h.ID)
	tenancy.UnprojectAll(tx, h.ID, "", 1)
	return nil
}
