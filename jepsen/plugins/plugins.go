// Package plugins is the workload for the hooks of plugins.
package plugins

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing/fstest"
	"time"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/jepsen/workload"
	"github.com/weir-store/weir/tests/wasm"
)

const (
	guardManifest  = `{"name":"guard","version":"1.0.0","hooks":[{"before":"object.write","types":["invoice"]}]}`
	writerManifest = `{"name":"writer","version":"1.0.0","hooks":[{"after":"object.created","types":["order"]}],"permissions":["object.create"]}`
	writerOutput   = `{"call":"object.create","input":{"type":"receipt","data":{}}}` + "\n"
)

var (
	schedule = workload.Schedule{Places: 1, Calls: 150, Slowly: true}
	calls    = []model.PluginCall{
		model.ActivatePlugin, model.SuspendPlugin, model.CreateInvoice, model.CreateInvoice, model.CreateInvoice, model.CreateOrder, model.CreateOrder, model.CountReceipts,
	}
)

// Workload lets clients create invoices while a before-hook is activated and suspended, and orders for an after-hook.
type Workload struct {
	workload.Recorded[model.PluginInput, model.PluginOutput]
	mu      sync.Mutex // guards tenants
	tenants []tenant
}

// tenant is an organization that owns all objects of its owner.
type tenant struct {
	org urn.ID
	// token is the key of the owner.
	token         string
	guard, writer integrations.Plugin
}

// Name implements workload.Workload.
func (*Workload) Name() string { return "plugins" }

// Prepare implements workload.Workload.
func (w *Workload) Prepare(_ context.Context, c *workload.Cluster) error {
	w.Open(c, w.Name())
	return nil
}

// Run implements workload.Workload.
func (w *Workload) Run(ctx context.Context, seed uint64) {
	workload.Play(ctx, w.Cluster, schedule, seed, w.begin, w.turn)
}

