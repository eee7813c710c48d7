package identity

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// KindPlugin is the kind of the principals that represent plugins.
const KindPlugin = "plugin"

var (
	isPlugin       = fault.Reason("principal-is-plugin", "the principal represents a plugin, so it cannot be changed or given credentials or permissions; manage the plugin instead")
	onlyItsManager = fault.Reason("plugin-needs-manager", "only the managers of a plugin can give its principal access; ask one of them")
)

// AddPlugin creates the principal of a plugin. The two have the same UUID. In an organization it becomes a guest, which has no
// access to any content. It keeps its display name, so that a new name of the plugin is one change that can be rolled back.
func AddPlugin(tx *op.Tx, plugin, org urn.ID, name string) *fault.Fault {
	p, f := Add(tx, Principal{ID: plugin.WithPrefix(urn.PrefixService), Kind: KindPlugin, DisplayName: name, OrgID: org, PluginID: plugin})
	if f != nil {
		return f
	}
	return p.admit(tx)
}

// ManagesPlugins reports whether the caller manages the plugins of an organization, or of the cluster if org is empty.
func ManagesPlugins(v *op.View, org urn.ID) bool {
	if org == "" {
		return v.Caller.Holds(op.Administer)
	}
	d := v.Decide("read", op.Own, op.Scope(org)) // a host has that level too, but no access to content, which the logs of runs can have
	return d.Allowed && slices.ContainsFunc(d.Reasons, func(r op.Reason) bool { return r.Via == op.ViaMembership && r.Level == op.Own })
}

// CheckPluginManager returns a fault if a principal represents a plugin, and the caller is neither that plugin nor one of its managers.
// Other users could otherwise make it run for their events. unknown is as for CheckGrantee.
func CheckPluginManager(v *op.View, id urn.ID, unknown *fault.Fault) *fault.Fault {
	switch p, ok := Find(v.Now, id); {
	case !ok || p.PluginID == "" || v.Caller.ID == id || v.Caller.ID == op.System || ManagesPlugins(v, p.OrgID):
		return nil
	case !CanSee(v, id):
		return unknown
	}
	return fault.New(fault.PermissionDenied, "%s", onlyItsManager)
}

// Admins returns the permanent cluster administrators, which manage the plugins of the cluster.
func Admins(v state.View) (all []urn.ID) {
	for p := range byPermission.Under(v, string(op.Administer)) {
		all = append(all, p.ID)
	}
	return all
}
