package backup

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/backupsource"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/backup/bucket"
	"github.com/weir-store/weir/worker/runner"
)

// storeKeyring replaces the keyring in the place between two backups.
func (s *Scheduler) storeKeyring(ctx context.Context, plan *plan, ring *keyring.Exported, end *backups.ReportInput) error {
	var k *backup.Keyring
	err := s.Store.Look(func(v state.View) (err error) {
		k, err = backupsource.KeyringOf(v, ring)
		return err
	})
	if err == nil {
		err = k.Store(ctx, s.Place)
	}
	if err != nil {
		return err
	}
	return s.keyringStored(ctx, plan, k, end)
}

// keyringStored reports a keyring that the node has exported after it read the plan, and removes the earlier ones.
func (s *Scheduler) keyringStored(ctx context.Context, plan *plan, k *backup.Keyring, end *backups.ReportInput) error {
	end.Keyring = &backups.Keyring{Fingerprint: k.Fingerprint, ServerID: end.Node.ServerID, Digest: k.Protection}
	err := backup.RemoveKeyrings(ctx, s.Place, k.ClusterID, k.Replaces)
	if !plan.needsSweep() {
		return err
	}
	if err == nil {
		end.Sweep, err = s.finishSweep(ctx, plan, k.KeyringName)
	}
	if err != nil {
		s.sweepAfter = s.Store.Now().Add(s.retryAfter(s.failedSweeps))
		s.failedSweeps++
		return err
	}
	s.sweepAfter, s.failedSweeps = time.Time{}, 0
	return nil
}

// versioned is a place that can keep the content of deleted files.
type versioned interface {
	// KeepsVersions reports whether a deletion of an existing file would leave its content.
	KeepsVersions(ctx context.Context, name string) (bool, error)
}

var _ versioned = (*bucket.Bucket)(nil)

// finishSweep follows the removal of the earlier keyrings of this incarnation. It finds out whether others remain.
func (s *Scheduler) finishSweep(ctx context.Context, plan *plan, own backup.KeyringName) (*backups.Sweep, error) {
	if err := s.removeInherited(ctx, own); err != nil {
		return nil, err
	}
	files, err := backup.Keyrings(ctx, s.Place, own.ClusterID)
	if err != nil {
		return nil, err
	}
	sweep := &backups.Sweep{Epoch: plan.retired}
	sweep.Kept = slices.ContainsFunc(files, func(f backup.KeyringFile) bool { return !f.SameBranch(own) })
	if place, ok := s.Place.(versioned); ok && !sweep.Kept {
		if sweep.Kept, err = place.KeepsVersions(ctx, own.String()); err != nil {
			return nil, err
		}
	}
	return sweep, nil
}

// removeInherited deletes the keyrings of earlier incarnations that no backup needs.
func (s *Scheduler) removeInherited(ctx context.Context, own backup.KeyringName) error {
	if own.Incarnation == 1 {
		return nil
	}

	if inUse, err := s.originalMayRun(ctx, own); err != nil || inUse {
		return err
	}

	all, err := backup.List(ctx, s.Place)
	if err != nil {
		return err
	}
	return backup.RemoveKeyrings(ctx, s.Place, own.ClusterID, func(k backup.KeyringName) bool {
		return k.Incarnation < own.Incarnation && !slices.ContainsFunc(all, func(l backup.Listed) bool {
			m := l.Manifest
			return l.Err != nil || m != nil && m.ClusterID == k.ClusterID && m.Incarnation <= k.Incarnation && s.foreign(m)
		})
	})
}

// placeChanged reports whether the place lacks the keyring that the schedule has stored, which may then be in another one.
func (s *Scheduler) placeChanged(ctx context.Context, plan *plan) (bool, error) {
	if !feature.KeyringSweep.EnabledAt(plan.level) || plan.OtherPlaces || plan.Keyring.Fingerprint == "" {
		return false, nil
	}
	own, err := runner.Read(s.Store, backupsource.NameOf)
	if err != nil {
		return false, err
	}
	files, err := backup.Keyrings(ctx, s.Place, own.ClusterID)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	return !slices.ContainsFunc(files, func(f backup.KeyringFile) bool { return f.SameBranch(own) }), nil
}
