package integrations

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// The actions of audit entries about plugins, besides create and update.
const (
	ActionUpgrade   = "upgrade"
	ActionActivate  = "activate"
	ActionSuspend   = "suspend"
	ActionUninstall = "uninstall"
	// ActionRun reports runs of after-hooks, and has no event.
	ActionRun = "run"
	// ActionRetry requests runs, and has no event.
	ActionRetry = "plugin_retry"
)

// Activate puts the hooks and grants of a plugin into effect.
var Activate = op.NewCommand(Ops, op.Spec[Input, Plugin]{
	Name: "activate", Since: feature.Plugins, Summary: "Put the granted hooks and permissions of a plugin into effect.",
	Route:  "POST /v1/plugins/{id}/activate",
	Doc:    "Its configuration must fit config_schema. The after-hooks of a suspended plugin continue where they stopped.",
	Access: ByManagers(ActionActivate, changeFaults...), Faults: []fault.Code{fault.ValidationFailed},
	Example: Input{Example.ID}, Result: Example, Undo: op.Reversible("plugin.suspend"),
	Needs: contract.Needs, NeedsBasis: func(*op.View, any) bool { return true },
}, func(tx *op.Tx, in Input) (none Plugin, _ error) {
	p, err := findOpen(tx.View(), ActionActivate, in.ID)
	if err == nil {
		err = p.checkConfig(tx)
	}
	if err != nil {
		return none, err
	}
	before := *p
	p.Status, p.ConfiguredIn = Active, system.CopyID(tx)
	p.save(tx, ActionActivate, &before)
	return p.show(tx.View()), nil
})

func byStoppers(action string, more ...fault.Code) op.Access {
	faults := append([]fault.Code{fault.NotFound, fault.PermissionDenied}, more...)
	return op.Anyone(action).InHandler("the owners of its organization, and cluster administrators", faults...)
}

// Suspend stops a plugin.
var Suspend = op.NewCommand(Ops, op.Spec[Input, Plugin]{
	Name: "suspend", Since: feature.Plugins, Summary: "Stop the hooks of a plugin; its events wait until it is activated.",
	Route:  "POST /v1/plugins/{id}/suspend",
	Access: byStoppers(ActionSuspend, fault.InvalidTransition), Example: Input{Example.ID}, Result: Example, Undo: op.Reversible("plugin.activate"), Relief: true,
	Frozen: op.EndsEffect,
}, func(tx *op.Tx, in Input) (none Plugin, _ error) {
	p, err := findStoppable(tx.View(), ActionSuspend, in.ID)
	if err != nil {
		return none, err
	}
	if p.Status == Uninstalled {
		return none, p.checkOpen(tx)
	}
	before := *p
	p.Status = Suspended
	p.save(tx, ActionSuspend, &before)
	return p.show(tx.View()), nil
})

// Uninstall ends a plugin.
var Uninstall = op.NewCommand(Ops, op.Spec[Input, Plugin]{
	Name: "uninstall", Since: feature.Plugins, Summary: "Remove a plugin for good; the objects that it has created stay.",
	Route:  "POST /v1/plugins/{id}/uninstall",
	Doc:    "Its module is destroyed, its principal is archived, and its runs and waiting events are discarded.",
	Access: byStoppers(ActionUninstall), Example: Input{Example.ID}, Result: Example, Relief: true,
	Undo:   op.Final(fault.Reason("plugin-uninstalled", "the module is destroyed; install the plugin again")),
	Frozen: op.EndsEffect,
}, func(tx *op.Tx, in Input) (none Plugin, _ error) {
	p, err := findStoppable(tx.View(), ActionUninstall, in.ID)
	if err != nil {
		return none, err
	}
	p.uninstall(tx)
	return p.show(tx.View()), nil
})

func (p *Row) uninstall(tx *op.Tx) {
	if p.Status == Uninstalled {
		return
	}
	before := *p
	blob.Destroy(tx, p.Ref)
	incidents.Delete(tx.Tx, incidents.Key(p.ID))
	p.Status, p.Ref = Uninstalled, ""
	p.save(tx, ActionUninstall, &before)
	identity.Force(tx, p.PrincipalID(), identity.Archived)
}

// LoseModule records in a restore that the module of a plugin is gone. The plugin keeps its status, since a suspension would
// let calls pass its before-hooks, and its settings, so that an upgrade repairs it.
func LoseModule(tx *op.Tx, id urn.ID) {
	p, _ := Find(tx, id)
	before := *p
	blob.Destroy(tx, p.Ref)
	p.Ref = ""
	p.save(tx, "update", &before)
}

// Inherited reports whether the cluster is a copy, and the plugin was activated in its original. Its after-hooks do not run then.
func (p *Row) Inherited(v state.View) bool { return system.Inherited(v, p.ConfiguredIn) }

var _ = op.Declare(Ops, system.Inheritable{
	Kind: Entity, Prefix: Prefix, Remedy: "as its manager: weir plugin update ID --config JSON, then weir plugin activate ID",
	Scan: func(v state.View, after urn.ID, add func(urn.ID, bool) bool) {
		plugins.After(v, after)(func(p *Row) bool {
			return add(p.ID, p.Status == Active && len(p.Bindings(true)) > 0 && p.Inherited(v))
		})
	},
})
