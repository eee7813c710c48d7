package job

import (
	"slices"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// maxPausedScopes is the maximum number of paused scopes in a queue.
const maxPausedScopes = 1000

// ConfigureInput contains the limits of a queue.
type ConfigureInput struct {
	Queue string `json:"queue" op:"path,compared" doc:"the queue"`
	Limits
}

// Configure replaces the limits of a queue.
var Configure = op.NewCommand(Queues, op.Spec[ConfigureInput, Queue]{
	Name:     "configure",
	Since:    feature.Jobs,
	Summary:  "Set the limits of a queue.",
	Doc:      "Limits that you omit return to their defaults. Running jobs continue if a limit is lowered.",
	Route:    "PUT /v1/queues/{queue}",
	Access:   op.Holding("update", op.Operate, op.Administer),
	Example:  ConfigureInput{Queue: exampleQueue.Name, Limits: Limits{Concurrency: 20}},
	Result:   exampleQueue,
	Undo:     op.Reversible("set the previous limits"),
	Validate: func(in *ConfigureInput) *fault.Fault { return CheckQueue("/queue", in.Queue) },
}, func(tx *op.Tx, in ConfigureInput) (Queue, error) {
	if s := settingsOf(tx, in.Queue); s.Limits != in.Limits {
		s.Limits = in.Limits
		saveSettings(tx, "update", "", s)
	}
	return describe(tx, in.Queue, ""), nil
})

func saveSettings(tx *op.Tx, action string, scope urn.ID, s *Settings) {
	r := op.Record{Action: action, Entity: EntityQueue, TargetID: urn.ID(s.Name), ScopeID: scope, After: s}
	if before, ok := queueSettings.Get(tx, queueKey(s.Name)); ok {
		r.Before = before
	}
	queueSettings.Put(tx.Tx, s)
	tx.Record(r)
}

// PauseInput names a queue, or one scope in it.
type PauseInput struct {
	Queue   string `json:"queue" op:"path,compared" doc:"the queue"`
	ScopeID urn.ID `json:"scope_id,omitempty" op:"id=scp|org" doc:"only the jobs of this scope"`
}

func (in *PauseInput) validate() *fault.Fault { return CheckQueue("/queue", in.Queue) }

const pausersDoc = "Requires the permission ops.manage. With scope_id, the admin level on that scope is sufficient."

// Pause stops the leases of a queue or a scope.
var Pause = op.NewCommand(Queues, op.Spec[PauseInput, Queue]{
	Name:     "pause",
	Since:    feature.Jobs,
	Summary:  "Stop handing out the jobs of a queue, or of one scope in it. Running jobs continue.",
	Doc:      pausersDoc,
	Route:    "POST /v1/queues/{queue}/pause",
	Access:   op.Anyone("update"),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied, fault.StepUpRequired, fault.LimitExceeded},
	Example:  PauseInput{Queue: exampleQueue.Name},
	Result:   exampleQueue,
	Undo:     op.Reversible("queue.resume"),
	Validate: (*PauseInput).validate,
	Frozen:   op.EndsEffect,
}, func(tx *op.Tx, in PauseInput) (Queue, error) { return setPaused(tx, "pause", in, true) })

// Resume ends a pause.
var Resume = op.NewCommand(Queues, op.Spec[PauseInput, Queue]{
	Name:     "resume",
	Since:    feature.Jobs,
	Summary:  "Hand out the jobs of a paused queue, or of one scope in it, again.",
	Doc:      pausersDoc + " Resuming the queue does not resume its paused scopes.",
	Route:    "POST /v1/queues/{queue}/resume",
	Access:   op.Anyone("update"),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied, fault.StepUpRequired},
	Example:  PauseInput{Queue: exampleQueue.Name},
	Result:   exampleQueue,
	Undo:     op.Reversible("queue.pause"),
	Validate: (*PauseInput).validate,
	Frozen:   op.ByOperator.ForHolders(op.Operate, op.Administer),
}, func(tx *op.Tx, in PauseInput) (Queue, error) { return setPaused(tx, "resume", in, false) })

func setPaused(tx *op.Tx, action string, in PauseInput, paused bool) (Queue, error) {
	v := tx.View()
	if err := checkAccess(v, "update", in.ScopeID, op.Operate, op.Administer); err != nil {
		return Queue{}, err
	}
	if err := session.StepUpPermitted(v, &op.Decision{ByPermission: !owned.Administers(v, in.ScopeID)}); err != nil {
		return Queue{}, err
	}
	s := settingsOf(tx, in.Queue)
	i, was := slices.BinarySearch(s.PausedScopes, in.ScopeID)
	switch {
	case in.ScopeID == "":
		was, s.Paused = s.Paused, paused
	case was == paused:
	case was:
		s.PausedScopes = slices.Concat(s.PausedScopes[:i], s.PausedScopes[i+1:]) // nil if empty, as when it is read again
	case len(s.PausedScopes) >= maxPausedScopes:
		return Queue{}, fault.New(fault.LimitExceeded, "at most %d scopes of a queue can be paused; ask an operator to resume some", maxPausedScopes)
	default:
		s.PausedScopes = slices.Insert(slices.Clone(s.PausedScopes), i, in.ScopeID)
	}
	if was != paused {
		saveSettings(tx, action, in.ScopeID, s)
	}
	return describe(tx, in.Queue, in.ScopeID), nil
}
