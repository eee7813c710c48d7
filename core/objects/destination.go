package objects

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Destination has the scope that a new object of a branch has named, and the merge that has left it to its author.
type Destination struct {
	ObjectID urn.ID `cbor:"1,keyasint"`
	// ScopeID and Level are the members of the call that has created the object. ByAgent is set if an agent made it.
	ScopeID urn.ID `cbor:"2,keyasint,omitempty"`
	Level   string `cbor:"3,keyasint,omitempty"`
	ByAgent bool   `cbor:"4,keyasint,omitempty"`
	// Handover is nil unless the object has left the branch with keep_authors.
	Handover *Handover `cbor:"5,keyasint,omitempty"`
}

// Handover is the state in which a reviewer has merged a new object for its author.
type Handover struct {
	ReviewerID   urn.ID `cbor:"1,keyasint"`
	OwnerID      urn.ID `cbor:"2,keyasint"`
	HomeID       urn.ID `cbor:"3,keyasint"`
	ScopeID      urn.ID `cbor:"4,keyasint,omitempty"`
	Version      uint64 `cbor:"5,keyasint"`
	FilesVersion uint64 `cbor:"6,keyasint,omitempty"`
	// Undone reports that the object has returned to its branch.
	Undone bool `cbor:"7,keyasint,omitempty"`
}

// isBy reports whether a caller is the reviewer, and does not act through an agent or an impersonation.
func (was *Handover) isBy(c *op.Caller) bool {
	return was != nil && was.ReviewerID == c.ID && c.Actor() == c.ID
}

// describes reports whether an object still has the merged owner and content.
func (was *Handover) describes(h *Header) bool {
	return h.OwnerID == was.OwnerID && h.Version == was.Version && h.FilesVersion == was.FilesVersion
}

var destinations = state.TableOn(
	key.Declare(key.Space{ID: 0xE20F, Layer: "environments", Name: "branch_destination", Volatile: true}),
	func(d *Destination) []any { return []any{d.ObjectID} })

// DestinationOf returns the destination of an object, which is empty if it has none.
func DestinationOf(v state.View, id urn.ID) *Destination {
	state.Charge(v, state.RecordWork)

	return destinations.FindOr(v, &Destination{ObjectID: id})
}

// PromoteFor is Promote with another owner than the caller. It lets a preview check the caller's right to the content.
func (h *Header) PromoteFor(tx *op.Tx, owner urn.ID) error {
	c := changeOf(h, change.Promotion, change.Enter)
	h.HomeID = ""
	h.OwnerID = owner

	return commit(tx, c)
}

// NoteHandover records that the caller has merged an object from a branch for its owner, and shared it into a scope.
func NoteHandover(tx *op.Tx, id, home, scope urn.ID) {
	h, _ := Find(tx, id)
	d := DestinationOf(tx, id)
	d.Handover = &Handover{
		ReviewerID: tx.Caller.ID, OwnerID: h.OwnerID, HomeID: home, ScopeID: scope,
		Version: h.Version, FilesVersion: h.FilesVersion,
	}
	destinations.Put(tx.Tx, d)
}

// EndHandover follows the return of an object to its branch.
func EndHandover(tx *op.Tx, id urn.ID) {
	if d, ok := destinations.Find(tx, id); ok && d.Handover != nil {
		state.Charge(tx, state.RecordWork)
		d.Handover.Undone = true
		destinations.Put(tx.Tx, d)
	}
}

// ReversibleHandover returns the merge by which the caller has left an object to its author; nil if there is none, if
// the object has changed since, or if the caller has lost its access to both the object and the branch.
func ReversibleHandover(v *op.View, id urn.ID) *Handover {
	d, ok := destinations.Find(v.Now, id)
	if !ok || !d.Handover.isBy(&v.Caller) || d.Handover.Undone {
		return nil
	}

	state.Charge(v.Now, 2*state.RecordWork)
	was := d.Handover
	h, _ := Find(v.Now, id)
	if h.HomeID != "" || !was.describes(h) {
		return nil
	}

	if v.Decide("rollback", op.Admin, op.Scope(was.HomeID)).Allowed {
		return was
	}

	if v.Decide("rollback", op.Read, op.Object(id)).Allowed {
		return was
	}

	return nil
}

// UndoneHandover returns the undone merge by which the caller had left an object of a branch to its author; nil if
// there is none, or if the object has changed since.
func UndoneHandover(tx *op.Tx, h *Header) *Handover {
	d, ok := destinations.Find(tx, h.ID)
	if !ok || !d.Handover.isBy(&tx.Caller) || !d.Handover.Undone || !d.Handover.describes(h) {
		return nil
	}

	return d.Handover
}

// HasHandedOver reports whether the caller has merged an object into a scope for the principal that owns it now.
func HasHandedOver(tx *op.Tx, h *Header, scope urn.ID) bool {
	d, ok := destinations.Find(tx, h.ID)
	if !ok || !d.Handover.isBy(&tx.Caller) || d.Handover.Undone {
		return false
	}

	return d.Handover.OwnerID == h.OwnerID && d.Handover.ScopeID == scope
}

// PromoteAgain clears the home of an object as a rollback does, for a preview with the rights of its author.
func (h *Header) PromoteAgain(tx *op.Tx) error {
	c := changeOf(h, change.Rollback, change.Enter)
	h.HomeID = ""

	return commit(tx, c)
}

// AsAuthor calls fn with the owner of an object as the caller, if that principal could create the object now.
func (h *Header) AsAuthor(tx *op.Tx, fn func() error) error {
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

// ProposeShare stores the scope that a new object of a branch gets at its merge. Wiring.MayShare must have passed.
func ProposeShare(tx *op.Tx, id, scope urn.ID, level string) error {
	h, _ := Find(tx, id)
	if f := state.Wired[Wiring](tx).CheckDestination(tx, scope, h); f != nil {
		return f.At(fault.Item{Pointer: "/scope_id", Code: string(f.Code), Detail: f.Detail})
	}

	state.Charge(tx, 2*state.RecordWork)
	destinations.Insert(tx.Tx, &Destination{ObjectID: id, ScopeID: scope, Level: level, ByAgent: tx.Caller.Agent != nil})

	return nil
}

// returnsToBranch reports whether a change in a branch undoes a merge. That alone does not make its caller an author.
func (c *Mutation) returnsToBranch(tx *op.Tx) bool {
	return c.rollsBack() && c.Before.HomeID == "" && feature.ReviewedMerges.Enabled(tx)
}
