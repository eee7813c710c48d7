//go:build e2e

package acceptance_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

// expenseTypes are the types of BenchmarkPolicyUpdates, with the input that adds grants to their contract.
var expenseTypes = []struct{ name, grants string }{
	{"contracted", `{}`},
	{"guarded", `{"approver":{"to":"data.approver","level":"write","when":"data.status != 'draft'"}}`},
}

// BenchmarkPolicyUpdates compares the updates of 64 clients on three nodes, in turn: under only a contract, and also
// under two rules with when and a grant. It reports the median of the ratios of their rates.
func BenchmarkPolicyUpdates(b *testing.B) {
	c, err := weirclient.New(cluster.Nodes(), cluster.Root)
	if err != nil {
		b.Fatal(err)
	}

	b.Cleanup(c.Close)
	declareExpenses(b, c)

	const clients = 64
	expenses := make([][]urn.ID, len(expenseTypes))
	for i, typ := range expenseTypes {
		for range clients {
			o, err := objects.Create.Call(b.Context(), c, objects.CreateInput{Type: typ.name, Data: expense(0)})
			if err != nil {
				b.Fatal(err)
			}

			expenses[i] = append(expenses[i], o.ID)
		}
	}

	var ratios []float64
	for b.Loop() {
		contracted := timeUpdates(b, c, expenses[0])
		ratios = append(ratios, contracted.Seconds()/timeUpdates(b, c, expenses[1]).Seconds())
	}

	paid := objects.UpdateInput{ID: expenses[1][0], Data: op.JSON(`{"status":"paid"}`)}
	if _, err := objects.Update.Call(b.Context(), c, paid); err != nil {
		b.Fatal(err)
	}

	if _, err := objects.Update.Call(b.Context(), c, paid); err == nil {
		b.Fatal("the measured rules do not refuse the update of a paid expense")
	}

	slices.Sort(ratios)
	b.ReportMetric(ratios[len(ratios)/2], "ratio")
}

func declareExpenses(b *testing.B, c op.Runner) {
	b.Helper()

	catalog := core.NewCatalog()
	run := func(name, input string) {
		o, _ := catalog.Lookup(name)
		if _, err := c.Run(b.Context(), &op.Call{Op: name, Operation: o, Input: op.JSON(input)}); err != nil {
			b.Fatalf("%s: %v", name, err)
		}
	}

	run("principal.permit", `{"id":"root","permission":"data.read"}`)
	run("principal.permit", `{"id":"root","permission":"data.write"}`)

	const schema = `{"required":["status"],"properties":{"status":{"enum":["draft","submitted","paid"]},` +
		`"amount":{"type":"integer"},"approver":{"type":"string"},"note":{"type":"string"}}}`
	for _, typ := range expenseTypes {
		run("contract.set", fmt.Sprintf(`{"type":%q,"schema":%s,"grants":%s}`, typ.name, schema, typ.grants))
	}

	for _, when := range []string{"old.data.status = 'paid'", "data.amount > 1000000 AND me != old.data.approver"} {
		run("rule.create", fmt.Sprintf(`{"name":"guard","rule_type":"access","effect":"deny",`+
			`"conditions":{"action":"update","when":%q},`+
			`"targets":[{"target_type":"object_type","target_id":"guarded"}]}`, when))
	}
}

func expense(amount int) op.JSON {
	return fmt.Appendf(nil, `{"status":"submitted","amount":%d,"approver":"root","note":"%s"}`, amount, random())
}

// timeUpdates returns the time in which one client for each object updates it 50 times.
func timeUpdates(b *testing.B, c op.Runner, ids []urn.ID) time.Duration {
	b.Helper()

	update := func(ctx context.Context, id urn.ID) {
		for amount := range 50 {
			if _, err := objects.Update.Call(ctx, c, objects.UpdateInput{ID: id, Data: expense(amount)}); err != nil {
				b.Error(err)
				return
			}
		}
	}

	start := time.Now()
	var clients sync.WaitGroup
	for _, id := range ids {
		clients.Go(func() { update(b.Context(), id) })
	}

	clients.Wait()

	return time.Since(start)
}
