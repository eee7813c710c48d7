package events

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// names reports whether Through has an object. It has been validated, so a search for the digits is exact, and the
// list need not be parsed for each event.
func (f *Filter) names(id urn.ID) bool {
	digits, ok := strings.CutPrefix(string(id), urn.PrefixObject+"_")

	return ok && strings.Contains(f.Through, digits)
}

// isInheriting reports whether an event is about an object of a type with inherit, or about its file.
func isInheriting(v *op.View, e *Event) bool {
	return e.Entry.Entity == op.EntityObject && grants.Inherits(v.Now, e.SharedType(v.Now))
}

// targetsOf returns the objects from which the object of an event inherited access before or after it.
func targetsOf(v *op.View, e *Event) (targets []urn.ID) {
	if !isInheriting(v, e) {
		return nil
	}

	for _, revision := range sides(v, e) {
		if target := targetAt(v, e, revision); target != "" {
			targets = append(targets, target)
		}
	}

	return slices.Compact(targets)
}

// targetAt returns the target that the object of an event had at a revision; empty if it had none.
func targetAt(v *op.View, e *Event, revision uint64) (id urn.ID) {
	v.AtRevision(revision, func(past state.View) {
		if target, ok := grants.Target(past, state.OrZero(objects.Find(past, e.Shared()))); ok {
			id = target.ID
		}
	})

	return id
}

// readsThrough reports whether the object of an event had one of the filter's targets, which the caller still reads.
func (f *Filter) readsThrough(v *op.View, e *Event) bool {
	return slices.ContainsFunc(targetsOf(v, e), func(target urn.ID) bool {
		return f.names(target) && access.ReadsThrough(v, e.TargetID, target)
	})
}

// omitsInherited reports whether a visible event needs Through or TargetID, which the filter lacks.
func (f *Filter) omitsInherited(v *op.View, e *Event) bool {
	if f.Through != "" || f.TargetID != "" || !isInheriting(v, e) {
		return false
	}

	direct := *v
	direct.OmitsInherited = true

	return !Visible(&direct, e)
}

// showInherited is showPublicly for the referrers of public objects, which the filter names by Through or TargetID.
func (f *Filter) showInherited(v *op.View, e *Event) (Event, bool) {
	public := v.WithPublicIn(op.AnyScope)
	for _, target := range targetsOf(v, e) {
		if (f.Through != "" && !f.names(target)) || !access.ReadsThrough(public, e.TargetID, target) {
			continue
		}

		for _, scope := range publicScopes(v, target, state.OrZero(objects.Find(v.Now, target)).Type) {
			if shown, ok := f.showFrom(v, e, scope, e.TargetID); ok {
				return shown, true
			}
		}
	}

	return Event{}, false
}

// changesTargets reports whether an event has given or ended the caller's access to one of the filter's targets, by
// a change of that object, of its shares, or of the audience of a scope.
func (f *Filter) changesTargets(v *op.View, e *Event) bool {
	if f.Through == "" {
		return false
	}

	var changed []urn.ID
	switch e.Entry.Entity {
	case op.EntityObject:
		changed = append(changed, e.TargetID)
	case tenancy.EntityProjection:
		changed = append(changed, state.OrZero(tenancy.FindProjection(v.Now, e.TargetID)).ObjectID)
	case op.EntityScope:
		if state.OrZero(tenancy.Find(v.Now, e.TargetID)).WasPublic && changesPublicAccess(v, e, e.TargetID) {
			changed, _ = objects.ParseThrough(f.Through) // Validate has accepted it
		}
	}

	return slices.ContainsFunc(changed, func(id urn.ID) bool {
		return f.names(id) && changesReading(v.WithPublicIn(op.AnyScope), e, op.Object(id))
	})
}

// inheritingTerms returns the terms of the audit index for the entries of all objects that can inherit access.
func inheritingTerms(v state.View) []op.Term {
	types := []string{objects.FileType}
	for p := range grants.Policies(v, "") {
		if grants.Inherits(v, p.Type) {
			types = append(types, p.Type)
		}
	}

	return termsOf("target_type", types)
}
