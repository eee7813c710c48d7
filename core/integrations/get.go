package integrations

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Plugin is a plugin in outputs. Callers that do not manage it see only its name, its status and its hooks.
type Plugin struct {
	Row
	Hooks       []Hook   `json:"hooks,omitzero" doc:"the hooks of its manifest"`
	Ungranted   []string `json:"ungranted,omitzero" doc:"the permissions and hooks that the manifest asks for, and that are not in grants"`
	PrincipalID urn.ID   `json:"principal_id,omitempty" doc:"its principal; add it to scopes to give the plugin access"`
	ScopeID     urn.ID   `json:"scope_id,omitempty" doc:"the scope into which the objects that it creates are shared"`
	Yanked      *Yank    `json:"yanked,omitempty" doc:"set if the publisher has yanked its version"`
	Warnings    []string `json:"warnings,omitempty" doc:"after an installation, what its after-hooks need besides their grants"`
}

// WarnIfNew adds the warning for a new plugin with after-hooks, whose principal has no access yet.
func (p *Plugin) WarnIfNew() {
	if p.Version == 1 && slices.ContainsFunc(p.Hooks, func(h Hook) bool { return h.After != "" }) {
		p.Warnings = []string{"after-hooks run only for targets that the plugin can read, and it has no access yet; " + p.AccessRemedy()}
	}
}

// AccessRemedy returns the advice for a plugin that cannot read the targets of its events.
func (p *Row) AccessRemedy() string {
	return "add it to their scope: weir scope add-member SCOPE --principal-id " + string(p.PrincipalID()) + " --role viewer"
}

// Yank is the withdrawal of a version of a listing.
type Yank struct {
	Reason string     `cbor:"1,keyasint,omitempty" json:"reason" doc:"the reason of the publisher"`
	At     state.Time `cbor:"2,keyasint" json:"at" doc:"when the version was yanked"`
}

// Columns implements op.Tabular.
func (Plugin) Columns() []string { return []string{"id", "name", "status", "org_id", "updated_at"} }

// ETagVersion returns the version for the ETag header.
func (p Plugin) ETagVersion() uint64 { return p.Version }

// redacted returns the plugin without its package and its settings, unless it is for a manager.
func (p *Row) redacted(manager bool) Row {
	if manager {
		return *p
	}
	return Row{ID: p.ID, OrgID: p.OrgID, Settings: Settings{Name: p.Name, Status: p.Status}, Version: p.Version, CreatedAt: p.CreatedAt, UpdatedAt: p.UpdatedAt}
}

func (p *Row) show(v *op.View) Plugin {
	state.Charge(v, p.size()*state.ByteWork+len(p.Grants)*maxRequested*state.StepWork/4) // each grant is compared with each request
	manager := p.Manages(v)
	out := Plugin{Row: p.redacted(manager), Hooks: append([]Hook{}, p.Manifest.Hooks...)}
	if !manager {
		return out
	}
	out.Grants, out.Config = append([]string{}, p.Grants...), p.Configuration()
	out.Ungranted = append([]string{}, p.Ungranted()...)
	out.PrincipalID, out.ScopeID = p.PrincipalID(), p.ID.WithPrefix(urn.PrefixScope)
	if p.ListingID != "" {
		out.Yanked = state.Wired[Wiring](v).YankOf(v, p.ListingID, p.ListingVersion)
	}
	return out
}

// Configuration returns Config, or an empty object.
func (p *Row) Configuration() op.JSON {
	return canon.OrEmptyObject(p.Config)
}

// Input names a plugin.
type Input struct {
	ID urn.ID `json:"id" op:"path,id=plg" doc:"ID of the plugin"`
}

const seenBy = "its managers; with only name, status and hooks, the members of its organization except guests, and cluster administrators"

// Get returns a plugin.
var Get = op.NewQuery(Ops, op.Spec[Input, Plugin]{
	Name: "get", Summary: "Show a plugin with its grants.", Route: "GET /v1/plugins/{id}",
	Access: op.Anyone("read").InHandler(seenBy, fault.NotFound), Example: Input{Example.ID}, Result: Example,
}, func(v *op.View, in Input) (Plugin, error) {
	if _, err := findVisible(v, "read", in.ID); err != nil {
		return Plugin{}, err
	}
	p, ok := Find(v, in.ID)
	if !ok {
		return Plugin{}, op.NotFound()
	}
	return p.show(v), nil
})

// ListInput is the input of List.
type ListInput struct {
	Status string `json:"status,omitempty" op:"query,enum=installed|active|suspended|uninstalled" doc:"only plugins with this status; default: all but uninstalled"`
	Name   string `json:"name,omitempty" op:"query,compared" doc:"only plugins with this name"`
	All    bool   `json:"all,omitempty" op:"query" doc:"for cluster administrators, also the plugins of all organizations"`
	op.Paging
}

// List returns the plugins of the caller's organizations.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Plugin]]{
	Name: "list", Summary: "List the plugins of your organizations.", Route: "GET /v1/plugins",
	Doc:    "Cluster administrators also get the plugins of the cluster.",
	Access: op.Anyone("list"), Result: op.NewPage([]Plugin{Example}, ""), Cursor: []string{Prefix},
}, func(v *op.View, in ListInput) (op.Page[Plugin], error) {
	rows := plugins.After(v, urn.ID(in.Cursor))
	if !in.All || v.OrgID() != "" || !v.Caller.Holds(op.Administer) {
		index := liveByOrg
		if in.Status == Uninstalled {
			index = byOrg
		}
		sections := slicesx.Map(OrgsOfCall(v), func(org urn.ID) state.Section[Row] { return index.Section(string(org)) })
		rows = state.Merge(v, urn.ID(in.Cursor), sections...)
	}
	return op.PageOf(rows, in.Paging, func(p *Row) (Plugin, bool) {
		if in.Status != p.Status && (in.Status != "" || p.Status == Uninstalled) || cmp.Or(in.Name, p.Name) != p.Name || !p.visible(v) {
			return Plugin{}, false
		}
		return p.show(v), true
	}), nil
})

// OrgsOfCall returns the organization of the call, or else all that the caller has joined. An empty ID stands for the cluster.
func OrgsOfCall(v *op.View) (orgs []urn.ID) {
	if org := contract.OrgOfCall(v); org != "" {
		return []urn.ID{org}
	}
	if v.Caller.Holds(op.Administer) {
		orgs = append(orgs, "")
	}
	subject := tenancy.SubjectOf(v.Now, v.Caller.ID)
	subject.EachJoinedOrg(v.Now, v.Time, func(org *tenancy.Header, _ tenancy.Role) bool {
		orgs = append(orgs, org.ID)
		return true
	})
	return slicesx.SortUnique(orgs)
}

var exampleManifest = Manifest{Name: "check-total", Version: "1.0.0", Hooks: []Hook{{Before: objects.PointWrite, Types: []string{"invoice"}}}}

// Example is a plugin for the documentation.
var Example = Plugin{
	Row: Row{
		ID: "plg_01890a5d0c1e7000a000000000000001", Version: 1, CreatedBy: "alice", CreatedAt: sample.Time, UpdatedAt: sample.Time,
		Settings: Settings{Name: exampleManifest.Name, Status: Installed, Grants: []string{}, Config: op.JSON("{}")},
		Source:   Source{Manifest: exampleManifest, Digest: strings.Repeat("5f", 32)},
	},
	Hooks: exampleManifest.Hooks, Ungranted: exampleManifest.Requested(),
	PrincipalID: "svc_01890a5d0c1e7000a000000000000001", ScopeID: "scp_01890a5d0c1e7000a000000000000001",
}
