package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/weir-store/weir/cluster/scrub"
	"github.com/weir-store/weir/server/auditindex"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/badgerdb"
)

// indexDir is the directory of the node's index of the audit trail. It may be deleted
// while the node is stopped; the node builds the index again.
const indexDir = "audit-index"

// indexMemTable is enough for a batch. Segments that are not on disk yet are built again
// after a crash.
const indexMemTable = 16 << 20

// trailIndex is the node's index of the audit trail, with its engine.
type trailIndex struct {
	*auditindex.Index
	engine storage.Engine
}

// openTrailIndex opens the index of the audit trail in an engine. A
// damaged index is deleted first.
func openTrailIndex(c *Config, trail storage.Engine) (*trailIndex, error) {
	dir := filepath.Join(c.Data, indexDir)
	options := badgerdb.Options{MemTableSize: indexMemTable, Quiet: true, Logger: c.Log.With("part", indexDir)}
	engine, err := badgerdb.Open(dir, options)
	if err != nil {
		c.Log.Warn("failed to open the index of the audit trail; building it again", "error", err)
		if err := os.RemoveAll(dir); err != nil {
			return nil, fmt.Errorf("remove the index of the audit trail: %w", err)
		}
		if engine, err = badgerdb.Open(dir, options); err != nil {
			return nil, fmt.Errorf("open the index of the audit trail: %w", err)
		}
	}
	return &trailIndex{Index: auditindex.New(trail, engine, c.Log), engine: engine}, nil
}

// Close closes the engine.
func (x *trailIndex) Close() error { return x.engine.Close() }

var errIndexDamaged = errors.New("the index of the audit trail is damaged")

// scrubIndex returns the part of a scrub that reads the index of the audit trail. Damage
// to the index only ends the process, because the index is built again from the trail.
func scrubIndex(b *backend, index func() *trailIndex) scrub.Part {
	return scrub.Part{Name: "index of the audit trail", Read: func(ctx context.Context, read func(int) error) error {
		if err := b.wait(ctx); err != nil {
			return err
		}
		if err := index().engine.Scrub(ctx, read); err != nil && ctx.Err() == nil {
			// The cause is not wrapped, because the data of the node is intact.
			return fmt.Errorf("%w: it is built again at the next start: %s", errIndexDamaged, err.Error())
		}
		return ctx.Err()
	}}
}
