package workload

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// Contracts creates, updates and patches objects while their contract changes. Version n of the contract requires the member
// rule to be n, and forbids an object to have both a and b. So a write that is checked against another version of the
// contract, or merged with another version of the object, can store invalid data.
type Contracts struct {
	Recorded[model.ContractWrite, uint64]
	// Clients is the number of writers, and Interval the pause between two versions of the contract; 6 and 2 s if zero.
	Clients  int
	Interval time.Duration
	token    string
	// shared is the object that all clients patch.
	shared urn.ID
}

const contractType = "contracted"

func contractVersion(n uint64) contract.SetInput {
	schema := fmt.Sprintf(`{"required":["rule"],"properties":{"rule":{"const":%d}},"not":{"required":["a","b"]}}`, n)
	return contract.SetInput{Type: contractType, Schema: op.Value(schema), Version: n - 1}
}

// Name implements Workload.
func (*Contracts) Name() string { return "contracts" }

// Prepare implements Workload.
func (w *Contracts) Prepare(ctx context.Context, c *Cluster) (err error) {
	w.Open(c, w.Name())
	_, err = contract.Set.Call(ctx, c.First(c.Root), contractVersion(1))
	if err != nil {
		return Probe(err)
	}
	if w.token, err = c.User(ctx, "contracts-writer"); err != nil {
		return err
	}
	o, err := objects.Create.Call(ctx, c.First(w.token), objects.CreateInput{Type: contractType, Data: op.JSON(`{"rule":1}`)})
	w.shared = o.ID
	return err
}

// Run implements Workload.
func (w *Contracts) Run(ctx context.Context, seed uint64) {
	var group sync.WaitGroup
	for client := range cmp.Or(w.Clients, 6) {
		group.Go(func() { w.write(ctx, rand.New(rand.NewPCG(seed, uint64(client+1))), client+1) })
	}
	r := rand.New(rand.NewPCG(seed, 0))
	for sleep.For(ctx, cmp.Or(w.Interval, 2*time.Second)) {
		w.Record(ctx, 0, model.ContractWrite{}, func(ctx context.Context) (uint64, error) {
			root := w.Cluster.OnRandomNode(r, w.Cluster.Root)
			now, err := contract.Get.Call(ctx, root, contract.GetInput{Type: contractType})
			if err == nil {
				_, err = contract.Set.Call(ctx, root, contractVersion(now.Version+1))
			}
			return 0, err
		})
	}
	group.Wait()
}

// write makes the calls of one client, which learns the version of the contract from refusals.
func (w *Contracts) write(ctx context.Context, r *rand.Rand, client int) {
	var own urn.ID
	rule := uint64(1)
	for n := 0; ctx.Err() == nil; n++ {
		data := op.JSON(fmt.Sprintf(`{"rule":%d,"c%d":%d}`, rule, client, n))
		in := model.ContractWrite{}
		choice := r.IntN(10)
		if choice >= 5 {
			in = model.ContractWrite{Object: w.shared, Patch: fmt.Sprintf(`{%s%s`, [...]string{`"a":1,`, `"b":1,`, `"a":null,`, `"b":null,`, ""}[choice-5], data[1:])}
		}
		outcome := w.Record(ctx, client, in, func(ctx context.Context) (_ uint64, err error) {
			var o objects.Object
			node := w.Cluster.OnRandomNode(r, w.token)
			switch {
			case in.Patch != "":
				o, err = objects.Patch.Call(ctx, node, objects.PatchInput{ID: in.Object, Patch: op.JSON(in.Patch)})
			case own == "" || choice == 0:
				o, err = objects.Create.Call(ctx, node, objects.CreateInput{Type: contractType, Data: data})
				own = o.ID
			default:
				_, err = objects.Update.Call(ctx, node, objects.UpdateInput{ID: own, Data: data})
			}
			rule = max(rule, refusedBy(err))
			return o.Version, err
		})
		if outcome == history.Nothing {
			sleep.For(ctx, Backoff)
		}
		w.Cluster.Rest(ctx, r)
	}
}

// refusedBy returns the version of the contract that refused a call, or 0.
func refusedBy(err error) (version uint64) {
	if f, ok := fault.Of(err); ok {
		for _, m := range f.Members {
			if m.Name == "contract_version" {
				_, _ = fmt.Sscan(fmt.Sprint(m.Value), &version) // its type depends on the runner
			}
		}
	}
	return version
}

// Judge implements Workload. The audit trail has the revision of each version, also of calls with an unknown outcome.
func (w *Contracts) Judge(ctx context.Context, end *End) (Result, error) {
	if end.Trail == nil {
		return Result{Name: w.Name(), Verdict: Skipped}, nil
	}
	if end.Broken { // the rules need the stored versions
		return JudgeExact(w.Name(), end, w.History.Operations())
	}
	changes, written := []uint64{0}, map[urn.ID][]uint64{w.shared: {1}}
	for _, entries := range end.Trail.ByRequest {
		for _, e := range entries {
			switch {
			case e.Outcome != chain.OK || !strings.Contains(e.RequestID, w.Name()): // not a recorded call
			case e.Operation == contract.Set.Name:
				changes = append(changes, e.Revision)
			case e.TargetType == contractType && e.Entity == op.EntityObject:
				written[e.TargetID] = append(written[e.TargetID], e.Revision)
			}
		}
	}
	slices.Sort(changes)
	var wrong []string
	var shared []canon.Value
	for id, revisions := range written {
		stored, err := w.versions(ctx, id)
		if err != nil {
			return Result{}, err
		}
		if id == w.shared {
			shared = stored
		}
		slices.Sort(revisions)
		wrong = append(wrong, model.InvalidVersions(id, stored, revisions, changes)...)
	}
	return JudgeExact(w.Name(), end, w.History.Operations(), func(ops []history.Operation[model.ContractWrite, uint64]) []string {
		return append(wrong, model.LostPatches(ops, shared)...)
	})
}

// versions returns the content of all versions of an object.
func (w *Contracts) versions(ctx context.Context, id urn.ID) (all []canon.Value, _ error) {
	for v, err := range client.Pages(ctx, w.Cluster.First(w.token), objects.Versions, objects.VersionsInput{ID: id}) {
		if err != nil {
			return nil, fmt.Errorf("workload: read the versions of %s: %w", id, err)
		}
		data, _ := canon.Parse(v.Data)
		all = append(all, data)
	}
	return all, nil
}
