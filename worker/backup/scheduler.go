// Package backup takes scheduled backups, keeps the encrypted keyring beside them, deletes expired ones, and moves old audit
// entries to their place. It runs on every node; a claim in the state selects the one that works.
package backup

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/worker/runner"
)

// Settings are the choices of the operator.
type Settings struct {
	// Place is nil if the node takes no backups.
	Place       backup.Depot
	Every, Keep time.Duration
	// AuditKeep is 0 to keep all audit entries in the store.
	AuditKeep time.Duration
}

// Scheduler is the part of one node.
type Scheduler struct {
	Settings
	Store runner.Store
	// Self calls public operations as the cluster itself.
	Self op.Runner
	Keys *keyring.Store
	// Data is the data directory, in which backups are restored for their verification.
	Data string
	// Footprint returns the most disk space that a copy of the node's state needs. If it is nil, the size of a backup counts.
	Footprint func() int64
	Servers   func() (self string, members []string)
	Leading   func() bool
	Log       *slog.Logger

	// waiting is when this node, as the leader, began to leave due work to the followers.
	waiting time.Time
	// fullBecause is why an incremental backup has failed, until the full one begins. skipPause lets one attempt follow at once.
	fullBecause error
	skipPause   bool
	// sweepAfter is the end of the pause after failedSweeps attempts to delete a former keyring. Backups do not wait for it.
	sweepAfter   time.Time
	failedSweeps uint64
	inspection   inspection
}

// plan is the part of the state that decides what is due.
type plan struct {
	*backups.Schedule
	level uint64
	// retired is the epoch of the last rotation that has ended on all members.
	retired uint64
}

func loadPlan(v state.View) *plan {
	return &plan{Schedule: backups.Load(v), level: v.FeatureLevel(), retired: keys.RotationOf(v).Last.Epoch}
}

// needsSweep reports whether the place may still have a keyring from before the last rotation.
func (p *plan) needsSweep() bool {
	return feature.KeyringSweep.EnabledAt(p.level) && p.Sweep.Epoch < p.retired
}

const (
	pause = 250 * time.Millisecond
	// lookEvery bounds the delay after a change that is not in the state, such as one of a wrapper.
	lookEvery = 10 * time.Second
	// leaderWait is how long the leader leaves due work to the followers.
	leaderWait = 30 * time.Second
	// firstRetry is the pause after a failure. It doubles up to the interval, because each attempt may leave a full backup.
	firstRetry = 10 * time.Second
)

// Run works until the context ends.
func (s *Scheduler) Run(ctx context.Context) {
	_ = os.RemoveAll(s.scratch()) // left by a crash; the next verification reports an error
	for ctx.Err() == nil {
		seen, due := s.Store.Published(), time.Time{}
		err := runner.Recover(func() (err error) {
			due, err = s.Step(ctx)
			return err
		})
		if _, passing := fault.Of(err); err != nil && !passing && ctx.Err() == nil { // readiness reports the faults of the cluster
			s.Log.Error("failed to run the backup schedule", "error", err)
		}
		if soon := s.Store.Now().Add(lookEvery); (s.Place != nil || err != nil) && (due.IsZero() || due.After(soon)) {
			due = soon
		}
		sleep.For(ctx, pause)
		runner.Wait(ctx, s.Store, seen, due)
	}
}

// Step does what is due, and returns when more is due if the state does not change.
func (s *Scheduler) Step(ctx context.Context) (due time.Time, err error) {
	var plan *plan
	paused := false
	err = s.Store.Look(func(v state.View) error {
		if feature.ScheduledBackups.Enabled(v) && keys.Load(v).Current.Number != 0 {
			plan = loadPlan(v)
			_, paused = system.Paused(v)
		}
		return nil
	})
	if plan == nil || s.Place == nil && len(plan.Nodes) == 0 {
		return due, err
	}
	ring, err := s.Keys.Export()
	if err != nil {
		return due, err
	}
	self, changed, err := s.register(ctx, plan, ring)
	if changed || err != nil || s.Place == nil || paused {
		return due, err
	}

	if reported, err := s.inspect(ctx, plan, self); reported {
		return due, err
	}

	if !plan.Damaged { // another node may have taken the full backup
		s.fullBecause, s.skipPause = nil, false
	}
	now := s.Store.Now()
	if due = s.due(plan, self, ring); due.After(now) {
		s.waiting = time.Time{}
		return due, nil
	}
	if _, members := s.Servers(); s.Leading() && len(members) > 1 {
		if s.waiting.IsZero() {
			s.waiting = now
		}
		if due = s.waiting.Add(min(leaderWait, s.Every/2)); due.After(now) {
			return due, nil
		}
	}
	s.waiting, s.skipPause = time.Time{}, false
	return now, s.work(ctx, self)
}

// register records the settings of this node, and removes the entries of former members.
func (s *Scheduler) register(ctx context.Context, plan *plan, ring *keyring.Exported) (self backups.Node, changed bool, err error) {
	id, members := s.Servers()
	self, recorded := backups.Node{ServerID: id}, backups.Node{ServerID: id}
	if s.Place != nil {
		self.Seconds, self.Keyring = int64(s.Every/time.Second), ring.File != nil
	}
	for _, n := range plan.Nodes {
		changed = changed || !slices.Contains(members, n.ServerID)
		if n.ServerID == id {
			recorded = n
		}
	}
	if !slices.Contains(members, id) {
		return self, true, nil
	}
	if changed = changed || recorded != self; changed {
		_, err = backups.Report.Call(ctx, s.Store.System(), backups.ReportInput{Step: backups.StepSchedule, Node: self, Members: members})
	}
	return self, changed, err
}

