package role

import (
	"strings"

	"github.com/weir-store/weir/core/modelkey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// content is the part of a role that a rollback restores.
type content struct {
	Description string `json:"description"`
	Permissions string `json:"permissions"`
	Lifecycle   string `json:"lifecycle"`
	ModelKey    string `json:"model_key,omitempty"`
}

func (r *Role) content() content {
	return content{r.Description, strings.Join(slicesx.Strings(r.Permissions), " "), r.Lifecycle, r.ModelKey}
}

// The history of roles. A rollback can restore permissions that the caller does not have,
// so it requires a cluster administrator.
var _ = op.NewRowEntity(Ops, op.RowEntity[Role]{
	Name: Entity,
	Find: func(v state.View, id urn.ID) (*Role, bool) {
		r, ok := Find(v, string(id))
		return r, ok && !r.BuiltIn
	},
	State: func(_ state.View, r *Role) op.EntityState {
		return op.EntityState{Version: r.Version, Ended: r.Lifecycle == Archived, State: r, Content: r.content()}
	},
	Rights: op.Holders([]op.Permission{op.ReadRoles, op.WriteRoles, op.Administer}, op.Administer),
	Revert: func(tx *op.Tx, now, was *Role) error {
		next := *now
		if was != nil {
			next.Description, next.Permissions, next.Lifecycle = was.Description, was.Permissions, was.Lifecycle
			next.ModelKey = was.ModelKey
		} else {
			next.Lifecycle = Archived
		}
		if next.content() == now.content() {
			return op.NothingToRevert("the role is as it was")
		}

		gives := next.Permissions
		if now.Lifecycle == Active {
			gives = difference(gives, now.Permissions)
		}
		target := op.Target{Entity: Entity, ID: urn.ID(now.Name)}
		if err := tx.RequireGrantable("rollback", target, gives...); err != nil {
			return err
		}
		if err := modelkey.CheckChange(tx, "rollback", target, now.ModelKey, next.ModelKey); err != nil {
			return err
		}

		next.write(tx)
		return tx.RunCallbacks(Update.Operation, UpdateInput{Name: next.Name, Permissions: next.Permissions})
	},
})
