package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/backupsource"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/offline"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/worker/runner"
)

// maxChain limits the backups that a restore reads at once. Hourly backups stay below it.
const maxChain = 200

// take creates a backup, and verifies it if it is full. Earlier keyrings are removed only after that.
func (s *Scheduler) take(ctx context.Context, full bool, end *backups.ReportInput) (err error) {
	c := backup.Creation{Depot: s.Place, Now: s.Store.Now, Scheduled: true}
	c.Chunks = func(ctx context.Context, wanted backup.ChunkSet) (io.ReadCloser, error) {
		return system.OpenBackup(ctx, s.Self, system.BackupInput{Chunks: wanted.String()})
	}
	in := system.BackupInput{ListParts: true, Keyring: true}
	if !full {
		if c.Base, err = s.base(ctx); err != nil {
			return noteDamage(err, end)
		}
		if c.Base != nil {
			in.Since = c.Base.Revision
		}
	}
	stream, err := system.OpenBackup(ctx, s.Self, in)
	if err != nil {
		return err
	}
	defer func() { _ = stream.Close() }() // its digest shows whether it was complete
	ring, err := s.Keys.Keyring()
	if err != nil {
		return err
	}
	m, err := c.Run(ctx, stream)
	if err != nil {
		return err
	}
	if c.Base == nil {
		if err := s.verify(ctx, m, ring, c.Keyring); err != nil {
			return noteDamage(err, end)
		}
		end.Verified = new(true)
	}
	s.Log.Info("took a scheduled backup", "backup", m.ID, "incremental", m.Incremental(), "bytes", m.Size())
	end.Backup = &backups.Backup{ID: m.ID, Revision: m.Revision}
	if c.Keyring == nil {
		return nil
	}
	end.Backup.Epoch = c.Keyring.Oldest
	return s.keyringStored(ctx, c.Keyring, end)
}

// noteDamage reports a failed verification if the error is damage, and not a failure of the place or of this node.
func noteDamage(err error, end *backups.ReportInput) error {
	if _, damaged := errors.AsType[*backup.Damage](err); damaged {
		end.Verified = new(false)
	}
	return err
}

// base returns the backup on which the next one builds, after reading all files of its chain; nil if it must be full.
func (s *Scheduler) base(ctx context.Context) (*backup.Manifest, error) {
	plan, err := runner.Read(s.Store, backups.Load)
	if err != nil {
		return nil, err
	}
	if _, err := backup.Load(ctx, s.Place, plan.Last.ID); errors.Is(err, fs.ErrNotExist) {
		return nil, nil // the place is a new one
	}
	chain, err := backup.Find(ctx, s.Place, plan.Last.ID)
	if err != nil {
		return nil, err
	}
	// A chain expires as a whole, so it must not grow for longer than backups are kept.
	began, now := backup.TimeOf(chain.Manifests[0].ID), s.Store.Now()
	if week(began) != week(now) || now.Sub(began) >= s.Keep || len(chain.Manifests) >= maxChain {
		return nil, nil
	}
	found, err := chain.Check(ctx, nil)
	if len(found) > 0 {
		return nil, found[0]
	}
	return chain.Last(), err
}

func week(t time.Time) [2]int {
	year, number := t.UTC().ISOWeek()
	return [2]int{year, number}
}

func (s *Scheduler) scratch() string { return filepath.Join(s.Data, "verifying") }

// verify restores a backup from the place, and reads its keyring back. The error is a *backup.Damage if either is damaged.
func (s *Scheduler) verify(ctx context.Context, m *backup.Manifest, ring *keyring.Keyring, stored *backup.Keyring) error {
	if stored != nil {
		file, err := backup.ReadKeyring(ctx, s.Place, stored.KeyringName)
		if err != nil {
			return err
		}
		if !bytes.Equal(file, stored.File) {
			return &backup.Damage{File: stored.String(), What: "differs from the keyring of the node"}
		}
	}
	space := disk.Watch(s.Data, disk.Limits{})
	if space.Measure() == nil {
		room := space.Space()
		if err := room.CheckCopy(m.Node, m.Raw()+room.Needed); err != nil { // the node must still accept writes
			return fmt.Errorf("verify %s: %w", m.ID, err)
		}
	}
	chain, err := backup.Find(ctx, s.Place, m.ID)
	if err != nil {
		return err
	}
	v := offline.Verification{Chain: chain, Dir: s.scratch(), Keyrings: []*keyring.Unlocked{{Keyring: ring}}}
	report, err := v.Run(ctx)
	switch {
	case err != nil:
		return err
	case !report.Valid:
		return &backup.Damage{File: m.ID, What: "is damaged: " + report.Damage[0]}
	}
	return report.Unopened
}

// storeKeyring replaces the keyring in the place between two backups.
func (s *Scheduler) storeKeyring(ctx context.Context, ring *keyring.Exported, end *backups.ReportInput) error {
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
	return s.keyringStored(ctx, k, end)
}

func (s *Scheduler) keyringStored(ctx context.Context, k *backup.Keyring, end *backups.ReportInput) error {
	end.Keyring = &backups.Keyring{Fingerprint: k.Fingerprint, ServerID: end.Node.ServerID, Digest: k.Protection}
	return backup.RemoveKeyrings(ctx, s.Place, k.ClusterID, k.Replaces)
}

// expire deletes old backups, and the keyrings of earlier incarnations that no backup needs.
func (s *Scheduler) expire(ctx context.Context, plan *backups.Schedule) error {
	own, err := runner.Read(s.Store, backupsource.NameOf)
	if err != nil {
		return err
	}
	// A backup that is not in the history of this cluster is of an incarnation that went on without it.
	foreign := func(m *backup.Manifest) bool {
		ours, _ := runner.Read(s.Store, func(v state.View) bool { return offline.Precedes(m, v) }) // false keeps more
		return !ours
	}
	_, err = backup.Expiry{
		Depot: s.Place, ClusterID: own.ClusterID, Before: s.Store.Now().Add(-s.Keep),
		Keep: func(m *backup.Manifest) bool {
			return m.ID == plan.Last.ID || m.ID == plan.Verified.ID || m.Incarnation >= own.Incarnation && foreign(m)
		},
	}.Run(ctx)
	if err != nil || own.Incarnation == 1 || plan.Keyring.Fingerprint == "" {
		return err
	}
	all, err := backup.List(ctx, s.Place)
	if err != nil {
		return err
	}
	return backup.RemoveKeyrings(ctx, s.Place, own.ClusterID, func(k backup.KeyringName) bool {
		return k.Incarnation < own.Incarnation && !slices.ContainsFunc(all, func(l backup.Listed) bool {
			m := l.Manifest
			return l.Err != nil || m != nil && m.ClusterID == k.ClusterID && m.Incarnation <= k.Incarnation && foreign(m)
		})
	})
}
