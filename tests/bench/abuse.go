package main

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"syscall"
	"time"

	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/sample"
)

const (
	// tenantRate is the number of creates a second of the tenant beside the abuse, and smallNote their body.
	tenantRate = 50
	smallNote  = `{"type":"note","data":{"title":"Revenue"}}`
	// largeSize is the size of large objects and payloads in bytes.
	largeSize = 250_000
)

func abuse(context.Context) {
	d := secondsFlag("seconds", 10*time.Minute, "length of the abuse")
	nodes := countFlag("nodes", 3, 1, "number of nodes; WEIR_BEFORE, if set, founds the cluster, which keeps its feature level")
	parseFlags()
	c := startForTenants(*nodes)
	tenant := c.newUser()
	measure := func(label string, d time.Duration) {
		r := tenant.drive(load.Config{Clients: 8, Duration: d, Rate: tenantRate}, withKeys(createAndGet))
		report(label, "create and get of the other tenant: %s, %d failed; %d MiB on the disk of a node",
			sample.Latency(r.Milliseconds), r.Failed(), diskUse(c.Means().Data(0))>>20)
	}
	measure("start", *d/60)
	measure("alone", *d/15)
	stop := fillDisks(c.register("eve@example.com"))
	// The user spends the first quarter of its limits at once, and then the hourly rate.
	measure("burst", *d/5)
	measure("limited", *d*4/5)
	stop()
	report("growth", "%s", c.root.get("/v1/cluster/growth?top=10"))
}

func createAndGet(ctx context.Context, c *conn, _ int) error {
	created, err := c.call(ctx, createObject, smallNote)
	if err == nil {
		_, err = c.call(ctx, "GET /v1/objects/"+created.text("id"), "")
	}
	return err
}

// fillDisks creates records that repeat or multiply work: an organization with 50 members, 100 rules and 100 failing webhooks, and
// 20 large schedules that are due each second. Then it repeats calls that write, and waits for a second after the status 429.
func fillDisks(eve principal) (stop func()) {
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadRequest) }))
	org := eve.call("POST /v1/orgs", `{"name":"Eve"}`).text("id")
	for range 50 {
		member := eve.call("POST /v1/principals", `{"kind":"service","org_id":%q}`, org).text("id")
		eve.call("POST /v1/orgs/"+org+"/members", `{"usr_id":%q,"role":"member"}`, member)
	}
	for range 100 {
		eve.call("POST /v1/notification-rules", `{"event_types":["custom.*"],"scope_id":%q,"recipients":{"roles":["member"]}}`, org)
		eve.call("POST /v1/webhooks", `{"url":%q}`, receiver.URL)
	}
	for range 20 {
		eve.call("POST /v1/schedules", `{"interval_seconds":1,"job":{"queue":"q","name":"n","payload":%s}}`, noise(largeSize))
	}
	writes := []struct {
		route, members string
		size           int
	}{
		{createObject, `"type":"note","data":`, largeSize},
		{createObject, `"type":"note","data":`, 100},
		{"POST /v1/jobs", `"queue":"q","name":"n","payload":`, 10_000},
		{"POST /v1/events", `"type":"custom.x","scope_id":"` + org + `","data":`, 1000},
		{route: "GET /v1/audit/entries?limit=1"},
	}
	conns := make([]*conn, len(writes))
	for i := range conns {
		conns[i] = eve.connect(i)
		conns[i].withKeys = true
	}
	return background(len(writes), func(ctx context.Context, i int) error {
		body := ""
		if writes[i].size > 0 {
			body = "{" + writes[i].members + noise(writes[i].size) + "}"
		}
		r, err := conns[i].send(ctx, writes[i].route, body)
		if r.Status == http.StatusTooManyRequests {
			sleep.For(ctx, time.Second)
		} else if err == nil && r.Status/100 != 2 {
			return fmt.Errorf("%s: status %d: %s", writes[i].route, r.Status, r.Body)
		}
		return err
	})
}

// noise returns a JSON object of about a size that does not compress.
func noise(size int) string {
	raw := make([]byte, size*3/4)
	fatal.Must(rand.Read(raw))
	return `{"text":"` + base64.StdEncoding.EncodeToString(raw) + `"}`
}

// diskUse returns the allocated bytes of the files in a directory.
func diskUse(dir string) (size int64) {
	fatal.Check(filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			size += info.Sys().(*syscall.Stat_t).Blocks * 512
		}
		if errors.Is(err, fs.ErrNotExist) { // a compaction has removed it
			return nil
		}
		return err
	}))
	return size
}
