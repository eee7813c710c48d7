package exchange

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/jepsen/workload"
)

const (
	// perWriter is the number of objects that a writer changes at a time.
	perWriter = 6
	// newest is the number of copies that a reader lists.
	newest = 20
)

// direction contains the clients that write at one side and read the copies at the other.
type direction struct {
	sender, receiver *side
	history          *history.Recorder[model.ExchangeInput, model.ExchangeOutput]
	values           atomic.Uint64

	mu      sync.Mutex // guards the rest
	imports []imported // all that a list has returned
	known   map[urn.ID]bool
}

// imported is a copy at the receiver.
type imported struct {
	id     urn.ID
	origin string
}

// writer changes its own objects, one call at a time. It abandons an object after a few calls, so
// that no later change repairs a lost one.
type writer struct {
	*direction
	client int
	random *rand.Rand
	own    []urn.ID
	// deleted is the object that it purges next; it may be empty.
	deleted urn.ID
}

// weights are the relative frequencies of the changes to an object.
var weights = []struct {
	step   model.ExchangeStep
	weight int
}{
	{model.WriteOriginal, 6},
	{model.ProjectOriginal, 3},
	{model.UnprojectOriginal, 2},
	{model.DeleteOriginal, 1},
	{model.PutFile, 3},
	{model.DeleteFile, 1},
}

// turn makes the next change.
func (w *writer) turn(ctx context.Context) history.Outcome {
	if id := w.deleted; id != "" {
		w.deleted = ""
		_, outcome := w.change(ctx, model.PurgeOriginal, id)

		return outcome
	}

	if len(w.own) < perWriter {
		id, outcome := w.change(ctx, model.WriteOriginal, "")
		if outcome != history.OK {
			return outcome
		}

		w.own = append(w.own, id)
		return w.changeOwn(ctx, model.ProjectOriginal, len(w.own)-1)
	}

	var steps []model.ExchangeStep
	for _, row := range weights {
		steps = append(steps, slices.Repeat([]model.ExchangeStep{row.step}, row.weight)...)
	}

	return w.changeOwn(ctx, steps[w.random.IntN(len(steps))], w.random.IntN(len(w.own)))
}

func (w *writer) changeOwn(ctx context.Context, step model.ExchangeStep, i int) (outcome history.Outcome) {
	if step == model.PutFile || step == model.DeleteFile {
		outcome = w.changeFile(ctx, step, w.own[i])
	} else {
		_, outcome = w.change(ctx, step, w.own[i])
	}

	if step == model.DeleteOriginal && outcome == history.OK && w.random.IntN(3) > 0 {
		w.deleted = w.own[i]
	}

	if outcome == history.Unknown || outcome == history.Refused || step == model.DeleteOriginal || w.random.IntN(12) == 0 {
		w.own = slices.Delete(w.own, i, i+1)
	}

	return outcome
}

// change records a call at the sender. A write without an id creates an object and returns its id.
func (w *writer) change(ctx context.Context, step model.ExchangeStep, id urn.ID) (urn.ID, history.Outcome) {
	in := model.ExchangeInput{Step: step, Object: string(id)}
	if step == model.WriteOriginal {
		in.Value = fmt.Sprintf("%s%d", w.sender.name, w.values.Add(1))
	}

	s, data := w.sender, workload.Encode(in.Value)
	runner := s.onNode(w.random.Int(), s.admin)
	var o objects.Object
	outcome := w.history.Do(ctx, w.client, in, func(ctx context.Context) (_ model.ExchangeOutput, err error) {
		switch {
		case id == "":
			o, err = objects.Create.Call(ctx, runner, objects.CreateInput{Type: s.sends, Data: data})
		case step == model.WriteOriginal:
			o, err = objects.Update.Call(ctx, runner, objects.UpdateInput{ID: id, Data: data})
		case step == model.ProjectOriginal:
			_, err = tenancy.Project.Call(ctx, runner, tenancy.ProjectInput{ID: s.outgoing, ObjectID: id})
		case step == model.UnprojectOriginal:
			_, err = tenancy.Unproject.Call(ctx, runner, tenancy.UnprojectInput{ID: s.outgoing, ObjectID: id})
		case step == model.PurgeOriginal:
			_, err = lifecycle.Purge.Call(ctx, runner, lifecycle.PurgeInput{ID: id})
		default:
			_, err = objects.Delete.Call(ctx, runner, objects.DeleteInput{ID: id})
		}
		return model.ExchangeOutput{Object: string(o.ID), Version: o.Version}, err
	})

	return o.ID, outcome
}

