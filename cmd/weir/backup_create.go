package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/places"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/bytesize"
	"github.com/weir-store/weir/server/backupsource"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/storage/backup"
)

func newBackupCreate(target *remote.Target) *cobra.Command {
	var increment, withoutFiles bool
	var base string
	var place places.Flags
	c := &cobra.Command{
		Use: "create PLACE", Short: "Create a backup while the store serves requests", Args: exactArguments("PLACE"),
		Long: "Create streams the state at the newest revision from one node, writes it in files of a few megabytes, and\n" +
			"writes the manifest last. An interrupted backup has no manifest and is ignored: run create again. The audit\n" +
			"trail records the backup before the first byte is sent.\n\n" +
			"With --incremental the backup contains the changes since the newest backup of this store in PLACE. Restoring\n" +
			"it requires all backups that it builds on, so create a full backup from time to time. Create first checks that\n" +
			"their files exist with the right sizes, and exits with status 1 if not; only weir backup verify reads them.\n\n" +
			"The encrypted chunks of files are copied to PLACE/chunks, unless they are there. A full backup also reads those,\n" +
			"and replaces damaged ones. If some cannot be copied, the backup is finished without them, the error names their\n" +
			"files, and the exit status is 1; the next backup tries them again.\n\n" +
			"After a rotation of the keyring, create adds a second, full backup before it deletes the former keyring in PLACE,\n" +
			"because the earlier backups then need the keys in one of the two.\n\n" +
			"The command requires the permission cluster.admin. To create an API key for backups only:\n" +
			"  weir key create ID --name backups --scopes cluster.backup --scopes cluster.status\n\n" + places.Help,
		Example: "  weir backup create /backups/weir\n  weir backup create /backups/weir --incremental\n" +
			"  weir backup create s3://weir-backups/prod --s3-endpoint https://s3.example.com",
	}
	target.Register(c)
	f := c.Flags()
	f.BoolVar(&increment, "incremental", false, "store only the changes since the newest backup of this store in PLACE")
	f.StringVar(&base, "base", "", "with --incremental: build on this backup (default: the newest)")
	f.BoolVar(&withoutFiles, "without-files", false, "do not copy the bytes of files")
	place.Register(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		if base != "" && !increment {
			return &failure.UsageError{Key: "--base", Problem: "requires --incremental", Fix: "add --incremental"}
		}
		depot, err := place.Open(args[0])
		if err != nil {
			return err
		}
		runner, _, err := target.Connect(false)
		if err != nil {
			return err
		}
		var on *backup.Manifest
		if increment {
			on, err = findBase(c.Context(), target, runner, depot, base)
			if d, ok := errors.AsType[*backup.Damage](err); ok {
				return fault.New(fault.BackupDamaged, "%s: %s; an incremental backup could not be restored, so create a full one: omit --incremental", depot, d)
			}
			if err != nil {
				return err
			}
		}
		b := manualBackup{target: target, runner: runner, depot: depot, withoutFiles: withoutFiles}
		m, err := b.run(c.Context(), on)
		if errors.Is(err, backup.ErrChunks) {
			return cmp.Or[error](target.Print(c, summaryOf(m)), fault.New(fault.BackupDamaged, "the state is backed up, but %v; see weir storage status, and run the command again", err))
		}
		if err != nil {
			return err
		}
		if err := target.Print(c, summaryOf(m)); err != nil || !target.Output.ForPeople() {
			return err
		}
		_, err = fmt.Fprintf(c.ErrOrStderr(), "%s\nnext: weir backup verify %s --id %s\n", b.rate, args[0], m.ID)
		return err
	}
	return c
}

// findBase returns the backup that an incremental backup builds on: the given one, or the newest of
// this store. The error is a *backup.Damage if its chain is incomplete.
func findBase(ctx context.Context, target *remote.Target, runner op.Runner, depot backup.Depot, id string) (*backup.Manifest, error) {
	status, err := system.StatusQuery.Call(ctx, target.Patient(runner), system.StatusInput{})
	if err != nil {
		return nil, &failure.CallError{Err: err}
	}
	if id == "" {
		all, err := backup.List(ctx, depot)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		m := backup.Newest(all, func(m *backup.Manifest) bool {
			return m.ClusterID == status.ClusterID && m.Incarnation == max(status.Incarnation, 1)
		})
		for _, l := range all {
			if l.Err != nil && m == nil {
				return nil, l.Err // it may be the only one
			}
		}
		if m == nil {
			return nil, &failure.UsageError{Key: "--incremental", Problem: fmt.Sprintf("%s has no finished backup of this incarnation of the store", depot), Fix: "create a full backup first: omit --incremental"}
		}
		id = m.ID
	}
	chain, err := findBackup(ctx, depot, id)
	if err != nil {
		return nil, err
	}
	return chain.Last(), chain.CheckSizes(ctx)
}

