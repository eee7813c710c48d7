package main

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/sample"
)

// sealContent is the setting that turns sealing on.
const sealContent = `{"seal_content":true,"keyring_copied":true}`

// createNotes creates objects and returns their paths.
func (p principal) createNotes(n int) (paths []string) {
	for _, created := range p.batch("object.create", n, same(note)) {
		paths = append(paths, "/v1/objects/"+created.text("id"))
	}
	return paths
}

func sealingRates(context.Context) {
	d := secondsFlag("seconds", time.Second, "length of each run")
	rounds := countFlag("rounds", 5, 1, "number of rounds")
	parseFlags()
	plain, sealed := startCluster().root, startCluster().root
	sealed.cluster.configure(sealContent)
	create := request(createObject, note)
	for _, kind := range []struct {
		name          string
		plain, sealed action
	}{
		{"get", gets(plain.createNotes(1000)...), gets(sealed.createNotes(1000)...)},
		{"create", create, create},
	} {
		for _, clients := range []int{1, 16, 64} {
			s := inTurn(*rounds, plain.rate(clients, *d, kind.plain), sealed.rate(clients, *d, kind.sealed))
			report(fmt.Sprintf("%s, %d clients", kind.name, clients), "sealed to plain %s", s[1].Over(s[0]).Range())
		}
	}
}

func sealingBacklog(context.Context) {
	count := countFlag("objects", 100_000, 1, "number of objects from before sealing")
	d := secondsFlag("seconds", 5*time.Second, "length of each run of creates by 16 clients")
	parseFlags()
	c := startCluster()
	c.root.createNotes(*count)
	rate := c.root.rate(16, *d, request(createObject, note))
	c.configure(sealContent)
	var during sample.Sample
	took := timed(func() {
		await("the end of sealing", time.Hour, func() bool {
			during = append(during, rate())
			type task struct{ Name, State string }
			var list struct{ Tasks []task }
			fatal.Check(json.Unmarshal(c.root.get("/v1/admin/tasks"), &list))
			return slices.Contains(list.Tasks, task{"sealing", "done"})
		})
	})
	after := sample.Sample{rate(), rate(), rate()}
	report(fmt.Sprint("sealing ", *count, " objects"), "%.1f s; %.0f creates/s meanwhile, and %.0f afterwards", took/1000, during.Median(), after.Median())
}

func erasureTime(context.Context) {
	count := countFlag("objects", 100_000, 1, "number of the person's objects")
	parseFlags()
	c := startCluster()
	c.configure(sealContent)
	user := c.newUser()
	user.batch("object.create", *count, same(`{"type":"note","data":{"text":"`+strings.Repeat("x", 200)+`"}}`))
	took := timed(func() {
		id := c.root.call("POST /v1/erasures", `{"subject_id":%q,"reason":"ticket 17"}`, user.id).text("id")
		await("the erasure", time.Hour, func() bool { return c.root.get("/v1/erasures/"+id).text("status") == "erased" })
	})
	report(fmt.Sprint("erasure of ", *count, " objects"), "%.1f s", took/1000)
}
