package backup

import (
	"context"
	"slices"
	"time"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/backupsource"
	"github.com/weir-store/weir/server/offline"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/worker/runner"
)

// expire deletes old backups, and the keyrings of earlier incarnations that no backup needs.
func (s *Scheduler) expire(ctx context.Context, plan *plan) error {
	own, err := runner.Read(s.Store, backupsource.NameOf)
	if err != nil {
		return err
	}

	inUse, err := s.originalMayRun(ctx, own)
	if err != nil {
		return err
	}

	deleted, err := backup.Expiry{
		Depot: s.Place, ClusterID: own.ClusterID, Before: s.Store.Now().Add(-s.Keep),
		Keep: func(m *backup.Manifest) bool {
			if m.Incarnation < own.Incarnation {
				return inUse
			}

			return m.ID == plan.Last.ID || m.ID == plan.Verified.ID || s.foreign(m)
		},
	}.Run(ctx)
	if deleted > 0 {
		s.Log.Info("deleted expired backups", "backups", deleted)
	}

	if err != nil || plan.Keyring.Fingerprint == "" {
		return err
	}
	return s.removeInherited(ctx, own)
}

// minProbation is the shortest time after a restore in which the original may yet write a backup. It is twice the
// default interval, because a rehearsal may have a faster schedule than production.
const minProbation = 48 * time.Hour

// originalMayRun reports whether an earlier incarnation may still use the place: it has written since the restore, or
// has not had the time to. Its backups and keyrings then stay, because this cluster may be a rehearsal.
func (s *Scheduler) originalMayRun(ctx context.Context, own backup.KeyringName) (bool, error) {
	if own.Incarnation == 1 {
		return false, nil
	}

	recent, err := runner.Read(s.Store, func(v state.View) bool {
		restored, known := offline.RestoredAt(v)
		return known && s.Store.Now().Sub(restored) < max(minProbation, 2*s.Every)
	})
	if err != nil || recent {
		return true, err
	}

	diverged, err := s.diverged(ctx)
	earlier := func(m *backup.Manifest) bool { return m.Incarnation < own.Incarnation }

	return slices.ContainsFunc(diverged, earlier), err
}

// foreign reports whether a backup is not in the history of this cluster, but of an incarnation that went on without it.
func (s *Scheduler) foreign(m *backup.Manifest) bool {
	ours, _ := runner.Read(s.Store, func(v state.View) bool { return offline.Precedes(m, v) }) // false keeps more
	return !ours
}
