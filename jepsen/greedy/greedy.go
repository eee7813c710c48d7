// Package greedy is the workload in which one tenant sends costly batches and large objects, while another one creates small objects.
package greedy

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/workload"
	"github.com/weir-store/weir/tests/costly"
)

// The types of objects. Each batch begins with the create of a marker, so that it would leave a trace if only a part were undone.
const (
	small  = "small"
	large  = "large"
	marker = "marker"
)

const (
	largeSize = 250_000
	// The numbers of clients for each type.
	smallClients, largeClients, batchClients = 3, 8, 40
	// largePause is the longest pause between the large objects of a client. It keeps the small disks from filling up.
	largePause = 4 * time.Second
	// backoff is the pause after a call without a result.
	backoff = time.Second
)

// tenant is a user with the history of its calls, whose input is the type of the object that they create.
type tenant struct {
	workload.Recorded[string, struct{}]
	token string
}

// Workload checks that a greedy tenant does not make the calls of another one fail, and that its refused calls have no effect.
type Workload struct {
	cluster        *workload.Cluster
	greedy, modest tenant
	batches        [][]op.Item
}

// Name implements workload.Workload.
func (*Workload) Name() string { return "greedy" }

// Prepare implements workload.Workload.
func (w *Workload) Prepare(ctx context.Context, c *workload.Cluster) error {
	greedy, greedyErr := c.User(ctx, "greedy")
	modest, modestErr := c.User(ctx, "modest")
	if err := errors.Join(greedyErr, modestErr); err != nil {
		return err
	}
	w.cluster = c
	w.greedy.token, w.modest.token = greedy, modest
	w.greedy.Open(c, "greedy")
	w.modest.Open(c, "modest")
	for _, kind := range costly.Kinds() {
		batch, err := kind.Prepare(func(b costly.Batch) ([]byte, error) { return send(ctx, c.First(greedy), itemsOf(b)) })
		if err != nil {
			return err
		}
		batch[0] = costly.Operation{Name: "object.create", Input: `{"type":"` + marker + `","data":{}}`}
		w.batches = append(w.batches, itemsOf(batch))
	}
	return nil
}

func itemsOf(b costly.Batch) []op.Item {
	return slicesx.Map(b, func(o costly.Operation) op.Item { return op.Item{Op: o.Name, Input: op.JSON(o.Input)} })
}

func send(ctx context.Context, runner op.Runner, items []op.Item) ([]byte, error) {
	reply, err := runner.Run(ctx, &op.Call{Op: op.Batch, Items: items})
	if err != nil {
		return nil, err
	}
	return reply.Output, nil
}

// Run implements workload.Workload.
func (w *Workload) Run(ctx context.Context, seed uint64) {
	var group sync.WaitGroup
	clients := slices.Concat(slices.Repeat([]string{small}, smallClients), slices.Repeat([]string{large}, largeClients), slices.Repeat([]string{marker}, batchClients))
	for client, typ := range clients {
		group.Go(func() {
			r := rand.New(rand.NewPCG(seed, uint64(client)))
			for ctx.Err() == nil {
				outcome := w.call(ctx, r, client, typ)
				sleep.For(ctx, w.pause(r, typ, outcome))
			}
		})
	}
	group.Wait()
}

// call records a call that creates an object of a type.
func (w *Workload) call(ctx context.Context, r *rand.Rand, client int, typ string) history.Outcome {
	t := w.ownerOf(typ)
	runner := w.cluster.OnRandomNode(r, t.token)
	return t.Record(ctx, client, typ, func(ctx context.Context) (none struct{}, err error) {
		switch typ {
		case marker:
			_, err = send(ctx, runner, w.batches[client%len(w.batches)])
		case large:
			_, err = objects.Create.Call(ctx, runner, objects.CreateInput{Type: typ, Data: op.JSON(`{"text":"` + strings.Repeat("x", largeSize) + `"}`)})
		default:
			_, err = objects.Create.Call(ctx, runner, objects.CreateInput{Type: typ, Data: op.JSON(`{}`)})
		}
		return none, err
	})
}

func (w *Workload) ownerOf(typ string) tenant {
	if typ == small {
		return w.modest
	}
	return w.greedy
}

// pause returns the time until the next call of a client.
func (w *Workload) pause(r *rand.Rand, typ string, last history.Outcome) time.Duration {
	switch {
	case typ == large:
		return time.Duration(r.Int64N(int64(largePause)))
	case last == history.Nothing || last == history.Unknown:
		return backoff
	}
	return time.Duration(r.Int64N(int64(w.cluster.Pause) + 1))
}
