package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/deploy/bench/fatal"
	"github.com/weir-store/weir/internal/load"
)

// window is the length of the parts of a sustained run.
const window = 5 * time.Second

// sustainedCost is the result of a long run of creates.
type sustainedCost struct {
	// cpu is the CPU time of all nodes for a create, in microseconds.
	cpu       float64
	perSecond float64
	// disk is the size of one node's tables for an object, in bytes.
	disk int64
	// memory is the most anonymous memory that a node had, in MiB.
	memory int
}

// sustained measures creates for so long that flushes and compactions have their usual share.
func sustained(context.Context) {
	creates := countFlag("creates", 1_000_000, 1, "number of creates on each cluster")
	clients := countFlag("clients", 64, 1, "number of clients")
	parseFlags()
	run := func(label string, c *cluster, sealed bool) sustainedCost {
		if sealed {
			c.configure(sealContent)
		}
		cost := c.createUntil(*creates, *clients)
		report(label, "%.0f µs of CPU on the nodes, %.0f/s, %d bytes of tables, up to %d MiB", cost.cpu, cost.perSecond, cost.disk, cost.memory)
		return cost
	}
	for _, kind := range []string{"plain", "sealed"} {
		cost := run(kind, startCluster(), kind == "sealed")
		if os.Getenv("WEIR_BEFORE") == "" {
			continue
		}
		before := run(kind+", WEIR_BEFORE", startEarlier(), kind == "sealed")
		report(kind+", relative to WEIR_BEFORE", "%.2f of the CPU time, %.2f of the rate, %.2f of the tables",
			cost.cpu/before.cpu, cost.perSecond/before.perSecond, float64(cost.disk)/float64(before.disk))
	}
}

// createUntil creates at least count objects as the Go client does. Then it stops the cluster and removes its data.
func (c *cluster) createUntil(count, clients int) (cost sustainedCost) {
	create := withKeys(requests(func(int) (string, string) { return createObject, randomNote() }))
	var total load.Result
	for total.Operations < int64(count) {
		r := c.root.drive(load.Config{Clients: clients, Duration: window}, create)
		fatal.Check(r.First)
		total.Operations += r.Operations
		total.Duration += r.Duration
		total.Servers += r.Servers
		cost.memory = max(cost.memory, slices.Max(c.memory()))
	}
	for node := range c.Nodes() {
		fatal.Check(c.Stop(node)) // writes the memtables
	}
	cost.cpu, cost.perSecond = total.ServersEach(), total.PerSecond()
	cost.disk = tableBytes(c.dir) / int64(len(c.Nodes())) / total.Operations
	fatal.Check(os.RemoveAll(c.dir))
	return cost
}

// randomNote is note with a text that no store can compress much.
func randomNote() string {
	var text strings.Builder
	for text.Len() < noteText {
		text.WriteString(rand.Text())
	}
	return fmt.Sprintf(`{"type":"note","data":{"text":"%s"}}`, text.String()[:noteText])
}

// tableBytes returns the size of all tables of storage engines below a folder.
func tableBytes(dir string) (bytes int64) {
	fatal.Check(filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && filepath.Ext(path) == ".sst" {
			bytes += fatal.Must(entry.Info()).Size()
		}
		return err
	}))
	return bytes
}
