package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// traceLoad makes changes and immediately reads their audit entries, which must exist before the
// response. Rejected calls must leave one entry about the denial. The bytes of entries are compared
// between nodes.
type traceLoad struct {
	Recorded[model.TraceInput, model.TraceOutput]
	owner, stranger string
	values          atomic.Uint64
	newest          atomic.Uint64
}

// traceSchedule are short, so that the entries about an object fit on one page.
var traceSchedule = Schedule{Places: 4, Calls: 120, Slowly: true}

func (w *traceLoad) prepare(ctx context.Context, c *Cluster) (err error) {
	w.newest.Store(1)
	if w.owner, err = c.User(ctx, "traces-owner"); err != nil {
		return err
	}
	w.stranger, err = c.User(ctx, "traces-stranger")
	return err
}

func (w *traceLoad) begin(ctx context.Context, r *rand.Rand, _ int) (urn.ID, error) {
	o, err := objects.Create.Call(ctx, w.Cluster.OnRandomNode(r, w.owner), objects.CreateInput{Type: "traced", Data: Encode("first")})
	return o.ID, err
}

func (w *traceLoad) turn(ctx context.Context, r *rand.Rand, number int, id urn.ID) history.Outcome {
	in := model.TraceInput{Object: string(id)}
	update := []string{"update " + string(id)}
	runner, root := w.Cluster.OnRandomNode(r, w.owner), w.Cluster.OnRandomNode(r, w.Cluster.Root)
	change := objects.UpdateInput{ID: id, Data: Encode(fmt.Sprintf("v%d", w.values.Add(1)))}
	call := func(ctx context.Context) (out model.TraceOutput, err error) {
		_, err = objects.Update.Call(ctx, runner, change)
		return out, err
	}
	switch n := r.IntN(12); {
	case n < 3:
		in.Leaves = update
	case n < 4: // rejected because of the version: no entry
		change.Version = 1 << 40
	case n < 5: // denied: one entry
		in.Denied = "access_check " + string(id)
		runner = w.Cluster.OnRandomNode(r, w.stranger)
	case n < 6: // one entry for each of several objects
		in.Object, in.Leaves = "", []string{"create", "create"}
		call = func(ctx context.Context) (out model.TraceOutput, err error) {
			item := objects.CreateInput{Type: "traced", Data: change.Data}
			_, err = objects.CreateMany.Call(ctx, runner, objects.CreateManyInput{Items: []objects.CreateInput{item, item}})
			return out, err
		}
	case n < 9:
		in.Look = true
		call = func(ctx context.Context) (model.TraceOutput, error) { return w.look(ctx, root, id) }
	default:
		in.Object, in.Sequence = "", 1+r.Uint64N(w.newest.Load())
		call = func(ctx context.Context) (model.TraceOutput, error) {
			raw, err := audit.Raw.Call(ctx, root, audit.GetInput{Sequence: in.Sequence})
			return model.TraceOutput{Digest: digest(raw.Body)}, err
		}
	}
	return w.Record(ctx, number, in, call)
}

// look lists the entries about an object except the first. Pages are short while a new node builds its index.
func (w *traceLoad) look(ctx context.Context, runner op.Runner, id urn.ID) (out model.TraceOutput, _ error) {
	in := audit.EntriesInput{Filter: audit.Filter{TargetID: id, Action: "update,access_check"}, Paging: op.Paging{Limit: 200}}
	for e, err := range client.Pages(ctx, runner, audit.Entries, in) {
		if err != nil {
			return out, err
		}
		out.Entries = append(out.Entries, string(e.ID))
		w.newest.Store(max(w.newest.Load(), e.Sequence))
	}
	return out, nil
}

// Judge implements Workload.
func (w *traceLoad) Judge(_ context.Context, end *End) (Result, error) {
	left := func(ops []history.Operation[model.TraceInput, model.TraceOutput]) []string {
		return left(end.Trail, ops)
	}
	return JudgeExact(w.name, end, w.History.Operations(), left, model.OneTrail, model.Traced)
}

// left returns the commands with unexpected entries.
func left(t *history.Trail, ops []history.Operation[model.TraceInput, model.TraceOutput]) (wrong []string) {
	for _, o := range ops {
		if o.Request == "" || t == nil {
			continue
		}
		var found, want []string
		for _, e := range t.ByRequest[o.Request] {
			found = append(found, entry(e, len(o.Input.Leaves)))
		}
		switch {
		case o.Ended == history.OK:
			want = o.Input.Leaves
		case o.Ended == history.Refused && o.Input.Denied != "":
			want = []string{chain.Denied + " " + o.Input.Denied}
		case o.Ended == history.Unknown:
			continue
		}
		if !slices.Equal(found, want) {
			wrong = append(wrong, fmt.Sprintf("%s (%s, %s) left %q, expected %q", o.Request, o.Command, o.Ended, found, want))
		}
	}
	return wrong
}

// entry describes an entry. The targets of a command with several are not known in advance.
func entry(e chain.Entry, of int) string {
	word := e.Action
	if of < 2 {
		word += " " + string(e.TargetID)
	}
	if e.Outcome == chain.Denied {
		word = chain.Denied + " " + word
	}
	return word
}
