// Package testkit runs a whole store in one process for tests: the real state machine and
// gateway over an engine in memory, with a log of one node, a clock that tests control, and
// seeded randomness.
package testkit

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/auth/oauth"
	"github.com/weir-store/weir/core/auth/oidc"
	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/server/auditindex"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/password"
	"github.com/weir-store/weir/server/replica"
	"github.com/weir-store/weir/server/schema"
	"github.com/weir-store/weir/server/search"
	"github.com/weir-store/weir/server/template"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/blobfs/blobtest"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/worker/job/cron"
	"github.com/weir-store/weir/worker/outbound"
	"github.com/weir-store/weir/worker/plugin/archive"
)

// Start is the initial time of a Solo's clock.
var Start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// neverFlush keeps the gateway from appending to the log between the calls of a test. Flush commits the waiting reads, and Close
// also the denials.
const neverFlush = 24 * time.Hour

// Solo is a store with one node.
type Solo struct {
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
	// Root is the token of the first administrator.
	Root string
	tb   testing.TB

	mu     sync.Mutex // guards the log's index, entries and entropy
	index  uint64
	random *Random
	// Entries are the encoded log entries so far.
	Entries [][]byte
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
	s.bootstrap(system.Level)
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
	s.bootstrap(system.Level)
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
	s.bootstrap(level)
	return s
}

