package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/jepsen/nemesis"
)

const (
	// user owns the secrets, holds the references and creates the objects.
	user = "bench"
	// note is the content of these objects. All of its texts are long enough to be scanned.
	note = `{"title":"Revenue by region, first quarter","author":"ann.example@example.com","text":"Sales in the north grew by four percent. ` +
		`The south was flat, because two large orders moved to April. See https://example.com/reports/2026/q1 for the tables."}`
)

// cluster is three nodes with a user.
type cluster struct {
	nodes  *nemesis.Processes
	client *client.Client
	token  string
}

func launch(ctx context.Context, binary, parent string) (_ *cluster, err error) {
	c, o := &cluster{}, nemesis.Options{Binary: binary, Nodes: 3, Env: []string{"WEIR_LOG_LEVEL=warn"}}
	if o.Dir, err = os.MkdirTemp(parent, "cluster"); err != nil {
		return nil, err
	}
	if c.nodes, err = nemesis.Launch(ctx, o); err != nil {
		return nil, err
	}
	if err := c.addUser(ctx); err != nil {
		return nil, errors.Join(err, c.nodes.Close())
	}
	return c, nil
}

func (c *cluster) addUser(ctx context.Context) (err error) {
	if c.client, err = client.New(c.nodes.Nodes(), c.nodes.Root); err != nil {
		return err
	}
	if _, err := identity.Create.Call(ctx, c.client, identity.CreateInput{ID: user, Kind: identity.KindUser}); err != nil {
		return err
	}
	key, err := apikey.Create.Call(ctx, c.client, apikey.CreateInput{PrincipalID: user, Name: user})
	c.token = key.Token
	return err
}

// result has the members of a secret or a reference that are needed later.
type result struct{ ID, Token string }

// fill runs a command n times in batches, and returns one member of each result.
func (c *cluster) fill(ctx context.Context, o *op.Operation, n int, input func(i int) string, member func(result) string) ([]string, error) {
	const size = 100
	members := make([]string, n)
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(4)
	for from := 0; from < n && ctx.Err() == nil; from += size {
		group.Go(func() error {
			call := &op.Call{}
			for i := from; i < min(from+size, n); i++ {
				call.Items = append(call.Items, op.Item{Op: o.Name, Input: op.JSON(input(i))})
			}
			reply, err := c.client.WithToken(c.token).Run(ctx, call)
			if err != nil {
				return fmt.Errorf("%s: %w", o.Name, err)
			}
			var out struct{ Results []result }
			err = json.Unmarshal(reply.Output, &out)
			for i, r := range out.Results {
				members[from+i] = member(r)
			}
			return err
		})
	}
	return members, group.Wait()
}

// addSecrets returns the IDs of n new secrets.
func (c *cluster) addSecrets(ctx context.Context, n int) ([]string, error) {
	input := func(i int) string {
		return fmt.Sprintf(`{"name":"s%d","value":%q}`, i, rand.Text()+strings.ToLower(rand.Text()[:i%20]))
	}
	return c.fill(ctx, secrets.Create.Operation, n, input, func(r result) string { return r.ID })
}

// addReferences returns the tokens of n new references, which are spread over secrets.
func (c *cluster) addReferences(ctx context.Context, ids []string, n int) ([]string, error) {
	input := func(i int) string { return fmt.Sprintf(`{"id":%q,"holder_id":%q}`, ids[i%len(ids)], user) }
	return c.fill(ctx, secrets.Grant.Operation, n, input, func(r result) string { return r.Token })
}

// caller sends prepared requests in turn, and counts the successful ones.
type caller struct {
	*load.Conn
	requests [][]byte
	next     int
	answered *atomic.Int64
}

// Call implements load.Caller.
func (c *caller) Call(ctx context.Context) error {
	c.next++
	r, err := c.Do(ctx, c.requests[c.next%len(c.requests)])
	if err != nil {
		return err
	}
	if r.Status/100 != 2 {
		return fmt.Errorf("status %d: %s", r.Status, r.Body)
	}
	c.answered.Add(1)
	return nil
}

