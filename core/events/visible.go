package events

import (
	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/share"
	"github.com/weir-store/weir/core/urn"
)

// Visible reports whether the caller of a view may see an event now. Lists, streams and webhooks all use it.
func Visible(v *op.View, e *Event) bool {
	if !inOrg(v, e) || v.Caller.OnBehalfOf() != "" && aboutCredentials(v, e) {
		return false
	}
	return v.Caller.Holds(op.ReadAudit) || hasAccess(v, e) && !refused(v, e)
}

// hasAccess reports whether the caller has access to the target of an event.
func hasAccess(v *op.View, e *Event) bool {
	switch e.Entry.Entity {
	case op.EntityObject, op.EntityScope:
		return readsTarget(v, e)
	case Entity:
		return reads(v, op.Scope(e.ScopeID)) && readsTarget(v, e)
	case tenancy.EntityMembership:
		scope, ok := tenancy.Find(v.Now, e.ScopeID)
		return readsTarget(v, e) || ok && reads(v, op.Scope(e.ScopeID)) && scope.CheckList(v) == nil
	case tenancy.EntityProjection:
		p, ok := tenancy.FindProjection(v.Now, e.TargetID)
		return ok && seesProjection(v, p)
	case flow.EntityStage:
		return seesMove(v, e)
	case job.Entity:
		return job.Visible(v, urn.ID(fact(e.Entry, audit.FactOwner)), e.ScopeID, e.OrgID)
	case job.EntityQueue:
		return succeeds(v, job.GetQueue, job.QueueInput{Queue: string(e.TargetID), ScopeID: e.ScopeID})
	case invitation.Entity:
		return succeeds(v, invitation.Get, invitation.Input{ID: e.TargetID})
	case share.EntityShare:
		return succeeds(v, share.Get, share.GetInput{ID: e.TargetID})
	case billing.EntityInvoice, billing.EntityQuota:
		if e.Entry.AfterDigest == "" { // a final invoice, or a threshold
			return succeeds(v, billing.ListSubscriptions, billing.ListInput{OrgInput: billing.OrgInput{ID: e.TargetID}, Paging: op.Paging{Limit: 1}})
		}
	case marketplace.Entity:
		if e.Entry.Action == marketplace.ActionYank && marketplace.Affects(v, e.TargetID, e.Fact(marketplace.FactNumber)) {
			return true
		}
	case secrets.Entity: // only managers learn where a value was found
		if e.Entry.Action != leak.Action {
			return succeeds(v, secrets.Get, secrets.Input{ID: e.TargetID})
		}
	}
	entity, declared := v.Catalog.Entity(e.Entry.Entity)
	return declared && temporal.MayRead(v, entity, e.TargetID)
}

func reads(v *op.View, target op.Target) bool { return v.Decide("read", op.Read, target).Allowed }

// readsTarget reports whether the caller may read the target of an event. For an object that was deleted or is not
// shared any more, the access before the event counts. An import, a file and an object in an environment are readable as soon as they are created.
func readsTarget(v *op.View, e *Event) bool {
	target, revision := e.target(), e.Revision-1
	inHome := e.Entry.Entity == op.EntityObject && e.ScopeID != ""
	if (e.Number > 0 || inHome || e.Shared() != e.TargetID) && e.Entry.Action == "create" {
		revision++
	}
	if inHome {
		return reads(v, target) || access.ReadInHome(v, target.ID, revision, e.Time)
	}

	if dependsOnData(v, e) {
		return reads(v, target) || readByData(v, e)
	}

	return reads(v, target) || target.Entity == op.EntityObject && access.ReadBefore(v, target.ID, revision, e.Time)
}

// seesProjection reports whether the caller may learn that an object is or was shared into a scope.
func seesProjection(v *op.View, p *tenancy.Projection) bool {
	return succeeds(v, tenancy.IsProjected, tenancy.ShareInput{ID: p.ScopeID, ObjectID: p.ObjectID}) &&
		v.Decide("read", op.Read, op.Object(p.ObjectID)).DeniedBy == ""
}

// succeeds reports whether a query would answer the caller now. Its result is not returned, so the read is not recorded
// and the key needs no permission scope for it.
func succeeds[In, Out any](v *op.View, q op.Query[In, Out], in In) bool {
	now := op.NewView(*v, nil)
	now.View, now.At, now.Caller = v.Now, v.Time, v.Caller.WithoutScopes()
	_, ok := answer(now, q.Operation, in)
	return ok
}

// answer returns the output of a query, if the caller may run it.
func answer(v *op.View, o *op.Operation, in any) (any, bool) {
	if !op.Authorize(o, *v, in).Allowed {
		return nil, false
	}
	out, err := o.Answer(v, in)
	return out, err == nil
}

func aboutCredentials(v *op.View, e *Event) bool {
	entity, declared := v.Catalog.Entity(e.Entry.Entity)
	return declared && entity.Credentials || changesLogin(e.Entry)
}

// inOrg reports whether an event belongs to the organization of the call, and the caller does too.
func inOrg(v *op.View, e *Event) bool {
	switch named := v.OrgID(); named {
	case "":
		return true
	case op.Personal:
		return OrgOf(v, e) == ""
	default:
		return OrgOf(v, e) == named && v.Authorizer.Belongs(v.Now, v.Caller.ID, named, v.Time)
	}
}

// OrgOf returns the organization that the target of an event belongs to now; empty if there is none.
func OrgOf(v *op.View, e *Event) urn.ID {
	if e.ScopeID != "" {
		id, _ := tenancy.OrgOf(v.Now, e.ScopeID)
		return id
	}
	known := op.EntityState{OrgID: e.OrgID}
	if e.Entry.Entity == op.EntityObject {
		known.ObjectID = e.TargetID // Load would read its content
	} else if entity, declared := v.Catalog.Entity(e.Entry.Entity); declared && e.OrgID == "" {
		known, _ = entity.Load(v.Now, e.TargetID)
	}
	if h, ok := objects.Find(v.Now, known.ObjectID); ok {
		return h.OrgID
	}
	return known.OrgID
}
