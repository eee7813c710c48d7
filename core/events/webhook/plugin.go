package webhook

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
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

// Run is one run of an after-hook.
type Run struct {
	EventID    urn.ID     `json:"event_id" doc:"the event"`
	Attempt    int        `json:"attempt" doc:"1 for the first run for the event"`
	StartedAt  state.Time `json:"started_at" doc:"when it started"`
	DurationMS int64      `json:"duration_ms" doc:"its duration in milliseconds"`
	Outcome    string     `json:"outcome" doc:"succeeded or failed"`
	Error      string     `json:"error,omitempty" doc:"why it failed, such as timeout, memory, output, requests or exit status 1"`
	Log        string     `json:"log,omitempty" doc:"the first 4 KiB of its standard error"`
}

// Columns implements op.Tabular.
func (Run) Columns() []string {
	return []string{"started_at", "event_id", "attempt", "outcome", "error", "duration_ms", "log"}
}

// PluginRuns is the output of Runs.
type PluginRuns struct {
	Items   []Run `json:"items" op:"max=100" doc:"the last 100 runs of after-hooks, newest first"`
	Waiting int   `json:"waiting" doc:"the number of events that wait for another run"`
	Dead    int   `json:"dead" doc:"the number of events whose runs have all failed"`
	integrations.Incidents
}

const keptRuns = 100

// Runs lists the recent runs of a plugin.
var Runs = op.NewQuery(integrations.Ops, op.Spec[integrations.Input, PluginRuns]{
	Name: "runs", Summary: "Show the last runs of a plugin's after-hooks, and how often its before-hooks have failed.", Route: "GET /v1/plugins/{id}/runs",
	Doc:    "Runs have no history: the result is always the current one.",
	Access: integrations.ByManagers("list"), Cost: 5, Example: integrations.Input{ID: integrations.Example.ID},
	Result: PluginRuns{Items: []Run{{EventID: exampleEvent, Attempt: 1, StartedAt: sample.Time, DurationMS: 12, Outcome: "succeeded"}}},
}, func(v *op.View, in integrations.Input) (PluginRuns, error) {
	if _, err := integrations.FindManaged(v, "list", in.ID); err != nil {
		return PluginRuns{}, err
	}
	out := PluginRuns{Items: []Run{}, Incidents: integrations.IncidentsOf(v.Now, in.ID)}
	p, ok := ProgressOf(v.Now, in.ID)
	if !ok {
		return out, nil
	}
	out.Waiting, out.Dead = p.retries(v.Now), p.Dead
	for n := uint64(1); n <= min(p.Batches, keptBatches) && len(out.Items) < keptRuns; n++ {
		if b, ok := batches.Find(v.Now, p.ID, (p.Batches-n)%keptBatches); ok {
			out.Items = append(out.Items, b.runs(v)...)
		}
	}
	slices.SortStableFunc(out.Items, func(a, b Run) int { return cmp.Compare(b.StartedAt, a.StartedAt) })
	out.Items = out.Items[:min(len(out.Items), keptRuns)]
	return out, nil
})

func (b *batch) runs(v *op.View) (runs []Run) {
	for i, a := range b.Attempts {
		r := Run{EventID: b.Events[i], Attempt: a.Attempt, StartedAt: a.StartedAt, DurationMS: a.DurationMS, Outcome: "succeeded", Error: a.Error}
		if a.Error != "" {
			r.Outcome = Failed
		}
		if a.Answer != "" && v.Sealer != nil {
			r.Log, _ = v.Sealer.Unseal(op.Sealed(a.Answer))
		}
		runs = append(runs, r)
	}
	return runs
}
