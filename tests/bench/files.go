package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/tests/bench/fatal"
)

func files(ctx context.Context) {
	mib := countFlag("mib", 2048, 0, "size of the large file in MiB; 0 omits it")
	pace := countFlag("pace", 0, 0, "MB/s to which a transfer beside creates is held; 0 for full speed")
	count := countFlag("files", 100_000, filesPerFolder, "number of files among which 200 are listed")
	d := secondsFlag("seconds", 10*time.Second, "length of each run")
	parseFlags()
	// Each part gets a new cluster with an object for the files.
	run := func(part func(root principal, path string)) {
		c := startCluster()
		term := c.term()
		part(c.root, c.root.createNotes(1)[0]+"/files")
		report("  elections", "%.0f", c.term()-term)
		fatal.Check(c.Close())
	}
	if *mib > 0 {
		run(func(root principal, path string) { transfers(ctx, root, path+"/large", int64(*mib)<<20, *pace, *d) })
	}
	run(func(root principal, path string) {
		content := make([]byte, 10<<10)
		fatal.Must(rand.Read(content))
		r := root.measure(16, *d, requests(func(int) (string, string) { return "PUT " + path + "/" + rand.Text(), string(content) }))
		report("uploads of 10 KiB by 16 clients", "%s", summary(r))
	})
	run(func(root principal, path string) { listFiles(root, path, *count, *d) })
}

// meter is an endless upload and the target of downloads. It costs the client no time; Weir encrypts uploads, so their content does not matter.
type meter struct {
	moved atomic.Int64
	// pace ticks for each MB that may be moved. It is nil for full speed.
	pace <-chan time.Time
}

func (m *meter) Read(p []byte) (int, error) { return m.Write(p) }

func (m *meter) Write(p []byte) (int, error) {
	if moved := m.moved.Add(int64(len(p))); m.pace != nil && moved%1e6 < int64(len(p)) {
		<-m.pace
	}
	return len(p), nil
}

// speed returns the MB/s while a function runs.
func (m *meter) speed(during func()) float64 {
	m.moved.Store(0)
	took := timed(during)
	return float64(m.moved.Load()) / 1000 / took
}

// transfers uploads to one follower and downloads from the other, first alone and then beside the creates of 16 clients.
func transfers(ctx context.Context, root principal, path string, size int64, pace int, d time.Duration) {
	c, m := root.cluster, &meter{}
	c.configure(`{"max_file_bytes":%d}`, size)
	leader, idle := c.leader(), c.memory()
	report("memory before", "%d MiB; the leader is %s", idle, c.Name(leader))
	directions := []string{"upload", "download"}
	transfer := func(ctx context.Context, direction string) error {
		node, route, content := leader+2, "GET "+path, io.Reader(nil)
		if direction == "upload" {
			node, route, content = leader+1, "PUT "+path, io.LimitReader(m, size)
		}
		body, err := root.on(node).open(ctx, route, content)
		if err != nil {
			return err
		}
		_, err = io.Copy(m, body)
		return errors.Join(err, body.Close())
	}
	for _, direction := range directions {
		more := make([]int, len(idle))
		stop := background(1, func(context.Context, int) error {
			for i, now := range c.memory() {
				more[i] = max(more[i], now-idle[i])
			}
			time.Sleep(20 * time.Millisecond)
			return nil
		})
		speed := m.speed(func() { fatal.Check(transfer(ctx, direction)) })
		stop()
		report(fmt.Sprintf("%s of %d MiB", direction, size>>20), "%.0f MB/s, at most %d MiB of additional memory", speed, more)
	}
	if pace > 0 {
		m.pace = time.Tick(time.Second / time.Duration(pace))
	}
	creates := func() float64 { return root.measure(16, d, request(createObject, smallNote)).PerSecond() }
	before := creates()
	for _, direction := range directions {
		var during float64
		stop := background(1, func(ctx context.Context, _ int) error { return transfer(ctx, direction) })
		speed := m.speed(func() { during = creates() })
		stop()
		after := creates()
		report("creates beside the "+direction, "%.2f of their rate at %.0f MB/s (%.0f/s before, %.0f during, %.0f after)",
			2*during/(before+after), speed, before, during, after)
		before = after
	}
}

const filesPerFolder = 200

// listFiles creates empty files in folders, and lists the folders on one node.
func listFiles(root principal, path string, count int, d time.Duration) {
	const uploads = 16 // the limit of a principal on a node
	parallel(count, uploads, func(n int) { root.on(n).call(fmt.Sprintf("PUT %s/%d/%d", path, n/filesPerFolder, n), "") })
	var folders []string
	for folder := range count / filesPerFolder {
		folders = append(folders, fmt.Sprintf("%s?limit=%d&prefix=%d/", path, filesPerFolder, folder))
	}
	first := timed(func() {
		listed := len(root.get(folders[0]).texts("sha256"))
		fatal.Require(listed == filesPerFolder, "the list has %d files", listed)
	})
	r := root.on(0).measure(1, d, gets(folders...))
	report(fmt.Sprintf("%d keys among %d files", filesPerFolder, count), "%s; the first answer after %.0f ms", summary(r), first)
}
