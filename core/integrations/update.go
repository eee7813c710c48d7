package integrations

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// UpdateInput is the input of Update. A member that is present replaces the whole setting.
type UpdateInput struct {
	Input
	Name     string             `json:"name,omitempty" op:"compared,min=1,max=64" doc:"the new name"`
	Grants   *[]string          `json:"grants,omitempty" op:"max=200,clear=revoke all grants" doc:"permissions of the manifest, and its hooks as before:POINT or after:EVENT, optionally with :TYPE"`
	Config   op.JSON            `json:"config,omitempty" op:"max=64KiB" doc:"the configuration, which must fit config_schema"`
	Secrets  *map[string]urn.ID `json:"secrets,omitempty" doc:"the IDs of secrets by their names in the manifest; the principal of the plugin needs a reference to each"`
	Priority *int               `json:"priority,omitempty" op:"min=-1000000,max=1000000" doc:"before-hooks with a lower number run first"`
}

// Update changes the settings of a plugin.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, Plugin]{
	Name: "update", Since: feature.Plugins, Summary: "Change the grants, the configuration or the name of a plugin.",
	Route:  "PATCH /v1/plugins/{id}",
	Doc:    "Each field replaces the whole setting. A revoked grant also applies to the runs that have begun.",
	Access: ByManagers("update", changeFaults...), Faults: []fault.Code{fault.ValidationFailed, fault.AlreadyExists, fault.VersionConflict},
	Example: UpdateInput{Input: Input{Example.ID}, Grants: &Example.Ungranted}, Result: Example, Undo: op.Reversible("plugin.update"), Versioned: true,
	Needs: contract.Needs, NeedsBasis: func(_ *op.View, in any) bool { return in.(UpdateInput).Config != nil },
	Normalize: func(in *UpdateInput) *fault.Fault {
		if in.Grants != nil {
			in.Grants = new(append([]string{}, slicesx.Map(*in.Grants, normalGrant)...))
		}
		return nil
	},
}, func(tx *op.Tx, in UpdateInput) (none Plugin, _ error) {
	p, err := findOpen(tx.View(), "update", in.ID)
	if err != nil {
		return none, err
	}
	before := *p
	if f := cmp.Or(tx.CheckVersion(p.Version, 0), in.applyTo(p), p.checkName(tx)); f != nil {
		return none, f
	}
	if in.Config != nil {
		if err := p.checkConfig(tx); err != nil {
			return none, err
		}
	}
	p.save(tx, "update", &before)
	return p.show(tx.View()), nil
})

func normalGrant(text string) string {
	if text = canon.NormalizeText(text); isHook(text) {
		return text
	}
	return normalPermission(text)
}

func (in *UpdateInput) applyTo(p *Row) *fault.Fault {
	p.Name = cmp.Or(in.Name, p.Name)
	if in.Config != nil {
		p.Config = in.Config
	}
	p.Priority = optional.Or(in.Priority, p.Priority)
	if in.Secrets != nil {
		p.Secrets = nil
		for _, name := range slices.Sorted(maps.Keys(*in.Secrets)) {
			if !p.Manifest.hasSecret(name) || !urn.IsValid((*in.Secrets)[name], "sec") {
				return fault.Invalid("/secrets", "must map the names of the manifest's permissions secret:NAME@HOST to IDs of secrets")
			}
			p.Secrets = *in.Secrets
		}
	}
	if in.Grants == nil {
		return nil
	}
	grants, requested := slices.Clone(*in.Grants), requests(p.Manifest.Requested())
	for i, g := range grants {
		forms := slices.DeleteFunc([]string{g, beforePrefix + g, afterPrefix + g}, requested.lacks) // a point or an event alone names a hook
		at := "/grants/" + strconv.Itoa(i)
		switch {
		case len(forms) == 0 || len(g) > 1024:
			return fault.Invalid(at, "is not a permission or a hook of the manifest; plugin.get lists them as ungranted")
		case g == "registry.define_kind" && p.OrgID != "":
			return fault.Invalid(at, "can be granted only to a plugin of the cluster")
		}
		grants[i] = forms[0]
	}
	p.Grants = requested.narrow(grants)
	return nil
}
