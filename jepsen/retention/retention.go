// Package retention is the workload for retention rules, purges and tiers. It seals the cluster.
package retention

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/retain"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/jepsen/workload"
)

// Failpoints are the rules with which the nodes must start. The objects that Prepare creates are then older than a day.
const Failpoints = "clock=-72h"

const (
	groups    = 20
	groupSize = 12
)

// Workload runs three rules on old objects, while a client updates some of them. Each third object is deleted from the start.
type Workload struct {
	cluster *workload.Cluster
	rules   []urn.ID
	all     []*object
	// bound is the number of groups whose type all rules are bound to.
	bound  int
	result workload.Result
}

type object struct {
	id urn.ID
	// deleted is set for an object that Prepare has deleted, and updated after an acknowledged update.
	deleted, updated bool
}

// Name implements workload.Workload.
func (*Workload) Name() string { return "retention" }

func typeOf(group int) string { return fmt.Sprint("expiring-", group) }

// Prepare implements workload.Workload. It must precede the other workloads, since it ends by setting the clocks right.
func (w *Workload) Prepare(ctx context.Context, c *workload.Cluster) error {
	w.cluster = c
	root := c.First(c.Root)
	if _, err := system.Configure.Call(ctx, root, system.ConfigureInput{SealContent: new(true), KeyringCopied: true}); err != nil {
		return err
	}
	if c.Means.Rules == nil { // without failpoints, no object would be old enough
		return workload.ErrAbsent
	}

	for i := range groups * groupSize {
		o, err := objects.Create.Call(ctx, root, objects.CreateInput{Type: typeOf(i / groupSize), Data: op.JSON(model.FirstContent)})
		if err == nil {
			_, err = objects.Update.Call(ctx, root, objects.UpdateInput{ID: o.ID, Data: op.JSON(`{}`)})
		}
		if err == nil && i%3 == 0 {
			_, err = objects.Delete.Call(ctx, root, objects.DeleteInput{ID: o.ID})
		}
		if err != nil {
			return err
		}
		w.all = append(w.all, &object{id: o.ID, deleted: i%3 == 0})
	}
	for _, action := range []string{retain.Cool, retain.Delete, retain.Purge} {
		conditions := op.JSON(`{"retention":{"action":"` + action + `","after_days":1}}`)
		r, err := rules.Create.Call(ctx, root, rules.CreateInput{Name: action, Type: rules.TypeRetention, Effect: rules.Deny, Conditions: conditions})
		if err != nil {
			return err
		}
		w.rules = append(w.rules, r.ID)
	}
	for i := range c.Nodes {
		if err := c.Means.Rules(i, ""); err != nil {
			return err
		}
	}
	return await(ctx, func() (bool, error) {
		o, err := objects.Create.Call(ctx, root, objects.CreateInput{Type: "clock", Data: op.JSON(`{}`)})
		return err == nil && time.Since(time.UnixMicro(int64(o.CreatedAt))) < time.Hour, err
	})
}

// await calls done until it returns true.
func await(ctx context.Context, done func() (bool, error)) error {
	for {
		ok, err := done()
		if ok {
			return nil
		}
		if !sleep.For(ctx, 100*time.Millisecond) {
			return errors.Join(err, ctx.Err())
		}
	}
}

// Run implements workload.Workload. The groups are spread over the run, and afterwards the rules run without finding anything.
func (w *Workload) Run(ctx context.Context, seed uint64) {
	r := rand.New(rand.NewPCG(seed, groups))
	end, _ := ctx.Deadline()
	for ctx.Err() == nil {
		group := min(w.bound, groups-1)
		calls, cancel := w.cluster.Within(ctx)
		node := w.cluster.OnRandomNode(r, w.cluster.Root)
		if w.start(calls, node, group) == nil {
			w.bound = group + 1
		}
		if o := w.all[group*groupSize+r.IntN(groupSize)]; !o.deleted { // it races with the rules
			_, err := objects.Update.Call(calls, node, objects.UpdateInput{ID: o.id, Data: op.JSON(fmt.Sprintf(`{"n":%d}`, r.Uint32()))})
			o.updated = o.updated || err == nil
		}
		cancel()
		sleep.For(ctx, max(time.Until(end)/time.Duration(groups-group), time.Second))
	}
}

// start binds the rules to the type of a group, and runs them.
func (w *Workload) start(ctx context.Context, node op.Runner, group int) error {
	for _, rule := range w.rules {
		_, err := rules.Bind.Call(ctx, node, rules.BindInput{ID: rule, TargetType: rules.TargetObjectType, TargetID: typeOf(group)})
		if err == nil {
			_, err = lifecycle.Run.Call(ctx, node, lifecycle.RuleInput{ID: rule})
		}
		w.result.Operations++
		if err != nil {
			w.result.Unknown++
			return err
		}
		w.result.OK++
	}
	return nil
}

// Judge implements workload.Workload. After a last run, exactly the objects that Prepare has deleted are purged, updated objects
// are active, and all others still have their first version, in the cold tier.
func (w *Workload) Judge(ctx context.Context, end *workload.End) (workload.Result, error) {
	r := &w.result
	r.Name, r.Check, r.Verdict = w.Name(), porcupine.Ok, string(porcupine.Ok)
	if end.Broken {
		return *r, nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	root := w.cluster.First(w.cluster.Root)
	for _, rule := range w.rules {
		if err := await(ctx, func() (bool, error) {
			p, err := lifecycle.PreviewRule.Call(ctx, root, lifecycle.RuleInput{ID: rule})
			if err == nil && p.Count > 0 {
				_, err = lifecycle.Run.Call(ctx, root, lifecycle.RuleInput{ID: rule})
			}
			return err == nil && p.Count == 0, err
		}); err != nil {
			return *r, fmt.Errorf("retention: finish the rule %s: %w", rule, err)
		}
	}
	for _, o := range w.all[:w.bound*groupSize] {
		first, err := objects.GetVersion.Call(ctx, root, objects.VersionInput{ID: o.id, Version: 1})
		now, _ := objects.Get.Call(ctx, root, objects.GetInput{ID: o.id})
		aged := model.AgedObject{
			ID: o.id, Deleted: o.deleted, Updated: o.updated,
			FirstData: string(first.Data), FirstTier: first.Tier, FirstError: err,
			Lifecycle: now.Lifecycle, Version: now.Version,
		}
		for _, wrong := range model.Retained(aged) {
			r.Violate(wrong)
		}
	}
	return *r, nil
}
