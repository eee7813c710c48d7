package backup

import (
	"context"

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
	_, err = backup.Expiry{
		Depot: s.Place, ClusterID: own.ClusterID, Before: s.Store.Now().Add(-s.Keep),
		Keep: func(m *backup.Manifest) bool {
			return m.ID == plan.Last.ID || m.ID == plan.Verified.ID || m.Incarnation >= own.Incarnation && s.foreign(m)
		},
	}.Run(ctx)
	if err != nil || plan.Keyring.Fingerprint == "" {
		return err
	}
	return s.removeInherited(ctx, own)
}

// foreign reports whether a backup is not in the history of this cluster, but of an incarnation that went on without it.
func (s *Scheduler) foreign(m *backup.Manifest) bool {
	ours, _ := runner.Read(s.Store, func(v state.View) bool { return offline.Precedes(m, v) }) // false keeps more
	return !ours
}
