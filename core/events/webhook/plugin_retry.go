package webhook

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// maxRetried limits the events of one call of RetryRuns.
const maxRetried = 100

// RetryRunsInput is the input of RetryRuns.
type RetryRunsInput struct {
	integrations.Input
	EventID urn.ID `json:"event_id,omitempty" op:"id=evt" doc:"the event of the failed run; default: the oldest 100 events whose last run has failed"`
}

// RetriedRuns is the output of RetryRuns.
type RetriedRuns struct {
	EventIDs  []urn.ID `json:"event_ids" doc:"the events that are run again; plugin.runs shows the results"`
	Remaining int      `json:"remaining" doc:"the number of further failed events that did not fit into this call; repeat it when these have run"`
}

// RetryRuns makes the outbox rows of failed runs due. Unlike a redelivery, they obey the grants of the hooks and the order of their target.
var RetryRuns = op.NewCommand(integrations.Ops, op.Spec[RetryRunsInput, RetriedRuns]{
	Name:    "retry",
	Since:   feature.PluginRetries,
	Summary: "Run the after-hook of a plugin again now, for events whose last run has failed.",
	Doc: "A dead event gets one more run. It has the current module, configuration and access, and makes no command twice; HTTP requests are sent again. " +
		"An event still waits for the earlier events of its target that are not dead.",
	Route:   "POST /v1/plugins/{id}/retry",
	Status:  202,
	Cost:    10,
	Access:  integrations.ByManagers(integrations.ActionRetry),
	Faults:  []fault.Code{fault.PreconditionFailed, fault.LimitExceeded},
	Example: RetryRunsInput{Input: integrations.Input{ID: integrations.Example.ID}, EventID: exampleEvent},
	Result:  RetriedRuns{EventIDs: []urn.ID{exampleEvent}},
	Undo:    op.Final(fault.Reason("plugin-retried", "a run cannot be recalled; roll back its commands")),
	// Events depend on the release, so apply does not look at them. The sender checks access again.
	Prepare: func(env op.Env, in *RetryRunsInput) (string, error) { return "", op.Inspect(env, in.checkReceived) },
}, func(tx *op.Tx, in RetryRunsInput) (none RetriedRuns, _ error) {
	plugin, err := integrations.FindManaged(tx.View(), integrations.ActionRetry, in.ID)
	if err != nil {
		return none, err
	}
	p, f := runningProgress(tx, plugin)
	if f != nil {
		return none, f
	}
	out := RetriedRuns{EventIDs: []urn.ID{in.EventID}}
	if in.EventID == "" {
		out = p.retryAll(tx, plugin)
	} else if f := p.retryOne(tx, plugin, in.EventID); f != nil {
		return none, f
	}
	if len(out.EventIDs) > 0 {
		progress.Put(tx.Tx, p)
		tx.Record(plugin.Entry(integrations.ActionRetry, fault.Member{Name: "events", Value: int64(len(out.EventIDs))}))
	}
	return out, nil
})

// checkReceived returns a fault if the sender would drop the failed event that a manager has named.
func (in *RetryRunsInput) checkReceived(v *op.View) error {
	e, ok := ofPlugin(v.Now, in.ID)
	if !ok || in.EventID == "" || e.Status != Active || !e.Plugin.Manages(v) || !undelivered.Has(v.Now, undeliveredKey(in.ID, in.EventID)) {
		return nil // the handler decides
	}
	event, ok := events.Find(v, in.EventID)
	switch {
	case !ok:
	case e.Hook(event) == "":
		return fault.New(fault.PreconditionFailed, "no granted after-hook of the plugin matches the event any more; grant one first")
	case !e.receives(v, event):
		return fault.New(fault.PreconditionFailed, "the plugin cannot read the target of the event any more; %s", e.Plugin.AccessRemedy())
	}
	return nil
}

// runningProgress returns the progress of a plugin, or why it runs no after-hooks.
func runningProgress(v state.View, plugin *integrations.Row) (*Progress, *fault.Fault) {
	p, open := ProgressOf(v, plugin.ID)
	switch {
	case plugin.Status != integrations.Active:
		return nil, fault.New(fault.PreconditionFailed, "the plugin is %s; only an active plugin runs its hooks", plugin.Status)
	case !open:
		return nil, fault.New(fault.PreconditionFailed, "the plugin has no granted after-hook, and a before-hook runs only within a call; repeat the call that has failed")
	case plugin.Inherited(v):
		return nil, fault.New(fault.PreconditionFailed, "this cluster is a copy, and the runs belong to its original; they cannot be retried here")
	}
	return p, nil
}

