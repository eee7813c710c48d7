package main

import (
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
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/internal/tickets"
)

const (
	ticketType = "ticket"
	// The caller small reads the first scope, and the caller medium the next ten.
	smallTickets = 100
	mediumScopes = 10
	// ticketsPerCall is the limit of object.import.
	ticketsPerCall = 500
)

var callers = []string{"small", "medium", "all"}

// layout assigns consecutive tickets to each scope.
type layout struct{ Tickets, Scopes int }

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
	Port                int
	RootKey, ClusterKey string
	Tokens              map[string]string // by caller
	ScopeIDs            []urn.ID
}

// The files beside the data of the nodes. The second has the numbers of the tickets in the order of their IDs, which breaks ties.
const savedFile, orderFile = "weir.json", "order.json"

func readJSON(path string, value any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, value)
}

func writeJSON(path string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o600)
}

// open starts the cluster in a folder, and loads the tickets unless an earlier run did.
func (b *bench) open(ctx context.Context, dir string, size layout, port int) (*cluster, error) {
	c := &cluster{binary: b.binary, dir: dir}
	if b.through == "follower" {
		c.measured = 1
	}
	err := readJSON(filepath.Join(dir, savedFile), &c.saved)
	empty := errors.Is(err, fs.ErrNotExist)
	if empty {
		if _, err := os.Stat(filepath.Join(dir, "node1")); err == nil {
			return nil, fmt.Errorf("%s has the data of an incomplete load; remove the directory", dir)
		}
		key := make([]byte, 32)
		_, _ = rand.Read(key) // never fails
		c.saved = saved{layout: size, Port: port, RootKey: process.Token(), ClusterKey: hex.EncodeToString(key), Tokens: map[string]string{}}
	} else if err != nil {
		return nil, err
	}
	if c.root, err = client.New(c.urls(0), c.RootKey); err != nil {
		return nil, err
	}
	if err = c.start(ctx); err == nil && empty {
		err = c.load(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, c.stop())
	}
	return c, nil
}

// parallel calls fn for 0 to n-1, with a limited number of calls at a time.
func parallel(ctx context.Context, n, limit int, fn func(ctx context.Context, i int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(limit)
	for i := range n {
		group.Go(func() error {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			return fn(ctx, i)
		})
	}
	return group.Wait()
}

func (c *cluster) load(ctx context.Context) error {
	c.used, c.ScopeIDs = true, make([]urn.ID, c.Scopes)
	err := parallel(ctx, c.Scopes, 32, func(ctx context.Context, i int) error {
		scope, err := tenancy.Create.Call(ctx, c.root, tenancy.CreateInput{Name: fmt.Sprint("team ", i)})
		c.ScopeIDs[i] = scope.ID
		return err
	})
	if err != nil {
		return err
	}
	for _, caller := range callers {
		if c.Tokens[caller], err = c.addUser(ctx, caller); err != nil {
			return err
		}
	}
	ids, err := c.importTickets(ctx)
	if err != nil {
		return err
	}
	order := make([]int, len(ids))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return strings.Compare(string(ids[a]), string(ids[b])) })
	if err := writeJSON(filepath.Join(c.dir, orderFile), order); err != nil {
		return err
	}
	if err := writeJSON(filepath.Join(c.dir, savedFile), c.saved); err != nil {
		return err
	}
	return errors.Join(c.lead(ctx), c.settle(ctx))
}

// addUser returns the token of a new user with the memberships of a caller.
func (c *cluster) addUser(ctx context.Context, caller string) (string, error) {
	user, err := identity.Create.Call(ctx, c.root, identity.CreateInput{Kind: identity.KindUser, DisplayName: caller})
	if err != nil {
		return "", err
	}
	key, err := apikey.Create.Call(ctx, c.root, apikey.CreateInput{PrincipalID: user.ID, Name: "bench"})
	if err != nil {
		return "", err
	}
	from, to := c.scopesOf(caller)
	return key.Token, parallel(ctx, to-from, 32, func(ctx context.Context, i int) error {
		_, err := tenancy.Add.Call(ctx, c.root, tenancy.AddInput{ID: c.ScopeIDs[from+i], PrincipalID: user.ID})
		return err
	})
}

// importTickets returns the IDs of the tickets.
func (c *cluster) importTickets(ctx context.Context) ([]urn.ID, error) {
	ids, began := make([]urn.ID, c.Tickets), time.Now()
	var done atomic.Int64
	err := parallel(ctx, c.Scopes, 4, func(ctx context.Context, scope int) error {
		for from, end := c.first(scope), c.first(scope+1); from < end; from += ticketsPerCall {
			if err := importInto(ctx, c.root, c.ScopeIDs[scope], from, ids[from:min(from+ticketsPerCall, end)]); err != nil {
				return err
			}
		}
		if n := done.Add(1); n%100 == 0 {
			fmt.Fprintf(os.Stderr, "loaded %d of %d scopes in %.0f s\n", n, c.Scopes, time.Since(began).Seconds())
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	cpu, err := c.cpuSeconds(ctx)
	fmt.Printf("loaded %d tickets in %.1f s; the nodes have used %.1f s of CPU\n", c.Tickets, time.Since(began).Seconds(), cpu)
	return ids, err
}

// importInto creates consecutive tickets, and fills ids.
func importInto(ctx context.Context, owner *client.Client, scope urn.ID, first int, ids []urn.ID) error {
	in := portable.ImportInput{ScopeID: scope}
	for i := range ids {
		in.Items = append(in.Items, portable.ImportItem{Type: ticketType, Data: ticket(first + i)})
	}
	out, err := portable.Import.Call(ctx, owner, in)
	for i, item := range out.Items {
		ids[i] = item.ID
		if item.Error != nil {
			return fmt.Errorf("ticket %d: %s", first+i, item.Error.Detail)
		}
	}
	return err
}
