package offline

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/internal/failpoint"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/backup/bucket"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/worker"
)

// Restoration creates the data directory of the first node of a new incarnation from a
// backup.
type Restoration struct {
	Chain        *backup.Chain
	Data, NodeID string
	// Keyrings are copies of the keyring of the cluster. The node gets the first, with the epoch keys
	// that it lacks from the others. A new keyring is generated if there is none.
	Keyrings []*keyring.Unlocked
	// Wrappers encrypt a keyring that is not wrapped yet.
	Wrappers []keyring.Wrapper
	// WithoutEpochKeys accepts a keyring that lacks epoch keys of the backup. Its sealed content is lost then.
	WithoutEpochKeys bool
	// LoseContent accepts that for a store that seals the content of objects too.
	LoseContent bool
	// KeysFrom is the ID of the backup that provides keys and erasures; empty for the newest.
	KeysFrom string
	// RevokeAll revokes all API keys and passwords in the backup. The token of a new
	// administrator key is written to a file; see Restored.RootKey.
	RevokeAll bool
	// AsCopy gives the cluster a new ID, and turns off the settings of the original that reach other systems.
	AsCopy bool
	// Bucket is the backend for files; nil for the data directory. WithoutFiles copies no chunks to it.
	Bucket       *bucket.Prefix
	WithoutFiles bool
	// Now is the wall clock.
	Now func() time.Time
	// Progress is called with the number of bytes read since the last call; nil for none.
	Progress func(bytes int64)

	// later are the backups of the cluster in the place that are newer than the restored one, newest first.
	later       []*backup.Manifest
	incarnation uint64
	// listed are all backups in the place.
	listed []backup.Listed
}

// Restored is the result of a restoration.
type Restored struct {
	Backup         string `json:"backup"`
	BackupRevision uint64 `json:"backup_revision"`
	Data           string `json:"data"`
	NodeID         string `json:"node_id"`
	ClusterID      string `json:"cluster_id"`
	CopyOf         string `json:"copy_of,omitempty"`
	Incarnation    uint64 `json:"incarnation"`
	Revision       uint64 `json:"revision"`
	Origin         string `json:"origin"`
	OldOrigin      string `json:"old_origin"`
	LastCheckpoint uint64 `json:"last_checkpoint"`
	// Keys and Passwords count what was revoked. RootKey is the file with the token of the
	// new administrator key.
	Keys      int64  `json:"revoked_keys"`
	Passwords int64  `json:"revoked_passwords"`
	RootKey   string `json:"root_key,omitempty"`
	// Files is the backend, if the state has files. It got Chunks, and lacks AbsentChunks.
	Files        string `json:"files,omitempty"`
	Chunks       int64  `json:"chunks,omitempty"`
	AbsentChunks int64  `json:"absent_chunks,omitempty"`
	// LostFiles are the files and other records that need the absent chunks.
	LostFiles []urn.ID `json:"lost_files,omitempty"`
	// KeysFrom is the newer backup that provided the keys. ErasedKeys counts those that it no longer has.
	KeysFrom   string `json:"keys_from,omitempty"`
	ErasedKeys int64  `json:"erased_keys,omitempty"`
	Erasures   int64  `json:"erasures,omitempty"`
	// Warnings name what the restore has lost, or could not take from newer backups.
	Warnings []string `json:"warnings,omitempty"`
}

// revisionGap is how many revisions a restore skips. The lost cluster continued after the
// backup, and clients remember its revisions, so the new incarnation must use higher ones.
// JSON numbers are exact up to 2^53, which is enough for two million restores.
const revisionGap = 1 << 32

var pointBegun = failpoint.New("restore.begun")

// Run restores the backup. After an error, a node does not start with the directory.
func (r *Restoration) Run(ctx context.Context) (*Restored, error) {
	clusterID := r.Chain.Last().ClusterID
	if r.AsCopy {
		clusterID = hex.EncodeToString(random(16))
	}
	ring, err := r.chooseKeyring(ctx, clusterID)
	if err != nil {
		return nil, err
	}
	if err := r.Chain.CheckSizes(ctx); err != nil {
		return nil, err
	}
	if err := r.checkBucket(ctx); err != nil {
		return nil, err
	}
	out := &Restored{ClusterID: clusterID}
	heir, err := datadir.BeginRestore(r.Data, r.NodeID)
	if err != nil {
		return nil, err
	}
	u, err := Unpack(ctx, r.Chain, heir.EngineDir(), badgerdb.Options{}, r.Progress)
	if _, damaged := errors.AsType[*backup.Damage](err); damaged { // the next attempt needs an empty directory
		return nil, cmp.Or(heir.Abort(), err)
	}
	if err != nil {
		return nil, err
	}
	term, err := r.takeOver(ctx, u, heir, ring, out)
	if err != nil {
		return nil, cmp.Or(u.Close(), heir.Abort(), err)
	}
	if err := errors.Join(r.restoreFiles(ctx, u, out), u.Close()); err != nil {
		return nil, err
	}
	encoded, err := ring.Encode()
	if err != nil {
		return nil, err
	}
	if err := pointBegun.Hit(); err != nil {
		return nil, err
	}
	return out, heir.Complete(cluster.Name(out.ClusterID, out.Incarnation), term, encoded)
}

