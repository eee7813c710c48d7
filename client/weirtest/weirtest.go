// Package weirtest runs a store for the tests of applications. The store runs in the process of
// the test and serves HTTP on a loopback address. The package has short functions to create
// principals, objects and shares, and assertions about access and the audit trail, which use the
// public client.
//
//	s := weirtest.Start(t)
//	alice, bob := s.Principal("alice"), s.Principal("bob")
//	note := alice.Object("note", `{"title":"draft"}`)
//	s.Isolated(note, bob)
//	alice.Share(note, alice.Scope("team", bob), "read")
//	s.CanRead(note, bob)
//
// Advance moves the clock of the store. The store is removed at the end of the test.
package weirtest

import (
	"log/slog"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/solo"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/transport"
	"github.com/weir-store/weir/worker/cascade"
	"github.com/weir-store/weir/worker/references"
	"github.com/weir-store/weir/worker/runner"
	"github.com/weir-store/weir/worker/unique"
)

// Store is a running store.
type Store struct {
	// URL is the base URL of the API.
	URL string
	// Root is the first administrator. As in weir dev, it also has the permissions data.read and data.write.
	Root *Actor

	tb   testing.TB
	solo *solo.Store
	mu   sync.Mutex // guards checks
	// results of assertions
	checks []Check
}

// Start starts a store that is stopped at the end of the test.
func Start(tb testing.TB) *Store {
	tb.Helper()
	node := solo.Open(tb, rowcache.New(memdb.New(), 1<<20, key.Hot), core.NewCatalog())
	node.BootstrapForDevelopment()

	server, err := transport.NewServer(transport.Config{
		Sets: core.Sets(), Runner: node.Gateway, Inspector: gateway.NewInspector(node.Gateway),
		Version: "test", Logger: slog.New(slog.DiscardHandler), Timeout: time.Minute,
	})
	if err != nil {
		tb.Fatalf("weirtest: %v", err)
	}

	var running sync.WaitGroup
	tasks := runner.New(node.Gateway, node.Config.Logger,
		unique.Task(node.Gateway), references.Task(node.Gateway), cascade.Task(node.Gateway))
	running.Go(func() { tasks.Run(tb.Context()) })
	tb.Cleanup(running.Wait)

	listening := httptest.NewServer(server.Handler)
	tb.Cleanup(listening.Close)

	s := &Store{URL: listening.URL, tb: tb, solo: node}
	s.Root = s.actor(apikey.Root, node.Root)
	return s
}

// Advance moves the clock of the store forward, for example past an expiry.
func (s *Store) Advance(d time.Duration) { s.solo.Clock.Advance(d) }

// Now returns the time of the store's clock.
func (s *Store) Now() time.Time { return s.solo.Clock.Now() }

// Actor is a principal with an API key, and a client that uses it.
type Actor struct {
	*client.Client
	ID    urn.ID
	Token string
	store *Store
}

func (s *Store) actor(id urn.ID, token string) *Actor {
	s.tb.Helper()
	c, err := client.New([]string{s.URL}, token)
	if err != nil {
		s.tb.Fatalf("weirtest: %v", err)
	}
	s.tb.Cleanup(c.Close)
	return &Actor{Client: c, ID: id, Token: token, store: s}
}

// Principal creates a user with an API key.
func (s *Store) Principal(id urn.ID) *Actor {
	s.tb.Helper()
	return s.actor(id, s.solo.Token(id))
}

// mustRun runs a command, and fails the test on an error.
func mustRun[In, Out any](a *Actor, c op.Command[In, Out], in In) Out {
	a.store.tb.Helper()
	out, err := c.Call(a.store.tb.Context(), a, in)
	if err != nil {
		a.store.tb.Fatalf("weirtest: %s as %s: %v", c.Name, a.ID, err)
	}
	return out
}

// Object creates an object of the given type, with data in JSON.
func (a *Actor) Object(typ, data string) urn.ID {
	a.store.tb.Helper()
	return mustRun(a, objects.Create, objects.CreateInput{Type: typ, Data: op.JSON(data)}).ID
}

// Scope creates a scope with viewers.
func (a *Actor) Scope(name string, viewers ...*Actor) urn.ID {
	a.store.tb.Helper()
	id := mustRun(a, tenancy.Create, tenancy.CreateInput{Name: name}).ID
	for _, v := range viewers {
		a.Add(id, v, tenancy.Viewer)
	}
	return id
}

// Add adds a member to a scope that the actor administers.
func (a *Actor) Add(scope urn.ID, member *Actor, role tenancy.Role) {
	a.store.tb.Helper()
	mustRun(a, tenancy.Add, tenancy.AddInput{ID: scope, PrincipalID: member.ID, Role: role})
}

// Remove removes a member from a scope.
func (a *Actor) Remove(scope urn.ID, member *Actor) {
	a.store.tb.Helper()
	mustRun(a, tenancy.Remove, tenancy.RemoveInput{ID: scope, PrincipalID: member.ID})
}

// Share shares an object into a scope, with level read, write or admin.
func (a *Actor) Share(object, scope urn.ID, level string) {
	a.store.tb.Helper()
	mustRun(a, tenancy.Project, tenancy.ProjectInput{ID: scope, ObjectID: object, Level: level})
}

// Unshare revokes a share.
func (a *Actor) Unshare(object, scope urn.ID) {
	a.store.tb.Helper()
	mustRun(a, tenancy.Unproject, tenancy.UnprojectInput{ID: scope, ObjectID: object})
}
