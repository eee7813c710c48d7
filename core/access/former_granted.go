package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A write ends a grant as a withdrawal ends a share, so the former reader keeps the events from before it. Inherited
// access leaves nothing behind: it counts only while the caller reads the target, or both objects are deleted.

// withoutEndedGrants removes the reasons of an earlier state whose grant has been removed or changed since.
func withoutEndedGrants(now, past state.View, h *objects.Header, why []op.Reason) []op.Reason {
	return slices.DeleteFunc(why, func(way op.Reason) bool {
		return way.Grant != "" && way.ThroughID == "" && !grants.Lasts(now, past, h.Granting(now).Type, way.Grant)
	})
}

// stillReceives reports whether the caller would have a grant to principals, if the data still named its receiver.
func stillReceives(v *op.View, way *op.Reason, subject *tenancy.Subject, h *objects.Header) bool {
	receiver := cmp.Or(way.GroupID, subject.ID)
	group, ok := groupOf(v.Now, subject, receiver)

	return ok && groupCut(v.Now, &group, h.OrgID, v.Time) == "" &&
		!grants.IsSuspended(v.Now, cmp.Or(h.ParentID, h.ID), way.Grant, receiver)
}

// stillInherited returns the current ways through the target from which some earlier reasons were inherited.
func stillInherited(v *op.View, r op.Request, h *objects.Header, earlier []op.Reason) []op.Reason {
	at := slices.IndexFunc(earlier, func(way op.Reason) bool { return way.ThroughID != "" })
	if at < 0 {
		return nil
	}

	target, ok := currentTarget(v.Now, h, earlier[at].ThroughID)
	if !ok || (target.Lifecycle != objects.Active && h.Lifecycle == objects.Active) {
		return nil
	}

	r.AsActive = target.ID
	r.Time = v.Time
	r.Past = false

	return waysThrough(v.Now, r, target.ID)
}

// currentTarget returns an object that the reference with inherit of another one could name now. It may be deleted.
func currentTarget(v state.View, h *objects.Header, id urn.ID) (*objects.Header, bool) {
	d, declared := grants.Inherited(v, h.Granting(v).Type)
	target, ok := objects.Find(v, id)

	return target, declared && ok && d.Fits(target, h.OrgID)
}

// ReadsThrough reports whether the caller would read an object by a target now, if the object were active and had that
// target. Public access counts if the view asks for it.
func ReadsThrough(v *op.View, object, target urn.ID) bool {
	p, known := findPrincipal(v.Now, v.Caller.ID)
	h, found := objects.Find(v.Now, object)
	if !known || !found || p.IsConnector() {
		return false
	}

	t, ok := currentTarget(v.Now, h, target)
	if !ok || t.Lifecycle != objects.Active || !v.Decide("read", op.Read, op.Object(target)).Allowed {
		return false
	}

	r := op.Request{
		Principal: p.ID, Agent: v.Caller.AgentOf(p.ID), Action: "read", Target: op.Object(object), Need: op.Read,
		Time: v.Time, Environment: v.Environment(), Blocks: !v.IgnoresBlocks, PublicIn: v.PublicIn,
	}
	j := newEvaluator(v.Now, p, r.Agent, r.Time, r.Environment)
	ways := append(waysThrough(v.Now, r, target), j.publicThrough(r, t, []string{h.Granting(v.Now).Type, h.Type})...)

	return j.decide(&r, ways).Allowed
}
