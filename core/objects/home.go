package objects

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ActionPromote is the action of the audit entry with which an object leaves its environment.
const ActionPromote = "promotion"

// byHome lists the objects of an environment by ID, without drafts. Without it a page would cost a seek for each type, and a stranger that offers
// an environment chooses the number of its types.
var byHome = state.IndexOn(key.Declare(key.Space{ID: 0xE206, Layer: "environments", Name: "environment_object"}), func(h *Header) []any {
	if h.HomeID == "" || h.IsDraft() {
		return nil
	}
	return []any{h.HomeID, h.ID}
})

// InHome returns the objects of an environment in the order of a query.
func InHome(v state.View, home urn.ID, g op.ObjectQuery) *state.Rows[Header] {
	if g.Type != "" || g.ByType {
		g.Principal, g.OrgID = home, ""
		return Owned(v, g)[0]
	}
	r := state.Range{Prefix: state.Key(byHome.Space, home), Reverse: g.Reverse}
	if g.After != "" {
		r.After = state.Key(byHome.Space, home, g.After)
	}
	return byHome.Open(v, r)
}

// HomeOf returns the scope of an environment; empty for an empty ID.
func HomeOf(environment urn.ID) urn.ID {
	if environment == "" {
		return ""
	}
	return environment.WithPrefix(urn.PrefixScope)
}

// EnvironmentID returns the environment of the object; empty if it has no home.
func (h *Header) EnvironmentID() urn.ID {
	if h.HomeID == "" {
		return ""
	}
	return h.HomeID.WithPrefix(urn.PrefixEnvironment)
}

// Target returns the object as a target that saves the decision about rules a read.
func (h *Header) Target() op.Target {
	if h.IsFile() { // the rules of its parent apply too
		return op.Object(h.ID)
	}
	return op.Target{Entity: op.EntityObject, ID: h.ID, Type: h.Type, HomeID: h.HomeID}
}

// Homes decides on access to environments.
type Homes interface {
	// OrgOfHome returns the organization of the scope of an environment, or an error unless the caller can create objects in it.
	OrgOfHome(v *op.View, home urn.ID) (urn.ID, error)
	// CheckHome returns an error unless the scope belongs to an environment which the caller can see.
	CheckHome(v *op.View, home urn.ID) error
}

// orgOfNew returns the organization of an object that the caller creates in an environment, which may be empty.
func orgOfNew(tx *op.Tx, environment urn.ID) (urn.ID, error) {
	if environment == "" {
		return tx.OrgOfNew()
	}
	return OrgOfEnvironment(tx.View(), environment)
}

// OrgOfEnvironment is Homes.OrgOfHome for the ID of an environment.
func OrgOfEnvironment(v *op.View, environment urn.ID) (urn.ID, error) {
	return state.Wired[Wiring](v).Homes.OrgOfHome(v, HomeOf(environment))
}

// HasHome reports whether an object is in an environment.
func HasHome(v state.View, id urn.ID) bool {
	h, ok := Find(v, id)
	return ok && h.ID == id && h.HomeID != ""
}

// CheckOutside returns a fault if an object is a file or has a home, so that it can be neither shared nor transferred.
func CheckOutside(v state.View, id urn.ID) *fault.Fault {
	switch h, ok := Find(v, id); {
	case !ok || h.ID != id:
	case h.IsFile():
		return op.IsFile()
	case h.IsDraft():
		return IsDraftError()
	case h.HomeID != "":
		return op.InEnvironment()
	}
	return nil
}

// Promote clears the home of an object and makes the caller its owner. The caller checks the right to it. scope is only recorded.
func (h *Header) Promote(tx *op.Tx, scope urn.ID) error {
	if h.IsFile() {
		return op.IsFile()
	}
	if h.IsDraft() {
		return IsDraftError()
	}
	if err := h.requireShown(tx, ActionPromote, h.HomeID.IsBranch()); err != nil {
		return err
	}
	c := changeOf(h, change.Promotion, change.Enter)
	c.scope = scope
	h.HomeID, h.OwnerID = "", tx.Caller.ID
	return commit(tx, c)
}
