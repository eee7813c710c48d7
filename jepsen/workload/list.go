package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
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
var listSchedule = Schedule{Places: 4, Calls: 100, Slowly: true}

// listLoad creates and deletes objects while others list them page by page. Half of the lists are queries, which objects
// also enter and leave by updates.
type listLoad struct {
	Recorded[model.ListInput, model.ListOutput]
	owner   string
	queries bool
	names   atomic.Uint64
}

// catalog contains the objects of one type.
type catalog struct {
	kind    string
	queried bool
	// live are the objects that can leave the list, and spare those that an update has removed from it.
	live, spare pool[listing]
}

// unlisted is the value of objects that do not match the queries. All other values begin with v.
const unlisted = "unlisted"

// listed are the conditions of the queries. They are equivalent.
var listed = []objects.Where{{Filter: "data.value LIKE 'v%'"}, {Filter: "data.value != '" + unlisted + "'"}, {Search: "v*"}}

// pool contains items that no client is changing.
type pool[T any] struct {
	mu  sync.Mutex // guards all
	all []T
}

type listing struct {
	id    urn.ID
	value string
}

func (w *listLoad) prepare(ctx context.Context, c *Cluster) (err error) {
	if w.queries, err = c.hasQueries(ctx); err == nil {
		w.owner, err = c.User(ctx, "lists-owner")
	}
	return err
}

func (w *listLoad) begin(_ context.Context, r *rand.Rand, _ int) (*catalog, error) {
	return &catalog{kind: fmt.Sprintf("list-%d", w.names.Add(1)), queried: w.queries && r.IntN(2) == 0}, nil
}

func (w *listLoad) turn(ctx context.Context, r *rand.Rand, client int, c *catalog) history.Outcome {
	in := model.ListInput{List: c.kind, Step: model.List}
	var doomed listing
	switch n := r.IntN(10); {
	case n < 5:
		in.Step, in.Value = model.Create, fmt.Sprintf("v%d", w.names.Add(1))
	case n < 7:
		if found, ok := c.live.pop(r); ok {
			doomed = found
			in.Step, in.Value = model.Delete, found.value
		}
	}
	return w.Record(ctx, client, in, func(ctx context.Context) (out model.ListOutput, err error) {
		runner := w.Cluster.OnRandomNode(r, w.owner)
		switch {
		case in.Step == model.Create:
			err = c.add(ctx, r, runner, in.Value)
		case in.Step == model.Delete:
			err = c.remove(ctx, r, runner, doomed)
		case c.queried && r.IntN(3) == 0:
			out.Values, err = c.count(ctx, r, runner)
		default:
			out.Values, err = w.list(ctx, r, c)
		}
		return out, err
	})
}

// add adds a value to the list, by an update of a spare object if there is one.
func (c *catalog) add(ctx context.Context, r *rand.Rand, runner op.Runner, value string) (err error) {
	var o objects.Object
	if spare, ok := c.spare.pop(r); ok {
		o, err = objects.Update.Call(ctx, runner, objects.UpdateInput{ID: spare.id, Data: Encode(value)})
	} else {
		o, err = objects.Create.Call(ctx, runner, objects.CreateInput{Type: c.kind, Data: Encode(value)})
	}
	if err == nil {
		c.live.push(listing{o.ID, value})
	}
	return err
}

// remove removes an object from the list, by a deletion or an update.
func (c *catalog) remove(ctx context.Context, r *rand.Rand, runner op.Runner, l listing) error {
	if !c.queried || r.IntN(3) == 0 {
		_, err := objects.Delete.Call(ctx, runner, objects.DeleteInput{ID: l.id})
		return err
	}
	_, err := objects.Update.Call(ctx, runner, objects.UpdateInput{ID: l.id, Data: Encode(unlisted)})
	if err == nil {
		c.spare.push(l)
	}
	return err
}

// count returns each value as often as it is counted. The calls of listSchedule add fewer values than a count has groups.
func (c *catalog) count(ctx context.Context, r *rand.Rand, runner op.Runner) (values []string, err error) {
	counted, err := objects.Count.Call(ctx, runner, objects.CountInput{Type: c.kind, GroupBy: "data.value", Where: listed[r.IntN(len(listed))]})
	if err != nil {
		return nil, err
	}
	for _, g := range *counted.Groups {
		for range g.Count {
			values = append(values, strings.Trim(string(g.Value), `"`))
		}
	}
	return values, nil
}

// list fetches all pages, each from a random node.
func (w *listLoad) list(ctx context.Context, r *rand.Rand, c *catalog) (values []string, err error) {
	in := objects.ListInput{Type: c.kind, OwnedOnly: r.IntN(2) == 0, Paging: op.Paging{Limit: 1 + r.IntN(12)}}
	if r.IntN(3) == 0 {
		in.Order = "-created_at"
	}
	if c.queried {
		in.Where = listed[r.IntN(len(listed))]
		if r.IntN(3) == 0 {
			in.Order = "-data.value"
		}
	}
	for o, err := range client.Pages(ctx, randomNodeRunner{w.Cluster, r, w.owner}, objects.List, in) {
		if err != nil {
			return nil, err
		}
		values = append(values, Decode(o.Data))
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
	return s.cluster.OnRandomNode(s.r, s.token).Run(ctx, call)
}

func (p *pool[T]) push(l T) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.all = append(p.all, l)
}

// pop returns an item that no other client changes.
func (p *pool[T]) pop(r *rand.Rand) (l T, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.all) == 0 {
		return l, false
	}
	i := r.IntN(len(p.all))
	l = p.all[i]
	p.all[i] = p.all[len(p.all)-1]
	p.all = p.all[:len(p.all)-1]
	return l, true
}

// Judge implements Workload.
func (w *listLoad) Judge(_ context.Context, end *End) (Result, error) {
	return JudgeExact(w.name, end, w.History.Operations(), model.Complete)
}