func (w *Workload) begin(ctx context.Context, r *rand.Rand, _ int) (x tenant, err error) {
	root := w.Cluster.OnRandomNode(r, w.Cluster.Root)
	key, err := workload.NewPrincipal(ctx, root, "", identity.KindUser)
	if err != nil {
		return x, err
	}
	if _, err := identity.Permit.Call(ctx, root, identity.PermitInput{ID: key.Key.PrincipalID, Permission: op.InstallPlugins}); err != nil {
		return x, err
	}
	owner := w.Cluster.OnRandomNode(r, key.Token)
	made, err := org.Create.Call(ctx, owner, org.CreateInput{OwnsObjects: true})
	if err != nil {
		return x, err
	}
	x.org, x.token = made.Org.ID, key.Token
	if x.guard, err = x.install(ctx, owner, guardManifest, wasm.Module("refuse")); err != nil {
		return x, err
	}
	if x.writer, err = x.install(ctx, owner, writerManifest, wasm.Printing(writerOutput)); err != nil {
		return x, err
	}
	if _, err := integrations.Activate.Call(ctx, owner, integrations.Input{ID: x.writer.ID}); err != nil {
		return x, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.tenants = append(w.tenants, x)
	return x, nil
}

// install installs a plugin with all grants that it asks for.
func (x tenant) install(ctx context.Context, owner op.Runner, manifest string, module []byte) (p integrations.Plugin, err error) {
	var archive bytes.Buffer
	members := tar.NewWriter(&archive)
	files := fstest.MapFS{integrations.ManifestFile: {Data: []byte(manifest)}, integrations.ModuleFile: {Data: module}}
	if err := errors.Join(members.AddFS(files), members.Close()); err != nil {
		return p, err
	}
	o := integrations.Install.Operation
	reply, err := owner.Run(ctx, &op.Call{Op: o.Name, Operation: o, Input: op.JSON("{}"), Trace: op.Trace{OrgID: x.org}, Body: &archive, BodySize: int64(archive.Len())})
	if err != nil {
		return p, err
	}
	if err := op.Unmarshal(reply.Output, &p); err != nil {
		return p, err
	}
	return integrations.Update.Call(ctx, owner, integrations.UpdateInput{Input: integrations.Input{ID: p.ID}, Grants: &p.Ungranted})
}

func (w *Workload) turn(ctx context.Context, r *rand.Rand, client int, x tenant) history.Outcome {
	return w.call(ctx, client, x, calls[r.IntN(len(calls))], w.Cluster.OnRandomNode(r, x.token))
}

func (w *Workload) call(ctx context.Context, client int, x tenant, call model.PluginCall, owner op.Runner) history.Outcome {
	return w.Record(ctx, client, model.PluginInput{Org: string(x.org), Call: call}, func(ctx context.Context) (out model.PluginOutput, err error) {
		switch call {
		case model.ActivatePlugin:
			_, err = integrations.Activate.Call(ctx, owner, integrations.Input{ID: x.guard.ID})
		case model.SuspendPlugin:
			_, err = integrations.Suspend.Call(ctx, owner, integrations.Input{ID: x.guard.ID})
		case model.CreateInvoice:
			if _, err = objects.Create.Call(ctx, owner, objects.CreateInput{Type: "invoice", Data: op.JSON(`{}`)}); fault.Is(err, fault.HookRefused) {
				return model.PluginOutput{Refused: true}, nil
			}
		case model.CreateOrder: // an import also shares it, so that the plugin gets the event
			_, err = portable.Import.Call(ctx, owner, portable.ImportInput{Items: []portable.ImportItem{{Type: model.OrderType, Data: op.JSON(`{}`)}}, ScopeID: x.writer.ScopeID})
		case model.CountReceipts, model.CountLast:
			return x.receipts(ctx, owner)
		}
		return out, err
	})
}

// receipts reads the waiting runs first, so a run that succeeds meanwhile is not missed.
func (x tenant) receipts(ctx context.Context, owner op.Runner) (model.PluginOutput, error) {
	runs, err := webhook.Runs.Call(ctx, owner, integrations.Input{ID: x.writer.ID})
	if err != nil {
		return model.PluginOutput{}, err
	}
	receipts, err := count(ctx, owner, model.ReceiptType)
	return model.PluginOutput{Receipts: receipts, Waiting: runs.Waiting}, err
}

func count(ctx context.Context, owner op.Runner, typ string) (int, error) {
	counted, err := objects.Count.Call(ctx, owner, objects.CountInput{Type: typ})
	return int(counted.Count), err
}

// caughtUp reports whether no failed run waits, and there are at least as many receipts as orders.
func (x tenant) caughtUp(ctx context.Context, owner op.Runner) bool {
	orders, failed := count(ctx, owner, model.OrderType)
	got, err := x.receipts(ctx, owner)
	return failed == nil && err == nil && got.Waiting == 0 && got.Receipts >= orders
}

// Judge implements workload.Workload. It first adds a last order and a last count to the history of each organization.
func (w *Workload) Judge(ctx context.Context, end *workload.End) (workload.Result, error) {
	if !end.Broken {
		r := rand.New(rand.NewPCG(0, 0))
		if err := w.orderLast(ctx, r); err != nil {
			return workload.Result{}, err
		}
		if err := w.countLast(ctx, r); err != nil {
			return workload.Result{}, err
		}
		trail, err := workload.ReadTrail(ctx, w.Cluster) // end.Trail lacks the last orders and receipts
		if err != nil {
			return workload.Result{}, err
		}
		end = &workload.End{Keep: end.Keep, Trail: trail}
	}
	var wrong []string
	if end.Trail != nil {
		wrong = model.OneReceiptPerOrder(end.Trail)
	}
	duplicates := func([]history.Operation[model.PluginInput, model.PluginOutput]) []string { return wrong }
	return workload.Judge(w.Name(), end, model.Plugins(), w.History.Operations(), model.SomeRunSucceeds, duplicates)
}

// orderLast creates one more order in each organization. A new leader repeats the runs whose outcome was not stored, although their
// receipts exist. It starts the oldest run first, so these runs have ended when the last order has its receipt.
func (w *Workload) orderLast(ctx context.Context, r *rand.Rand) error {
	for _, x := range w.tenants {
		ordered := workload.Insist(ctx, func(ctx context.Context) bool {
			return w.call(ctx, 0, x, model.CreateOrder, w.Cluster.OnRandomNode(r, x.token)) == history.OK
		})
		if !ordered {
			return fmt.Errorf("plugins: no node stores the last order of %s", x.org)
		}
	}
	return nil
}

// countLast waits until the plugins have caught up, and records the last counts. It waits for at most a minute, plus a second for each
// plugin, whose process may have to start again.
func (w *Workload) countLast(ctx context.Context, r *rand.Rand) error {
	limit := time.Now().Add(time.Minute + time.Duration(len(w.tenants))*time.Second)
	for _, x := range w.tenants {
		for {
			owner, late := w.Cluster.OnRandomNode(r, x.token), time.Now().After(limit)
			if (late || x.caughtUp(ctx, owner)) && w.call(ctx, 0, x, model.CountLast, owner) == history.OK {
				break
			}
			if late || !sleep.For(ctx, workload.Backoff) {
				return fmt.Errorf("plugins: no node counts the receipts of %s", x.org)
			}
		}
	}
	return nil
}
