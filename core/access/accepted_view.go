package access

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// OnlyAccepted returns a view in which the caller has only the access for which Accepted is true. Code that makes several
// decisions, such as that about an event, then needs no second version.
func OnlyAccepted(v *op.View) *op.View {
	all, _ := v.Authorizer.(Authorizer)
	only := *v
	only.Authorizer = acceptedOnly{all, v}
	return &only
}

// acceptedOnly is the authorizer of OnlyAccepted.
type acceptedOnly struct {
	Authorizer
	view *op.View
}

// Decide implements op.Authorizer.
func (a acceptedOnly) Decide(v state.View, r op.Request) op.Decision {
	r.Brief = false
	if d := a.Authorizer.Decide(v, r); r.Principal != a.view.Caller.ID || a.allows(&d, &r) {
		return d
	}
	return op.Decision{}
}

func (a acceptedOnly) allows(d *op.Decision, r *op.Request) bool {
	return d.Allowed && slices.ContainsFunc(d.Reasons, func(way op.Reason) bool {
		return way.Level >= max(r.Need, op.Read) && acceptedReason(a.view, &way, r.Target.ID)
	})
}
