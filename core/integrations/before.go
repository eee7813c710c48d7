package integrations

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// hookTable has the before-hooks that are in effect in an organization or the cluster, in the order in which they run. Each write of an
// object reads at most two of these rows, and the row cache also keeps their absence.
type hookTable struct {
	OrgID   urn.ID      `cbor:"1,keyasint,omitempty"`
	Plugins []hookedRow `cbor:"2,keyasint"`
}

// hookedRow is a version of a plugin with its granted before-hooks.
type hookedRow struct {
	ID       urn.ID    `cbor:"1,keyasint"`
	Version  uint64    `cbor:"2,keyasint"`
	Priority int       `cbor:"3,keyasint,omitempty"`
	Bindings []Binding `cbor:"4,keyasint"`
}

var (
	hookSpace  = key.Declare(key.Space{ID: 0xE325, Layer: "integrations", Name: "plugin_hooks", Volatile: true, Hot: true})
	hookTables = state.NewTable(state.Spec[hookTable]{Space: hookSpace, Key: func(t *hookTable) key.Key { return hookKey(t.OrgID) }, Cacheable: state.AlwaysCacheable[hookTable]})
	clusterKey = hookKey("")
	// changes has the plugin with before-hooks that was changed last.
	changes = state.SingleRow[hookedRow](key.Declare(key.Space{ID: 0xE326, Layer: "integrations", Name: "plugin_changed", Volatile: true, Hot: true}))
)

func hookKey(org urn.ID) key.Key { return state.Key(hookSpace, string(org)) }

// LastHooked returns the plugin whose before-hooks came into effect or were changed last, so that nodes can compile it in advance.
func LastHooked(v state.View) (id urn.ID, version uint64) {
	last := state.OrZero(changes.Find(v))
	return last.ID, last.Version
}

func (p *Row) hooked() (hookedRow, bool) {
	h := hookedRow{p.ID, p.Version, p.Priority, p.Bindings(false)}
	return h, p.Status == Active && len(h.Bindings) > 0
}

// indexHooks updates the hookTable for a plugin.
func indexHooks(tx *op.Tx, p *Row) {
	t := &hookTable{OrgID: p.OrgID}
	if stored, ok := hookTables.Get(tx, hookKey(p.OrgID)); ok {
		t.Plugins = slices.DeleteFunc(slices.Clone(stored.Plugins), func(h hookedRow) bool { return h.ID == p.ID })
	}
	if h, ok := p.hooked(); ok {
		t.Plugins = append(t.Plugins, h)
		slices.SortFunc(t.Plugins, func(a, b hookedRow) int { return cmp.Or(cmp.Compare(a.Priority, b.Priority), cmp.Compare(a.ID, b.ID)) })
		changes.Put(tx.Tx, &hookedRow{ID: h.ID, Version: h.Version})
	}
	if len(t.Plugins) == 0 {
		hookTables.Delete(tx.Tx, hookKey(p.OrgID))
	} else {
		hookTables.Put(tx.Tx, t)
	}
}

// step is the before-hook of one plugin for a change.
type step struct {
	*hookedRow
	// optional is set if all its hooks that cover the change have on_error: allow.
	optional bool
	// rollbacks is set if one of them has rollbacks: true. The plugin then gets the effect.
	rollbacks bool
}

// stepsFor returns the before-hooks for a change in order. reverts is objects.Proposal.Reverts.
func stepsFor(v state.View, point, typ string, org urn.ID, reverts bool) []step {
	covers := func(b Binding) bool { return b.Name == point && b.Covers(typ) && (b.Rollbacks || !reverts) }
	steps := appendSteps(nil, v, clusterKey, covers)
	if org != "" {
		steps = appendSteps(steps, v, hookKey(org), covers)
	}
	return steps
}

func appendSteps(steps []step, v state.View, table key.Key, covers func(Binding) bool) []step {
	t, ok := hookTables.Get(v, table)
	for i := 0; ok && i < len(t.Plugins); i++ {
		s, covered := step{hookedRow: &t.Plugins[i], optional: true}, false
		state.Charge(v, state.StepWork+len(s.Bindings))
		for _, b := range s.Bindings {
			if covers(b) {
				covered = true
				s.optional = s.optional && b.Optional
				s.rollbacks = s.rollbacks || b.Rollbacks
			}
		}
		if covered {
			steps = append(steps, s)
		}
	}
	return steps
}

// HooksWrites reports whether a before-hook covers the writes of a type in an organization.
func HooksWrites(v state.View, typ string, org urn.ID) bool {
	return len(stepsFor(v, objects.PointWrite, typ, org, false)) > 0
}