// manualBackup creates backups of one node in one place.
type manualBackup struct {
	target       *remote.Target
	runner       op.Runner
	depot        backup.Depot
	withoutFiles bool
	// keyring is the one that the last backup has stored, if any. rate describes the speed of that backup.
	keyring *backup.Keyring
	rate    string
}

// run creates a backup, and removes the keyrings that it replaces. It returns the manifest also with backup.ErrChunks.
func (b *manualBackup) run(ctx context.Context, base *backup.Manifest) (*backup.Manifest, error) {
	m, err := b.create(ctx, base)
	if m == nil {
		return nil, err
	}
	if b.keyring == nil {
		if m.Sealed() {
			err = errors.Join(err, warn("the store is sealed, and the backup cannot be read without its keyring; copy DATA/keyring, or start the nodes with --keyring-recovery"))
		}
		return m, err
	}
	rotated, failed := b.keysChanged(ctx)
	if rotated {
		var second *backup.Manifest
		second, failed = b.create(ctx, nil)
		if second != nil { // also if it lacks chunks, like the first
			_, failed = fmt.Fprintf(os.Stderr, "note: the keyring was rotated, so earlier backups need the keys in %s or %s; keep both\n", m.ID, second.ID)
			if base == nil {
				m = second // the newest one, which other commands select
			}
		}
	}
	if failed == nil {
		failed = backup.RemoveKeyrings(ctx, b.depot, b.keyring.ClusterID, b.keyring.Replaces)
	}
	if failed != nil { // the backup is usable all the same
		err = errors.Join(err, warn("an earlier keyring remains in %s, and opens what was purged or erased since: %v", b.depot, failed))
	}
	return m, err
}

func warn(format string, args ...any) error {
	_, err := fmt.Fprintf(os.Stderr, "warning: "+format+"\n", args...)
	return err
}

// keysChanged reports whether a keyring that the last backup replaces may have other keys. Once it is deleted, the backups of its
// time depend on the keys in newer ones, so there must be two of these.
func (b *manualBackup) keysChanged(ctx context.Context) (bool, error) {
	files, err := backup.Keyrings(ctx, b.depot, b.keyring.ClusterID)
	if err != nil {
		return false, err
	}
	for _, f := range files {
		if !b.keyring.Replaces(f.KeyringName) {
			continue
		}
		content, err := backup.ReadKeyring(ctx, b.depot, f)
		if errors.Is(err, fs.ErrNotExist) { // a schedule has deleted it
			continue
		}
		if _, damaged := errors.AsType[*backup.Damage](err); err != nil && !damaged {
			return false, err
		}
		if file, err := keyring.ParseFile(content); err != nil || file.Fingerprint != b.keyring.Fingerprint {
			return true, nil
		}
	}
	return false, nil
}

// create streams the state and the chunks into the depot.
func (b *manualBackup) create(ctx context.Context, base *backup.Manifest) (*backup.Manifest, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := b.openState(ctx, base)
	if err != nil {
		return nil, err
	}
	defer func() { _ = stream.Close() }() // its digest shows whether it was complete
	bar := newTransfer("copied", 0)
	creation := backupsource.NewCreation(b.depot, base, b.open)
	creation.Now, creation.Progress = time.Now, bar.at
	if b.withoutFiles {
		creation.Chunks = nil
	}
	m, err := creation.Run(ctx, stream)
	bar.Clear()
	if errors.Is(err, backup.ErrFormat) {
		err = errors.New("the node ended the stream before the backup was complete; run the command again")
	}
	if m != nil {
		b.keyring = cmp.Or(creation.Keyring, b.keyring)
		b.rate = fmt.Sprintf("%s in %s, %s", bytesize.Format(bar.done), time.Since(bar.begun).Round(time.Millisecond), bar.rate())
	}
	return m, err
}

// openState opens the stream of the state, with the keyring and the list of parts if the node knows these parameters.
func (b *manualBackup) openState(ctx context.Context, base *backup.Manifest) (io.ReadCloser, error) {
	in := system.BackupInput{ListParts: true, Keyring: true}
	if base != nil {
		in.Since = base.Revision
	}
	for {
		stream, err := b.open(ctx, in)
		switch {
		case in.Keyring && system.RefusesParameter(err, "keyring"):
			in.Keyring = false
		case in.ListParts && system.RefusesParameter(err, "list_parts"):
			in.ListParts = false
		default:
			return stream, err
		}
	}
}

// open opens a stream that lasts until ctx ends. The timeout applies until it starts.
func (b *manualBackup) open(ctx context.Context, in system.BackupInput) (io.ReadCloser, error) {
	ctx, cancel := context.WithCancel(ctx)
	late := time.AfterFunc(b.target.Timeout, cancel)
	stream, err := system.OpenBackup(ctx, b.runner, in)
	if !late.Stop() {
		if err == nil {
			err = stream.Close()
		}
		if _, refused := fault.Of(err); !refused {
			err = context.DeadlineExceeded
		}
	}
	if err != nil {
		return nil, &failure.CallError{Err: err}
	}
	return stream, nil
}
