package system

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Paused reports whether external side effects are disabled: requests of workers and connectors,
// and outgoing messages. Code with external side effects must check it first. Work from revision
// since or earlier precedes a restore, so the cluster that the backup was made of may already have
// done it.
func Paused(v state.View) (since uint64, paused bool) {
	s := state.OrZero(Load(v))
	return s.RestoredAt, s.Paused
}

// BeginIncarnation starts a new incarnation of the cluster after a restore. The audit trail gets a
// new log name and signing key, and external side effects are disabled until an administrator
// resumes them.
func BeginIncarnation(tx *op.Tx, incarnation uint64) (before, after *Settings, f *fault.Fault) {
	s, founded := Load(tx)
	if !founded {
		return nil, nil, fault.New(fault.PreconditionFailed, "the restored state contains no cluster; restore another backup")
	}
	if incarnation <= s.Incarnation {
		return nil, nil, fault.New(fault.PreconditionFailed, "the state has incarnation %d, so the next one must be at least %d", s.Incarnation, s.Incarnation+1)
	}
	was := *s
	s.Incarnation, s.Paused, s.RestoredAt = incarnation, true, tx.Revision()
	s.put(tx)
	return &was, s, nil
}

// SkippedAt returns the last revision at which Resume skipped the pending messages; 0 if it never did.
func SkippedAt(v state.View) uint64 {
	return state.OrZero(Load(v)).SkippedAt
}

// Skips reports to a callback of Resume whether this call skips the pending messages.
func Skips(tx *op.Tx) bool { return SkippedAt(tx) == tx.Revision() }

// PauseInput is the input of Pause and Resume.
type PauseInput struct {
	Pending string `json:"pending,omitempty" op:"enum=send|skip,only=resume,schema=2,since=7" doc:"send (default) delivers the e-mails and webhook events from before this call; skip does not. No effect unless the cluster is paused"`
}

// Outside reports whether external side effects are disabled.
type Outside struct {
	Paused     bool   `json:"paused" doc:"whether workers, connectors and outgoing messages are stopped"`
	RestoredAt uint64 `json:"restored_at,omitempty" doc:"the first revision after the last restore from a backup, if any"`
}

// Pause disables external side effects.
var Pause = op.NewCommand(Ops, op.Spec[PauseInput, Outside]{
	Name:    "pause",
	Since:   feature.ClusterOperations,
	Summary: "Stop all external side effects: workers, connectors and outgoing messages.",
	Route:   "POST /v1/cluster/pause",
	Access:  op.Holding("update", op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Result:  Outside{Paused: true},
	Undo:    op.Reversible("cluster.resume"),
	Relief:  true,
}, func(tx *op.Tx, _ PauseInput) (Outside, error) { return setPaused(tx, true, PauseInput{}) })

// Resume enables external side effects after Pause or a restore.
var Resume = op.NewCommand(Ops, op.Spec[PauseInput, Outside]{
	Name:    "resume",
	Schema:  2,
	Since:   feature.ClusterOperations,
	Summary: "Resume workers, connectors and outgoing messages.",
	Doc:     "A cluster is paused after a restore from a backup. Check the pending messages first: the original cluster may have sent them already.",
	Route:   "POST /v1/cluster/resume",
	Access:  op.Holding("update", op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Result:  Outside{},
	Undo:    op.Reversible("cluster.pause"),
}, func(tx *op.Tx, in PauseInput) (Outside, error) { return setPaused(tx, false, in) })

func setPaused(tx *op.Tx, paused bool, in PauseInput) (Outside, error) {
	s, founded := Load(tx)
	if !founded {
		return Outside{}, op.NotFound()
	}
	before := *s
	if s.Paused != paused {
		s.Paused = paused
		if !paused && feature.ResumeTimes.Enabled(s) {
			s.ResumedAt = tx.Time()
		}
		if in.Pending == "skip" {
			s.SkippedAt = tx.Revision()
		}
		s.put(tx)
		tx.Record(op.Record{Action: "update", Entity: Entity, TargetID: Entity, Before: &before, After: s})
	}
	return Outside{s.Paused, s.RestoredAt}, nil
}
