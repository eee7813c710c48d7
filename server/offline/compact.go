package offline

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/badgerdb"
)

// Compact rewrites the state in the data directory of a stopped node, without the space of
// deleted and overwritten versions. From feature level 12 on, it writes compact frames. It returns the size in bytes before and after. The disk
// needs room for both; after a crash one of them is complete.
func Compact(ctx context.Context, data string) (before, after int64, err error) {
	if err := datadir.CheckComplete(data); err != nil {
		return 0, 0, err
	}
	dir := datadir.Engine(data)
	if _, err := os.Stat(dir); err != nil {
		return 0, 0, fmt.Errorf("%s has no data of a node: %w", data, err)
	}
	engine, err := badgerdb.Open(dir, badgerdb.Options{AllowsCompact: state.AllowsCompactFrames})
	if err != nil {
		return 0, 0, fmt.Errorf("open the data directory; stop the node first: %w", err)
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	revision := engine.Published()
	if revision == 0 {
		return 0, 0, fmt.Errorf("%s has no state yet", data)
	}
	before = engine.Size().Bytes
	err = engine.Replace(revision, func(add func(storage.Version) error) error {
		return engine.Dump(ctx, revision, nil, add)
	})
	return before, engine.Size().Bytes, err
}
