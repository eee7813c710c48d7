package integrations

import (
	"cmp"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const managers = "the owners of its organization; for a plugin of the cluster, cluster administrators"

// ByManagers is the Access of an operation whose handler calls FindManaged.
func ByManagers(action string, more ...fault.Code) op.Access {
	return op.Anyone(action).InHandler(managers, append([]fault.Code{fault.NotFound, fault.PermissionDenied}, more...)...)
}

// changeFaults are the faults of findOpen.
var changeFaults = []fault.Code{fault.InvalidTransition, fault.ScopeFrozen, fault.OrgNotActive}

func (p *Row) inCall(v *op.View) bool {
	return v.OrgID() == "" || v.OrgID() == cmp.Or(p.OrgID, op.Personal)
}

// Manages reports whether the caller is a manager of the plugin.
func (p *Row) Manages(v *op.View) bool { return p.inCall(v) && identity.ManagesPlugins(v, p.OrgID) }

// visible reports whether the caller may see the name, the status and the hooks of the plugin.
func (p *Row) visible(v *op.View) bool {
	if !p.inCall(v) {
		return false
	}
	return v.Caller.Holds(op.Administer) || p.OrgID != "" && owned.Decide(v, "read", op.Right{Target: op.Scope(p.OrgID), Level: op.Read, Member: true}).Allowed
}

func target(id urn.ID) op.Target { return op.Target{Entity: Entity, ID: id} }

func findVisible(v *op.View, action string, id urn.ID) (*Row, error) {
	p, ok := Find(v.Now, id)
	if !ok || !p.visible(v) {
		return nil, system.MissingTarget(v, action, target(id))
	}
	return p, nil
}

// FindManaged returns the current state of a plugin that the caller manages.
func FindManaged(v *op.View, action string, id urn.ID) (*Row, error) {
	p, err := findVisible(v, action, id)
	if err == nil {
		err = p.requireManager(v, action)
	}
	return p, err
}

func (p *Row) requireManager(v *op.View, action string) error {
	switch {
	case !p.Manages(v):
		f := fault.New(fault.PermissionDenied, "only the owners of an organization manage its plugins, and cluster administrators the plugins of the cluster; "+
			"ask one of them, or name your organization in the header Weir-Org (--org on the command line)")
		return &op.AccessDenied{Fault: f, Action: action, Target: target(p.ID), Decision: op.Decision{Visible: true}}
	case p.OrgID != "":
		return v.CheckRules(action, op.Scope(p.OrgID))
	}
	return nil
}

// findOpen is FindManaged for a plugin that can still be changed.
func findOpen(v *op.View, action string, id urn.ID) (*Row, error) {
	p, err := FindManaged(v, action, id)
	if err != nil {
		return nil, err
	}
	if f := p.checkOpen(v); f != nil {
		return nil, f
	}
	return p, nil
}

func (p *Row) checkOpen(v state.View) *fault.Fault {
	if p.Status == Uninstalled {
		return fault.New(fault.InvalidTransition, "the plugin is uninstalled, which is final; install it again")
	}
	return tenancy.CheckAllOpen(v, p.OrgID)
}

// findStoppable returns a plugin that the caller manages, or any plugin for a cluster administrator. No rule denies that.
func findStoppable(v *op.View, action string, id urn.ID) (*Row, error) {
	p, err := findVisible(v, action, id)
	if err != nil || v.Caller.Holds(op.Administer) || p.Manages(v) {
		return p, err
	}
	return nil, p.requireManager(v, action)
}

// MayInstall returns an error unless the caller has the cluster permission of Install, for another operation that does the same.
func MayInstall(v *op.View) error {
	free := *v
	free.Caller = v.Caller.WithoutScopes()
	if err := op.Require(Install.Operation, &free, InstallInput{}); err != nil {
		return err
	}
	return session.StepUpPermitted(v, &op.Decision{ByPermission: true})
}
