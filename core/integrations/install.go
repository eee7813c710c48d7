package integrations

import (
	"cmp"
	"maps"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Package is a checked package in a prepared member.
type Package struct {
	Manifest Manifest `json:"manifest" doc:"the content of plugin.json"`
	Digest   string   `json:"module_sha256,omitempty" doc:"the SHA-256 of the module"`
	// Stored is nil if the receiving node expected the command to be rejected, or to be a repetition.
	Stored *blob.Body `json:"stored,omitempty" doc:"the stored bytes"`
}

// InstallInput is the input of Install.
type InstallInput struct {
	Name      string   `json:"name,omitempty" op:"query,compared,max=64" doc:"the name of the plugin; default: the name in the manifest"`
	Replace   urn.ID   `json:"replace,omitempty" op:"query,id=plg" doc:"a plugin to upgrade; it keeps its settings, and gets no new grants"`
	Package   *Package `json:"package,omitempty" op:"prepared" doc:"the package"`
	Rollbacks *bool    `json:"rollbacks,omitempty" op:"prepared,schema=2,since=12" doc:"set if a hook of the package checks rollbacks, which needs the second schema"`
	op.Buffered
}

// InstallFaults are the faults of Installation.Apply.
var InstallFaults = append([]fault.Code{
	fault.NotFound, fault.PermissionDenied, fault.ValidationFailed, fault.AlreadyExists, fault.LimitExceeded, fault.DependencyUnavailable,
}, changeFaults...)

// InstallUndo is the Undo of the commands that install a plugin.
var InstallUndo = op.Final(fault.Reason("plugin-installed", "the former module is gone; uninstall the plugin, or install the earlier package again"))

// Install creates or upgrades a plugin.
var Install = op.NewIntake(Ops, op.Spec[InstallInput, Plugin]{
	Name: "install", Since: feature.Plugins, Schema: 2, Summary: "Install a plugin without grants, or upgrade one.",
	Route: "POST /v1/plugins", Status: 201,
	Doc: "The body is a tar archive of plugin.json (at most 64 KiB) and plugin.wasm (at most 16 MiB). The plugin belongs to the organization of the call, " +
		"which you must own, or without one to the cluster. An organization can have 20 plugins.",
	Access: op.Holding("create", op.InstallPlugins, op.Administer), Faults: InstallFaults, Undo: InstallUndo, Result: Example,
	Explain: (*Plugin).WarnIfNew, Needs: Needs, NeedsBasis: func(_ *op.View, in any) bool { return in.(InstallInput).Replace != "" },
	Prepare: func(env op.Env, in *InstallInput) (string, error) {
		files, f := op.Use[Archives](env).Unpack(in.Bytes)
		in.Bytes, in.Scanned = nil, ManifestJSON(files.Manifest)
		if f != nil {
			return "", f
		}
		if f := files.checkDigests(); f != nil {
			return "", f
		}
		m, err := ReadManifest(env, files)
		if err != nil {
			return "", err
		}
		if m.Terms != nil {
			return "", fault.New(fault.ValidationFailed, "the package has the terms of a connector; publish it as a listing instead")
		}
		in.Package, in.Rollbacks = &Package{Manifest: m, Digest: Digest(files.Module)}, optional.Of(m.ChecksRollbacks())
		return "", in.installation().Prepare(env, files.Module)
	},
}, func(v *op.View, in InstallInput) (op.Admission, error) {
	a := AdmitPackage(v)
	if _, _, err := in.installation().subject(v); err != nil {
		a.Refusal = err
	}
	return a, nil
}, func(tx *op.Tx, in InstallInput) (Plugin, error) { return in.installation().Apply(tx) })

func (in *InstallInput) installation() *Installation {
	return &Installation{Name: in.Name, Replace: in.Replace, Package: in.Package}
}

// Installation is the part that plugin.install and listing.install have in common.
type Installation struct {
	Name    string
	Replace urn.ID
	// Config is merged into the default configuration, or into the configuration of the plugin that is replaced.
	Config  op.JSON
	Package *Package
	// ListingID and ListingVersion are set for a package of a listing, whose module was compiled when it was published.
	ListingID      urn.ID
	ListingVersion string
}

// Prepare compiles and stores the module, unless the log will reject the command.
func (in *Installation) Prepare(env op.Env, module []byte) (err error) {
	var p *Row
	var tenant urn.ID
	err = env.Look(func(v *op.View) {
		if planned, _, err := in.plan(v); err == nil && (!in.checksConfig(planned) || planned.validateConfig(v) == nil) {
			p, tenant = planned, cmp.Or(planned.OrgID, op.System)
		}
	})
	if err != nil || p == nil {
		return err
	}
	if in.ListingID == "" {
		if err := op.Use[Runtime](env).Compile(env.Context(), tenant, module); err != nil {
			return err
		}
	}
	in.Package.Stored, err = blob.Store(env, p.keyOwner(), module)
	return err
}

func (p *Row) keyOwner() keys.Owner { return keys.Owner{PrincipalID: p.CreatedBy, OrgID: p.OrgID} }

// checksConfig reports whether the configuration must be complete now. Otherwise the activation checks it.
func (in *Installation) checksConfig(p *Row) bool { return in.Config != nil || p.Status == Active }

// subject returns the plugin to change and its stored state, or a new one and nil.
func (in *Installation) subject(v *op.View) (p, before *Row, err error) {
	if in.Replace != "" {
		if before, err = findOpen(v, "update", in.Replace); err != nil {
			return nil, nil, err
		}
		return new(*before), before, nil
	}
	p = &Row{OrgID: contract.OrgOfCall(v), Settings: Settings{Status: Installed}, CreatedBy: v.Caller.ID, CreatedAt: v.Time}
	if err := p.requireManager(v, "create"); err != nil {
		return nil, nil, err
	}
	if f := p.checkOpen(v); f != nil {
		return nil, nil, f
	}
	if len(state.Take(InOrg(v, p.OrgID), maxPerOrg)) == maxPerOrg {
		return nil, nil, fault.New(fault.LimitExceeded, "an organization can have at most %d plugins, and so can the cluster; uninstall one first", maxPerOrg)
	}
	return p, nil, nil
}

// plan is subject with the package applied to it.
func (in *Installation) plan(v *op.View) (p, before *Row, err error) {
	if p, before, err = in.subject(v); err != nil {
		return nil, nil, err
	}
	if in.Package == nil {
		return nil, nil, keys.Outdated()
	}
	if p.ListingID != "" && in.ListingID != "" && p.ListingID != in.ListingID { // any publisher can choose the same name
		return nil, nil, fault.New(fault.PreconditionFailed, "the plugin was installed from another listing; use that listing, or install this one as a new plugin")
	}
	m := in.Package.Manifest
	p.Source = Source{Manifest: m, Digest: in.Package.Digest, ListingID: in.ListingID, ListingVersion: in.ListingVersion}
	p.Name, p.Grants = cmp.Or(in.Name, p.Name, m.Name), requests(m.Requested()).narrow(p.Grants)
	p.Secrets = maps.Clone(p.Secrets)
	for _, name := range slices.DeleteFunc(slices.Sorted(maps.Keys(p.Secrets)), m.hasSecret) {
		delete(p.Secrets, name)
	}
	var f *fault.Fault
	if p.Config, f = merge(m.Config, p.Config, in.Config); f == nil {
		f = p.checkName(v)
	}
	if f != nil {
		return nil, nil, f
	}
	return p, before, nil
}

// maxConfig is the size of a configuration in bytes.
const maxConfig = 64 << 10

// merge applies merge patches to an empty object.
func merge(patches ...op.JSON) (op.JSON, *fault.Fault) {
	merged := canon.Value{Kind: canon.Object}
	for _, patch := range patches {
		if len(patch) == 0 {
			continue
		}
		v, f := canon.ParseObjects(patch)
		if f != nil {
			return nil, f
		}
		merged = canon.Merge(merged, v)
	}
	config := merged.Append(nil)
	if len(config) > maxConfig {
		return nil, fault.Invalid("/config", "must not be larger than 64 KiB together with the default configuration")
	}
	return config, nil
}

// checkName returns a fault if the name is invalid or taken.
func (p *Row) checkName(v state.View) *fault.Fault {
	for other := range InOrg(v, p.OrgID) {
		state.Charge(v, 2*state.RecordWork+len(other.Grants)*state.StepWork+other.size()*state.ByteWork/8) // its documents are only copied
		if other.Name == p.Name && other.ID != p.ID {
			return fault.New(fault.AlreadyExists, "another plugin has this name; choose another name, or upgrade that plugin with replace").With("plugin_id", string(other.ID))
		}
	}
	return CheckName(p.Name)
}

// Apply stores the plugin.
func (in *Installation) Apply(tx *op.Tx) (none Plugin, _ error) {
	p, before, err := in.plan(tx.View())
	if err == nil && in.checksConfig(p) {
		err = p.checkConfig(tx)
	}
	if err == nil {
		p.Ref, err = in.Package.Stored.Keep(tx, p.keyOwner())
	}
	if err != nil {
		return none, err
	}
	if before != nil {
		blob.Destroy(tx, before.Ref)
		p.save(tx, ActionUpgrade, before)
		return p.show(tx.View()), nil
	}
	p.ID = tx.NewID(Prefix)
	p.save(tx, "create", nil)
	f := identity.AddPlugin(tx, p.ID, p.OrgID, p.Name)
	if f == nil {
		f = tenancy.CreatePluginScope(tx, p.ID, p.OrgID, "Plugin "+p.Name)
	}
	if f != nil {
		return none, f
	}
	return p.show(tx.View()), nil
}
