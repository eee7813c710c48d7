package offline

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/badgerdb"
)

// Compaction is the result of Compact.
type Compaction struct {
	// Before and After are the sizes of the state on disk, in bytes.
	Before int64 `json:"before_bytes"`
	After  int64 `json:"after_bytes"`
	// Level is the feature level of the state. After a crash, a higher one may be only in the Raft log.
	Level uint64 `json:"level"`
}

// Compact rewrites the state in the data directory of a stopped node, without the space of deleted and overwritten versions.
// From feature level 12 on, it writes compact frames. The disk needs room for both states; after a crash one of them is complete.
func Compact(ctx context.Context, data string) (c Compaction, err error) {
	if err := datadir.CheckComplete(data); err != nil {
		return c, err
	}
	dir := datadir.Engine(data)
	if _, err := os.Stat(dir); err != nil {
		return c, fmt.Errorf("%s has no data of a node: %w", data, err)
	}
	engine, err := badgerdb.Open(dir, badgerdb.Options{AllowsCompact: state.AllowsCompactFrames})
	if err != nil {
		return c, fmt.Errorf("open the data directory: %w", err)
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	revision := engine.Published()
	if revision == 0 {
		return c, fmt.Errorf("%s has no state yet", data)
	}
	// The frames of a later level would look like damage.
	err = view(ctx, engine, core.NewCatalog().Wiring(), func(v state.View) error {
		head, err := state.LoadHead(v)
		c.Level = head.Format
		return err
	})
	if err != nil {
		return c, err
	}
	c.Before = engine.Size().Bytes
	err = engine.Replace(revision, func(add func(storage.Version) error) error {
		return engine.Dump(ctx, revision, nil, add)
	})
	if errors.Is(err, context.Canceled) {
		return c, fmt.Errorf("the compaction was interrupted, and the state is unchanged: %w", err)
	}
	c.After = engine.Size().Bytes
	return c, err
}
