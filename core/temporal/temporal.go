// Package temporal returns past states of entities and rolls back changes. It works for every
// entity that other packages declare with op.Entity. A rollback adds a new change with its own
// audit entry, so it can be rolled back as well.
package temporal

import (
	"bytes"
	"errors"
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Ops contains the queries about past states.
var Ops = &op.Set{Noun: "temporal", Group: "Data", Short: "Read earlier states and their changes", Doc: "The history of entities: their states at " +
	"any time, and the changes that led to them."}

// Rollbacks contains the rollback operations.
var Rollbacks = &op.Set{Noun: "rollback", Group: "Data", Short: "Undo changes", InOrgs: true, Doc: "A rollback undoes changes by adding a new " +
	"change. The history remains complete, and a rollback can itself be rolled back."}

// target is one entity with a history.
type target struct {
	entity *op.Entity
	id     urn.ID
}

// find returns the entity that a caller refers to. If its type is not specified, it is derived from
// the ID.
func find(c *op.Catalog, entity, id string) (target, *fault.Fault) {
	e, known := c.EntityOf(id)
	if entity != "" {
		e, known = c.Entity(entity)
	}
	if !known {
		return target{}, fault.New(fault.ValidationFailed, "unknown entity type, or no type has IDs of this form")
	}
	parsed, f := e.ParseID(id)
	if f != nil {
		return target{}, f
	}
	return target{e, parsed}, nil
}

// rollbackTarget returns the entity that rollbacks apply to; see op.Entity.RollbackID.
func (t target) rollbackTarget(v state.View) target {
	if t.entity.RollbackID != nil {
		t.id = t.entity.RollbackID(v, t.id)
	}
	return t
}

func (t target) opTarget() op.Target { return op.Target{Entity: t.entity.Name, ID: t.id} }

// outline returns the state of the entity, which for an object lacks the data. See objects.Outline.
func (t target) outline(v state.View) (op.EntityState, bool) {
	if t.entity.Name == op.EntityObject {
		return objects.Outline(v, t.id)
	}
	return t.entity.Load(v, t.id)
}

// unchanged reports whether an entity was not changed between two states, not even temporarily.
func (t target) unchanged(a, b state.View) bool {
	x, before := t.outline(a)
	y, after := t.outline(b)
	return before == after && (!before || x.Version == y.Version && equalContent(b, &x, &y))
}

// unchangedContent is like unchanged but ignores the owner. Each change of content is a new version.
func (t target) unchangedContent(a, b state.View) bool {
	x, before := t.outline(a)
	y, after := t.outline(b)
	return before == after && x.Version == y.Version && x.Ended == y.Ended
}

// holdsContent reports whether the entity has content of users, and is not an access right or a setting.
func (t target) holdsContent() bool { return t.entity.RevertContent != nil }

// equalContent compares the content that a rollback restores. Whether the entity has ended is
// ignored, because this can be a consequence of other changes, such as archiving its scope.
func equalContent(v state.View, x, y *op.EntityState) bool {
	if c, ok := x.Content.(interface{ Equal(other any) bool }); ok {
		return c.Equal(y.Content)
	}
	content := contentOf(x)
	state.Charge(v, 2*len(content)*encodeWork)
	return bytes.Equal(content, contentOf(y))
}

// contentOf returns the canonical encoding of an entity's content.
func contentOf(k *op.EntityState) []byte {
	canonical, err := op.MarshalCanonical(k.Content)
	if err != nil {
		panic(state.Damaged(err))
	}
	return canonical
}

// decide reports whether the caller currently meets one of the conditions. A rule that denies the
// action on the entity takes precedence.
func (t target) decide(v *op.View, action string, ways []op.Right) op.Decision {
	if !v.InOrg(t.opTarget()) {
		return op.Decision{}
	}
	if err := v.CheckRules(action, t.opTarget()); err != nil {
		return decision(err)
	}
	var d op.Decision
	for _, w := range ways {
		if !owned.Counts(v, v.Caller.ID, w.OrgID) {
			continue
		}
		if w.Target != (op.Target{}) {
			d = owned.Decide(v, action, w)
		} else if d = (op.Decision{Allowed: v.Caller.Holds(w.Permission)}); d.Allowed {
			d.ByPermission = !slices.ContainsFunc(ways, func(own op.Right) bool {
				return own.Target != (op.Target{}) && v.Decide(action, own.Level, own.Target).Allowed
			})
		}
		if d.Allowed || d.Frozen || d.DeniedBy != "" {
			return d
		}
	}
	return d
}

// decision returns the decision behind an access error.
func decision(err error) op.Decision {
	if refused, ok := errors.AsType[*op.AccessDenied](err); ok {
		return refused.Decision
	}
	return op.Decision{}
}

// mayRead returns whether the caller may see the history of an entity. This requires access to the
// entity now, or the permission audit.read.
func (t target) mayRead(v *op.View) op.Decision {
	if t.entity.Credentials && v.Caller.OnBehalfOf() != "" {
		return op.Decision{}
	}
	ways, _ := t.entity.Rights(v.Now, t.id)
	d := t.decide(v, "read", append(ways, op.Right{Permission: op.ReadAudit}))
	if k, _ := t.outline(v.Now); d.Allowed && k.ObjectID != "" {
		object := v.Decide("read", op.Read, op.Object(k.ObjectID))
		if object.DeniedBy != "" || t.entity.NeedsObject && !object.Allowed && !v.Caller.Holds(op.ReadAudit) {
			return op.Decision{} // a rule that hides the object also hides its shares
		}
	}
	return d
}

// asOrgOwner returns whether the caller may roll back the content of an object as an owner of its organization.
func (t target) asOrgOwner(v *op.View) op.Decision {
	if t.entity.Name != op.EntityObject {
		return op.Decision{}
	}
	return v.Decide(access.RollbackContent, op.Admin, t.opTarget())
}

// maySelect reports whether the changes of an entity exist for the caller of a rollback.
func (t target) maySelect(v *op.View, contentOnly bool) bool {
	return t.mayRead(v).Allowed || (contentOnly && t.asOrgOwner(v).Visible) || t.isHandedOver(v)
}

// MayRead reports whether the caller may see the history of an entity.
func MayRead(v *op.View, e *op.Entity, id urn.ID) bool { return target{e, id}.mayRead(v).Allowed }

// hidden returns the error for an entity that the caller may not see.
func (t target) hidden(action string, d op.Decision) error {
	return op.DeniedAsNotFound(action, t.opTarget(), d)
}
