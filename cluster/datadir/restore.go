package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/internal/atomicfile"
	"github.com/weir-store/weir/internal/failpoint"
	"github.com/weir-store/weir/storage/blobfs"
)

// restoreDir is where a restore builds its files. While it exists, no node starts in the
// directory around it.
const restoreDir = "restoring"

// errHalfRestored reports that a restore was interrupted.
var errHalfRestored = errors.New("cluster: a restore into this directory did not finish; empty the directory and restore again")

// ErrOccupied reports that a directory is not empty.
var ErrOccupied = errors.New("a restore needs an empty directory")

// Restore builds the data directory of the only node of a new incarnation of a cluster:
// a state that ends where its log will begin, and no entries. The directory becomes a
// node's data directory as a whole or not at all.
type Restore struct {
	dir    string
	server raft.ServerID
}

// BeginRestore begins a data directory, which must be empty or missing.
func BeginRestore(dir, node string) (*Restore, error) {
	if err := trust.CheckNode(node); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("cluster: create the data directory: %w", err)
	}
	if err := checkRestored(dir); err != nil {
		return nil, err
	}
	if err := checkEmpty(dir, blobfs.DirName); err != nil {
		return nil, err
	}
	if err := os.Mkdir(filepath.Join(dir, restoreDir), 0o700); err != nil {
		return nil, fmt.Errorf("cluster: %w", err)
	}
	if err := syncPath(dir); err != nil {
		return nil, err
	}
	return &Restore{dir, newServerID(node)}, nil
}

// checkEmpty returns ErrOccupied if a directory has any content besides an empty folder that may be a mount point.
func checkEmpty(dir, mountPoint string) error {
	files, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("cluster: read the data directory: %w", err)
	}
	for _, f := range files {
		if f.Name() == mountPoint {
			if err := checkEmpty(filepath.Join(dir, mountPoint), ""); err != nil {
				return err
			}
		} else if f.Name() != "lost+found" { // which every ext4 file system has
			return fmt.Errorf("cluster: %s contains %s: %w", dir, f.Name(), ErrOccupied)
		}
	}
	return nil
}

// checkRestored returns an error if a restore into a directory was interrupted.
func checkRestored(dir string) error {
	if _, err := os.Lstat(filepath.Join(dir, restoreDir)); !errors.Is(err, os.ErrNotExist) {
		return errors.Join(errHalfRestored, err)
	}
	return nil
}

func (r *Restore) path(name string) string { return filepath.Join(r.dir, restoreDir, name) }

// Abort leaves the directory empty. It must not follow Complete.
func (r *Restore) Abort() error { return os.RemoveAll(filepath.Join(r.dir, restoreDir)) }

// EngineDir returns the directory for the engine with the restored state.
func (r *Restore) EngineDir() string { return r.path(EngineDir) }

// Configuration returns the membership that the restored state must contain: this node
// alone, with a vote. The node corrects its own address as soon as it leads.
func (r *Restore) Configuration() []byte {
	return raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{{ID: r.server, Address: "127.0.0.1:8421"}}})
}

var (
	pointSeeded = failpoint.New("restore.seeded")
	pointMoved  = failpoint.New("restore.moved")
	pointNamed  = failpoint.New("restore.named")
)

// Complete turns the directory into a member's data directory. The state ends with an entry of the
// term; no later vote may be for an earlier one.
func (r *Restore) Complete(cluster string, term uint64, keyring []byte) error {
	if err := r.createLog(term); err != nil {
		return err
	}
	if err := Replace(r.path(keyringFile), keyring); err != nil {
		return err
	}
	o := Owner{Server: r.server, Cluster: cluster}
	o.Sum = o.sum()
	b, err := json.Marshal(o)
	if err != nil {
		return fmt.Errorf("cluster: encode %s: %w", ServerFile, err)
	}
	if err := errors.Join(Replace(r.path(ServerFile), b), pointSeeded.Hit()); err != nil {
		return err
	}
	// Nothing reads these files before restoreDir is gone.
	for _, name := range []string{EngineDir, raftlog.FileName, keyringFile, ServerFile} {
		if err := os.Rename(r.path(name), filepath.Join(r.dir, name)); err != nil {
			return fmt.Errorf("cluster: %w", err)
		}
		if err := pointMoved.Hit(); err != nil {
			return err
		}
	}
	if err := trust.KeepStrictKeys(r.dir); err != nil { // the new cluster has used no key yet
		return err
	}
	if err := errors.Join(atomicfile.SyncDir(r.dir), pointNamed.Hit()); err != nil {
		return err
	}
	if err := os.Remove(filepath.Join(r.dir, restoreDir)); err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	return atomicfile.SyncDir(r.dir)
}

// createLog creates an empty log whose current term is set. Raft reads its term from
// there and not from the state.
func (r *Restore) createLog(term uint64) error {
	store, err := raftlog.OpenBolt(filepath.Join(r.dir, restoreDir))
	if err != nil {
		return err
	}
	if err := errors.Join(store.SetUint64(raftlog.TermKey, term), store.Close()); err != nil {
		return fmt.Errorf("cluster: write the term: %w", err)
	}
	return nil
}