// takeOver gives the unpacked state its keys, and begins the new incarnation. It decides whether a backup can be restored with
// a keyring, also in a Verification. It returns the term of the new log.
func (r *Restoration) takeOver(ctx context.Context, u *Unpacked, heir *datadir.Restore, ring *keyring.Unlocked, out *Restored) (uint64, error) {
	if err := r.survey(ctx, out); err != nil {
		return 0, err
	}

	if err := r.checkSelection(ctx, u, out); err != nil {
		return 0, err
	}

	newer, err := r.openNewer(ctx, u, heir.EngineDir()+"-newer", ring, out)
	if err != nil {
		return 0, err
	}
	term, err := r.begin(ctx, u, newer, heir, ring, out)
	if errors.Is(err, ErrEpochKeys) && len(out.Warnings) > 0 { // a skipped backup may have had the keys
		err = fmt.Errorf("%w (%s)", err, strings.Join(out.Warnings[:min(len(out.Warnings), maxNamed)], "; "))
	}
	return term, errors.Join(err, newer.discard())
}

// begin applies the first entries of the new incarnation as a Raft log would: its
// configuration, and the origin of its state. They have a new term, so that no entry of the
// old log can be taken for one of the new log.
func (r *Restoration) begin(ctx context.Context, u *Unpacked, newer *newerState, heir *datadir.Restore, ring *keyring.Unlocked, out *Restored) (uint64, error) {
	m, clusterID := u.Manifest, out.ClusterID
	if err := newer.copyKeys(ctx, u); err != nil {
		return 0, err
	}
	log := &initialLog{request: "restore-" + m.ID, now: r.Now}
	catalog := core.NewCatalog(log.declareChange())
	machine, err := fsm.New(u.engine, catalog)
	if err != nil {
		return 0, err
	}
	machine.SkipRevisions(revisionGap * (r.incarnation - m.Incarnation))
	index, term := m.Index+1, m.Term+1
	if err := machine.Configure(index, term, heir.Configuration()); err != nil {
		return 0, err
	}
	log.machine, log.catalog, log.index, log.term = machine, catalog, index, term
	in := audit.BeginInput{Incarnation: r.incarnation, Backup: m.ID, Digest: m.Digest, Revision: m.Revision}
	if in.FileBackend, err = r.newBackend(u, clusterID); err != nil {
		return 0, err
	}
	began, err := r.beginLog(log, in, clusterID)
	if err != nil {
		return 0, fmt.Errorf("begin the new incarnation: %w", err)
	}
	out.Backup, out.BackupRevision, out.Data, out.NodeID, out.Incarnation = m.ID, m.Revision, r.Data, r.NodeID, r.incarnation
	out.Origin, out.OldOrigin, out.LastCheckpoint = began.Origin, began.OldOrigin, began.LastCheckpoint
	if r.AsCopy {
		out.CopyOf = m.ClusterID
	}
	if err := r.restoreEpochs(u, log, ring, out); err != nil {
		return 0, err
	}
	if err := newer.repeatErasures(ctx, u, log, out); err != nil {
		return 0, fmt.Errorf("repeat the erasures of %s: %w", out.KeysFrom, err)
	}
	if r.RevokeAll {
		if err := out.revokeAll(log); err != nil {
			return 0, fmt.Errorf("revoke keys and passwords: %w", err)
		}
	}
	out.Revision = machine.Head().Revision
	return term, nil
}

// beginLog writes the first audit entry. In a copy, it also closes the connectors of the original.
func (r *Restoration) beginLog(log *initialLog, in audit.BeginInput, clusterID string) (audit.Began, error) {
	ctx := context.Background()
	if !r.AsCopy {
		return audit.Begin.Call(ctx, log, in)
	}
	began, err := audit.BeginCopy.Call(ctx, log, audit.BeginCopyInput{BeginInput: in, ClusterID: clusterID})

	left := connector.Detached{More: feature.Connectors.EnabledAt(log.machine.Head().Format)}
	for left.More && err == nil {
		left, err = connector.Detach.Call(ctx, log, op.Nothing{})
	}
	return began, err
}

func random(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails: see crypto/rand
	return b
}

// revokeAll revokes all API keys and passwords, and creates a new administrator key.
func (out *Restored) revokeAll(log *initialLog) (err error) {
	out.RootKey = filepath.Join(out.Data, datadir.RootKeyFile)
	in := auth.RevokeAllInput{}
	if in.KeyID, in.Digest, err = (worker.FirstKey{File: out.RootKey}).Ready(); err != nil {
		return err
	}
	for {
		ended, err := auth.RevokeAll.Call(context.Background(), log, in)
		if err != nil {
			return err
		}
		out.Keys += ended.Keys
		out.Passwords += ended.Passwords
		if in.After = ended.Next; in.After == "" {
			return nil
		}
	}
}
