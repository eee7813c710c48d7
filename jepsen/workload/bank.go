package workload

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	random "math/rand/v2"
	"strconv"
	"sync"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// Bank transfers amounts between a few accounts, each by a batch of two calls of object.modify, while queries add the balances.
// It also undoes transfers, and proposes some in branches.
type Bank struct {
	Recorded[model.BankCall, model.BankTotals]
	// Clients is the number of clients; 6 if zero.
	Clients  int
	token    string
	accounts []urn.ID
	// hasUndos reports that the cluster has the mode fields.
	hasUndos bool
	undos    recentUndos
}

const (
	accountType = "account"
	balancePath = "data.balance"
	// maxTransfer is large enough that conditions often refuse a transfer.
	maxTransfer = model.OpeningBalance * 3 / 4
)

// The kinds of queries.
const (
	sumQuery     = "a sum"
	plainList    = "a plain list"
	balancesList = "a list by balance"
)

// Name implements Workload.
func (*Bank) Name() string { return "bank" }

// Prepare implements Workload.
func (w *Bank) Prepare(ctx context.Context, c *Cluster) (err error) {
	w.Open(c, w.Name())
	if w.token, err = c.User(ctx, "bank-teller"); err != nil {
		return err
	}
	opening := fmt.Appendf(nil, `{%q:%d}`, balancePath, model.OpeningBalance)
	for range model.BankAccounts {
		o, err := objects.Create.Call(ctx, c.First(w.token), objects.CreateInput{Type: accountType, Data: op.JSON(`{}`)})
		if err != nil {
			return err
		}
		if _, err := objects.Modify.Call(ctx, c.First(w.token), objects.ModifyInput{ID: o.ID, Add: opening}); err != nil {
			return Probe(err)
		}
		w.accounts = append(w.accounts, o.ID)
	}

	return w.prepareUndos(ctx)
}

// Run implements Workload.
func (w *Bank) Run(ctx context.Context, seed uint64) {
	var group sync.WaitGroup
	for client := range cmp.Or(w.Clients, 6) {
		group.Go(func() {
			r := random.New(random.NewPCG(seed, uint64(client)))
			for ctx.Err() == nil {
				if w.turn(ctx, r, client) == history.Nothing {
					sleep.For(ctx, Backoff)
				}
				w.Cluster.Rest(ctx, r)
			}
		})
	}
	group.Wait()
}

// turn makes a query, a transfer or an undo.
func (w *Bank) turn(ctx context.Context, r *random.Rand, client int) history.Outcome {
	node := w.Cluster.OnRandomNode(r, w.token)
	if r.IntN(3) == 0 {
		in := model.BankCall{Query: [...]string{sumQuery, plainList, balancesList}[r.IntN(3)]}
		return w.Record(ctx, client, in, func(ctx context.Context) (model.BankTotals, error) { return queryTotals(ctx, node, in.Query) })
	}

	switch n := r.IntN(6); {
	case w.hasUndos && n == 0:
		return w.undo(ctx, r, client, node)
	case w.hasUndos && n == 1:
		return w.merge(ctx, r, client, node)
	}

	in := randomTransfer(r)
	call := w.transfer(in)
	if r.IntN(2) == 0 { // with a key, a follower repeats the call after the leader has ended
		call.IdempotencyKey = rand.Text()
	}
	return w.Record(ctx, client, in, func(ctx context.Context) (model.BankTotals, error) {
		_, err := node.Run(ctx, call)
		if err == nil {
			w.undos.add(history.Command(ctx, call.Op), in)
		}

		return model.BankTotals{}, err
	})
}

func randomTransfer(r *random.Rand) model.BankCall {
	return model.BankCall{
		From: r.IntN(model.BankAccounts), To: r.IntN(model.BankAccounts), Amount: 1 + r.Int64N(maxTransfer),
	}
}

// transfer returns the batch for a transfer.
func (w *Bank) transfer(in model.BankCall) *op.Call {
	debit := fmt.Appendf(nil, `{"id":%q,"if":"%s >= %d","add":{%[2]q:-%[3]d}}`, w.accounts[in.From], balancePath, in.Amount)
	credit := fmt.Appendf(nil, `{"id":%q,"add":{%q:%d}}`, w.accounts[in.To], balancePath, in.Amount)
	return &op.Call{Op: op.Batch, Items: []op.Item{{Op: objects.Modify.Name, Input: debit}, {Op: objects.Modify.Name, Input: credit}}}
}

// queryTotals runs a query of all accounts.
func queryTotals(ctx context.Context, node op.Runner, query string) (model.BankTotals, error) {
	if query == sumQuery {
		c, err := objects.Count.Call(ctx, node, objects.CountInput{Type: accountType, Sum: balancePath, Min: balancePath})
		if err != nil || c.Sum == nil || c.Min == nil {
			return model.BankTotals{}, err
		}
		return model.BankTotals{Accounts: int(c.Count), Sum: amountOf((*c.Sum)[balancePath]), Least: amountOf((*c.Min)[balancePath])}, nil
	}
	in := objects.ListInput{Type: accountType}
	if query == balancesList {
		in.Order = balancePath
	}
	page, err := objects.List.Call(ctx, node, in)
	totals := model.BankTotals{Accounts: len(page.Items), Least: math.MaxInt64}
	for _, o := range page.Items {
		balance := balanceOf(o)
		totals.Sum, totals.Least = totals.Sum+balance, min(totals.Least, balance)
	}
	return totals, err
}

// amountOf returns a JSON integer, and for any other value -1, which the checker rejects.
func amountOf(value []byte) int64 {
	n, err := strconv.ParseInt(string(value), 10, 64)
	if err != nil {
		return -1
	}
	return n
}

func balanceOf(o objects.Object) int64 { return amountOf(canon.Peek(o.Data, "balance")) }

// Judge implements Workload. With the audit trail, it also compares the final balances with the transfers.
func (w *Bank) Judge(ctx context.Context, end *End) (Result, error) {
	if end.Trail == nil || end.Broken {
		return w.judge(end)
	}

	var final []int64
	for _, id := range w.accounts {
		var o objects.Object
		var err error
		if !Insist(ctx, func(ctx context.Context) bool {
			o, err = objects.Get.Call(ctx, w.Cluster.First(w.token), objects.GetInput{ID: id})
			return err == nil
		}) {
			return Result{}, errors.Join(errors.New("workload: read the final balances"), err)
		}
		final = append(final, balanceOf(o))
	}

	return w.judge(end, func(ops []bankOperation) []string { return model.WrongBalances(ops, final) })
}

type bankOperation = history.Operation[model.BankCall, model.BankTotals]

// judge checks the history with the rules that need no further calls, and with some more.
func (w *Bank) judge(end *End, rules ...func([]bankOperation) []string) (Result, error) {
	ops := w.History.Operations()
	r, err := JudgeExact(w.Name(), end, ops, append(rules, model.WrongTotals, model.WrongTransfers)...)
	for _, o := range ops {
		if o.Output.Undone {
			r.Undos++
		}

		if o.Input.IsMerged && o.Outcome == history.OK {
			r.Merges++
		}
	}

	return r, err
}
