package oidc

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// inherited reports whether the cluster is a copy and the provider comes from its original. It is not called then.
func (p *Provider) inherited(v state.View) bool { return system.Inherited(v, p.ConfiguredIn) }

var (
	_ = op.Declare(Ops, system.Inheritable{
		Kind: "identity-provider", Remedy: "weir oidc set NAME, with another client",
		Scan: func(v state.View, after urn.ID, add func(urn.ID, bool) bool) {
			slices.Values(allEnabled(v))(func(p *Provider) bool { return p.Name <= after || add(p.Name, p.inherited(v)) })
		},
	})
	_ = op.Declare(Ops, system.Inheritable{
		Kind: "org-identity-provider", Prefix: urn.PrefixOrg, Remedy: "as its administrator: weir oidc set-of ID, with another client",
		Scan: func(v state.View, after urn.ID, add func(urn.ID, bool) bool) {
			ofOrgs.After(v, after)(func(p *Provider) bool { return add(p.Name, !p.Removed && p.inherited(v)) })
		},
	})
)
