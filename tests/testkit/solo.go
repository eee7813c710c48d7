// Package testkit has the helpers with which the tests of this repository use a whole store in one process. It adds
// them, and checks of the row cache, to the store of package solo.
package testkit

import (
	"context"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/solo"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
)

// Solo is a store with one node.
type Solo struct {
	*solo.Store
	tb testing.TB
}

// New creates a store over an engine in memory. more are added to the operations of the catalog.
func New(tb testing.TB, more ...*op.Set) *Solo {
	tb.Helper()
	return Over(tb, memdb.New(), more...)
}

// Over creates a store over an empty engine.
func Over(tb testing.TB, engine storage.Engine, more ...*op.Set) *Solo {
	tb.Helper()
	s := empty(tb, engine, core.NewCatalog(more...))
	s.Bootstrap(system.Level)
	return s
}

// Wired is New with another wiring.
func Wired(tb testing.TB, wiring core.Wiring) *Solo {
	tb.Helper()
	catalog, err := op.NewWiredCatalog(wiring, core.Sets()...)
	if err != nil {
		tb.Fatal(err)
	}
	s := empty(tb, memdb.New(), catalog)
	s.Bootstrap(system.Level)
	return s
}

// At creates a store at a feature level, like a cluster in which some nodes still run an older
// version.
func At(tb testing.TB, level uint64) *Solo {
	tb.Helper()
	return OverAt(tb, memdb.New(), level)
}

// OverAt is At over an empty engine.
func OverAt(tb testing.TB, engine storage.Engine, level uint64) *Solo {
	tb.Helper()
	s := empty(tb, engine, core.NewCatalog())
	s.Bootstrap(level)
	return s
}

// Bare creates a store over an empty engine without the row cache and its checks, for
// benchmarks.
func Bare(tb testing.TB, engine storage.Engine) *Solo {
	tb.Helper()
	s := raise(tb, engine, core.NewCatalog())
	s.Bootstrap(system.Level)
	return s
}

// Unfounded returns a store over an engine in memory whose log is empty.
func Unfounded(tb testing.TB) *Solo {
	tb.Helper()
	return empty(tb, memdb.New(), core.NewCatalog())
}

func empty(tb testing.TB, engine storage.Engine, catalog *op.Catalog) *Solo {
	tb.Helper()
	if _, counted := engine.(*Walks); counted {
		return raise(tb, engine, catalog)
	}
	cached := rowcache.New(engine, 1<<20, key.Hot)
	w := &checkedEngine{Engine: cached, tb: tb}
	tb.Cleanup(func() {
		cached.Each(func(key, value []byte, made any) { checkUnchanged(tb, key, value, made) })
		w.checkCachedResults()
	})
	s := raise(tb, w, catalog)
	w.sealer, w.wiring = s.Sealer(), s.Catalog.Wiring()
	return s
}

func raise(tb testing.TB, engine storage.Engine, catalog *op.Catalog) *Solo {
	tb.Helper()
	return &Solo{Store: solo.Open(tb, engine, catalog), tb: tb}
}

// Configure replaces the gateway by one with a changed configuration.
func (s *Solo) Configure(change func(c *gateway.Config)) {
	s.Close()
	change(&s.Config)
	s.Gateway = gateway.New(s.Config)
}

// Pack encodes commands as one log entry, as a leader does with concurrent commands.
func (s *Solo) Pack(commands []entry.Command) []byte {
	s.tb.Helper()
	for i := range commands {
		c := &commands[i]
		c.Time, c.Entropy = state.Time(s.Clock.Now().UnixMicro()), make([]byte, entry.EntropySize)
		_, _ = s.Entropy.Read(c.Entropy) // a Random never fails
	}
	data, err := entry.Encode(&entry.Entry{Format: entry.Format, Commands: commands})
	if err != nil {
		s.tb.Fatal(err)
	}
	return data
}

// User creates a principal with a key and returns a runner for it.
func (s *Solo) User(id urn.ID) op.Runner { return s.As(s.Token(id)) }

// Host creates a host application and returns its token.
func (s *Solo) Host(id urn.ID) string {
	s.tb.Helper()
	token := s.Token(id)
	if _, err := identity.Permit.Call(context.Background(), s.Admin(), identity.PermitInput{ID: id, Permission: op.ActAsHost}); err != nil {
		s.tb.Fatalf("make %s a host: %v", id, err)
	}
	return token
}

// Verify fails the test unless the audit trail and the states that it describes verify.
func (s *Solo) Verify() {
	s.tb.Helper()
	out, err := audit.Verify.Call(context.Background(), s.Admin(), audit.VerifyInput{Bodies: true})
	if err != nil || !out.Valid {
		s.tb.Fatalf("the trail does not verify: %+v %v", out, err)
	}
}
