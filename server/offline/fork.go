package offline

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/backup"
)

// ErrForkedKeys is the error for a restore that could take its keys and erasures from more than one history. It comes
// with a *backup.ForkError.
var ErrForkedKeys = errors.New("the restore needs the keys and erasures of a newer backup")

// RestoredAt returns when a restore began the incarnation of a state. It returns false for the first incarnation, and
// once that audit entry is pruned.
func RestoredAt(v state.View) (time.Time, bool) {
	revision, _ := system.Paused(v)
	if revision == 0 {
		return time.Time{}, false
	}

	at := audit.TimeAt(v, revision)

	return time.UnixMicro(int64(at)), at != 0
}

// Diverged returns the backups that another cluster with the ID of a state has written beside it. Such a backup has a
// later incarnation, or is outside of the state's history and younger than its restore. Backups that a restore has
// merely left behind are older. The list must have no backups of other clusters, and none that continue the state.
func Diverged(v state.View, backups []*backup.Manifest) []*backup.Manifest {
	own, _ := system.Load(v)

	since, known := RestoredAt(v)
	switch {
	case own.Incarnation == 1: // it has no twin, but a recovery may have dropped changes that an older backup contains
		since = time.UnixMicro(int64(audit.TimeAt(v, v.Revision())))
	case !known:
		_, pruned := audit.Start(v)
		since = time.UnixMicro(int64(pruned))
	}

	return slices.DeleteFunc(slices.Clone(backups), func(m *backup.Manifest) bool {
		if m.Incarnation > own.Incarnation {
			return false
		}

		return !m.Written().After(since) || Precedes(m, v)
	})
}

// checkFork returns a *backup.ForkError if any of the backups that an unpacked one follows has diverged from it.
func (u *Unpacked) checkFork(ctx context.Context, all []backup.Listed, limit backup.Limit) error {
	earlier := slices.DeleteFunc(backup.Finished(all, u.Manifest.ClusterID), func(m *backup.Manifest) bool {
		return m.ID == u.Manifest.ID || m.Follows(u.Manifest)
	})

	return u.view(ctx, func(v state.View) error {
		if diverged := Diverged(v, earlier); len(diverged) > 0 {
			return backup.NewForkError(all, u.Manifest, diverged, limit)
		}

		return nil
	})
}

// checkSelection fails if the backup was selected as the newest one, but its state shows that the place has forked. It
// only warns if the operator has named the backup.
func (r *Restoration) checkSelection(ctx context.Context, u *Unpacked, out *Restored) error {
	if r.Chain.NewestIn == nil {
		return out.warnOfFork(u.checkFork(ctx, r.listed, backup.Limit{}))
	}

	return u.checkFork(ctx, r.listed, *r.Chain.NewestIn)
}

// warnOfFork turns a *backup.ForkError into warnings about the sides that were not chosen, and returns other errors.
func (out *Restored) warnOfFork(err error) error {
	fork, forked := errors.AsType[*backup.ForkError](err)
	if !forked {
		return err
	}

	for _, other := range fork.Candidates[1:] {
		out.skip(other.ID, "it is on the other side of a fork")
	}

	return nil
}

// checkKeySource fails if the place has forked after the restored backup, and the operator has not chosen a side. The
// wrong one would bring erased data back, and repeat the purges of a rehearsal.
func (r *Restoration) checkKeySource(ctx context.Context, n *newerState, out *Restored) error {
	if r.KeysFrom != "" {
		return out.warnOfFork(n.checkFork(ctx, r.listed, backup.Limit{}))
	}

	later := slices.DeleteFunc(slices.Clone(r.listed), func(l backup.Listed) bool {
		return !slices.Contains(r.later, l.Manifest)
	})

	err := n.checkFork(ctx, later, backup.Limit{})
	if _, forked := errors.AsType[*backup.ForkError](err); forked {
		return fmt.Errorf("%w, but %w", ErrForkedKeys, err)
	}

	return err
}

// markHistory adds the backups that a newer state continues within its incarnation to a set. A second cluster may have
// the same number, and its backups stay out.
func (n *newerState) markHistory(ctx context.Context, backups []*backup.Manifest, marked map[string]bool) error {
	return n.view(ctx, func(v state.View) error {
		for _, m := range backups {
			if m.Incarnation == n.Manifest.Incarnation && Precedes(m, v) {
				marked[m.ID] = true
			}
		}

		return nil
	})
}
