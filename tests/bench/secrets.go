package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/bench/fatal"
)

// scannedData is the content of an object whose texts are all long enough to be scanned for secrets.
const scannedData = `{"title":"Revenue by region, first quarter","author":"ann.example@example.com","text":"Sales in the north grew by four percent. ` +
	`The south was flat, because two large orders moved to April. See https://example.com/reports/2026/q1 for the tables."}`

// secretCosts compares two clusters, of which one has secrets and references.
func secretCosts(ctx context.Context) {
	d := secondsFlag("seconds", 10*time.Second, "length of each run")
	settle := secondsFlag("settle", 90*time.Second, "time for the leak scan that follows the creation of secrets")
	rounds := countFlag("rounds", 3, 1, "number of rounds of each kind")
	count := countFlag("secrets", 10_000, 1, "number of secrets")
	short := countFlag("short", 0, 0, "number of secrets in the other cluster that are too short to be looked for, to separate the scan from the larger store")
	references := countFlag("references", 100_000, 0, "number of references in the last part; 0 omits it")
	parseFlags()
	plain, owner := startCluster().newUser(), startCluster().newUser()
	compare := func(label string, measure func(principal) float64) {
		s := inTurn(*rounds, func() float64 { return measure(plain) }, func() float64 { return measure(owner) })
		report(label, "%.0f without, %.0f with, ratio %s", s[0].Median(), s[1].Median(), s[1].Over(s[0]).Range())
	}
	created := owner.batch("secret.create", *count, func(i int) string {
		return fmt.Sprintf(`{"name":"s%d","value":%q}`, i, rand.Text()+strings.ToLower(rand.Text()[:i%20]))
	})
	plain.batch("secret.create", *short, func(i int) string { return fmt.Sprintf(`{"name":"s%d","value":"short"}`, i) })
	time.Sleep(*settle)
	compare(fmt.Sprintf("creates/s, %d secrets", *count), func(p principal) float64 {
		return p.measure(64, *d, request(createObject, `{"type":"note","data":`+scannedData+`}`)).PerSecond()
	})
	grant := func(n int) []reply {
		return owner.batch(secrets.Grant.Name, n, func(i int) string {
			return fmt.Sprintf(`{"id":%q,"holder_id":%q}`, created[i%*count].text("id"), owner.id)
		})
	}
	resolves(ctx, owner, grant(min(*count, 1000)), *rounds, *d)
	if *references == 0 {
		return
	}
	grant(*references)
	compare("ms from a start to a write", func(p principal) float64 {
		return firstWrite(ctx, p.cluster, func(follower int) { fatal.Check(p.cluster.Restart(ctx, follower)) })
	})
	compare("ms from a transfer to a write", func(p principal) float64 {
		return firstWrite(ctx, p.cluster, func(follower int) { p.cluster.transferTo(ctx, follower) })
	})
}

// resolves measures resolves of references, and checks that each has an audit entry.
func resolves(ctx context.Context, holder principal, references []reply, rounds int, d time.Duration) {
	const clients = 16
	var answered atomic.Int64
	for range rounds {
		r := holder.measure(clients, d, func(ctx context.Context, c *conn, n int) error {
			_, err := c.call(ctx, "POST "+secrets.Resolve.Path, `{"token":"`+references[n%len(references)].text("token")+`"}`)
			if err == nil {
				answered.Add(1)
			}
			return err
		})
		report("resolves by 16 clients", "%s", summary(r))
	}
	var entries int64
	in := audit.CountInput{Filter: audit.Filter{Action: secrets.ActionResolve, Outcome: "ok"}}
	for complete := false; !complete; {
		counted := fatal.Must(audit.Count.Call(ctx, holder.cluster.root.client(), in))
		entries += int64(counted.Count)
		in.After, complete = counted.CountedTo, counted.Complete
	}
	// The end of a run can cut off one call of each client.
	extra := entries - answered.Load()
	fatal.Require(extra >= 0 && extra <= int64(rounds*clients), "%d resolves have %d audit entries", answered.Load(), entries)
	report("audit entries", "%d for %d answered resolves", entries, answered.Load())
}

// firstWrite calls disturb for a follower, and returns the milliseconds until that node has accepted a write.
func firstWrite(ctx context.Context, c *cluster, disturb func(follower int)) float64 {
	follower := (c.leader() + 1) % 3
	node := c.root.on(follower).client()
	// Without a snapshot, the time of a start would depend on the length of the log since the last one.
	fatal.Must(node.Run(ctx, &op.Call{Op: system.TakeSnapshot.Name, Operation: system.TakeSnapshot.Operation, Input: op.JSON(`{}`)}))
	return timed(func() {
		disturb(follower)
		fatal.Must(objects.Create.Call(ctx, node, objects.CreateInput{Type: "note", Data: op.JSON(scannedData)}))
	})
}
