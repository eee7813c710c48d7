package offline

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/badgerdb"
)

// Stopped calls fn with the state in the data directory of a stopped node; look shows an
// earlier revision. fn sees a clone, so the directory does not change. Entries that only
// the Raft log has after a crash are missing. Reads fail once ctx is done.
func Stopped(ctx context.Context, data string, fn func(v state.View, look func(revision uint64, fn func(past state.View))) error) (err error) {
	defer canceled(ctx, &err)
	defer state.Guard(&err)
	if err := datadir.CheckComplete(data); err != nil {
		return err
	}
	dir, err := temporary(data, func(dir string) error { return badgerdb.Clone(datadir.Engine(data), dir) })
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	engine, err := badgerdb.Open(dir, badgerdb.Options{Still: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	wiring := core.NewCatalog().Wiring()
	return view(ctx, engine, wiring, func(v state.View) error {
		return fn(v, revisionsOf(engine, wiring, gateway.NewCancellation(ctx)))
	})
}

// temporary fills a temporary directory next to a data directory, since that disk may share the blocks. Without
// permission or room there, it uses the system's directory, and then the data directory: a container may have no other.
func temporary(data string, fill func(dir string) error) (string, error) {
	absolute, err := filepath.Abs(data)
	if err != nil {
		return "", err
	}
	for _, parent := range []string{filepath.Dir(absolute), os.TempDir(), absolute} {
		var dir string
		if dir, err = os.MkdirTemp(parent, ".weir-clone-"); err != nil {
			continue
		}
		if err = fill(dir); err == nil {
			return dir, nil
		}
		if err = errors.Join(err, os.RemoveAll(dir)); !errors.Is(err, syscall.ENOSPC) {
			return "", fmt.Errorf("clone the data directory; stop the node first: %w", err)
		}
	}
	return "", fmt.Errorf("clone the data directory; set TMPDIR to a directory with room for the state: %w", err)
}
