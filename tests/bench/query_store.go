package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/internal/tickets"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/bench/fatal"
)

const (
	ticketType = "ticket"
	// The caller small reads the first scope, and the caller medium the next ten.
	smallTickets = 100
	mediumScopes = 10
	// ticketsPerCall is the limit of object.import.
	ticketsPerCall = 500
)

var ticketCallers = []string{"small", "medium", "all"}

// layout assigns consecutive tickets to each scope.
type layout struct {
	Tickets, Scopes int
	// Sealed reports that the cluster seals content, which a purge requires.
	Sealed bool
}

func (l layout) medium() int { return min(10_000, l.Tickets/2) }

// first returns the number of the first ticket of a scope.
func (l layout) first(scope int) int {
	switch {
	case scope == 0:
		return 0
	case scope <= 1+mediumScopes:
		return smallTickets + l.medium()*(scope-1)/mediumScopes
	}
	used := smallTickets + l.medium()
	return used + (l.Tickets-used)*(scope-1-mediumScopes)/(l.Scopes-1-mediumScopes)
}

// scopesOf returns the range of the scopes of which a caller is a member.
func (l layout) scopesOf(caller string) (from, to int) {
	switch caller {
	case "small":
		return 0, 1
	case "medium":
		return 1, min(1+mediumScopes, l.Scopes)
	}
	return 0, l.Scopes
}

// ticket returns the data of a ticket. More than half of the first scope matches the query, so that each caller gets a full page.
func ticket(number int) []byte {
	t := tickets.New(1, number)
	if number < smallTickets && number%2 == 0 {
		t.Project, t.Status = "web", "open"
	}
	return t.JSON()
}

// saved is the content of weir.json, which exists once all tickets are loaded.
type saved struct {
	layout
	RootKey, ClusterKey string
	Tokens              map[string]string // by caller
	ScopeIDs            []string
	// Order has the numbers of the tickets in the order of their IDs, which breaks ties.
	Order []int
}

// ticketStore is three nodes with tickets. The first is the leader.
type ticketStore struct {
	*cluster
	saved
	// measured is the node that gets the queries, and profiles the address of its profiles.
	measured int
	profiles string
	// used reports whether the nodes have loaded tickets or answered queries since they started.
	used bool
}

// openTicketStore starts the cluster in a folder, and loads the tickets unless an earlier run did.
func openTicketStore(ctx context.Context, dir string, size layout, measured int) *ticketStore {
	fatal.Check(os.MkdirAll(dir, 0o755))
	file, flags := filepath.Join(dir, "weir.json"), listenFlags("--profile-listen")
	s := &ticketStore{measured: measured, profiles: flags[measured][1]}
	text, err := os.ReadFile(file)
	empty := errors.Is(err, fs.ErrNotExist)
	if empty {
		_, err := os.Stat(filepath.Join(dir, "n1"))
		fatal.Require(err != nil, "%s has the data of an incomplete load; remove the directory", dir)
		key := make([]byte, 32)
		fatal.Must(rand.Read(key))
		s.saved = saved{layout: size, RootKey: process.Token(), ClusterKey: hex.EncodeToString(key), Tokens: map[string]string{}}
	} else {
		fatal.Check(err)
		fatal.Check(json.Unmarshal(text, &s.saved))
	}
	s.cluster = launch(nemesis.Options{Dir: dir, Root: s.RootKey, ClusterKey: s.ClusterKey, Flags: flags})
	fatal.AtExit(s.stop) // after a kill, the next run would begin with a recovery
	if empty {
		s.load(ctx)
		fatal.Check(os.WriteFile(file, fatal.Must(json.Marshal(s.saved)), 0o600))
	}
	s.settle(ctx)
	return s
}

// as returns the principal of a caller.
func (s *ticketStore) as(caller string) principal {
	return principal{cluster: s.cluster, urls: s.Nodes(), token: s.Tokens[caller]}
}

func (s *ticketStore) stop() error {
	errs := make([]error, len(s.Nodes()))
	parallel(len(errs), len(errs), func(node int) { errs[node] = s.Stop(node) })
	return errors.Join(errs...)
}

