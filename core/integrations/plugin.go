// Package integrations stores plugins, and asks their before-hooks about changes. worker/plugin runs their programs, and
// core/events/webhook delivers events to their after-hooks.
package integrations

import (
	"iter"
	"reflect"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on plugins.
var Ops = &op.Set{Noun: Entity, Group: "Extensions", Short: "Check changes and react to events with WebAssembly", InOrgs: true, Doc: "A plugin " +
	"is a WebAssembly program that checks changes before they are stored, or reacts to events. It can do only what was granted."}

const (
	// Entity is the entity of the audit entries.
	Entity = "plugin"
	// Prefix begins the IDs of plugins.
	Prefix = urn.PrefixPlugin
	// maxPerOrg limits the plugins of an organization, or of the cluster, that are not uninstalled.
	maxPerOrg = 20
)

// The statuses of a plugin.
const (
	Installed   = "installed"
	Active      = "active"
	Suspended   = "suspended"
	Uninstalled = "uninstalled"
)

// Row is a stored plugin. Its principal and its scope have the same UUID.
type Row struct {
	ID       urn.ID `cbor:"1,keyasint" json:"id,omitempty" doc:"ID of the plugin"`
	OrgID    urn.ID `cbor:"2,keyasint,omitempty" json:"org_id,omitempty" doc:"its organization; absent for a plugin of the cluster"`
	Settings `cbor:"3,keyasint"`
	Source   `cbor:"4,keyasint"`
	// Ref names the module in the file store. It is empty after an uninstallation, and if a restore has lost the module.
	Ref string `cbor:"5,keyasint,omitempty" json:"-"`
	// ConfiguredIn is the system.CopyID of the cluster in which it was last activated.
	ConfiguredIn string     `cbor:"6,keyasint,omitempty" json:"configured_in,omitempty" doc:"in a copy of a cluster, the copy in which it was activated; its after-hooks run only there"`
	Version      uint64     `cbor:"7,keyasint" json:"version,omitempty" doc:"increases with each change"`
	CreatedBy    urn.ID     `cbor:"8,keyasint" json:"created_by,omitempty" doc:"the principal that installed it"`
	CreatedAt    state.Time `cbor:"9,keyasint" json:"created_at,omitzero" doc:"time of the installation"`
	UpdatedAt    state.Time `cbor:"10,keyasint" json:"updated_at,omitzero" doc:"time of the last change"`
}

// Settings are the part of a plugin that a rollback restores.
type Settings struct {
	Name     string            `cbor:"1,keyasint" json:"name,omitempty" doc:"its name, which is unique in the organization"`
	Status   string            `cbor:"2,keyasint" json:"status,omitempty" doc:"installed, active, suspended or uninstalled"`
	Grants   []string          `cbor:"3,keyasint,omitempty" json:"grants,omitzero" doc:"the permissions and hooks that it was granted"`
	Config   op.JSON           `cbor:"4,keyasint,omitempty" json:"config,omitempty" doc:"the configuration that each run receives"`
	Secrets  map[string]urn.ID `cbor:"5,keyasint,omitempty" json:"secrets,omitempty" doc:"the IDs of secrets, by their names in the manifest"`
	Priority int               `cbor:"6,keyasint,omitempty" json:"priority,omitempty" doc:"before-hooks with a lower number run first; 0 if absent"`
}

// Source describes the package of a plugin.
type Source struct {
	Manifest       Manifest `cbor:"1,keyasint" json:"manifest,omitzero" doc:"the content of plugin.json"`
	Digest         string   `cbor:"2,keyasint" json:"module_sha256,omitempty" doc:"the SHA-256 of plugin.wasm"`
	ListingID      urn.ID   `cbor:"3,keyasint,omitempty" json:"listing_id,omitempty" doc:"the listing that it was installed from"`
	ListingVersion string   `cbor:"4,keyasint,omitempty" json:"listing_version,omitempty" doc:"the version of that listing"`
}

// PrincipalID returns the principal of the plugin.
func (p *Row) PrincipalID() urn.ID { return p.ID.WithPrefix(urn.PrefixService) }

// Space is the key space of the plugins.
var Space = key.Declare(key.Space{ID: 0xE320, Layer: "integrations", Name: "plugin"})

var (
	byOrg = state.IndexOn(key.Declare(key.Space{ID: 0xE321, Layer: "integrations", Name: "plugin_org"}), func(p *Row) []any { return []any{string(p.OrgID), p.ID} })
	// liveByOrg and liveByListing omit uninstalled plugins.
	liveByOrg = state.IndexOn(key.Declare(key.Space{ID: 0xE322, Layer: "integrations", Name: "plugin_live"}), func(p *Row) []any {
		return state.If(p.Status != Uninstalled, string(p.OrgID), p.ID)
	})
	liveByListing = state.IndexOn(key.Declare(key.Space{ID: 0xE323, Layer: "integrations", Name: "plugin_listing"}), func(p *Row) []any {
		return state.If(p.Status != Uninstalled && p.ListingID != "", p.ListingID, p.ID)
	})
	plugins = state.TableOn(Space, func(p *Row) []any { return []any{p.ID} }, byOrg, liveByOrg, liveByListing)
)

// Find returns a plugin without checking access.
func Find(v state.View, id urn.ID) (*Row, bool) {
	return plugins.FindByID(v, Prefix, id)
}

// All returns the plugins of all organizations, including the uninstalled ones.
func All(v state.View) iter.Seq[*Row] { return plugins.Under(v) }

// InOrg returns the plugins of an organization, or of the cluster, that are not uninstalled.
func InOrg(v state.View, org urn.ID) iter.Seq[*Row] { return liveByOrg.Under(v, string(org)) }

// FromListing returns the plugins that were installed from a listing, and are not uninstalled.
func FromListing(v state.View, listing urn.ID) iter.Seq[*Row] { return liveByListing.Under(v, listing) }

// put stores the next version of a plugin, and the rows that follow from it.
func (p *Row) put(tx *op.Tx) {
	p.Version, p.UpdatedAt = p.Version+1, tx.Time()
	plugins.Put(tx.Tx, p)
	indexHooks(tx, p)
	state.Wired[Wiring](tx).Written(tx, p)
}

// save is put with an audit entry, unless nothing has changed. before is nil for a new plugin.
func (p *Row) save(tx *op.Tx, action string, before *Row) {
	if reflect.DeepEqual(p, before) {
		return
	}
	p.put(tx)
	r := p.Entry(action)
	r.After = new(*p)
	r.Before = optional.Any(before)
	tx.Record(r)
}

// Entry returns an audit entry about the plugin, without its states.
func (p *Row) Entry(action string, facts ...fault.Member) op.Record {
	if p.OrgID != "" {
		facts = append(facts, fault.Member{Name: "org_id", Value: string(p.OrgID)})
	}
	return op.Record{Action: action, Entity: Entity, TargetID: p.ID, ScopeID: p.OrgID, Metadata: facts}
}

var _ = personal.Declare(Ops, plugins, personal.Rows[Row]{
	Of:    func(s *personal.Subject, p *Row) bool { return p.OrgID == s.ID },
	End:   func(tx *op.Tx, p *Row) { p.uninstall(tx) },
	Clear: func(p *Row) { p.Settings, p.Manifest = Settings{Name: personal.Name, Status: p.Status}, Manifest{} },
})

// size returns the bytes of the documents in a plugin.
func (p *Row) size() int {
	return len(p.Config) + len(p.Manifest.Config) + len(p.Manifest.ConfigSchema)
}
