package marketplace

import (
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// InstallInput is the input of Install.
type InstallInput struct {
	Input
	Version string  `json:"version,omitempty" op:"compared,max=64" doc:"the version; default: the newest one that is neither yanked nor a pre-release"`
	Name    string  `json:"name,omitempty" op:"compared,max=64" doc:"the name of the plugin; default: the name of the listing"`
	Config  op.JSON `json:"config,omitempty" op:"max=64KiB" doc:"a merge patch (RFC 7396) for the default configuration"`
	Replace urn.ID  `json:"replace,omitempty" op:"id=plg" doc:"a plugin to upgrade; it keeps its settings, and gets no new grants"`
	// Package is nil if the receiving node found no version to install.
	Package   *integrations.Package `json:"package,omitempty" op:"prepared" doc:"the copy of the package"`
	Rollbacks *bool                 `json:"rollbacks,omitempty" op:"prepared,schema=2,since=12" doc:"set if a hook of the package checks rollbacks, which needs the second schema"`
}

// Installed is the plugin that Install has stored, or the terms of a connector.
type Installed struct {
	integrations.Plugin
	PublisherID urn.ID  `json:"publisher_id" doc:"the publisher of the listing"`
	Kind        string  `json:"kind" doc:"plugin, integration or connector; a connector has only terms, listing_id and listing_version"`
	Terms       op.JSON `json:"terms,omitempty" doc:"the fields send, receive, limits and lease_seconds for connector.invite"`
	Warning     string  `json:"warning,omitempty" doc:"set if the listing is deprecated"`
}

var deprecated = fault.Reason("listing-deprecated", "the listing is deprecated; look for a replacement")

// Install copies a package into a plugin, or returns the terms of a connector.
var Install = op.NewCommand(Ops, op.Spec[InstallInput, Installed]{
	Name: "install", Schema: 2, Since: feature.Marketplace,
	Summary: "Install a copy of a listing as a plugin without grants.", Route: "POST /v1/listings/{id}/install",
	Status:  201,
	Doc:     "The reply lists what the plugin asks for as ungranted. For a connector, it has the terms to pass to connector.invite.",
	Access:  op.Anyone("create").InHandler("as plugin.install; for the terms of a connector, the administrators of the organization of the call"),
	Faults:  append([]fault.Code{fault.PreconditionFailed, fault.TenantContextMissing, fault.RateLimited}, integrations.InstallFaults...),
	Example: InstallInput{Input: Input{example.ID}}, Result: Installed{Plugin: integrations.Example, PublisherID: example.PublisherID, Kind: KindPlugin}, Undo: integrations.InstallUndo,
	Alone: true, Cost: 10, Needs: integrations.Needs, Prepare: prepareInstall,
	NeedsBasis: func(_ *op.View, in any) bool {
		return in.(InstallInput).Config != nil || in.(InstallInput).Replace != ""
	},
	Explain: func(out *Installed) {
		out.Warning = fault.Explain(out.Warning)
		out.WarnIfNew()
	},
	Options: []op.Option{op.ChangesOrgOfCall},
}, func(tx *op.Tx, in InstallInput) (out Installed, err error) {
	l, x, err := in.find(tx.View())
	switch {
	case err != nil:
		return out, err
	case in.Package == nil || in.Package.Manifest.Version != x.Version:
		return out, keys.Outdated()
	case l.Kind == KindConnector && (in.Replace != "" || in.Config != nil):
		return out, fault.New(fault.ValidationFailed, "the listing has the terms of a connector; omit replace and config, which are for plugins")
	case l.Kind == KindConnector:
		out.Terms, out.ListingID, out.ListingVersion = in.Package.Manifest.Terms, l.ID, x.Version
		tx.Record(installerEntry(tx.Caller.ID, "create", l.ID))
	default:
		out.Plugin, err = in.installation(x).Apply(tx)
	}
	out.PublisherID, out.Kind = l.PublisherID, l.Kind
	if l.Status == Deprecated {
		out.Warning = deprecated
	}
	l.addInstaller(tx)
	return out, err
})

// find returns the version to install, if the caller may install the listing.
func (in *InstallInput) find(v *op.View) (*Row, *Release, error) {
	l, err := findOpen(v, "create", in.ID)
	if err != nil {
		return nil, nil, err
	}
	if l.Kind == KindConnector {
		err = mayInvite(v)
	} else {
		err = integrations.MayInstall(v)
	}
	if err != nil {
		return nil, nil, err
	}
	x, f := usableVersion(v, l.ID, in.Version)
	if f != nil {
		return nil, nil, f
	}
	return l, x, nil
}

// mayInvite returns an error unless the caller administers the organization of the call, or its only one.
func mayInvite(v *op.View) error {
	org := contract.OrgOfCall(v)
	if only, ok := tenancy.OnlyOrg(v, v.Caller.ID, v.Time); ok && v.OrgID() == "" {
		org = only.ID
	}
	if org == "" {
		return fault.New(fault.TenantContextMissing, "a connector belongs to an organization; send its ID in the header Weir-Org")
	}
	return v.RequireLevel(connector.Invite.Action, connector.Invite.Need, op.Scope(org))
}

func (in *InstallInput) installation(x *Release) *integrations.Installation {
	return &integrations.Installation{Name: in.Name, Replace: in.Replace, Config: in.Config, Package: in.Package, ListingID: x.ListingID, ListingVersion: x.Version}
}

// prepareInstall copies the package. It leaves each refusal to the log, which records denials and knows repeated calls.
func prepareInstall(env op.Env, in *InstallInput) (string, error) {
	var x *Release
	var content *op.Content
	err := op.Inspect(env, func(v *op.View) (err error) {
		if _, x, _ = in.find(v); x != nil {
			content, err = x.locate(v)
		}
		return err
	})
	if err != nil || x == nil {
		return "", err
	}
	archive, err := op.Use[blob.Bodies](env).Read(env.Context(), content)
	if err != nil {
		return "", err
	}
	files, f := op.Use[integrations.Archives](env).Unpack(archive)
	if f != nil {
		return "", f
	}
	m, err := integrations.ReadManifest(env, files)
	in.Package, in.Rollbacks = &integrations.Package{Manifest: m, Digest: x.Module}, optional.Of(m.ChecksRollbacks())
	if err != nil || m.Terms != nil {
		return "", err
	}
	return "", in.installation(x).Prepare(env, files.Module)
}
