package access

import (
	"iter"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// ReadsAreStrict reports whether the audit trail must have each read through a scope of objects with these types.
	ReadsAreStrict func(v state.View, scope urn.ID, types ...string) bool
	// SendsFiles reports whether the terms of a connector include files.
	SendsFiles func(v state.View, connector urn.ID) bool
}

// findPrincipal is identity.Find that also knows op.Visitor and op.AnyUser, which are active users without any grant.
func findPrincipal(v state.View, id urn.ID) (*identity.Principal, bool) {
	if isAudience(id) {
		return &identity.Principal{ID: id, Kind: identity.KindUser, Lifecycle: identity.Active}, true
	}
	return identity.Find(v, id)
}

func isAudience(id urn.ID) bool { return id == op.Visitor || id == op.AnyUser }

// withPublic returns a decision with the public reasons that the request asks for. d is the decision without them.
func (j *evaluator) withPublic(r *op.Request, d op.Decision) op.Decision {
	if r.PublicIn == "" || r.Brief && d.Allowed {
		return d
	}
	public := j.publicReasons(r)
	if len(public) == 0 {
		return d
	}
	with := j.decide(r, append(j.reasons(*r), public...))
	if !with.Visible && !r.Explain { // the rule that hides the object would reveal it
		return d
	}
	return with
}

// publicReasons returns the access to an object by the public scopes that count for a request. A target without an ID stands for
// the objects of its type in the one scope of the request.
func (j *evaluator) publicReasons(r *op.Request) (why []op.Reason) {
	isRead := r.Action == "read" || r.Action == "list"
	if r.PublicIn == "" || r.Target.Entity != op.EntityObject || r.Need <= op.Read && !isRead {
		return nil
	}
	if r.Target.ID == "" {
		if way, _, ok := j.publicWay(r.PublicIn, r.Target.Type); ok {
			why = append(why, way)
		}
		return why
	}
	h, types, ok := sharedHeader(j.view, r.Target)
	if !ok {
		return nil
	}

	for share := range publishedIn(j.view, h.ID, r.PublicIn) {
		if way, org, ok := j.publicWay(share.ScopeID, types...); ok && publishes(org, h.OrgID) {
			way.ProjectionID = share.ID
			why = append(why, way)
		}
	}

	return j.addPublicByData(why, r, h, types)
}

// sharedHeader returns the object whose shares count for a target, which is the parent of a file, and the types of both. It returns false
// if one of them is deleted, or cannot be shared.
func sharedHeader(v state.View, target op.Target) (h *objects.Header, types []string, ok bool) {
	h, ok = objects.Find(v, target.ID)
	if ok && h.IsFile() && h.Lifecycle == objects.Active {
		target.File = true
		h, ok = objects.Find(v, h.ParentID)
	}
	if !ok || h.Lifecycle != objects.Active || h.HomeID != "" || h.IsImport() {
		return nil, nil, false
	}
	if target.File {
		return h, []string{h.Type, objects.FileType}, true
	}
	return h, []string{h.Type}, true
}

// publishedIn returns the active shares of an object that may be public. scope is op.Request.PublicIn.
func publishedIn(v state.View, object, scope urn.ID) iter.Seq[*tenancy.Projection] {
	if scope == op.AnyScope {
		return tenancy.Published(v, object)
	}
	return func(yield func(*tenancy.Projection) bool) {
		if share, ok := tenancy.Projected(v, scope, object); ok && share.Live() {
			yield(share)
		}
	}
}

// publicWay returns the public access of the principal to the objects of some types in a scope, and the organization of that scope.
func (j *evaluator) publicWay(scope urn.ID, types ...string) (way op.Reason, org urn.ID, ok bool) {
	state.Charge(j.view, state.RecordWork)
	h, ok := tenancy.Find(j.view, scope)
	if !ok || !h.IsPublic() || !j.isAmong(h.Readers) {
		return way, "", false
	}
	root, ok := h.Root(j.view)
	if !ok {
		return way, "", false
	}
	if root.Kind == tenancy.KindOrg {
		if !root.Shares() {
			return way, "", false
		}
		org = root.ID
	}
	if j.principal.ID == op.Visitor && state.Wired[Wiring](j.view).ReadsAreStrict(j.view, scope, types...) { // it leaves no audit entry
		return way, "", false
	}
	return op.Reason{Via: op.ViaPublic, ScopeID: h.ID, Audience: h.Readers.Words(), Role: string(tenancy.Viewer), Level: op.Read}, org, true
}

// isAmong reports whether the principal belongs to an audience. A connector gets only what is shared with its partner.
func (j *evaluator) isAmong(audience tenancy.Audience) bool {
	if audience == tenancy.Anyone {
		return !j.principal.IsConnector()
	}
	return j.principal.Kind == identity.KindUser && j.principal.ID != op.Visitor
}

// publishes reports whether a public scope in an organization gives access to the objects of an organization. Both can be empty. An
// adoption keeps the shares of an object, but they then count only for members.
func publishes(scopeOrg, objectOrg urn.ID) bool { return objectOrg == "" || objectOrg == scopeOrg }

func isPublic(way op.Reason) bool { return way.Via == op.ViaPublic }
