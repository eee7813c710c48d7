// Package backupsource streams the state of a node, its chunks and its encrypted keyring for backups.
package backupsource

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/internal/atomicfile"
	"github.com/weir-store/weir/internal/buildinfo"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/blobfs"
)

// Source streams backups of the state, one at a time, because each reads everything that
// is stored.
type Source struct {
	Config
	ctx     context.Context
	stop    context.CancelFunc
	busy    sync.Mutex
	running sync.WaitGroup
	// Ended is when the last complete backup ended, in seconds since 1970. It is kept in a
	// file, so that a restart does not silence an alert.
	Ended  atomic.Int64
	Failed atomic.Uint64
}

// Config has the dependencies of a Source.
type Config struct {
	NodeID string
	// File keeps when the last backup ended.
	File   string
	Engine storage.Engine
	Keys   *keyring.Store
	Chunks blobfs.Store
	// Sign signs a checkpoint of the audit trail.
	Sign  func(ctx context.Context) error
	Clock func() time.Time
	Log   *slog.Logger
}

// FileName is the name of the file in the data directory.
const FileName = "last-backup.json"

// lastBackup is the content of the file.
type lastBackup struct {
	Ended int64 `json:"ended_seconds"`
}

// New returns the source of a node.
func New(c Config) *Source {
	b := &Source{Config: c}
	b.ctx, b.stop = context.WithCancel(context.Background())
	if err := b.load(); err != nil {
		c.Log.Warn("failed to read when the last backup ended", "error", err)
	}
	return b
}

// load reads when the last backup ended.
func (b *Source) load() error {
	text, err := os.ReadFile(b.File)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var last lastBackup
	if err == nil {
		err = json.Unmarshal(text, &last)
	}
	b.Ended.Store(last.Ended)
	return err
}

// save records when the last backup ended.
func (b *Source) save(ended time.Time) error {
	b.Ended.Store(ended.Unix())
	text, err := json.Marshal(lastBackup{ended.Unix()})
	if err != nil {
		return err
	}
	return atomicfile.Write(b.File, text, 0o600)
}

// Close cancels the running backup.
func (b *Source) Close() {
	b.stop()
	b.running.Wait()
}

// stream runs write while its output is read. Closing the reader cancels write, which may
// have no output for a long time.
func (b *Source) stream(write func(ctx context.Context, w io.Writer) error) io.ReadCloser {
	ctx, cancel := context.WithCancel(b.ctx)
	from, to := io.Pipe()
	// A reader that has stalled must not hold up a node that stops.
	release := context.AfterFunc(ctx, func() { _ = to.CloseWithError(context.Canceled) })
	ended := make(chan struct{})
	b.running.Go(func() {
		defer close(ended)
		defer cancel()
		defer release()
		_ = to.CloseWithError(write(ctx, to)) // never fails
	})
	return &backupReader{from, cancel, ended}
}

// backupReader reads a backup. Closing it cancels the backup.
type backupReader struct {
	*io.PipeReader
	cancel context.CancelFunc
	ended  <-chan struct{}
}

// Close implements io.Closer. The next backup can begin when it returns.
func (r *backupReader) Close() error {
	r.cancel()
	err := r.PipeReader.Close()
	<-r.ended
	return err
}

// Prepare prepares a backup and blocks others. It implements gateway.Stream.
func (b *Source) Prepare(ctx context.Context, input any) (*gateway.StreamedAnswer, error) {
	in := input.(system.BackupInput)
	if in.Chunks != "" || in.Holders {
		return b.prepareChunks(in)
	}
	since := in.Since
	if published := b.Engine.Published(); since > published {
		return nil, fault.New(fault.MalformedRequest, "revision %d does not exist yet; the newest is %d. Check that the earlier backup is of this cluster", since, published).
			At(fault.Item{Parameter: "since_revision", Code: "above-head", Detail: "is after the newest revision"})
	}
	if !b.busy.TryLock() {
		return nil, fault.New(fault.RateLimited, "a backup from this node is running; use another node, or try again later").With("retry_after", int64(5))
	}
	// With a new checkpoint, a signature covers all but the last entries of the backup.
	// Without a leader, the audit record of the backup can't be committed either.
	if err := b.Sign(ctx); err != nil {
		b.Log.Warn("failed to sign a checkpoint for a backup", "error", err)
	}
	record := op.Record{Entity: system.Entity, TargetType: system.Entity, TargetID: system.Entity}
	if since > 0 {
		record.Metadata = []fault.Member{{Name: "since_revision", Value: since}}
	}
	return &gateway.StreamedAnswer{
		Trace:  record,
		Open:   func() (io.ReadCloser, error) { return b.open(in) },
		Cancel: b.busy.Unlock,
	}, nil
}

