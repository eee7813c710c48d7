package webhook

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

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

// TableColumns implements op.Listed.
func (Run) TableColumns() []string {
	return []string{"started_at", "outcome!", "error!", "attempt", "event_id", "duration_ms", "log"}
}

// FailedEvent is an event whose last run has failed.
type FailedEvent struct {
	EventID       urn.ID     `json:"event_id" doc:"the event"`
	Status        string     `json:"status" doc:"waiting for another run, dead if it gets none, or suppressed if the plugin could not read its target any more"`
	Attempts      int        `json:"attempts" doc:"the number of its runs"`
	Error         string     `json:"error" doc:"why the last one failed"`
	NextAttemptAt state.Time `json:"next_attempt_at,omitzero" doc:"the earliest time of the next run"`
}

// Columns implements op.Tabular.
func (FailedEvent) Columns() []string {
	return []string{"event_id", "status", "attempts", "error", "next_attempt_at"}
}

// PluginRuns is the output of Runs.
type PluginRuns struct {
	Items    []Run           `json:"items" op:"max=100" doc:"the last 100 runs of after-hooks, newest first"`
	Waiting  int             `json:"waiting" doc:"the number of events that wait for another run"`
	Dead     int             `json:"dead" doc:"the number of events whose runs have all failed"`
	Failed   []FailedEvent   `json:"failed,omitempty" doc:"the oldest 100 events whose last run has failed; plugin.retry runs them again"`
	Problems []PluginProblem `json:"problems,omitempty" doc:"why hooks do not run, or their requests are refused"`
	integrations.Incidents
}

const keptRuns = 100

// Runs lists the recent runs of a plugin.
var Runs = op.NewQuery(integrations.Ops, op.Spec[integrations.Input, PluginRuns]{
	Name: "runs", Summary: "Show the last runs of a plugin's after-hooks, why hooks do not run, and how often its before-hooks have failed.", Route: "GET /v1/plugins/{id}/runs",
	Doc:    "Runs have no history: the result is always the current one.",
	Access: integrations.ByManagers("list"), Cost: 5, Example: integrations.Input{ID: integrations.Example.ID},
	Result: PluginRuns{Items: []Run{{EventID: exampleEvent, Attempt: 1, StartedAt: sample.Time, DurationMS: 12, Outcome: "succeeded"}}},
}, func(v *op.View, in integrations.Input) (PluginRuns, error) {
	plugin, err := integrations.FindManaged(v, "list", in.ID)
	if err != nil {
		return PluginRuns{}, err
	}
	out := PluginRuns{Items: []Run{}, Problems: problemsOf(v, plugin), Incidents: integrations.IncidentsOf(v.Now, in.ID)}
	p, ok := ProgressOf(v.Now, in.ID)
	if !ok {
		return out, nil
	}
	out.Waiting, out.Dead = p.retries(v.Now), p.Dead
	for _, u := range state.Take(failedOf(v.Now, p.ID), keptRuns) {
		d := Delivery{}
		d.addUndelivered(v.Now, u)
		out.Failed = append(out.Failed, FailedEvent{EventID: u.Event, Status: d.Status, Attempts: u.Last.Attempt, Error: u.Last.Error, NextAttemptAt: d.NextAttemptAt})
	}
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
