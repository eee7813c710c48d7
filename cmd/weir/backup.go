package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/places"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/bytesize"
	"github.com/weir-store/weir/storage/backup"
)

// addBackupVerbs completes the command weir backup.
func addBackupVerbs(c *cobra.Command, target *remote.Target) {
	c.Long = "A backup contains the whole store at one revision, including its history. It is created while the store\n" +
		"serves requests, in a folder or in a bucket of an S3-compatible service. It contains all data: protect it like\n" +
		"the data directories.\n\n" +
		"  1. weir backup create PLACE                  full backup\n" +
		"     weir backup create PLACE --incremental    changes since the newest backup in PLACE\n" +
		"  2. weir backup verify PLACE                  restores the backup into a temporary folder and checks it\n" +
		"  3. weir backup restore PLACE --data DIR --node-id n1 --keyring FILE\n\n" +
		"Nodes that run with --backup-to take backups on a schedule; weir backup health shows the result.\n\n" +
		"Encrypted data cannot be recovered without the keyring. If it has a wrapper or a recovery recipient, a schedule\n" +
		"or any backup of a sealed store keeps its encrypted file in PLACE. Otherwise copy DATA/keyring of any node to\n" +
		"another place than the backups, and again whenever it changes.\n\n" +
		places.Help
	c.AddCommand(newBackupCreate(target), newBackupList(target), newBackupVerify(target), newBackupRestore(target))
}

// transfer is a progress bar that shows an amount of data and its rate.
type transfer struct {
	*terminal.Bar
	verb  string
	whole int64
	begun time.Time
	done  int64
}

func newTransfer(verb string, whole int64) *transfer {
	return &transfer{terminal.NewBar(os.Stderr), verb, whole, time.Now(), 0}
}

// at sets the number of bytes done, by adds to it.
func (p *transfer) at(done int64) {
	p.done = done
	p.Show(done, p.whole, p.verb+" "+bytesize.Format(done)+rest(p.whole)+", "+p.rate())
}

func (p *transfer) by(more int64) { p.at(p.done + more) }

func (p *transfer) rate() string {
	seconds := max(time.Since(p.begun).Seconds(), 1e-3)
	return bytesize.Format(int64(float64(p.done)/seconds)) + "/s"
}

func rest(whole int64) string {
	if whole == 0 {
		return ""
	}
	return " of " + bytesize.Format(whole)
}

// exactArguments accepts exactly the named arguments.
func exactArguments(names ...string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) == len(names) {
			return nil
		}
		return &failure.UsageError{
			Problem: fmt.Sprintf("%s takes %s, but %d arguments were given", c.CommandPath(), strings.Join(names, " "), len(args)),
			Fix:     "see " + c.CommandPath() + " --help",
		}
	}
}

// backupSummary is a backup in the output of list and create.
type backupSummary struct {
	ID          string `json:"id"`
	State       string `json:"state"`
	CreatedAt   string `json:"created_at,omitempty"`
	Kind        string `json:"kind,omitempty"`
	Base        string `json:"base,omitempty"`
	Revision    uint64 `json:"revision,omitempty"`
	Entries     uint64 `json:"audit_sequence,omitempty"`
	Incarnation uint64 `json:"incarnation,omitempty"`
	Size        string `json:"size,omitempty"`
	Bytes       int64  `json:"bytes,omitempty"`
	Cluster     string `json:"cluster_id,omitempty"`
	// Chunks counts the chunks of files that the state refers to, and Copied those that were new to the place.
	Chunks  int64  `json:"chunks,omitempty"`
	Copied  int64  `json:"copied_chunks,omitempty"`
	Problem string `json:"problem,omitempty"`
}

const (
	whole       = "whole"
	incremental = "incremental"
	finished    = "finished"
	unfinished  = "unfinished"
	broken      = "broken"
	incomplete  = "incomplete"
)