// due returns when this node should claim work.
func (s *Scheduler) due(plan *plan, self backups.Node, ring *keyring.Exported) (due time.Time) {
	if !needsFull(plan, ring) && !needsKeyring(plan, self, ring) {
		due = s.nextBackup(plan)
	}
	if plan.needsSweep() && ring.File != nil && s.sweepAfter.Before(due) {
		due = s.sweepAfter
	}
	if plan.Failures > 0 && !s.skipPause {
		due = later(due, timeOf(plan.FailedAt).Add(s.retryAfter(plan.Failures-1)))
	}
	if plan.Claimant != self.ServerID {
		due = later(due, timeOf(plan.ClaimedUntil))
	}
	return due
}

// retryAfter returns the pause after a failure that follows a number of earlier ones.
func (s *Scheduler) retryAfter(earlier uint64) time.Duration {
	return min(firstRetry<<min(earlier, 20), s.Every)
}

// needsFull reports whether a full backup is due now. That includes a keyring that no longer opens the last one.
func needsFull(plan *plan, ring *keyring.Exported) bool {
	_, opens := ring.Keyring.EpochKey(plan.Verified.Epoch)
	return plan.Verified.Revision <= plan.Requested || plan.Damaged || ring.File != nil && !opens
}

// needsKeyring reports whether the keyring in the place is outdated. Nodes may have different wrappers, so only the one that
// wrote it compares these.
func needsKeyring(plan *plan, self backups.Node, ring *keyring.Exported) bool {
	k := plan.Keyring
	return ring.File != nil && (k.Fingerprint != ring.Keyring.Fingerprint() || k.ServerID == self.ServerID && k.Digest != ring.Protection)
}

// work takes a backup and cleans up, or replaces the keyring. The backup is reported first, because a rotation may wait for it.
func (s *Scheduler) work(ctx context.Context, self backups.Node) error {
	taken := false
	err := s.claimed(ctx, self, func(ctx context.Context, plan *plan, end *backups.ReportInput) error {
		ring, err := s.Keys.Export()
		if err == nil {
			end.OtherPlace, err = s.placeChanged(ctx, plan)
		}
		switch full := err == nil && needsFull(plan, ring); {
		case err != nil:
		case full || !s.Store.Now().Before(s.nextBackup(plan)):
			err = s.take(ctx, plan, full, end)
			s.noteFork(plan, end)
			if err == nil && plan.LastIsMissing() {
				s.inspection.replaced = s.Store.Now()
			}
		case needsKeyring(plan, self, ring) || plan.needsSweep() && ring.File != nil:
			err = s.storeKeyring(ctx, plan, ring, end)
		default:
			end.Step = "" // another node was faster
		}
		taken = end.Backup != nil
		return err
	})
	if err != nil || !taken {
		return err
	}
	return s.claimed(ctx, self, func(ctx context.Context, plan *plan, end *backups.ReportInput) error {
		err := cmp.Or(s.expire(ctx, plan), s.archiveAudit(ctx))
		if err == nil {
			end.Step = "" // the result of the backup stays, with its error
		}
		return err
	})
}

// claimed runs a job while this node holds the claim, and reports its result. The job is canceled when the claim is lost.
func (s *Scheduler) claimed(ctx context.Context, self backups.Node, job func(context.Context, *plan, *backups.ReportInput) error) error {
	claim := func(ctx context.Context) error {
		_, err := backups.Report.Call(ctx, s.Store.System(), backups.ReportInput{Step: backups.StepClaim, Node: self})
		return err
	}
	if err := claim(ctx); err != nil {
		return err
	}
	held, lose := context.WithCancel(ctx)
	renewing := make(chan struct{})
	go func() {
		defer close(renewing)
		for renewed := time.Now(); sleep.For(held, backups.Lease/6); {
			if err := claim(held); err == nil {
				renewed = time.Now()
			} else if fault.Is(err, fault.PreconditionFailed) || time.Since(renewed) > backups.Lease {
				lose()
			}
		}
	}()
	end := backups.ReportInput{Step: backups.StepEnd, Node: self}
	err := runner.Recover(func() error {
		var plan *plan
		if err := s.Store.Confirmed(held, func(v *op.View) error { plan = loadPlan(v); return nil }); err != nil {
			return err
		}
		return job(held, plan, &end)
	})
	lose()
	<-renewing
	if err != nil && ctx.Err() == nil {
		s.Log.Error("scheduled backup failed", "error", err)
		end.Error = errorText(err)
	}
	if end.Step == "" || ctx.Err() != nil {
		end.Step = backups.StepRelease
	}
	// A node that stops returns its claim too.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reportTimeout)
	defer cancel()
	_, err = backups.Report.Call(ctx, s.Store.System(), end)
	return err
}

const (
	maxError      = 1000
	reportTimeout = 3 * time.Second
)

// errorText returns an error for the state.
func errorText(err error) string {
	text := err.Error()
	return strings.ToValidUTF8(text[:min(len(text), maxError)], "")
}

func timeOf(t state.Time) time.Time { return time.UnixMicro(int64(t)) }

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
