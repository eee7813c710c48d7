package main

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/tests/bench/fatal"
)

// subscribe gives an organization limits that no measurement reaches.
func (c *cluster) subscribe(org string) {
	c.root.call("PUT /v1/plans/large", `{"currency":"EUR","limits":[{"metric":"stored_objects","limit":1000000000},
		{"metric":"stored_bytes","limit":1000000000000},{"metric":"emails","window":"month","limit":1000000000}]}`)
	c.root.call("PUT /v1/orgs/"+org+"/subscription", `{"plan":"large"}`)
}

// compareCreates prints the ratio of the rates of creates in the measured program and in the earlier one.
func compareCreates(label string, earlier, now principal, rounds int, d time.Duration) {
	create := request(createObject, note)
	earlier.measure(16, d, create) // new processes are slower
	now.measure(16, d, create)
	for _, clients := range []int{1, 16, 64} {
		s := inTurn(rounds, earlier.rate(clients, d, create), now.rate(clients, d, create))
		report(fmt.Sprintf("%s, %d clients", label, clients), "%s", s[1].Over(s[0]).Range())
	}
}

func quotaRates(context.Context) {
	d := secondsFlag("seconds", time.Second, "length of each run")
	rounds := countFlag("rounds", 5, 1, "number of rounds")
	parseFlags()
	for _, kind := range []string{"personal", "unlimited", "limited"} {
		// Both stores begin empty for each kind.
		earlier, now := startEarlier().root, startCluster().root
		c := now.cluster
		if kind != "personal" {
			earlier, now = earlier.cluster.newUser().inNewOrg(`{}`), c.newUser().inNewOrg(`{}`)
		}
		if kind == "limited" {
			c.subscribe(now.org)
		}
		compareCreates(kind, earlier, now, *rounds, *d)
		fatal.Require(kind == "personal" || c.storedObjects(now.org) > 0, "the objects do not count for the organization")
		fatal.Check(earlier.cluster.Close())
		fatal.Check(c.Close())
	}
}

func (c *cluster) storedObjects(org string) int {
	type quota struct {
		Metric string
		Used   int
	}
	var out struct{ Quotas []quota }
	fatal.Check(json.Unmarshal(c.root.get("/v1/orgs/"+org+"/quotas"), &out))
	return out.Quotas[slices.IndexFunc(out.Quotas, func(q quota) bool { return q.Metric == "stored_objects" })].Used
}

func usage(context.Context) {
	d := secondsFlag("seconds", 10*time.Second, "length of each run")
	parseFlags()
	c := startCluster()
	for _, clients := range []int{1, 4, 16} {
		recordUsage(c, clients, *d)
	}
	readUsage(c, *d)
}

// usageEvents returns the input of usage.record for events of the amount 1, whose other members come from a function.
func usageEvents(n int, members func(i int) string) string {
	return `{"events":[` + join(n, func(i int) string { return `{"metric":"emails","amount":1,` + members(i) + `}` }) + `]}`
}

func recordUsage(c *cluster, clients int, d time.Duration) {
	const size = 500
	org := c.newUser().inNewOrg(`{}`).org
	c.subscribe(org)
	path, body := "/v1/orgs/"+org+"/usage", usageEvents(size, func(i int) string { return fmt.Sprintf(`"key":"CALL-%d"`, i) })
	r := c.root.onLeader().measure(clients, d, requests(func(n int) (string, string) {
		return "POST " + path, strings.ReplaceAll(body, "CALL", strconv.Itoa(n))
	}))
	report(fmt.Sprintf("record, %d clients", clients), "%.0f events/s in calls of %d: %s", size*r.PerSecond(), size, summary(r))
	var months struct{ Items []struct{ Amount int64 } }
	fatal.Check(json.Unmarshal(c.root.get(path+"?granularity=month"), &months))
	var recorded int64
	for _, month := range months.Items {
		recorded += month.Amount
	}
	fatal.Require(recorded >= size*r.Operations, "%d calls have recorded only %d events", r.Operations, recorded)
}

// readUsage measures the time to read all pages of a month of hours.
func readUsage(c *cluster, d time.Duration) {
	const hours = 31 * 24
	path, now := "/v1/orgs/"+c.newUser().inNewOrg(`{}`).org+"/usage", time.Now().UTC()
	for half := range 2 {
		c.root.call("POST "+path, "%s", usageEvents(hours/2, func(i int) string {
			return fmt.Sprintf(`"key":"%d-%d","at":%q`, half, i, now.Add(-time.Duration(2*i+half)*time.Hour).Format(time.RFC3339))
		}))
	}
	paths, pages := c.root.pages(path + "?metric=emails&granularity=hour&limit=200")
	items := len(slices.Concat(pages...).texts("metric"))
	fatal.Require(items == hours, "the month has %d hours instead of %d", items, hours)
	for _, clients := range []int{1, 4} {
		r := c.root.onLeader().measure(clients, d, func(ctx context.Context, c *conn, _ int) error {
			for _, path := range paths {
				if _, err := c.call(ctx, "GET "+path, ""); err != nil {
					return err
				}
			}
			return nil
		})
		report(fmt.Sprintf("get of %d pages, %d clients", len(paths), clients), "%s", summary(r))
	}
}