func summaryOf(m *backup.Manifest) backupSummary {
	l := backupSummary{
		ID: m.ID, State: finished, CreatedAt: m.CreatedAt, Kind: whole, Revision: m.Revision, Entries: m.Sequence,
		Incarnation: m.Incarnation, Size: bytesize.Format(m.Size()), Bytes: m.Size(), Cluster: m.ClusterID,
	}
	if m.Incremental() {
		l.Kind, l.Base = incremental, m.Base.ID
	}
	if c := m.Chunks; c != nil {
		l.Chunks, l.Copied = c.Count, c.Copied
		if c.Omitted {
			l.Problem = "created without the bytes of files"
		} else if c.Missing > 0 {
			l.State, l.Problem = incomplete, fmt.Sprintf("%d chunks of files could not be copied", c.Missing)
		}
	}
	return l
}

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
			"The encrypted chunks of files are copied to PLACE/chunks, unless they are there. If some cannot be copied, the\n" +
			"backup is finished without them and the exit status is 1; the next backup tries them again.\n\n" +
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
		m, rate, err := createBackup(c.Context(), target, runner, depot, on, withoutFiles)
		if errors.Is(err, backup.ErrChunks) {
			return cmp.Or[error](target.Print(c, summaryOf(m)), fault.New(fault.BackupDamaged, "the state is backed up, but %v; see weir storage status, and run the command again", err))
		}
		if err != nil {
			return err
		}
		if err := target.Print(c, summaryOf(m)); err != nil || !target.Output.ForPeople() {
			return err
		}
		_, err = fmt.Fprintf(c.ErrOrStderr(), "%s\nnext: weir backup verify %s --id %s\n", rate, args[0], m.ID)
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

