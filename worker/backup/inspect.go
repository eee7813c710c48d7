package backup

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"time"

	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/backupsource"
	"github.com/weir-store/weir/server/offline"
	"github.com/weir-store/weir/storage/backup"
)

const (
	// inspectEvery is the time between two inspections, unless the schedule is faster or a backup ends.
	inspectEvery = 30 * time.Second
	// inspectTimeout bounds how long an unreachable place delays a backup. The next inspection continues the work.
	inspectTimeout = 10 * time.Second
)

// inspection has the results that a node keeps between two inspections.
type inspection struct {
	// due is the time of the next inspection, while last is the ID of the last backup.
	due  time.Time
	last string
	// settled has the backups that are not part of a fork. That never changes, so their manifests are read once.
	settled map[string]bool
	// fork is the last one that was found. failing is set while the place cannot be read.
	fork    *backups.Fork
	failing bool
	// outdated is a backup that a later incarnation has overtaken; overtakenBy is the highest one that has done so.
	outdated    string
	overtakenBy uint64
	// replaced is when this node last replaced a missing backup.
	replaced time.Time
}

// inspect looks for the last backup and for a fork in the place, if that is due, and reports a changed result.
func (s *Scheduler) inspect(ctx context.Context, plan *plan, self backups.Node) (reported bool, err error) {
	now := s.Store.Now()
	if plan.Last.ID == "" || (plan.Last.ID == s.inspection.last && now.Before(s.inspection.due)) {
		return false, nil
	}

	// A network file system would cache that the manifest of a running backup does not exist.
	if now.Before(timeOf(plan.ClaimedUntil)) {
		return false, nil
	}

	s.inspection.last = plan.Last.ID
	s.inspection.due = now.Add(min(inspectEvery, s.Every))

	found, err := s.examine(ctx, plan)
	if err != nil && !s.inspection.failing && ctx.Err() == nil {
		s.Log.Warn("failed to inspect the backup location", "error", err)
	}

	s.inspection.failing = err != nil
	if s.inspection.failing || !feature.BackupInspection.EnabledAt(plan.level) || plan.Records(self.ServerID, found) {
		return false, nil
	}

	_, members := s.Servers()
	in := backups.ReportInput{Step: backups.StepSchedule, Node: self, Members: members, Inspection: &found}
	_, err = backups.Report.Call(ctx, s.Store.System(), in)

	return true, err
}

// examine reads the place.
func (s *Scheduler) examine(ctx context.Context, plan *plan) (backups.Inspection, error) {
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()

	_, err := s.Place.Size(ctx, path.Join(plan.Last.ID, backup.ManifestName))
	if errors.Is(err, fs.ErrNotExist) {
		s.inspection.fork = nil
		return backups.Inspection{Lacks: plan.Last.ID}, nil
	}
	if err != nil {
		return backups.Inspection{}, err
	}

	diverged, err := s.diverged(ctx)
	if err != nil {
		return backups.Inspection{}, err
	}

	fork := forkOf(diverged)
	if fork != nil && s.inspection.fork == nil {
		s.Log.Warn("another cluster with this ID has written to the backup location",
			"incarnation", fork.Incarnation, "backup", fork.Backups[0])
	}

	s.inspection.fork = fork
	s.noteOvertaking(plan, diverged)

	return backups.Inspection{Fork: fork}, nil
}

// diverged returns the backups that other clusters with this ID have written beside this one, oldest first.
func (s *Scheduler) diverged(ctx context.Context) (diverged []*backup.Manifest, _ error) {
	names, err := s.Place.List(ctx)
	if err != nil {
		return nil, err
	}

	settled := map[string]bool{}
	var unsettled []string
	for _, name := range names {
		if s.inspection.settled[name] {
			settled[name] = true
		} else {
			unsettled = append(unsettled, name)
		}
	}
	s.inspection.settled = settled

	for batch := range slices.Chunk(unsettled, manifestsPerView) {
		found, err := s.settle(ctx, batch)
		if err != nil {
			return nil, err
		}

		diverged = append(diverged, found...)
	}

	return diverged, nil
}

// manifestsPerView is the number of manifests that are compared with the state at once.
const manifestsPerView = 32

// settle reads the manifests of some names, returns those that have diverged, and remembers the others.
func (s *Scheduler) settle(ctx context.Context, names []string) (diverged []*backup.Manifest, _ error) {
	listed, err := backup.LoadAll(ctx, s.Place, names)
	if err != nil || len(listed) == 0 {
		return nil, err
	}

	// A confirmed state contains each backup that another member has just written.
	err = s.Store.Confirmed(ctx, func(v *op.View) error {
		diverged = offline.Diverged(v, backup.Finished(listed, backupsource.NameOf(v).ClusterID))
		return nil
	})
	if err != nil {
		return nil, err
	}

	for _, l := range listed {
		s.inspection.settled[l.ID] = l.Manifest != nil && !slices.Contains(diverged, l.Manifest)
	}

	return diverged, nil
}

// forkOf summarizes backups that have diverged. It returns nil if there are none.
func forkOf(diverged []*backup.Manifest) *backups.Fork {
	if len(diverged) == 0 {
		return nil
	}

	fork := &backups.Fork{Incarnation: diverged[len(diverged)-1].Incarnation, Count: int64(len(diverged))}
	for _, m := range slices.Backward(diverged[max(0, len(diverged)-backups.MaxForkBackups):]) {
		fork.Backups = append(fork.Backups, m.ID)
	}

	return fork
}

// noteOvertaking makes a backup due if a later incarnation has appeared since the last one. Until this cluster writes
// again, a restore takes that incarnation for its successor. Each one has this effect once, since clocks may differ.
func (s *Scheduler) noteOvertaking(plan *plan, diverged []*backup.Manifest) {
	isLater := func(m *backup.Manifest) bool { return m.Incarnation > plan.Incarnation }
	if !slices.ContainsFunc(diverged, isLater) { // the next rehearsal can have the number of a removed one
		s.inspection.overtakenBy = 0
	}

	for _, m := range diverged {
		if m.Incarnation <= max(plan.Incarnation, s.inspection.overtakenBy) {
			continue
		}

		s.inspection.overtakenBy = m.Incarnation
		if !backup.TimeOf(plan.Last.ID).After(m.Written()) {
			s.inspection.outdated = plan.Last.ID
		}
	}
}

// nextBackup returns when the next backup is due, unless a full one is needed earlier.
func (s *Scheduler) nextBackup(plan *plan) time.Time {
	if plan.Last.ID == s.inspection.outdated {
		return time.Time{}
	}

	if plan.LastIsMissing() { // only once in an interval, in case a job moves each backup away
		return s.inspection.replaced.Add(s.Every)
	}

	return timeOf(plan.Last.At).Add(s.Every)
}

// noteFork adds a fork to the result of a backup, at the feature levels that have no other record of it.
func (s *Scheduler) noteFork(plan *plan, end *backups.ReportInput) {
	if feature.BackupInspection.EnabledAt(plan.level) || s.inspection.fork == nil || end.Error != "" {
		return
	}

	finding := s.inspection.fork.Finding(plan.Incarnation)
	end.Error = finding.Detail + "; " + finding.Fix
}
