package tenancy

import (
	"github.com/weir-store/weir/core/fieldundo"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var _ = op.Declare(Ops, fieldundo.Entity{Name: op.EntityScope, Revert: revertScopeFields})

func revertScopeFields(tx *op.Tx, id urn.ID, before, after state.View) error {
	h, _ := Find(tx, id)
	was, _ := Find(before, id)
	set, _ := Find(after, id)
	next := *h

	var u fieldundo.Undo
	u.Require(h.Archived == set.Archived)
	u.Require(!h.Frozen || set.Frozen || sameSettings(was, set)) // a later freeze keeps the settings
	fieldundo.Value(&u, &next.Name, was.Name, set.Name)
	fieldundo.Value(&u, &next.Slug, was.Slug, set.Slug)
	fieldundo.Value(&u, &next.Description, was.Description, set.Description)
	fieldundo.Metadata(&u, &next.Metadata, was.Metadata, set.Metadata)
	fieldundo.Value(&u, &next.Archived, was.Archived, set.Archived)
	fieldundo.Value(&u, &next.Frozen, was.Frozen, set.Frozen)
	fieldundo.Value(&u, &next.Suspended, was.Suspended, set.Suspended)
	fieldundo.Value(&u, &next.OwnsObjects, was.OwnsObjects, set.OwnsObjects)
	fieldundo.Value(&u, &next.RestrictsGuests, was.RestrictsGuests, set.RestrictsGuests)
	fieldundo.Value(&u, &next.RefusesPersonal, was.RefusesPersonal, set.RefusesPersonal)
	fieldundo.Value(&u, &next.ModelKey, was.ModelKey, set.ModelKey)
	fieldundo.Value(&u, &next.Agents, was.Agents, set.Agents)

	public := h.public()
	fieldundo.Value(&u, &public, was.public(), set.public())
	next.Readers = public.Read
	next.Sharers = public.Share
	if err := u.Err(); err != nil {
		return err
	}

	return revertScope(tx, h, &next)
}
