package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/tenancy/share"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// onceSchedule are short and frequent: each decides about one item.
var onceSchedule = Schedule{Places: 3, Calls: 12}

// oneWinner is the common part of workloads about items that only one caller can win.
type oneWinner struct {
	Recorded[model.OnceInput, model.OnceOutput]
	app *application
}

func (w *oneWinner) prepare(ctx context.Context, c *Cluster) (err error) {
	w.app, err = c.application(ctx, w.name+"-host")
	return err
}

// do records a call that returns the state of an item.
func (w *oneWinner) do(ctx context.Context, client int, thing urn.ID, step model.OnceStep, who urn.ID, call func(ctx context.Context) (string, error)) history.Outcome {
	in := model.OnceInput{Thing: string(thing), Step: step, Who: string(who)}
	return w.Record(ctx, client, in, func(ctx context.Context) (model.OnceOutput, error) {
		state, err := call(ctx)
		return model.OnceOutput{State: state}, err
	})
}

// shareLoad verifies one-time share links concurrently, and revokes some.
type shareLoad struct{ oneWinner }

func (w *shareLoad) begin(ctx context.Context, r *rand.Rand, _ int) (share.CreateOutput, error) {
	return share.Create.Call(ctx, w.app.asHost(r), share.CreateInput{ObjectType: "doc", ObjectID: document(r), Relation: "reader", ExpiresIn: 24 * 3600, SingleUse: true})
}

func (w *shareLoad) turn(ctx context.Context, r *rand.Rand, client int, s share.CreateOutput) history.Outcome {
	id := share.GetInput{ID: s.Share.ID}
	switch n := r.IntN(10); {
	case n < 6:
		return w.do(ctx, client, s.Share.ID, model.Verify, "", func(ctx context.Context) (string, error) {
			_, err := share.Verify.Call(ctx, w.app.anonymous(r), share.VerifyInput{Token: s.Token})
			return "", err
		})
	case n < 7:
		return w.do(ctx, client, s.Share.ID, model.Revoke, "", func(ctx context.Context) (string, error) {
			_, err := share.Revoke.Call(ctx, w.app.asHost(r), id)
			return "", err
		})
	default:
		return w.do(ctx, client, s.Share.ID, model.Look, "", func(ctx context.Context) (string, error) {
			got, err := share.Get.Call(ctx, w.app.asHost(r), id)
			if got.Status == share.StatusActive {
				return model.Pending, err
			}
			return got.Status, err
		})
	}
}

// Judge implements Workload.
func (w *shareLoad) Judge(_ context.Context, end *End) (Result, error) {
	return Judge(w.name, end, model.Share(), w.History.Operations())
}

// slugLoad lets organizations compete for the same slugs.
type slugLoad struct {
	oneWinner
	slugs atomic.Uint64
	users []urn.ID
}

// name is a slug with the organizations that compete for it: two existing ones, and new ones
// created with it.
type name struct {
	slug    string
	orgs    []urn.ID
	founded pool[urn.ID]
}

func (w *slugLoad) prepare(ctx context.Context, c *Cluster) (err error) {
	if err := w.oneWinner.prepare(ctx, c); err != nil {
		return err
	}
	w.users, err = c.users(ctx, 1)
	return err
}

func (w *slugLoad) begin(ctx context.Context, r *rand.Rand, _ int) (*name, error) {
	n := &name{slug: fmt.Sprintf("slug-%d", w.slugs.Add(1))}
	for range 2 {
		made, err := org.Create.Call(ctx, w.app.as(r, w.users[0]), org.CreateInput{})
		if err != nil {
			return nil, err
		}
		n.orgs = append(n.orgs, made.Org.ID)
	}
	return n, nil
}

func (w *slugLoad) turn(ctx context.Context, r *rand.Rand, client int, n *name) history.Outcome {
	thing, who := urn.ID(n.slug), n.orgs[r.IntN(len(n.orgs))]
	update := func(slug op.Patch[string]) func(ctx context.Context) (string, error) {
		return func(ctx context.Context) (string, error) {
			_, err := org.Update.Call(ctx, w.app.asHost(r), org.UpdateInput{ID: who, Slug: slug})
			return "", err
		}
	}
	switch k := r.IntN(10); {
	case k < 3:
		return w.do(ctx, client, thing, model.Take, who, update(op.Put(n.slug)))
	case k < 5:
		return w.do(ctx, client, thing, model.Drop, who, update(op.Clear[string]()))
	case k < 7:
		if ended, ok := n.founded.pop(r); ok {
			return w.do(ctx, client, thing, model.Dissolve, ended, func(ctx context.Context) (string, error) {
				_, err := org.Revoke.Call(ctx, w.app.asHost(r), org.Input{ID: ended})
				return "", err
			})
		}
		return w.do(ctx, client, thing, model.Found, "", func(ctx context.Context) (string, error) {
			made, err := org.Create.Call(ctx, w.app.as(r, w.users[0]), org.CreateInput{Slug: &n.slug})
			if err == nil {
				n.founded.push(made.Org.ID)
			}
			return string(made.Org.ID), err
		})
	default:
		return w.do(ctx, client, thing, model.Look, who, func(ctx context.Context) (string, error) {
			got, err := org.Get.Call(ctx, w.app.asHost(r), org.GetInput{ID: who})
			if got.Slug != nil && *got.Slug == n.slug {
				return string(who), err
			}
			return "", err
		})
	}
}

// Judge implements Workload.
func (w *slugLoad) Judge(_ context.Context, end *End) (Result, error) {
	return Judge(w.name, end, model.Slug(), w.History.Operations())
}
