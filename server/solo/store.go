// Package solo runs a store of one node in the process of a test, or of a check of a model: the real state machine and
// gateway, with a log in memory in place of Raft, a clock that the caller controls, and seeded randomness. Its keys are
// public, so no program may keep real data in it.
package solo

import (
	"encoding/hex"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/server/auditindex"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/replica"
	"github.com/weir-store/weir/server/search"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/blobfs/blobtest"
	"github.com/weir-store/weir/storage/memdb"
)

// neverFlush keeps the gateway from appending to the log between the calls of a test. Flush commits the waiting reads, and Close
// also the denials.
const neverFlush = 24 * time.Hour

// clusterID is the ID of the cluster that Bootstrap creates.
const clusterID = "01890a5d0c1e4000a000000000000000"

// RootToken is the token of the first administrator of every Store.
var RootToken = urn.Token{KeyID: "pat_01890a5d0c1e7000a000000000000002", Secret: strings.Repeat("r", 43)}

// Owner is the part of testing.TB that a Store needs: it ends the store, and receives its defects.
type Owner interface {
	Helper()
	Cleanup(func())
	Errorf(format string, args ...any)
	Fatal(args ...any)
	Fatalf(format string, args ...any)
}

// Store is a store with one node.
type Store struct {
	*gateway.Gateway
	// Config is the configuration of Gateway.
	Config  gateway.Config
	Engine  storage.Engine
	Replica *replica.Replica
	// Index is the node's index of the audit trail. Tests update it explicitly.
	Index *auditindex.Index
	// Search is the cache of queries.
	Search  *search.Cache
	Clock   *Clock
	Catalog *op.Catalog
	// Entropy is the source of the entropy with which the log stamps commands.
	Entropy *Random
	// Root is the token of the first administrator.
	Root string
	tb   Owner

	mu    sync.Mutex // guards the log's index and entries
	index uint64
	// Entries are the encoded log entries so far.
	Entries [][]byte
}

// Open opens the store in an engine, and closes it at the end of the test. An empty engine then needs Bootstrap.
func Open(tb Owner, engine storage.Engine, catalog *op.Catalog) *Store {
	tb.Helper()
	cache, engine := search.New(engine, catalog.Wiring(), 64<<20)
	tb.Cleanup(cache.Close)

	s := &Store{Engine: engine, Search: cache, Clock: &Clock{now: Start}, Catalog: catalog, Entropy: NewRandom(1), tb: tb}
	machine, err := fsm.New(engine, s.Catalog)
	if err != nil {
		tb.Fatalf("open the machine: %v", err)
	}

	machine.Defects = func(d *fsm.Defect) { tb.Errorf("defective: %v", d) }
	s.Replica = replica.New(machine, engine)
	s.index = s.Replica.Position().Index

	discard := slog.New(slog.DiscardHandler)
	s.Index = auditindex.New(engine, memdb.New(), discard)
	s.Config = gateway.Config{
		Catalog: s.Catalog, Engine: engine, Log: s, Keys: Keyring{}, AuditIndex: s.Index, Chunks: &blobtest.Memory{},
		Clock: s.Clock.Now, Random: NewRandom(2), ReadDelay: neverFlush, Hold: neverFlush, Logger: discard,
		Services: services(tb), Members: func() []string { return []string{Server} },
	}
	op.Provide[objects.Cache](s.Config.Services, cache)

	s.Gateway = gateway.New(s.Config)
	if err := s.MissingService(); err != nil {
		tb.Fatal(err)
	}

	tb.Cleanup(func() { s.Close() })
	return s
}

// Bootstrap creates the cluster and its first administrator, at a feature level.
func (s *Store) Bootstrap(level uint64) {
	s.tb.Helper()
	s.BootstrapAs(clusterID, level)
}

// BootstrapAs is Bootstrap for a cluster with another ID.
func (s *Store) BootstrapAs(id string, level uint64) {
	s.tb.Helper()
	s.bootstrap(apikey.FoundInput{ClusterID: id, Level: level})
}

// BootstrapForDevelopment is Bootstrap at the newest level, with a first administrator as in weir dev.
func (s *Store) BootstrapForDevelopment() {
	s.tb.Helper()
	s.bootstrap(apikey.FoundInput{ClusterID: clusterID, Level: system.Level, DataAccess: true})
}

func (s *Store) bootstrap(in apikey.FoundInput) {
	s.tb.Helper()
	digest := RootToken.Digest()
	s.Root = RootToken.Reveal()
	in.KeyID = RootToken.KeyID
	in.Digest = hex.EncodeToString(digest[:])
	s.System(apikey.Found.Operation, in)

	if feature.EpochKeys.EnabledAt(in.Level) {
		s.FirstEpoch()
	}
}
