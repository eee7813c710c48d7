package tenancy

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// CreatePluginScope stores the scope of a new plugin, with the plugin as an editor. The caller becomes an admin if it can be a member.
// The scope needs no owner, since the managers of the plugin have that level.
func CreatePluginScope(tx *op.Tx, plugin, org urn.ID, name string) *fault.Fault {
	h := &Header{ID: plugin.WithPrefix(urn.PrefixScope), Kind: KindPlugin, ParentID: org, OwnerID: tx.Caller.ID, Name: name, CreatedAt: tx.Time(), Version: 1}
	if org != "" {
		h.Depth = 1
	}
	if f := h.create(tx); f != nil {
		return f
	}
	grant(tx, h.ID, plugin.WithPrefix(urn.PrefixService), Editor, 0)
	if org == "" || IsMemberOf(tx, org, tx.Caller.ID, tx.Time()) {
		grant(tx, h.ID, tx.Caller.ID, Admin, 0)
	}
	return nil
}

// ShareOfPlugin shares an object that the calling plugin has created into its scope. The objects of an environment, and those that a plugin
// of the cluster creates in an organization, cannot be shared there. An object also stays private if a rule, a channel or a hook denies its share.
func ShareOfPlugin(tx *op.Tx, object *objects.Header) error {
	id := tx.Caller.PluginID.WithPrefix(urn.PrefixScope)
	if object.HomeID != "" || checkSameOrg(tx, id, object) != nil || checkPersonal(tx, id, object) != nil {
		return nil
	}
	scope, f := findOpen(tx, id)
	if f != nil {
		return f
	}
	verdict, err := checkPluginShare(tx, id, object)
	switch {
	case fault.Is(err, fault.PermissionDenied), fault.Is(err, fault.FlowBlocked), fault.Is(err, fault.HookRefused):
		return nil
	case err != nil:
		return err
	}
	share(tx, scope, object, shareTerms{level: op.Admin, published: scope.Readers != ""})
	verdict.Record(tx)
	return nil
}

// checkPluginShare applies the rules, channels and hooks that Project would apply to the share of a plugin's new object.
func checkPluginShare(tx *op.Tx, scope urn.ID, object *objects.Header) (none objects.Verdict, _ error) {
	if !feature.Effects.Enabled(tx) {
		return none, nil
	}
	if err := tx.View().CheckEffect("projection", op.Own, op.Object(object.ID)); err != nil {
		return none, err
	}
	if err := tx.View().CheckEffect("projection", op.None, op.Scope(scope)); err != nil {
		return none, err
	}
	if err := state.Wired[Wiring](tx).CheckShare(tx, scope, object); err != nil {
		return none, err
	}
	return proposeShare(tx, scope, object, false)
}

// guardPlugin rejects the command if it activates a membership of a plugin without being called by one of its managers. It covers
// changes of roles, reinstatements and rollbacks alike.
func guardPlugin(tx *op.Tx, m *Membership) {
	if m.Status != StatusActive || !urn.IsValid(m.PrincipalID, urn.PrefixService) {
		return
	}
	if f := identity.CheckPluginManager(tx.View(), m.PrincipalID, op.NotFound()); f != nil {
		tx.AfterHandler(func() error { return f })
	}
}
