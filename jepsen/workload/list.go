package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// listSchedule are lists of a few pages.
var listSchedule = schedule{places: 4, calls: 100, slowly: true}

// Lists creates and deletes objects while others list them page by page.
type Lists struct {
	recorded[model.ListInput, model.ListOutput]
	owner string
	names atomic.Uint64
}

// catalog contains the objects of one type, with the ids of those that can be deleted.
type catalog struct {
	kind string
	mu   sync.Mutex // guards live
	live []listing
}

type listing struct {
	id    urn.ID
	value string
}

// Name implements Workload.
func (*Lists) Name() string { return "lists" }

// Prepare implements Workload.
func (w *Lists) Prepare(ctx context.Context, c *Cluster) (err error) {
	w.open(c, w.Name())
	w.owner, err = c.User(ctx, "lists-owner")
	return err
}

// Run implements Workload.
func (w *Lists) Run(ctx context.Context, seed uint64) {
	play(ctx, w.cluster, listSchedule, seed, w.begin, w.turn)
}

func (w *Lists) begin(context.Context, *rand.Rand, int) (*catalog, error) {
	return &catalog{kind: fmt.Sprintf("list-%d", w.names.Add(1))}, nil
}

func (w *Lists) turn(ctx context.Context, r *rand.Rand, client int, c *catalog) history.Outcome {
	in := model.ListInput{List: c.kind, Step: model.List}
	var doomed listing
	switch n := r.IntN(10); {
	case n < 5:
		in.Step, in.Value = model.Create, fmt.Sprintf("v%d", w.names.Add(1))
	case n < 7:
		if found, ok := c.pop(r); ok {
			doomed = found
			in.Step, in.Value = model.Delete, found.value
		}
	}
	return w.record(ctx, client, in, func(ctx context.Context) (out model.ListOutput, err error) {
		runner := w.cluster.onRandomNode(r, w.owner)
		switch in.Step {
		case model.Create:
			var o objects.Object
			if o, err = objects.Create.Call(ctx, runner, objects.CreateInput{Type: c.kind, Data: encode(in.Value)}); err == nil {
				c.push(listing{o.ID, in.Value})
			}
		case model.Delete:
			_, err = objects.Delete.Call(ctx, runner, objects.DeleteInput{ID: doomed.id})
		default:
			out.Values, err = w.list(ctx, r, c.kind)
		}
		return out, err
	})
}

// list fetches all pages, each from a random node.
func (w *Lists) list(ctx context.Context, r *rand.Rand, kind string) (values []string, err error) {
	in := objects.ListInput{Type: kind, OwnedOnly: r.IntN(2) == 0, Paging: op.Paging{Limit: 1 + r.IntN(12)}}
	if r.IntN(3) == 0 {
		in.Order = "-created_at"
	}
	for o, err := range client.Pages(ctx, randomNodeRunner{w.cluster, r, w.owner}, objects.List, in) {
		if err != nil {
			return nil, err
		}
		values = append(values, decode(o.Data))
	}
	return values, nil
}

// randomNodeRunner sends each call to a random node.
type randomNodeRunner struct {
	cluster *Cluster
	r       *rand.Rand
	token   string
}

func (s randomNodeRunner) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	return s.cluster.onRandomNode(s.r, s.token).Run(ctx, call)
}

func (c *catalog) push(l listing) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.live = append(c.live, l)
}

// pop returns an object that no other client deletes.
func (c *catalog) pop(r *rand.Rand) (l listing, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.live) == 0 {
		return l, false
	}
	i := r.IntN(len(c.live))
	l = c.live[i]
	c.live[i] = c.live[len(c.live)-1]
	c.live = c.live[:len(c.live)-1]
	return l, true
}

// Judge implements Workload.
func (w *Lists) Judge(_ context.Context, end *End) (Result, error) {
	return checkExact(w.Name(), end, w.history.Operations(), model.Complete)
}
