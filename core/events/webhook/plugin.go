package webhook

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// A plugin with after-hooks has no row in this package except for its progress. Find derives an Endpoint from it, so its
// events take the way of a webhook's.

// FollowPlugin starts the progress of a plugin at its first activation, and ends it with its last after-hook.
func FollowPlugin(tx *op.Tx, plugin *integrations.Row) {
	switch p, open := ProgressOf(tx, plugin.ID); {
	case plugin.Status == integrations.Uninstalled || len(plugin.Bindings(true)) == 0:
		forget(tx, plugin.ID)
	case open:
		if p.ConfiguredIn != plugin.ConfiguredIn {
			p.dropBacklog(tx) // the events so far belong to the original of this copy
			p.ConfiguredIn = plugin.ConfiguredIn
		}
		p.reset(tx)
	case plugin.Status == integrations.Active:
		(&Progress{ID: plugin.ID, OwnerID: plugin.PrincipalID(), ConfiguredIn: plugin.ConfiguredIn}).start(tx)
	}
}

func ofPlugin(v state.View, id urn.ID) (*Endpoint, bool) {
	p, ok := integrations.Find(v, id)
	if !ok {
		return nil, false
	}
	e := &Endpoint{ID: p.ID, OwnerID: p.PrincipalID(), OrgID: p.OrgID, Version: p.Version, Plugin: p, hooks: p.Bindings(true), Settings: Settings{
		Payload: Full, Ordering: PerTarget, Status: Paused, OnlyOrg: p.OrgID, Restrictions: apikey.Restrictions{OrgID: p.OrgID}, ConfiguredIn: p.ConfiguredIn,
	}}
	if _, open := ProgressOf(v, id); !open {
		e.Status = Archived
	} else if p.Status == integrations.Active {
		e.Status = Active
	}
	return e, true
}

// Hook returns the first granted after-hook of a plugin that matches an event; empty if there is none.
func (e *Endpoint) Hook(event *events.Event) string {
	for _, h := range e.hooks {
		if h.Covers(event.TargetType) && events.MatchType([]string{h.Name}, event.Type) {
			return h.Name
		}
	}
	return ""
}

// maxCauses is the number of plugins among the causes of an event from which no plugin receives it.
const maxCauses = 4

// causedByPlugins reports whether a plugin, or maxCauses others, led to an event. It follows only the parents that nodes have set
// for the calls of plugins, since other callers could name any entry to avoid a hook.
func causedByPlugins(v state.View, entry *chain.Entry, plugin urn.ID) bool {
	for causes := 1; urn.IsValid(entry.CredentialID, integrations.Prefix); causes++ {
		if entry.CredentialID == plugin || causes == maxCauses {
			return true
		}
		for revision := entry.Revision; entry.Revision == revision; { // the first entry of a command is the parent of its others
			sequence, ok := audit.SequenceOf(v, entry.ParentTraceID)
			if ok {
				entry, ok = audit.EntryAt(v, sequence)
			}
			if !ok {
				return false
			}
		}
	}
	return false
}

// recordRuns adds the audit entry for the runs in a report.
func recordRuns(tx *op.Tx, p *integrations.Row, b *batch, f *failures) {
	if len(b.Attempts) == 0 {
		return
	}
	failed := len(slices.DeleteFunc(slices.Clone(b.Attempts), func(a Attempt) bool { return a.Error == "" }))
	tx.Record(p.Entry(integrations.ActionRun, fault.Member{Name: "runs", Value: int64(len(b.Attempts))},
		fault.Member{Name: "failed", Value: int64(failed)}, fault.Member{Name: "dead", Value: int64(len(f.dead))}))
}