// read lists the newest copies at the receiver, or reads one that was listed before, its versions or one of its files.
func (d *direction) read(ctx context.Context, client int, r *rand.Rand) history.Outcome {
	runner := d.receiver.onNode(r.Int(), d.receiver.member)
	c := d.pick(r)
	in := model.ExchangeInput{Step: model.ReadCopies}

	return d.history.Do(ctx, client, in, func(ctx context.Context) (model.ExchangeOutput, error) {
		switch choice := r.IntN(3); {
		case c.id == "":
			list := objects.ListInput{Type: d.sender.sends, Order: "-created_at", Paging: op.Paging{Limit: newest}}
			page, err := objects.List.Call(ctx, runner, list)
			d.remember(page.Items)
			return model.ExchangeOutput{Copies: copies(page.Items...)}, err
		case choice == 0:
			return readVersions(ctx, runner, c)
		case choice == 1:
			return readFile(ctx, runner, c, randomKey(r))
		}

		o, err := objects.Get.Call(ctx, runner, objects.GetInput{ID: c.id})
		if err != nil {
			return model.ExchangeOutput{}, err
		}

		return model.ExchangeOutput{Copies: copies(o)}, nil
	})
}

// readVersions returns the versions of a copy that have content.
func readVersions(ctx context.Context, r op.Runner, c imported) (out model.ExchangeOutput, _ error) {
	page, err := objects.Versions.Call(ctx, r, objects.VersionsInput{ID: c.id})

	for _, v := range page.Items {
		if v.Data != nil {
			version := model.Copy{Object: c.origin, Version: v.OriginVersion, Value: workload.Decode(v.Data)}
			out.Versions = append(out.Versions, version)
		}
	}

	return out, err
}

// await waits for at most one lease until the receiver shows a version of a recent object.
func (d *direction) await(ctx context.Context, id urn.ID, version uint64) {
	ctx, cancel := context.WithTimeout(ctx, Lease)
	defer cancel()
	in := objects.ListInput{Type: d.sender.sends, Order: "-created_at", Paging: op.Paging{Limit: op.MaxLimit}}
	for n := 0; sleep.For(ctx, workload.Backoff); n++ {
		page, err := objects.List.Call(ctx, d.receiver.onNode(n, d.receiver.member), in)
		if err == nil && slices.ContainsFunc(copies(page.Items...), func(c model.Copy) bool { return c.Object == string(id) && c.Version == version }) {
			return
		}
	}
}

// pick returns an import to get, most often a recent one; empty for a list.
func (d *direction) pick(r *rand.Rand) imported {
	d.mu.Lock()
	defer d.mu.Unlock()
	n := len(d.imports)
	switch choice := r.IntN(4); {
	case n == 0 || choice == 0:
		return imported{}
	case choice == 1:
		return d.imports[r.IntN(n)]
	}
	return d.imports[n-1-r.IntN(min(n, 2*newest))]
}

func (d *direction) remember(imports []objects.Object) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, o := range imports {
		if !d.known[o.ID] {
			d.known[o.ID] = true
			d.imports = append(d.imports, imported{id: o.ID, origin: o.Origin.ObjectID})
		}
	}
}

// copies converts imports to the form of the model. An original is its own origin.
func copies(all ...objects.Object) (converted []model.Copy) {
	for _, o := range all {
		c := model.Copy{Object: string(o.ID), Version: o.Version, Value: workload.Decode(o.Data)}
		if o.Origin != nil {
			c.Object, c.Version = o.Origin.ObjectID, o.Origin.Version
		}
		converted = append(converted, c)
	}
	return converted
}