// Bare creates a store over an empty engine without the row cache and its checks, for
// benchmarks.
func Bare(tb testing.TB, engine storage.Engine) *Solo {
	tb.Helper()
	s := raise(tb, engine, core.NewCatalog())
	s.bootstrap(system.Level)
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
	cache, engine := search.New(engine, catalog.Wiring(), 64<<20)
	tb.Cleanup(cache.Close)
	s := &Solo{Engine: engine, Search: cache, Clock: &Clock{now: Start}, Catalog: catalog, tb: tb, random: NewRandom(1)}
	machine, err := fsm.New(engine, s.Catalog)
	if err != nil {
		tb.Fatalf("open the machine: %v", err)
	}
	machine.Defects = func(d *fsm.Defect) { tb.Errorf("defective: %v", d) }
	s.Replica = replica.New(machine, engine)
	s.Index = auditindex.New(engine, memdb.New(), slog.New(slog.DiscardHandler))
	s.Config = gateway.Config{
		Catalog: s.Catalog, Engine: engine, Log: s, Keys: Keyring{}, AuditIndex: s.Index, Chunks: &blobtest.Memory{},
		Clock: s.Clock.Now, Random: NewRandom(2), ReadDelay: neverFlush, Hold: neverFlush, Logger: slog.New(slog.DiscardHandler),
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

// Configure replaces the gateway by one with a changed configuration.
func (s *Solo) Configure(change func(c *gateway.Config)) {
	s.Close()
	change(&s.Config)
	s.Gateway = gateway.New(s.Config)
}

// services returns the services of a node. Its password hashes are weak, so that tests are
// fast.
func services(tb testing.TB) op.Services {
	tb.Helper()
	passwords, all := password.New(password.Cost{Memory: 8, Passes: 1, Lanes: 1}, password.Policy{}), op.Services{}
	op.Provide(all, auth.Registration{Mode: auth.RegistrationOpen, Shown: true})
	op.Provide(all, session.Grace{Keys: Keyring{}})
	op.Provide[auth.Passwords](all, passwords)
	op.Provide[account.Passwords](all, passwords)
	op.Provide[mfa.CodeVerifier](all, passwords)
	op.Provide[mfa.CredentialVerifier](all, authenticators(tb))
	op.Provide[oidc.IdentityProviders](all, testProviders{})
	op.Provide(all, oauth.Issuer("https://weir.example.com"))
	op.Provide[oauth.Documents](all, testDocuments{})
	op.Provide[outbox.Destinations](all, outbound.Config{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
	op.Provide[mail.Renderer](all, template.Renderer{})
	op.Provide(all, notifications.Application{URL: "https://app.example"})
	op.Provide[witness.Seeds](all, Seeds{})
	op.Provide[calendar.Calendar](all, cron.New())
	op.Provide[contract.Validator](all, schema.New())
	op.Provide[integrations.Archives](all, archive.Service{})
	op.Provide[marketplace.Versions](all, archive.Service{})
	op.Provide[integrations.Runtime](all, noSandbox{})
	op.Provide[connector.Network](all, offline{})
	return all
}

var rootToken = urn.Token{KeyID: "pat_01890a5d0c1e7000a000000000000002", Secret: strings.Repeat("r", 43)}

func (s *Solo) bootstrap(level uint64) {
	s.tb.Helper()
	s.found("01890a5d0c1e4000a000000000000000", level)
}

func (s *Solo) found(clusterID string, level uint64) {
	s.tb.Helper()
	digest := rootToken.Digest()
	s.Root = rootToken.Reveal()
	s.System(apikey.Found.Operation, apikey.FoundInput{
		ClusterID: clusterID, Level: level, KeyID: rootToken.KeyID, Digest: hex.EncodeToString(digest[:]),
	})
	if level >= keys.Since {
		s.FirstEpoch()
	}
}

// System runs a command as the cluster itself.
func (s *Solo) System(o *op.Operation, in any) op.JSON {
	s.tb.Helper()
	raw, err := op.Marshal(in)
	if err != nil {
		s.tb.Fatal(err)
	}
	out, refused := s.Judge(&entry.Command{Actor: op.System, Items: []entry.Item{{Op: o.Name, Schema: o.Schema, Input: raw}}})
	if refused != nil {
		s.tb.Fatalf("%s: %v", o.Name, refused)
	}
	return out.Outputs[0]
}

// Judge applies a command without the checks of the gateway. It returns the outcome, and the
// fault if the command was rejected.
func (s *Solo) Judge(c *entry.Command) (*entry.Outcome, *fault.Fault) {
	s.tb.Helper()
	command, err := entry.EncodeCommand(c)
	if err != nil {
		s.tb.Fatal(err)
	}
	reply, err := s.Propose(context.Background(), command)
	if err != nil {
		s.tb.Fatal(err)
	}
	out, err := entry.OutcomeOf(reply)
	if err != nil {
		s.tb.Fatal(err)
	}
	refused, err := out.Fault()
	if err != nil {
		s.tb.Fatal(err)
	}
	return out, refused
}

// Propose implements gateway.Log.
func (s *Solo) Propose(_ context.Context, command []byte) (cluster.Reply, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var entropy [32]byte
	_, _ = s.random.Read(entropy[:]) // a Random never fails
	data, err := s.Replica.Pack([]cluster.Stamped{{Command: command, Time: s.Clock.Now(), Entropy: entropy}})
	if err != nil {
		return nil, err
	}
	s.index++
	s.Entries = append(s.Entries, data)
	replies, err := s.Replica.Apply([]cluster.Entry{{Index: s.index, Term: 1, Data: data}})
	if err != nil {
		s.tb.Errorf("the machine stopped: %v", err)
		return nil, fault.InternalOf(err)
	}
	return replies[0][0], nil
}

// Pack encodes commands as one log entry, as a leader does with concurrent commands.
func (s *Solo) Pack(commands []entry.Command) []byte {
	s.tb.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range commands {
		c := &commands[i]
		c.Time, c.Entropy = state.Time(s.Clock.Now().UnixMicro()), make([]byte, entry.EntropySize)
		_, _ = s.random.Read(c.Entropy) // a Random never fails
	}
	data, err := entry.Encode(&entry.Entry{Format: entry.Format, Commands: commands})
	if err != nil {
		s.tb.Fatal(err)
	}
	return data
}

// Append applies an entry at the end of the log and returns the outcomes. It does not
// add it to Entries.
func (s *Solo) Append(data []byte) cluster.Replies {
	s.tb.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.index++
	replies, err := s.Replica.Apply([]cluster.Entry{{Index: s.index, Term: 1, Data: data}})
	if err != nil {
		s.tb.Fatalf("the machine stopped: %v", err)
	}
	return replies[0]
}

// Confirm implements gateway.Log.
func (s *Solo) Confirm(context.Context) error { return nil }

// WaitRevision implements gateway.Log.
func (s *Solo) WaitRevision(ctx context.Context, revision uint64) error {
	return s.Replica.WaitRevision(ctx, revision)
}

// As returns a runner that authenticates with a token.
func (s *Solo) As(token string) op.Runner { return bearer{runner: s, token: token} }

// For returns a runner for a host application that acts for a user.
func (s *Solo) For(host string, user urn.ID) op.Runner { return bearer{s, host, user} }

// Admin returns a runner for the first administrator.
func (s *Solo) Admin() op.Runner { return s.As(s.Root) }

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

// Token creates a principal with a key and returns the token. The principal is a service
// account if its id says so, otherwise a user.
func (s *Solo) Token(id urn.ID) string {
	s.tb.Helper()
	ctx, kind := context.Background(), identity.KindUser
	if urn.IsValid(id, urn.PrefixService) {
		kind = "service"
	}
	if _, err := identity.Create.Call(ctx, s.Admin(), identity.CreateInput{ID: id, Kind: kind}); err != nil {
		s.tb.Fatalf("create %s: %v", id, err)
	}
	key, err := apikey.Create.Call(ctx, s.Admin(), apikey.CreateInput{PrincipalID: id, Name: "test"})
	if err != nil {
		s.tb.Fatalf("key of %s: %v", id, err)
	}
	return key.Token
}

// Verify fails the test unless the audit trail and the states that it describes verify.
func (s *Solo) Verify() {
	s.tb.Helper()
	out, err := audit.Verify.Call(context.Background(), s.Admin(), audit.VerifyInput{Bodies: true})
	if err != nil || !out.Valid {
		s.tb.Fatalf("the trail does not verify: %+v %v", out, err)
	}
}

type bearer struct {
	runner op.Runner
	token  string
	actAs  urn.ID
}

func (b bearer) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	c := *call
	c.Token, c.ActAs = b.token, b.actAs
	return b.runner.Run(ctx, &c)
}

// Random is a seeded source of random bytes.
type Random struct {
	mu    sync.Mutex // guards state
	state [32]byte
}

// NewRandom returns a source with a seed.
func NewRandom(seed uint64) *Random {
	return &Random{state: sha256.Sum256(binary.BigEndian.AppendUint64(nil, seed))}
}

// Read fills b.
func (r *Random) Read(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for n := 0; n < len(b); n += len(r.state) {
		r.state = sha256.Sum256(r.state[:])
		copy(b[n:], r.state[:])
	}
	return len(b), nil
}

// Length returns the number of log entries.
func (s *Solo) Length() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.Entries)
}
