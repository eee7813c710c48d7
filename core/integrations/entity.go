package integrations

import (
	"reflect"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var (
	otherPackage = fault.Reason("plugin-package-differs", "the plugin had another package then; install that package again, or update the plugin")
	cannotChange = fault.Reason("plugin-not-restorable", "the plugin is uninstalled, its organization is not active, or its name is taken; install or update it instead")
	unchanged    = op.NothingToRevert(fault.Reason("plugin-unchanged", "the plugin already has these settings"))
)

// A host has the level owner on an organization without being a manager, so Redact and revert check that again.
var _ = op.NewEntity(Ops, op.Entity{
	Name: Entity, Since: feature.Plugins, Prefixes: []string{Prefix}, Revert: revert,
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		p, ok := Find(v, id)
		if !ok {
			return op.EntityState{}, false
		}
		return op.EntityState{Type: Entity, ScopeID: p.OrgID, OrgID: p.OrgID, Version: p.Version, Ended: p.Status == Uninstalled, State: p, Content: p.Settings}, true
	},
	Redact: func(v *op.View, _ urn.ID, past any) any {
		p := past.(*Row)
		return new(p.redacted(p.Manages(v)))
	},
	Rights: func(v state.View, id urn.ID) (see, revert []op.Right) {
		switch p, ok := Find(v, id); {
		case ok && p.OrgID == "":
			see = []op.Right{{Permission: op.Administer}}
		case ok:
			see = []op.Right{{Target: op.Scope(p.OrgID), Level: op.Own}}
		}
		return see, see
	},
})

// revert restores the settings of a plugin, as long as it has the same package.
func revert(tx *op.Tx, id urn.ID, past state.View) error {
	p, err := FindManaged(tx.View(), "rollback", id)
	if err != nil {
		return err
	}
	switch was, existed := Find(past, id); {
	case !existed || was.Ref != p.Ref && p.Status != Uninstalled:
		return fault.New(fault.PreconditionFailed, "%s", otherPackage)
	case reflect.DeepEqual(p.Settings, was.Settings):
		return unchanged
	case p.checkOpen(tx) != nil || was.checkName(tx) != nil:
		return fault.New(fault.PreconditionFailed, "%s", cannotChange)
	default:
		p.Settings = was.Settings
	}
	p.put(tx)
	return nil
}

var _ = op.Declare(Ops, op.Freezing{Entity: Entity, Code: fault.PreconditionFailed})