// post lets clients on all nodes send bodies to a path. It also returns the number of answers, including the warm-up.
func (c *cluster) post(ctx context.Context, clients int, d time.Duration, path string, bodies []string) (*load.Result, int64, error) {
	var answered atomic.Int64
	fields := []load.Field{{Name: "Authorization", Value: "Bearer " + c.token}, {Name: "Content-Type", Value: "application/json"}}
	config := load.Config{Clients: clients, Warmup: d / 5, Duration: d, Processes: c.nodes.PIDs()}
	run, err := load.Run(ctx, config, func(n int) (load.Caller, error) {
		server, err := load.ParseServer(c.nodes.Nodes()[n%3], nil)
		if err != nil {
			return nil, err
		}
		next := &caller{Conn: load.NewConn(server, 30*time.Second), next: n * len(bodies) / clients, answered: &answered}
		for _, body := range bodies {
			next.requests = append(next.requests, server.Request(http.MethodPost, path, fields, []byte(body)))
		}
		return next, nil
	})
	if err != nil {
		return nil, 0, err
	}
	return run, answered.Load(), run.First
}

// creates returns the number of objects created per second.
func (c *cluster) creates(ctx context.Context, d time.Duration) (float64, error) {
	run, _, err := c.post(ctx, createClients, d, "/v1/objects", []string{`{"type":"note","data":` + note + `}`})
	if err != nil {
		return 0, err
	}
	return run.PerSecond(), nil
}

func (c *cluster) resolves(ctx context.Context, d time.Duration, tokens []string) (*load.Result, int64, error) {
	var bodies []string
	for _, token := range tokens {
		bodies = append(bodies, `{"token":"`+token+`"}`)
	}
	return c.post(ctx, resolveClients, d, secrets.Resolve.Path, bodies)
}

// resolveEntries counts the successful resolves in the audit trail.
func (c *cluster) resolveEntries(ctx context.Context) (entries int64, _ error) {
	in := audit.CountInput{Filter: audit.Filter{Action: secrets.ActionResolve, Outcome: "ok"}}
	for {
		counted, err := audit.Count.Call(ctx, c.client, in)
		entries += int64(counted.Count)
		if err != nil || counted.Complete {
			return entries, err
		}
		in.After = counted.CountedTo
	}
}

// disturb calls fn for a follower, and returns the milliseconds until that node has accepted a write.
func (c *cluster) disturb(ctx context.Context, fn func(follower int) error) (float64, error) {
	leader, err := c.nodes.Leader(ctx)
	if err != nil {
		return 0, err
	}
	follower := (leader + 1) % 3
	node, err := client.New(c.nodes.Nodes()[follower:follower+1], c.nodes.Root)
	if err != nil {
		return 0, err
	}
	// Without a snapshot, the time of a start would depend on the length of the log since the last one.
	if _, err := node.Run(ctx, &op.Call{Op: system.TakeSnapshot.Name, Operation: system.TakeSnapshot.Operation, Input: op.JSON(`{}`)}); err != nil {
		return 0, err
	}
	began := time.Now()
	if err := fn(follower); err != nil {
		return 0, err
	}
	_, err = objects.Create.Call(ctx, node, objects.CreateInput{Type: "note", Data: op.JSON(note)})
	return time.Since(began).Seconds() * 1000, err
}

func (c *cluster) restart(ctx context.Context) (float64, error) {
	return c.disturb(ctx, func(follower int) error { return c.nodes.Restart(ctx, follower) })
}

func (c *cluster) transfer(ctx context.Context) (float64, error) {
	return c.disturb(ctx, func(follower int) error {
		_, err := system.Transfer.Call(ctx, c.client, system.TransferInput{NodeID: c.nodes.Name(follower)})
		return err
	})
}
