package identity

import (
	"slices"

	"github.com/weir-store/weir/core/fieldundo"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var _ = op.Declare(Ops, fieldundo.Entity{Name: op.EntityPrincipal, Revert: revertFields})

func revertFields(tx *op.Tx, id urn.ID, before, after state.View) error {
	p, _ := Find(tx, id)
	was, _ := Find(before, id)
	set, _ := Find(after, id)
	next := *p

	var u fieldundo.Undo
	u.Require((p.Lifecycle == Archived) == (set.Lifecycle == Archived))
	fieldundo.Value(&u, &next.DisplayName, was.DisplayName, set.DisplayName)
	fieldundo.Metadata(&u, &next.Metadata, was.Metadata, set.Metadata)
	fieldundo.Value(&u, &next.Lifecycle, was.Lifecycle, set.Lifecycle)
	fieldundo.Value(&u, &next.Assigned, was.Assigned, set.Assigned)
	next.Permissions = fieldundo.Set(p.Permissions, was.Permissions, set.Permissions)
	slices.Sort(next.Permissions)
	if err := u.Err(); err != nil {
		return err
	}

	return revert(tx, p, &next)
}
