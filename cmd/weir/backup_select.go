package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/storage/backup"
)

// backupChoice has the flags that select a backup in a place.
type backupChoice struct {
	id, at   string
	revision uint64
	limit    backup.Limit
}

// register declares the flags, with the verb of the command in their help.
func (b *backupChoice) register(c *cobra.Command, verb string) {
	f := c.Flags()
	f.StringVar(&b.id, "id", "", "id of the backup (default: the newest; required if the backups have forked)")
	f.Uint64Var(&b.revision, "revision", 0, verb+" the newest backup up to this revision")
	f.StringVar(&b.at, "at", "", verb+" the newest backup up to this time, such as 2026-03-01T12:00:00Z, or 2h for two hours ago")
	requireValues(c, "id", "at")
}

// find returns the selected backup.
func (b *backupChoice) find(ctx context.Context, depot backup.Depot) (_ *backup.Chain, err error) {
	b.limit.Revision = b.revision
	if b.at != "" {
		if b.id != "" {
			return nil, &failure.UsageError{Key: "--at", Problem: "cannot be combined with --id", Fix: "omit one of them"}
		}
		if b.limit.Time, err = verbs.ParsePast(b.at, time.Now()); err != nil {
			return nil, &failure.UsageError{Key: "--at", Problem: err.Error(), Fix: "weir backup list shows the times of the backups"}
		}
	}
	id := b.id
	if id == "" {
		if id, err = b.newest(ctx, depot); err != nil {
			return nil, b.explain(ctx, depot, err)
		}
	}

	chain, err := findBackup(ctx, depot, id)
	if err == nil && b.id == "" {
		chain.NewestIn = &b.limit
	}

	return chain, b.explain(ctx, depot, err)
}

// newest returns the ID of the newest backup within the limit. The error is a *backup.Damage if a damaged one may be newer.
func (b *backupChoice) newest(ctx context.Context, depot backup.Depot) (string, error) {
	all, err := backup.List(ctx, depot)
	if errors.Is(err, fs.ErrNotExist) {
		return "", &failure.UsageError{Problem: fmt.Sprintf("%s does not exist", depot), Fix: "name a place used with weir backup create"}
	}
	if err != nil {
		return "", err
	}
	m := backup.Newest(all, b.limit.Allows)
	for _, l := range slices.Backward(all) {
		if l.Manifest != nil || !b.limit.AllowsID(l.ID) || m != nil && !backup.MayFollow(l.ID, m) {
			continue
		}
		if l.Err != nil {
			return "", l.Err
		}
		if m != nil {
			err = errors.Join(err, warn("skipped the newer backup %s, which is unfinished or has lost its manifest", l.ID))
		}
	}
	if m == nil {
		return "", &failure.UsageError{Problem: fmt.Sprintf("%s %s", depot, b.whyNone(all)), Fix: "run weir backup list, and select a backup with --id"}
	}

	if diverged := backup.Diverged(all, m); len(diverged) > 0 {
		return "", backup.NewForkError(all, m, diverged, b.limit)
	}

	// A limit can exclude the whole later incarnation, but not the backups that its original wrote beside it.
	latest := backup.Newest(all, func(other *backup.Manifest) bool { return other.ClusterID == m.ClusterID })
	if slices.Contains(backup.Diverged(all, latest), m) {
		return "", backup.NewForkError(all, latest, []*backup.Manifest{m}, b.limit)
	}

	return m.ID, err
}

// whyNone returns why no backup of a list is selected.
func (b *backupChoice) whyNone(all []backup.Listed) string {
	finished := slices.DeleteFunc(all, func(l backup.Listed) bool { return l.Manifest == nil })
	switch {
	case len(finished) == 0:
		return "has no matching finished backup"
	case slices.ContainsFunc(finished, func(l backup.Listed) bool { return b.limit.Allows(l.Manifest) }):
		return "has backups of several clusters"
	}
	oldest := finished[0].Manifest
	return fmt.Sprintf("has no matching finished backup; the oldest is from %s, at revision %d", oldest.CreatedAt, oldest.Revision)
}

// explain turns damage of a backup into a fault with its own exit status, which names the backup to try next.
// It turns a fork into a usage error.
func (b *backupChoice) explain(ctx context.Context, depot backup.Depot, err error) error {
	if fork, ok := errors.AsType[*backup.ForkError](err); ok {
		return &failure.UsageError{Problem: fork.Error(), Fix: "select the one of the production cluster with --id"}
	}

	d, ok := errors.AsType[*backup.Damage](err)
	if !ok {
		return err
	}
	all, _ := backup.List(ctx, depot) // if that fails, the fault only names the file
	usable := backup.Unaffected(all, d)
	m := backup.Newest(usable, b.limit.Allows)
	if m == nil {
		return fault.New(fault.BackupDamaged, "%s", d.Error())
	}

	if diverged := backup.Diverged(all, m); len(diverged) > 0 {
		fork := backup.NewForkError(usable, m, diverged, b.limit)
		return fault.New(fault.BackupDamaged, "%s; %s: select one with --id", d.Error(), fork.Error())
	}

	return fault.New(fault.BackupDamaged, "%s; the newest backup that does not need this file is from %s: use --id %s", d.Error(), m.CreatedAt, m.ID)
}

// findBackup returns a backup with all backups that it builds on.
func findBackup(ctx context.Context, depot backup.Depot, id string) (*backup.Chain, error) {
	if _, err := backup.Load(ctx, depot, id); errors.Is(err, fs.ErrNotExist) {
		return nil, &failure.UsageError{Problem: fmt.Sprintf("%s has no finished backup with this id", depot), Fix: "run weir backup list"}
	}
	return backup.Find(ctx, depot, id)
}