// open starts a backup. It unlocks busy when the backup ends.
func (b *Source) open(in system.BackupInput) (io.ReadCloser, error) {
	revision := b.Engine.Published()
	// While the snapshot is open, compaction keeps everything that the backup needs.
	snapshot, err := b.Engine.Snapshot(revision)
	if err != nil {
		b.busy.Unlock()
		return nil, fmt.Errorf("open revision %d for a backup: %w", revision, err)
	}
	done := func() {
		snapshot.Close()
		b.busy.Unlock()
	}
	header, err := b.header(snapshot, in.Since)
	if err != nil {
		done()
		return nil, err
	}
	var ring *backup.Keyring
	if in.Keyring {
		if ring, err = b.keyringAt(snapshot); err != nil {
			done()
			return nil, err
		}
	}
	return b.stream(func(ctx context.Context, w io.Writer) (err error) {
		defer done()
		if ring != nil {
			err = backup.WriteKeyring(w, ring)
		}
		if err == nil {
			err = b.listParts(w, snapshot, in.ListParts)
		}
		if err == nil {
			err = backup.Write(ctx, w, b.Engine, header)
		}
		if err != nil {
			b.Failed.Add(1)
			return err
		}
		if err := b.save(b.Clock()); err != nil {
			b.Log.Warn("failed to record when the last backup ended", "error", err)
		}
		return nil
	}), nil
}

// header describes the state in a backup.
func (b *Source) header(r storage.Snapshot, since uint64) (h *backup.Header, err error) {
	defer state.Guard(&err)
	v := state.NewView(r, nil)
	head, err := state.LoadHead(v)
	if err != nil {
		return nil, err
	}
	settings, founded := system.Load(v)
	if !founded {
		return nil, fault.New(fault.NoLeader, "the cluster has not been founded yet; try again shortly").With("retry_after", int64(1))
	}
	ring, err := b.Keys.Keyring()
	if err != nil {
		return nil, err
	}
	sinceHead := ""
	if since > 0 {
		hash, err := b.auditHeadAt(v, since)
		if err != nil {
			return nil, err
		}
		sinceHead = chain.Hex(hash)
	}
	root := audit.Root(v, head.Sequence)
	return &backup.Header{
		ClusterID: settings.ClusterID, Incarnation: settings.Incarnation, Node: b.NodeID, Program: buildinfo.Version(),
		Revision: head.Revision, Since: since, SinceHead: sinceHead, Index: head.Index, Term: head.Term, Time: head.Time.String(),
		Sequence: head.Sequence, Head: chain.Hex(head.Chain), Root: hex.EncodeToString(root[:]),
		Level: settings.Level, Format: head.Format, Keyring: ring.ID(),
	}, nil
}

// auditHeadAt returns the hash of the audit trail at an earlier revision. The head row has it only until a compaction
// drops its earlier versions, so it is read only if the entry was pruned.
func (b *Source) auditHeadAt(v state.View, revision uint64) ([32]byte, error) {
	hash, known := audit.HashAt(v, revision)
	if known {
		return hash, nil
	}
	then, err := fsm.HeadAt(b.Engine, revision)
	if err != nil || then.Revision == revision {
		return then.Chain, err
	}
	return hash, fault.New(fault.StateCompacted, "the audit entries of revision %d were pruned, so the earlier backup cannot be compared with the cluster; make a full backup", revision).
		At(fault.Item{Parameter: "since_revision", Code: "pruned", Detail: "is before the first entry of the audit trail"})
}