// failedOf returns the events of a plugin whose last run has failed, oldest first.
func failedOf(v state.View, plugin urn.ID) iter.Seq[*undeliveredEvent] {
	return state.Where(undeliveredOf(v, plugin), func(u *undeliveredEvent) bool { return u.Last != nil })
}

func (p *Progress) retryOne(tx *op.Tx, plugin *integrations.Row, event urn.ID) *fault.Fault {
	u, ok := undelivered.Get(tx, undeliveredKey(p.ID, event))
	switch {
	case !ok && p.hasSucceeded(tx, event):
		return fault.New(fault.PreconditionFailed, "the run for this event has succeeded; only failed runs can be retried")
	case !ok:
		return fault.New(fault.NotFound, "the plugin has no failed run for this event; plugin.runs lists the events that have one")
	case u.Last == nil:
		return fault.New(fault.PreconditionFailed, "the hook has not run for this event; retry the earlier failed event of its target, which plugin.runs lists")
	}
	if f := checkRepeatable(tx, event); f != nil {
		return f
	}
	if !p.hasRoomFor(tx, u) {
		return fault.New(fault.LimitExceeded, "%d events are waiting for this plugin; try again when they have run", MaxRetries)
	}
	p.retry(tx, plugin, u)
	return nil
}

// retryAll retries the oldest failed events that can be repeated.
func (p *Progress) retryAll(tx *op.Tx, plugin *integrations.Row) RetriedRuns {
	out := RetriedRuns{EventIDs: []urn.ID{}}
	for _, u := range slices.Collect(failedOf(tx, p.ID)) {
		state.Charge(tx, state.RecordWork)
		switch {
		case len(out.EventIDs) == maxRetried || !p.hasRoomFor(tx, u):
			out.Remaining++
		case checkRepeatable(tx, u.Event) == nil:
			p.retry(tx, plugin, u)
			out.EventIDs = append(out.EventIDs, u.Event)
		}
	}
	return out
}

func (p *Progress) hasRoomFor(v state.View, u *undeliveredEvent) bool {
	_, waits := u.waiting(v)
	return waits || p.retries(v) < MaxRetries
}

// checkRepeatable returns a fault if an event is pruned, or belongs to the original of this cluster.
func checkRepeatable(v state.View, event urn.ID) *fault.Fault {
	sequence, found := events.SequenceOf(v, event)
	if !found {
		return fault.New(fault.PreconditionFailed, "the event was pruned from the audit trail, so its run cannot be repeated; change its target to cause a new event")
	}
	if entry, ok := audit.EntryAt(v, sequence); ok && entry.Revision < system.CopyOf(v).Revision {
		return fault.New(fault.PreconditionFailed, "this cluster is a copy, and the event belongs to its original; it cannot be retried here")
	}
	return nil
}

// retry makes the outbox row of a failed event due. The outbox may have deleted a dead one.
func (p *Progress) retry(tx *op.Tx, plugin *integrations.Row, u *undeliveredEvent) {
	if row, ok := outbox.Load(tx, u.Row); ok {
		outbox.Hasten(tx, row)
	} else {
		u.Row = outbox.Add(tx, outbox.Row{
			Kind: outbox.Webhook, Destination: string(p.ID), OwnerID: p.OwnerID, OrgID: plugin.OrgID, Reference: string(u.Event), Attempt: u.Last.Attempt,
		}).ID
	}
	u.Suppressed = false
	p.setDead(u, false)
	undelivered.Put(tx.Tx, u)
}

// hasSucceeded reports whether the stored runs include a successful one for an event.
func (p *Progress) hasSucceeded(v state.View, event urn.ID) bool {
	for b := range batches.Under(v, p.ID) {
		state.Charge(v, state.RecordWork+len(b.Attempts)*state.StepWork)
		for i, a := range b.Attempts {
			if b.Events[i] == event && a.Error == "" {
				return true
			}
		}
	}
	return false
}
