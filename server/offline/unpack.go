package offline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/failpoint"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/readahead"
)

// Unpacked is a backup in a storage engine of its own.
type Unpacked struct {
	Manifest *backup.Manifest
	engine   *badgerdb.DB
	catalog  *op.Catalog
}

var pointUnpacked = failpoint.New("restore.unpacked")

// readOnly suits a state that takes few writes or none. A node verifies backups beside its own engine, so memory counts.
var readOnly = badgerdb.Options{MemTableSize: 8 << 20}

// Unpack restores a backup into the directory of an engine. It calls progress, unless that
// is nil, with the number of bytes read since the last call.
func Unpack(ctx context.Context, c *backup.Chain, dir string, o badgerdb.Options, progress func(bytes int64)) (*Unpacked, error) {
	source, err := c.Open(ctx, progress)
	if err != nil {
		return nil, err
	}
	o.AllowsCompact = state.AllowsCompactFrames
	engine, err := badgerdb.Open(dir, o)
	if err != nil {
		return nil, err
	}
	err = engine.Replace(c.Last().Revision, func(add func(storage.Version) error) error {
		for {
			v, err := source.Next()
			if errors.Is(err, io.EOF) {
				return source.Finish()
			}
			if err == nil {
				err = add(v)
			}
			if err != nil {
				return err
			}
		}
	})
	if err == nil {
		err = pointUnpacked.Hit()
	}
	if err != nil {
		return nil, errors.Join(err, engine.Close())
	}
	return &Unpacked{Manifest: c.Last(), engine: engine, catalog: core.NewCatalog()}, nil
}

// Close closes the engine and keeps its directory.
func (u *Unpacked) Close() error { return u.engine.Close() }

// Compare reads the state back from disk and returns its differences from the manifest.
func (u *Unpacked) Compare(ctx context.Context) (differences []string, err error) {
	m := u.Manifest
	sum, err := backup.Sum(ctx, u.engine, m.Revision)
	if err != nil {
		return nil, err
	}
	name := path.Join(m.ID, backup.ManifestName)
	compare := func(what string, got, want any) {
		if got != want {
			differences = append(differences, fmt.Sprintf("%s: %s is %v, but the state has %v", name, what, want, got))
		}
	}
	compare("the digest of the state", sum.Digest, m.State.Digest)
	compare("the number of versions", sum.Versions, m.State.Versions)
	compare("the counts of rows", fmt.Sprint(sum.Tables), fmt.Sprint(m.State.Tables))
	err = u.view(ctx, func(v state.View) error {
		head, err := state.LoadHead(v)
		if err != nil {
			return err
		}
		s, _ := system.Load(v)
		if s == nil {
			s = &system.Settings{}
		}
		root := audit.Root(v, head.Sequence)
		compare("revision", head.Revision, m.Revision)
		compare("index", head.Index, m.Index)
		compare("term", head.Term, m.Term)
		compare("audit_sequence", head.Sequence, m.Sequence)
		compare("audit_head", chain.Hex(head.Chain), m.Head)
		compare("audit_root", chain.HexBytes(root[:]), m.Root)
		compare("cluster_id", s.ClusterID, m.ClusterID)
		compare("incarnation", s.Incarnation, m.Incarnation)
		return nil
	})
	return differences, err
}

// Trail verifies the audit trail, including the states that its entries commit to.
func (u *Unpacked) Trail(ctx context.Context, check audit.Check) (report chain.Report, err error) {
	rows, err := readahead.Open(ctx, u.engine, readAheadBytes)
	if err != nil {
		return report, err
	}
	defer rows.Close()

	check.Bodies, check.Catalog = true, u.catalog
	check.Look = revisionsOf(rows, u.catalog.Wiring(), gateway.NewCancellation(ctx))
	err = view(ctx, rows, u.catalog.Wiring(), func(v state.View) error {
		report, err = check.Run(v)
		return err
	})
	return report, err
}

// view calls fn with the state of the backup.
func (u *Unpacked) view(ctx context.Context, fn func(v state.View) error) error {
	return view(ctx, u.engine, u.catalog.Wiring(), fn)
}

// view calls fn with the newest state of an engine. Reads fail once ctx is done.
func view(ctx context.Context, engine snapshotter, wiring *state.Wiring, fn func(v state.View) error) (err error) {
	defer canceled(ctx, &err)
	defer state.Guard(&err)
	snapshot, err := engine.Snapshot(engine.Published())
	if err != nil {
		return err
	}
	snapshot = gateway.NewCancellation(ctx).Over(snapshot)
	defer snapshot.Close()
	return fn(state.NewView(snapshot, wiring))
}
