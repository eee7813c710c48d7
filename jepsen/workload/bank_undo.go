package workload

import (
	"context"
	"math/rand/v2"
	"sync"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// accountSchema refuses an undo that would overdraw an account, since an undo checks no condition.
const accountSchema = `{"properties":{"balance":{"type":"integer","minimum":0}}}`

// prepareUndos enables undos and merges, unless the cluster lacks the mode fields.
func (w *Bank) prepareUndos(ctx context.Context) error {
	probe := temporal.CreateInput{RequestID: "bank-probe", Mode: temporal.Fields, DryRun: true}
	_, err := temporal.Create.Call(ctx, w.Cluster.First(w.token), probe)
	if fault.Is(err, fault.FeatureLevel) || fault.Is(err, fault.ValidationFailed) {
		return nil
	}

	if err != nil && !fault.Is(err, fault.NotFound) {
		return err
	}

	w.hasUndos = true
	in := contract.SetInput{Type: accountType, Schema: op.Value(accountSchema)}
	_, err = contract.Set.Call(ctx, w.Cluster.First(w.Cluster.Root), in)

	return err
}

// undo undoes a recent transfer, which other clients may undo too.
func (w *Bank) undo(ctx context.Context, r *rand.Rand, client int, node op.Runner) history.Outcome {
	in, ok := w.undos.pick(r)
	if !ok {
		return history.Refused
	}

	return w.Record(ctx, client, in, func(ctx context.Context) (model.BankTotals, error) {
		out, err := temporal.Create.Call(ctx, node, temporal.CreateInput{RequestID: in.Undoes, Mode: temporal.Fields})

		return model.BankTotals{Undone: len(out.RolledBack) > 0}, err
	})
}

// recentUndos has the undos of the last acknowledged transfers.
type recentUndos struct {
	mu    sync.Mutex // guards calls
	calls []model.BankCall
}

// maxRecent is small enough that some transfers are undone twice.
const maxRecent = 16

// add adds the undo of a transfer.
func (u *recentUndos) add(request string, transfer model.BankCall) {
	u.mu.Lock()
	defer u.mu.Unlock()

	undo := model.BankCall{Undoes: request, From: transfer.To, To: transfer.From, Amount: transfer.Amount}
	u.calls = append(u.calls[max(0, len(u.calls)-maxRecent+1):], undo)
}

func (u *recentUndos) pick(r *rand.Rand) (model.BankCall, bool) {
	u.mu.Lock()
	defer u.mu.Unlock()

	if len(u.calls) == 0 {
		return model.BankCall{}, false
	}

	return u.calls[r.IntN(len(u.calls))], true
}
