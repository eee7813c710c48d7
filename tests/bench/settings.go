package main

import (
	"context"
	"fmt"
	"time"

	"github.com/weir-store/weir/tests/bench/sample"
)

func settings(context.Context) {
	d := secondsFlag("seconds", 2*time.Second, "length of each run of 64 clients")
	rounds := countFlag("rounds", 5, 1, "number of rounds")
	parseFlags()
	const depth, flags = 20, 20
	root := startCluster().root
	ids := []string{root.call("POST /v1/scopes", `{"name":"level"}`).text("id")}
	for level := range depth {
		ids = append(ids, root.call("POST /v1/scopes", `{"name":"level","parent_id":%q}`, ids[level]).text("id"))
	}
	root.call("PUT /v1/scopes/"+ids[0]+"/settings/theme", `{"value":"dark"}`)
	for i := range flags {
		root.call(fmt.Sprint("PUT /v1/scopes/", ids[0], "/settings/flag.feature-", i), `{"value":{"rollout_percentage":50,"include":["ann","eve"]}}`)
	}
	evaluate := func(level int, more string) action {
		return request("POST /v1/scopes/"+ids[level]+"/flags/evaluate", `{"targeting_key":"bob"`+more+`}`)
	}
	calls := []struct {
		name           string
		action         action
		rate, p99, cpu sample.Sample
	}{
		{name: "principal.me", action: gets("/v1/me")},
		{name: "setting.get at depth 20", action: gets("/v1/scopes/" + ids[depth] + "/settings/theme")},
		{name: "flag.evaluate, own", action: evaluate(0, "")},
		{name: "flag.evaluate at depth 20", action: evaluate(depth, "")},
		{name: "flag.evaluate with names", action: evaluate(1, `,"names":[`+join(flags, func(i int) string { return fmt.Sprintf(`"feature-%d"`, i) })+`]`)},
	}
	for range *rounds {
		for i := range calls {
			c := &calls[i]
			r := root.onLeader().measure(64, *d, c.action)
			c.rate, c.p99, c.cpu = append(c.rate, r.PerSecond()), append(c.p99, r.Milliseconds(99)), append(c.cpu, r.ServersEach())
		}
	}
	for _, c := range calls {
		report(c.name, "%.0f/s, %.2f of principal.me, p99 %.1f ms, %.0f µs of CPU on the nodes",
			c.rate.Median(), c.rate.Over(calls[0].rate).Median(), c.p99.Median(), c.cpu.Median())
	}
}
