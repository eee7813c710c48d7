package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/hashicorp/go-hclog"

	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/internal/atomicfile"
)

// syncPath makes a new data directory durable, including the parents that were created with it.
func syncPath(path string) error {
	dir, err := filepath.Abs(path)
	if err != nil {
		return fmt.Errorf("cluster: sync the data directory: %w", err)
	}

	for {
		err := atomicfile.SyncDir(dir)
		if errors.Is(err, os.ErrPermission) || errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.EROFS) {
			return nil // the node has not created this directory
		}
		if err != nil {
			return fmt.Errorf("cluster: sync the data directory: %w", err)
		}

		parent := filepath.Dir(dir)
		if parent == dir {
			return nil
		}
		dir = parent
	}
}

// PrepareLog is CheckLog for a node that starts. It also removes a log whose creation was interrupted.
func (d *Dir) PrepareLog() error {
	if d.ClusterID() != "" {
		return d.CheckLog()
	}

	name, err := raftlog.Unwritten(d.path)
	if err != nil || name == "" {
		return err
	}
	return os.Remove(d.File(name))
}

// CancelForming drops the id of a cluster whose first configuration was never written.
func (d *Dir) CancelForming() error {
	if !d.Forming {
		return nil
	}

	d.Owner = Owner{Server: d.Server}
	return d.save()
}

// RemoveUnusedKeyring removes the keyring of a cluster whose first configuration was never written. It has encrypted
// nothing, and the node would keep it in place of the right one if another node forms the cluster.
func RemoveUnusedKeyring(path string) error {
	if !neverFormed(path) {
		return nil
	}

	if err := os.Remove(filepath.Join(path, keyringFile)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("cluster: remove the unused keyring: %w", err)
	}
	return atomicfile.SyncDir(path)
}

// neverFormed reports whether a directory is marked as forming and has an empty log. It returns false after an error,
// which the node reports when it opens these files.
func neverFormed(path string) bool {
	d := &Dir{path: path}
	if d.read() != nil || !d.Forming {
		return false
	}

	log, err := raftlog.Open(path, "", hclog.NewNullLogger())
	if err != nil {
		return false
	}
	last, err := log.LastIndex()
	return errors.Join(err, log.Close()) == nil && last == 0
}
