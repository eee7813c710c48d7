// Abuse measures how far a self-registered user can grow the state of a cluster on this machine, and the latency of another tenant
// meanwhile. With -load, it measures that latency beside large writes or costly batches. abuse.sh runs it, with the URLs of the nodes
// as arguments and an administrator's token in WEIR_TOKEN.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/internal/load"
)

// tenantRate is the number of creates a second of the other tenant, and note their body.
const (
	tenantRate = 50
	note       = `{"type":"note","data":{"title":"Revenue"}}`
)

func main() {
	duration := flag.Duration("duration", 10*time.Minute, "length of the abuse")
	data := flag.String("data", "", "data directory of a node")
	name := flag.String("load", "", "load of a greedy tenant, instead of the attempt to fill the disks")
	flag.Parse()
	if err := run(context.Background(), flag.Args(), *name, *data, *duration); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, urls []string, name, data string, duration time.Duration) error {
	if len(urls) == 0 || duration <= 0 {
		return errors.New("URLs of nodes and a positive duration are required")
	}
	admin := &session{url: urls[0], token: os.Getenv("WEIR_TOKEN")}
	if name != "" {
		return compare(ctx, urls, admin, name, duration)
	}
	return report(ctx, urls, admin, data, duration)
}

// report prints the growth of the state and the latency of the other tenant while a user tries to fill the disks.
func report(ctx context.Context, urls []string, admin *session, data string, duration time.Duration) error {
	token := admin.newUser(ctx, "tenant")
	measure := func(ctx context.Context, label string, d time.Duration) error {
		config := load.Config{Clients: 8, Duration: d, Rate: tenantRate}
		r, err := load.Run(ctx, config, func(n int) (load.Caller, error) { return &tenant{session{url: urls[n%len(urls)], token: token}}, nil })
		if err != nil {
			return err
		}
		size, err := diskUse(data)
		fmt.Printf("%-8s create and get of the other tenant: p50 %.1f ms, p99 %.1f ms, %d failed; %d MiB on the disk of a node\n",
			label, r.Milliseconds(50), r.Milliseconds(99), r.Failed(), size>>20)
		return err
	}
	if err := errors.Join(admin.err, measure(ctx, "start", duration/60), measure(ctx, "alone", duration/15)); err != nil {
		return err
	}
	abuse, stop := context.WithCancel(ctx)
	defer stop()
	g, running := errgroup.WithContext(abuse)
	g.Go(func() error { return fill(running, urls) })
	g.Go(func() error {
		defer stop()
		// The user spends the first quarter of its limits at once, and then the hourly rate.
		return errors.Join(measure(running, "burst", duration/5), measure(running, "limited", duration*4/5))
	})
	if err := g.Wait(); err != nil {
		return err
	}
	fmt.Printf("%s\n", admin.must(ctx, "GET /v1/cluster/growth?top=10", ""))
	return admin.err
}

// tenant is a client of the other tenant that follows each create by a get.
type tenant struct{ session }

// Call implements load.Caller.
func (t *tenant) Call(ctx context.Context) error {
	t.err = nil
	t.must(ctx, "GET /v1/objects/"+text(t.must(ctx, "POST /v1/objects", note), "id"), "")
	return t.err
}

// diskUse returns the allocated bytes of the files in a directory.
func diskUse(dir string) (size int64, err error) {
	err = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			size += info.Sys().(*syscall.Stat_t).Blocks * 512
		}
		if errors.Is(err, fs.ErrNotExist) { // a compaction has removed it
			return nil
		}
		return err
	})
	return size, err
}