// emptyCaches restarts the nodes, unless they are unused. They start together, so none of them finds a cache to copy.
func (s *ticketStore) emptyCaches(ctx context.Context) {
	if s.used {
		fatal.Check(s.stop())
		s.resume(0, 1, 2)
		s.settle(ctx)
		s.used = false
	}
}

// settle makes the first node the leader, so that the measured node has the same role in all phases.
func (s *ticketStore) settle(ctx context.Context) {
	if s.leader() != 0 {
		s.transferTo(ctx, 0)
	}

	s.awaitIdle()
}

// awaitIdle waits up to a minute until the nodes use less than a fifth of a core, so that compactions and loads disturb
// no measurement.
func (c *cluster) awaitIdle() {
	const step = 500 * time.Millisecond
	for range time.Minute / step {
		total := 0.0
		for _, percent := range c.cpuUse(step) {
			total += percent
		}

		if total < 20 {
			return
		}
	}

	fmt.Println("the nodes are still busy after a minute without calls")
}

// cacheMiB returns the size of the measured node's cache.
func (s *ticketStore) cacheMiB() float64 {
	return s.metric(s.measured, "search_cache_bytes") / (1 << 20)
}

// cacheMemory describes the memory of the measured node.
func (s *ticketStore) cacheMemory() string {
	return fmt.Sprintf("search_cache_bytes %.1f MiB, %.0f evictions, resident %.0f MiB", s.cacheMiB(),
		s.metric(s.measured, "search_evictions_total"), s.metric(s.measured, "process_resident_memory_bytes")/(1<<20))
}

func (s *ticketStore) load(ctx context.Context) {
	s.used = true
	if s.Sealed {
		s.configure(sealContent)
	}
	for _, scope := range s.root.batch("scope.create", s.Scopes, func(i int) string { return fmt.Sprintf(`{"name":"team %d"}`, i) }) {
		s.ScopeIDs = append(s.ScopeIDs, scope.text("id"))
	}
	for _, caller := range ticketCallers {
		s.Tokens[caller] = s.addUser(caller)
	}
	ids := s.importTickets(ctx)
	for number := range ids {
		s.Order = append(s.Order, number)
	}
	slices.SortFunc(s.Order, func(a, b int) int { return cmp.Compare(ids[a], ids[b]) })
}

// addUser returns the token of a new user with the memberships of a caller.
func (s *ticketStore) addUser(caller string) string {
	user := s.newUser()
	from, to := s.scopesOf(caller)
	parallel(to-from, 32, func(i int) {
		s.root.call("POST /v1/scopes/"+s.ScopeIDs[from+i]+"/members", `{"principal_id":%q}`, user.id)
	})
	return user.token
}

// importTickets returns the IDs of the tickets.
func (s *ticketStore) importTickets(ctx context.Context) []urn.ID {
	owner := fatal.Must(client.New(s.Nodes(), s.Root, client.Attempts(100))) // a busy machine causes elections
	ids, began := make([]urn.ID, s.Tickets), time.Now()
	var done atomic.Int64
	parallel(s.Scopes, 4, func(scope int) {
		for from, end := s.first(scope), s.first(scope+1); from < end; from += ticketsPerCall {
			in := portable.ImportInput{ScopeID: urn.ID(s.ScopeIDs[scope])}
			for number := from; number < min(from+ticketsPerCall, end); number++ {
				in.Items = append(in.Items, portable.ImportItem{Type: ticketType, Data: ticket(number)})
			}
			for i, item := range fatal.Must(portable.Import.Call(ctx, owner, in)).Items {
				fatal.Require(item.Error == nil, "ticket %d: %+v", from+i, item.Error)
				ids[from+i] = item.ID
			}
		}
		if n := done.Add(1); n%100 == 0 {
			fmt.Fprintf(os.Stderr, "loaded %d of %d scopes in %.0f s\n", n, s.Scopes, time.Since(began).Seconds())
		}
	})
	report(fmt.Sprint("load of ", s.Tickets, " tickets"), "%.1f s; the nodes have used %v of CPU", time.Since(began).Seconds(), fatal.Must(load.CPUTime(s.PIDs()...)))
	return ids
}
