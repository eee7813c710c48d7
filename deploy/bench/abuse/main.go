// Abuse measures how far a self-registered user can grow the state of a cluster on this machine, and the latency of another tenant
// meanwhile. abuse.sh runs it, with the URLs of the nodes as arguments and an administrator's token in WEIR_TOKEN.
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

// tenantRate is the number of creates a second of the other tenant, each followed by a get.
const tenantRate = 50

func main() {
	duration := flag.Duration("duration", 10*time.Minute, "length of the abuse")
	data := flag.String("data", "", "data directory of a node")
	flag.Parse()
	if err := report(context.Background(), flag.Args(), os.Getenv("WEIR_TOKEN"), *data, *duration); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func report(ctx context.Context, urls []string, root, data string, duration time.Duration) error {
	if len(urls) == 0 || duration <= 0 {
		return errors.New("URLs of nodes and a positive duration are required")
	}
	admin := &session{url: urls[0], token: root}
	admin.must(ctx, "POST /v1/principals", `{"id":"tenant","kind":"user"}`)
	token := text(admin.must(ctx, "POST /v1/principals/tenant/keys", `{"name":"bench"}`), "token")
	measure := func(label string, d time.Duration) error {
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
	if err := errors.Join(admin.err, measure("start", duration/60), measure("alone", duration/15)); err != nil {
		return err
	}
	abuse, stop := context.WithCancel(ctx)
	defer stop()
	var g errgroup.Group
	g.Go(func() error { return fill(abuse, urls) })
	g.Go(func() error {
		defer stop()
		// The user spends the first quarter of its limits at once, and then the hourly rate.
		return errors.Join(measure("burst", duration/5), measure("limited", duration*4/5))
	})
	if err := g.Wait(); err != nil {
		return err
	}
	fmt.Printf("%s\n", admin.must(ctx, "GET /v1/cluster/growth?top=10", ""))
	return admin.err
}

// tenant is a client of the other tenant.
type tenant struct{ session }

// Call implements load.Caller.
func (t *tenant) Call(ctx context.Context) error {
	t.err = nil
	t.must(ctx, "GET /v1/objects/"+text(t.must(ctx, "POST /v1/objects", `{"type":"note","data":{"title":"Revenue"}}`), "id"), "")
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