// openBackup opens a stream that lasts until ctx ends. The timeout applies until it starts.
func openBackup(ctx context.Context, target *remote.Target, runner op.Runner, in system.BackupInput) (io.ReadCloser, error) {
	ctx, cancel := context.WithCancel(ctx)
	late := time.AfterFunc(target.Timeout, cancel)
	stream, err := system.OpenBackup(ctx, runner, in)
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

// createBackup streams the state and the chunks from a node into a depot. It returns the manifest also with backup.ErrChunks.
func createBackup(ctx context.Context, target *remote.Target, runner op.Runner, depot backup.Depot, on *backup.Manifest, withoutFiles bool) (*backup.Manifest, string, error) {
	in := system.BackupInput{ListParts: true, Keyring: true}
	if on != nil {
		in.Since = on.Revision
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := openBackup(ctx, target, runner, in)
	for range 2 { // a node of an earlier release names a parameter that it does not know
		switch {
		case in.Keyring && refuses(err, "keyring"):
			in.Keyring = false
		case in.ListParts && refuses(err, "list_parts"):
			in.ListParts = false
		default:
			continue
		}
		stream, err = openBackup(ctx, target, runner, in)
	}
	if err != nil {
		return nil, "", err
	}
	defer func() { _ = stream.Close() }() // its digest shows whether it was complete
	bar := newTransfer("copied", 0)
	creation := backup.Creation{Depot: depot, Base: on, Now: time.Now, Progress: bar.at}
	if !withoutFiles {
		creation.Chunks = func(ctx context.Context, wanted backup.ChunkSet) (io.ReadCloser, error) {
			return openBackup(ctx, target, runner, system.BackupInput{Chunks: wanted.String()})
		}
	}
	m, err := creation.Run(ctx, stream)
	bar.Clear()
	if errors.Is(err, backup.ErrFormat) {
		err = errors.New("the node ended the stream before the backup was complete; run the command again")
	}
	if m != nil {
		err = errors.Join(err, afterBackup(ctx, depot, m, creation.Keyring))
	}
	if err != nil {
		return m, "", err
	}
	return m, fmt.Sprintf("%s in %s, %s", bytesize.Format(bar.done), time.Since(bar.begun).Round(time.Millisecond), bar.rate()), nil
}

func refuses(err error, parameter string) bool {
	f, ok := fault.Of(err)
	return ok && slices.ContainsFunc(f.Items, func(i fault.Item) bool { return i.Parameter == parameter })
}

// afterBackup removes the keyrings that a backup has replaced, or warns that it has none. A backup is usable without either.
func afterBackup(ctx context.Context, depot backup.Depot, m *backup.Manifest, k *backup.Keyring) (err error) {
	if k != nil {
		if failed := backup.RemoveKeyrings(ctx, depot, k.ClusterID, k.Replaces); failed != nil {
			_, err = fmt.Fprintf(os.Stderr, "warning: an earlier keyring remains in %s: %v\n", depot, failed)
		}
	} else if m.Sealed() {
		_, err = fmt.Fprintln(os.Stderr, "warning: the store is sealed, and the backup cannot be read without its keyring; copy DATA/keyring, or start the nodes with --keyring-recovery")
	}
	return err
}

func newBackupList(target *remote.Target) *cobra.Command {
	var place places.Flags
	c := &cobra.Command{
		Use: "list PLACE", Short: "List the backups in a place", Args: exactArguments("PLACE"),
		Long: "List shows the backups in PLACE, oldest first, including unfinished backups and backups with a damaged\n" +
			"manifest. A backup is broken if one of its files, or of the backups that it builds on, is missing or has the\n" +
			"wrong size. List reads only the manifests; weir backup verify reads all files.\n\n" + places.Help,
		Example: "  weir backup list /backups/weir\n  weir backup list s3://weir-backups/prod --output json",
	}
	registerOutput(c, target)
	place.Register(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		depot, err := place.Open(args[0])
		if err != nil {
			return err
		}
		all, err := backup.List(c.Context(), depot)
		if errors.Is(err, fs.ErrNotExist) {
			return &failure.UsageError{Problem: fmt.Sprintf("%s does not exist", depot), Fix: "name a place used with weir backup create"}
		}
		if err != nil {
			return err
		}
		damage, err := backup.Broken(c.Context(), depot, all)
		if err != nil {
			return err
		}
		lines := struct {
			Items []backupSummary `json:"items"`
		}{[]backupSummary{}}
		for _, l := range all {
			switch {
			case l.Err != nil:
				lines.Items = append(lines.Items, backupSummary{ID: l.ID, State: l.Err.Error()})
			case l.Manifest == nil:
				lines.Items = append(lines.Items, backupSummary{ID: l.ID, State: unfinished})
			default:
				s := summaryOf(l.Manifest)
				if d := damage[l.ID]; d != nil {
					s.State, s.Problem = broken, d.Error()
				}
				lines.Items = append(lines.Items, s)
			}
		}
		return target.Print(c, lines)
	}
	return c
}

// registerOutput adds the flag --output to commands that do not call a store.
func registerOutput(c *cobra.Command, target *remote.Target) {
	c.Flags().VarP(&target.Output, "output", "o", output.Usage)
}

// damaged turns damage of a backup into a fault with its own exit status.
func damaged(err error) error {
	if d, ok := errors.AsType[*backup.Damage](err); ok {
		return fault.New(fault.BackupDamaged, "%s", d.Error())
	}
	return err
}

// selectBackup returns the backup with the given id, or the newest one up to a revision (0 is any).
func selectBackup(ctx context.Context, depot backup.Depot, id string, revision uint64) (*backup.Chain, error) {
	if id == "" {
		all, err := backup.List(ctx, depot)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, &failure.UsageError{Problem: fmt.Sprintf("%s does not exist", depot), Fix: "name a place used with weir backup create"}
		}
		if err != nil {
			return nil, err
		}
		for _, l := range all {
			if l.Err != nil {
				return nil, damaged(l.Err) // it may be the newest
			}
		}
		m := backup.Newest(all, func(m *backup.Manifest) bool { return revision == 0 || m.Revision <= revision })
		if m == nil {
			return nil, &failure.UsageError{Problem: fmt.Sprintf("%s has no matching finished backup, or backups of several clusters", depot), Fix: "run weir backup list, and select a backup with --id"}
		}
		id = m.ID
	}
	chain, err := findBackup(ctx, depot, id)
	return chain, damaged(err)
}

// findBackup returns a backup with all backups that it builds on.
func findBackup(ctx context.Context, depot backup.Depot, id string) (*backup.Chain, error) {
	if _, err := backup.Load(ctx, depot, id); errors.Is(err, fs.ErrNotExist) {
		return nil, &failure.UsageError{Problem: fmt.Sprintf("%s has no finished backup with this id", depot), Fix: "run weir backup list"}
	}
	return backup.Find(ctx, depot, id)
}
