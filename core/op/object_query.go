package op

import (
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ObjectQuery selects objects that a principal can see. The zero value of the optional fields
// selects all of them, ordered by id, which is the order of creation.
type ObjectQuery struct {
	Principal urn.ID
	// Agent is Request.Agent.
	Agent urn.ID
	// Blocks is Request.Blocks.
	Blocks bool
	// Omitted, unless nil, makes the query omit the objects that only offers give access to. It is set to true if there is one.
	Omitted *bool
	// PublicIn is Request.PublicIn. It counts only for a query about one scope or the files of one object.
	PublicIn urn.ID
	// Time decides which grants have expired.
	Time state.Time
	// Past is Request.Past.
	Past bool
	// Environment is the environment that the caller declares; empty if none.
	Environment urn.ID
	// OrgID selects the objects of one organization; see View.OrgID.
	OrgID urn.ID
	// Type selects the objects of one type, Owned those that the principal owns.
	Type  string
	Owned bool
	// HomeID selects the objects that are readable by a role in the scope of this environment.
	HomeID urn.ID
	Homed  Homed
	// Drafts includes the open drafts of HomeID, under their own IDs.
	Drafts bool
	// BranchID is the scope of the branch that the call is in. Its new objects count too, unless the query names a scope or an environment.
	BranchID urn.ID
	// Through adds the objects that inherit access from these, unless it is nil. With OnlyThrough, the query selects
	// no others. Both count only for objects.Selector.
	Through     *[]urn.ID
	OnlyThrough bool
	// ByType orders by type, then by id. Reverse reverses the order.
	ByType, Reverse bool
	// After is the last object of the previous page; empty for the first page.
	After urn.ID
	// Unlimited lifts the limit of work for one page, so that only the deadline of the call ends the iterator early.
	Unlimited bool
	// FirstOnly ends the page after the first object that the iterator reads, even if the principal cannot see it.
	FirstOnly bool
}

// Homed selects objects by whether they were created in an environment and are still there.
type Homed uint8

// The values of Homed.
const (
	OmitHomed Homed = iota
	IncludeHomed
	OnlyHomed
)

// ObjectIterator iterates over the results of an ObjectQuery and must be closed. Next also returns
// false when the limit of work for one page is reached; More is then true, and a new query can
// continue after Last.
type ObjectIterator interface {
	Next() bool
	ID() urn.ID
	Level() Level
	More() bool
	Last() urn.ID
	Close()
}
