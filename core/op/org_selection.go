package op

import (
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// WithScopeOfNew marks a command that shares the objects that it creates into a scope, which the function returns. That
// scope can select the organization of the operation, which is then authorized and run as with the header Weir-Org.
func WithScopeOfNew[In any](scope func(in In) urn.ID) Option {
	return func(o *Operation) {
		requireType[In](o, o.Input)
		o.scopeOfNew = func(in any) urn.ID {
			typed, _ := in.(In) // Authorize can be called without an input
			return scope(typed)
		}
	}
}

// SharingInto returns the view of a call that creates objects and shares them into a scope, which may be empty.
func (v *View) SharingInto(scope urn.ID) *View {
	org := v.orgSelectedBy(scope)
	if org == "" {
		return v
	}

	inOrg := *v
	inOrg.Trace.OrgID = org

	return &inOrg
}

// orgSelectedBy returns the organization that a scope selects. The key, the header and a workspace take precedence.
func (v *View) orgSelectedBy(scope urn.ID) urn.ID {
	if scope == "" || v.OrgID() != "" || v.Workspace() != "" {
		return ""
	}

	return state.Wired[Wiring](v.Now).OrgOfScope(v.Now, scope, v.Caller.ID, v.Time)
}

// selectOrg restricts the transaction to the organization that an input selects, and reports whether there is one.
func (tx *Tx) selectOrg(o *Operation, in any) bool {
	if o.scopeOfNew == nil {
		return false
	}

	scope := o.scopeOfNew(in)
	if scope == "" { // saves other creates the view
		return false
	}

	org := tx.View().orgSelectedBy(scope)
	if org != "" {
		tx.Trace.OrgID = org
	}

	return org != ""
}
