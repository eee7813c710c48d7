package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/tests/bench/fatal"
)

// turn is the time for which a cluster of a sustained run has its load before another one may get it.
const turn = 2 * time.Second

// sustainedRun is a cluster under a long run of creates.
type sustainedRun struct {
	*cluster
	creates atomic.Int64
	// cpu is the CPU time of all nodes for a create, in microseconds. It includes their work between turns.
	cpu float64
	// disk is the size of one node's tables for an object, in bytes.
	disk float64
	// peak is the most anonymous memory that a node had, in MiB.
	peak int
}

// sustained measures creates for so long that flushes and compactions have their usual share. The speed of a machine
// changes over such a time, so two programs take turns.
func sustained(context.Context) {
	creates := countFlag("creates", 1_000_000, 1, "number of creates on each cluster")
	clients := countFlag("clients", 64, 1, "number of clients")
	parseFlags()
	for _, kind := range []string{"plain", "sealed"} {
		runs := []*sustainedRun{{cluster: startCluster()}}
		if os.Getenv("WEIR_BEFORE") != "" {
			runs = append(runs, &sustainedRun{cluster: startEarlier()})
		}
		for _, r := range runs {
			if kind == "sealed" {
				r.configure(sealContent)
			}
		}
		for r := behind(runs); r.creates.Load() < int64(*creates); r = behind(runs) {
			r.takeTurn(*clients)
		}
		for i, r := range runs {
			r.finish()
			report(kind+[]string{"", ", WEIR_BEFORE"}[i], "%.0f µs of CPU on the nodes, %.0f bytes of tables, up to %d MiB", r.cpu, r.disk, r.peak)
		}
		if len(runs) > 1 {
			report(kind+", relative to WEIR_BEFORE", "%.2f of the CPU time, %.2f of the tables", runs[0].cpu/runs[1].cpu, runs[0].disk/runs[1].disk)
		}
	}
}

// behind returns the run with the fewest creates.
func behind(runs []*sustainedRun) *sustainedRun {
	return slices.MinFunc(runs, func(a, b *sustainedRun) int { return cmp.Compare(a.creates.Load(), b.creates.Load()) })
}

// takeTurn creates objects with idempotency keys, as the Go client does.
func (r *sustainedRun) takeTurn(clients int) {
	create := withKeys(requests(func(int) (string, string) {
		r.creates.Add(1)
		return createObject, randomNote()
	}))
	fatal.Check(r.root.drive(load.Config{Clients: clients, Duration: turn}, create).First)
	r.peak = max(r.peak, slices.Max(r.memory()))
}

// finish sets the figures, stops the cluster and removes its data.
func (r *sustainedRun) finish() {
	pids, creates := r.PIDs(), float64(r.creates.Load())
	for _, pid := range pids {
		r.cpu += float64(fatal.Must(load.CPUTime(pid)).Microseconds()) / creates
	}
	for node := range pids {
		fatal.Check(r.Stop(node)) // writes the memtables
	}
	r.disk = float64(tableBytes(r.dir)) / float64(len(pids)) / creates
	fatal.Check(os.RemoveAll(r.dir))
}

// randomNote is note with a text that no store can compress much.
func randomNote() string {
	var text strings.Builder
	for text.Len() < noteText {
		text.WriteString(rand.Text())
	}
	return fmt.Sprintf(`{"type":"note","data":{"text":%q}}`, text.String()[:noteText])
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
