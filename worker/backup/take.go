package backup

import (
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
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/backupsource"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/offline"
	"github.com/weir-store/weir/storage/backup"
)

// maxChain limits the backups that a restore reads at once. Hourly backups stay below it.
const maxChain = 200

// take creates an incremental backup, or a full one if that is due or the incremental one cannot succeed. Earlier keyrings are
// removed only after that.
func (s *Scheduler) take(ctx context.Context, plan *plan, full bool, end *backups.ReportInput) error {
	var t *taken
	var err error
	if !full {
		if t, err = s.takeIncremental(ctx, plan, end); err != nil {
			return err
		}
	}
	if t == nil {
		if s.fullBecause != nil {
			end.Error = errorText(fmt.Errorf("the backup is a full one, because an incremental one could not succeed: %w", s.fullBecause))
			s.fullBecause = nil
		}
		if t, err = s.takeFull(ctx, plan); err != nil {
			return noteDamage(err, end)
		}
		end.Verified = new(true)
	}
	end.Backup = &backups.Backup{ID: t.ID, Revision: t.Revision}
	if t.lost != nil {
		end.MissingChunks = t.Chunks.Missing
	}
	if t.keyring == nil {
		return t.lost
	}
	end.Backup.Epoch = t.keyring.Oldest
	return errors.Join(s.keyringStored(ctx, plan, t.keyring, end), t.lost)
}

// taken is a finished backup.
type taken struct {
	*backup.Manifest
	// keyring is the one that was stored with it, if any. lost names the chunks that it lacks.
	keyring *backup.Keyring
	lost    error
}

// takeIncremental returns no backup and no error if the next one must be full.
func (s *Scheduler) takeIncremental(ctx context.Context, plan *plan, end *backups.ReportInput) (*taken, error) {
	base, err := s.base(ctx, plan)
	if err == nil && base == nil {
		return nil, nil
	}
	if err == nil {
		var t *taken
		if t, err = s.create(ctx, plan, base); !errors.Is(err, backup.ErrBase) && !system.RefusesParameter(err, "since_revision") {
			return t, err
		}
	}
	if ctx.Err() != nil {
		return nil, err
	}
	s.Log.Warn("taking a full backup instead of an incremental one", "error", err)
	s.fullBecause = err
	if _, damaged := errors.AsType[*backup.Damage](err); damaged { // the health must show it while the full backup runs
		s.skipPause = true
		return nil, noteDamage(err, end)
	}
	return nil, nil
}

// takeFull creates and verifies a full backup. After a rotation it creates two, because all older backups need the keys in one of them.
func (s *Scheduler) takeFull(ctx context.Context, plan *plan) (*taken, error) {
	t, err := s.createVerified(ctx, plan)
	if err != nil || t.keyring == nil || t.keyring.Oldest == plan.Verified.Epoch {
		return t, err
	}
	all, err := backup.List(ctx, s.Place)
	hasOlder := slices.ContainsFunc(all, func(l backup.Listed) bool {
		return l.Manifest != nil && l.Manifest.ClusterID == t.ClusterID && l.ID != t.ID
	})
	if err != nil || !hasOlder {
		return t, err
	}
	return s.createVerified(ctx, plan)
}

func (s *Scheduler) createVerified(ctx context.Context, plan *plan) (*taken, error) {
	t, err := s.create(ctx, plan, nil)
	if err != nil {
		return nil, err
	}
	return t, s.verify(ctx, t.Manifest)
}

// create writes one backup, which is full if base is nil. Lost chunks do not fail it, since no repetition would
// bring them back. Below the feature level that records them they do, or the health would not show them.
func (s *Scheduler) create(ctx context.Context, plan *plan, base *backup.Manifest) (*taken, error) {
	open := func(ctx context.Context, in system.BackupInput) (io.ReadCloser, error) {
		return system.OpenBackup(ctx, s.Self, in)
	}

	c := backupsource.NewCreation(s.Place, base, open)
	c.Now, c.Scheduled = s.Store.Now, true
	in := system.BackupInput{ListParts: true, Keyring: true}
	if base != nil {
		in.Since = base.Revision
	}

	stream, err := open(ctx, in)
	if err != nil {
		return nil, err
	}

	defer func() { _ = stream.Close() }() // its digest shows whether it was complete
	m, err := c.Run(ctx, stream)
	lost := errors.Is(err, backup.ErrLost) || errors.Is(err, backup.ErrUndeletable)
	if err != nil && (!lost || !feature.KeyringSweep.EnabledAt(plan.level)) {
		return nil, err
	}

	s.Log.Info("took a scheduled backup", "backup", m.ID, "incremental", m.Incremental(), "bytes", m.Size())
	return &taken{Manifest: m, keyring: c.Keyring, lost: err}, nil
}

// noteDamage reports a failed verification if the error is damage, and not a failure of the place or of this node.
func noteDamage(err error, end *backups.ReportInput) error {
	if _, damaged := errors.AsType[*backup.Damage](err); damaged {
		end.Verified = new(false)
	}
	return err
}

// base returns the backup on which the next one builds, after reading all files of its chain; nil if it must be full.
func (s *Scheduler) base(ctx context.Context, plan *plan) (*backup.Manifest, error) {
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

// verify restores a backup from the place with the keyring of the node. The error is a *backup.Damage if it is damaged.
func (s *Scheduler) verify(ctx context.Context, m *backup.Manifest) error {
	ring, err := s.Keys.Keyring()
	if err != nil {
		return err
	}
	space := disk.Watch(s.Data, disk.Limits{})
	if space.Measure() == nil {
		room, size := space.Space(), m.Raw()
		if s.Footprint != nil {
			size = min(size, s.Footprint())
		}
		if err := room.CheckCopy(m.Node, size+room.Needed); err != nil { // the node must still accept writes
			return fmt.Errorf("verify %s: %w", m.ID, err)
		}
	}
	chain, err := backup.Find(ctx, s.Place, m.ID)
	if err != nil {
		return err
	}
	v := offline.Verification{
		Chain: chain, Dir: s.scratch(), Keyrings: []*keyring.Unlocked{{Keyring: ring}}, KeysFrom: m.ID,
		WithoutFiles: true, // the creation has read them
	}
	report, err := v.Run(ctx)
	switch {
	case err != nil:
		return err
	case !report.Valid:
		return &backup.Damage{File: m.ID, What: "is damaged: " + report.Damage[0]}
	}
	return report.Unopened
}
