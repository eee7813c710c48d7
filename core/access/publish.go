package access

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// withPublicShare returns a decision about sharing into a scope with the right that all users can have to it. d is the decision
// without that right. The right counts for no other action, so it reveals nothing else of the scope.
func (j *evaluator) withPublicShare(r *op.Request, d op.Decision) op.Decision {
	if d.Allowed || r.Action != "projection" || r.Target.Entity != op.EntityScope || r.Need != op.Write || isAudience(j.principal.ID) {
		return d
	}
	h, ok := tenancy.Find(j.view, r.Target.ID)
	if !ok || !h.AcceptsSharesOf(j.view, j.principal) {
		return d
	}
	way := op.Reason{Via: op.ViaPublic, ScopeID: h.ID, Audience: h.Sharers.Words(), Role: string(tenancy.Viewer), Level: op.Write}
	return j.decide(r, append(j.reasons(*r), way))
}

// changesPublished reports whether a request of an agent would change an object that is shared into a public scope. The write path
// checks that again (tenancy.CheckAgentChange); the decision refuses an upload before its bytes, and lets access.check agree.
func changesPublished(v state.View, r *op.Request) bool {
	if r.Agent == "" || r.Action == "projection" || !changesObject(r) {
		return false
	}
	h, ok := objects.Find(v, r.Target.ID)
	return ok && tenancy.IsPublished(v, h)
}

// IsPublicTo reports whether a principal belongs to the public of a scope. Rules can still hide its objects.
func IsPublicTo(v state.View, principal, scope urn.ID, at state.Time) bool {
	p, ok := findPrincipal(v, principal)
	if !ok {
		return false
	}
	_, _, ok = newEvaluator(v, p, "", at, "").publicWay(scope)
	return ok
}

// ReadPubliclyAt reports whether a public scope gave the caller access to an object at a revision and its time. The scope must still
// be public to the caller, and the current rules apply.
func ReadPubliclyAt(v *op.View, scope, object urn.ID, revision uint64, at state.Time) bool {
	p, ok := findPrincipal(v.Now, v.Caller.ID)
	if !ok {
		return false
	}
	r := op.Request{
		Principal: p.ID, Agent: v.Caller.AgentOf(p.ID), Action: "read", Target: op.Object(object), Need: op.Read,
		Time: v.Time, Environment: v.Trace.EnvironmentID, PublicIn: scope,
	}
	now := newEvaluator(v.Now, p, r.Agent, r.Time, r.Environment)
	if _, _, ok := now.publicWay(scope); !ok {
		return false
	}
	var why []op.Reason
	v.AtRevision(revision, func(past state.View) { why = newEvaluator(past, p, r.Agent, at, r.Environment).publicReasons(&r) })
	return now.decide(&r, why).Allowed
}
