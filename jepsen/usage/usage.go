// Package usage is the workload for usage events and limits.
package usage

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/jepsen/workload"
)

// keyCount is the number of different events of a metric.
const keyCount = 20

var (
	schedule = workload.Schedule{Places: 2, Calls: 60, Slowly: true}
	// metrics have limits that most organizations reach after half of their calls.
	metrics = []billing.Limit{{Metric: "calls"}, {Metric: "emails", Window: billing.Month, Limit: 100}, {Metric: model.StoredObjects, Limit: 7}}
)

// Workload lets clients repeat events, with and without enforce, and create objects up to a limit.
type Workload struct {
	workload.Recorded[model.UsageInput, model.UsageOutput]
	mu        sync.Mutex // guards customers
	customers []customer
}

// customer is an organization that owns all objects of its owner. Its events have one time, so that they share a window.
type customer struct {
	org urn.ID
	// token is the key of the owner.
	token string
	at    state.Time
}

// Name implements workload.Workload.
func (*Workload) Name() string { return "usage" }

// Prepare implements workload.Workload.
func (w *Workload) Prepare(ctx context.Context, c *workload.Cluster) error {
	w.Open(c, w.Name())
	_, err := billing.SetPlan.Call(ctx, c.First(c.Root), billing.PlanInput{Name: w.Name(), Terms: billing.Terms{Currency: "EUR", Limits: metrics[1:]}})
	return workload.Probe(err)
}

// Run implements workload.Workload.
func (w *Workload) Run(ctx context.Context, seed uint64) {
	workload.Play(ctx, w.Cluster, schedule, seed, w.begin, w.turn)
}

func (w *Workload) begin(ctx context.Context, r *rand.Rand, _ int) (customer, error) {
	root := w.Cluster.OnRandomNode(r, w.Cluster.Root)
	key, err := workload.NewPrincipal(ctx, root, "", identity.KindUser)
	if err != nil {
		return customer{}, err
	}
	made, err := org.Create.Call(ctx, w.Cluster.OnRandomNode(r, key.Token), org.CreateInput{OwnsObjects: true})
	if err != nil {
		return customer{}, err
	}
	s, err := billing.SetSubscription.Call(ctx, root, billing.SubscriptionInput{OrgInput: billing.OrgInput{ID: made.Org.ID}, Plan: op.Put(w.Name())})
	if err != nil {
		return customer{}, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.customers = append(w.customers, customer{made.Org.ID, key.Token, s.EffectiveAt})
	return w.customers[len(w.customers)-1], nil
}

func (w *Workload) turn(ctx context.Context, r *rand.Rand, client int, c customer) history.Outcome {
	l := metrics[r.IntN(len(metrics))]
	if r.IntN(3) == 0 {
		return w.read(ctx, r, client, c, l.Metric)
	}
	in := model.UsageInput{Org: string(c.org), Metric: l.Metric, Limit: l.Limit}
	for n := r.IntN(3); n >= 0 && l.Metric != model.StoredObjects; n-- {
		in.Keys |= 1 << r.IntN(keyCount)
	}
	return w.Record(ctx, client, in, func(ctx context.Context) (out model.UsageOutput, err error) {
		if l.Metric == model.StoredObjects {
			_, err = objects.Create.Call(ctx, w.Cluster.OnRandomNode(r, c.token), objects.CreateInput{Type: "counted", Data: op.JSON(`{}`)})
		} else {
			out, err = c.send(ctx, w.Cluster.OnRandomNode(r, w.Cluster.Root), in)
		}
		if fault.Is(err, fault.QuotaExceeded) {
			return model.UsageOutput{Exceeded: true}, nil
		}
		return out, err
	})
}

// send records the events of a call.
func (c customer) send(ctx context.Context, writer op.Runner, in model.UsageInput) (out model.UsageOutput, err error) {
	record := billing.RecordInput{OrgInput: billing.OrgInput{ID: c.org}, Enforce: in.Limit > 0}
	var keys []model.Keys
	for n := range keyCount {
		if key := in.Keys & (1 << n); key != 0 {
			keys = append(keys, key)
			record.Events = append(record.Events, billing.UsageEvent{Metric: in.Metric, Key: strconv.Itoa(n), Amount: key.Sum(), At: c.at})
		}
	}
	got, err := billing.Record.Call(ctx, writer, record)
	for i, item := range got.Items {
		switch item.Status {
		case billing.Recorded:
			out.Recorded |= keys[i]
		case billing.Duplicate:
			out.Duplicate |= keys[i]
		}
	}
	return out, err
}

func (w *Workload) read(ctx context.Context, r *rand.Rand, client int, c customer, metric string) history.Outcome {
	return w.Record(ctx, client, model.UsageInput{Org: string(c.org), Metric: metric, Read: true}, func(ctx context.Context) (model.UsageOutput, error) {
		used, err := c.used(ctx, r, w.Cluster.OnRandomNode(r, c.token), metric)
		return model.UsageOutput{Used: used}, err
	})
}

// used reads the use of a metric in one of the ways that must agree.
func (c customer) used(ctx context.Context, r *rand.Rand, owner op.Runner, metric string) (used int64, err error) {
	if metric != model.StoredObjects {
		granularity := []string{"event", billing.Hour, billing.Day, billing.Month}[r.IntN(4)]
		page, err := billing.GetUsage.Call(ctx, owner, billing.UsageInput{OrgInput: billing.OrgInput{ID: c.org}, Metric: metric, Granularity: granularity})
		for _, item := range page.Items {
			used += item.Amount
		}
		return used, err
	}
	if r.IntN(2) == 0 {
		counted, err := objects.Count.Call(ctx, owner, objects.CountInput{})
		return int64(counted.Count), err
	}
	quotas, err := quota.Get.Call(ctx, owner, quota.Input{ID: c.org})
	for _, q := range quotas.Items {
		if q.Metric == metric {
			used = q.Used
		}
	}
	return used, err
}

// Judge implements workload.Workload. It first adds a last read of each metric to the history.
func (w *Workload) Judge(ctx context.Context, end *workload.End) (workload.Result, error) {
	r := rand.New(rand.NewPCG(0, 0))
	for i := 0; i < len(w.customers) && !end.Broken; i++ {
		for _, l := range metrics {
			read := func(ctx context.Context) bool { return w.read(ctx, r, 0, w.customers[i], l.Metric) == history.OK }
			if !workload.Insist(ctx, read) {
				return workload.Result{}, fmt.Errorf("usage: no node returns %s of %s", l.Metric, w.customers[i].org)
			}
		}
	}
	return workload.Judge(w.Name(), end, model.Usage(), w.History.Operations())
}
