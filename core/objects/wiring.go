package objects

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// BeforeSeal, BeforeStore and AfterStore are the checks of changes, by the step of commit at which they run. AfterStore sees
	// the new rows and the audit entry, and may write rows itself. It skips imports and purged objects.
	BeforeSeal, BeforeStore, AfterStore []Check
	// Deleted is called when an object or a file is deleted, except for an import.
	Deleted []func(tx *op.Tx, object urn.ID)
	// Moving is called before a rollback returns a promoted object to its home, or promotes it again. was is the header that it
	// restores. An error refuses the rollback.
	Moving []func(tx *op.Tx, h, was *Header) error
	// Moved is called when an object has got another owner, organization or home, on any path.
	Moved func(tx *op.Tx, before, after *Header)
	// Changed is called when a stored object has got another header on any path, except by an update of only its data. It skips imports.
	Changed func(tx *op.Tx, c *Mutation)
	// MayPropose returns an error unless the caller may make a change of a draft.
	MayPropose func(tx *op.Tx, c *Mutation) error
	// CreatedByPlugin is called for a new object of a plugin, after its output was built.
	CreatedByPlugin func(tx *op.Tx, h *Header) error
	// MayShare returns an error unless the caller may share its objects into a scope. ShareNew then shares a new object like
	// scope.project, and adds the result to the reply o.
	MayShare func(tx *op.Tx, scope urn.ID) error
	ShareNew func(tx *op.Tx, o *Object, scope urn.ID, level string) error
	// CheckDestination returns a fault if the merge of a new object could not share it into a scope.
	CheckDestination func(tx *op.Tx, scope urn.ID, h *Header) *fault.Fault
	// Propose returns an error unless the hooks of all plugins allow a share or a deployment.
	Propose func(tx *op.Tx, p Proposal) (Verdict, error)
	// FileFacts is called on the node that seals the data of a file.
	FileFacts func(v *op.View, parent urn.ID, k *ContentKey, data []byte) (*FileFacts, error)
	// SealingFile is called before Rewrite replaces a plain version of a file.
	SealingFile func(tx *op.Tx, plain *Version, facts *FileFacts)
	// Homes and Selector are the parts of the access decision that need the types of this package.
	Homes    Homes
	Selector Selector
	// HasReadPolicies reports whether any read can be strict, and ListsAreStrict whether the caller's lists of a
	// type are.
	HasReadPolicies func(v state.View) bool
	ListsAreStrict  func(v *op.View, typ string) bool
	// RenamedFields returns the renamed fields of a type.
	RenamedFields func(v state.View, typ string) rename.Fields
	// Inherits reports whether a type has a reference with inherit.
	Inherits func(v state.View, typ string) bool
	// ThroughWarning returns the warning for a list with through, of a type or of all; empty if it needs none.
	ThroughWarning func(v state.View, typ string) string
	// ExamineQuery compares the paths of a list with the contracts. omitted is the reason if it leaves some out.
	ExamineQuery func(v *op.View, in *ListInput, mentions []search.Mention) (_ []op.GuardFinding, omitted string)
	ConnectorWiring
}

// ConnectorWiring contains the callbacks for the objects that connectors send and receive.
type ConnectorWiring struct {
	// Restored is called when a deleted object or file is restored, except for an import.
	Restored func(tx *op.Tx, h *Header)
	// Purged is called when an object or a file is purged, from feature.PartnerRecords.
	Purged func(tx *op.Tx, h *Header)
	// IsRedactedImport reports whether the partner has hidden a part of the newest version of an import.
	IsRedactedImport func(v state.View, h *Header) bool
	// SentBy reports whether the caller has the level write on an object or a file that a connector sends. known has
	// the sending connectors that the caller can see.
	SentBy func(v *op.View, h *Header) (sent bool, known []urn.ID)
	// ImportOf returns the import that a connector has made of an object of its partner, even if it is withdrawn. v must
	// be the newest state.
	ImportOf func(v state.View, connector, origin urn.ID) (urn.ID, bool)
	// OrgOfKey returns the organization whose imports a key seals.
	OrgOfKey func(v state.View, ref string) urn.ID
}
