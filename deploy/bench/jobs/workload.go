package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/internal/load"
)

// workload describes what each client repeats.
type workload struct {
	name, queue string
	// waiting is the number of jobs that are enqueued before the run.
	waiting int
	// size is the number of jobs in a call.
	size int
	// finishes makes a client reserve and acknowledge as many jobs as it has enqueued.
	finishes bool
	rate     float64
}

// connection sends requests to one node, with idempotency keys like the Go client.
type connection struct {
	*load.Conn
	server load.Server
}

func connect(url string) (connection, error) {
	server, err := load.ParseServer(url, nil)
	return connection{load.NewConn(server, 30*time.Second), server}, err
}

// post returns the body of a successful response, which is valid until the next call.
func (c connection) post(ctx context.Context, token, path, body string) ([]byte, error) {
	fields := []load.Field{
		{Name: "Authorization", Value: "Bearer " + token},
		{Name: "Content-Type", Value: "application/json"},
		{Name: "Idempotency-Key", Value: rand.Text() + rand.Text()},
	}
	r, err := c.Do(ctx, c.server.Request(http.MethodPost, path, fields, []byte(body)))
	if err == nil && r.Status/100 != 2 {
		err = fmt.Errorf("%s: status %d: %s", path, r.Status, r.Body)
	}
	return r.Body, err
}

// texts returns the string members with a name in compact JSON. Decoding would take CPU time from the nodes.
func texts(raw []byte, name string) (all []string) {
	for _, rest := range bytes.Split(raw, []byte(`"`+name+`":"`))[1:] {
		text, _, _ := bytes.Cut(rest, []byte(`"`))
		all = append(all, string(text))
	}
	return all
}

// newPrincipals returns the tokens of a user and a worker.
func newPrincipals(ctx context.Context, url, root string) (owner, worker string, err error) {
	c, err := connect(url)
	if err != nil {
		return "", "", err
	}
	defer c.Close()
	var tokens []string
	for _, call := range [][2]string{
		{"", `{"id":"owner","kind":"user"}`},
		{"/owner/keys", `{"name":"bench"}`},
		{"", `{"id":"worker","kind":"service"}`},
		{"/worker/keys", `{"name":"bench"}`},
		{"/worker/permissions", `{"permission":"job.work"}`},
	} {
		body, err := c.post(ctx, root, "/v1/principals"+call[0], call[1])
		if err != nil {
			return "", "", err
		}
		tokens = append(tokens, texts(body, "token")...)
	}
	return tokens[0], tokens[1], nil
}

// caller is one client of a workload.
type caller struct {
	connection
	workload
	bench    *bench
	reserves []time.Duration
}

func (b *bench) newCaller(n int, w workload) (*caller, error) {
	c, err := connect(b.urls[n%len(b.urls)])
	return &caller{connection: c, workload: w, bench: b}, err
}

func (c *caller) enqueue(ctx context.Context, n int) error {
	item := `,{"queue":"` + c.queue + `","name":"report.render","payload":{"report":1042,"format":"pdf","title":"Revenue by region, first quarter"}}`
	_, err := c.post(ctx, c.bench.owner, "/v1/jobs/bulk", `{"items":[`+strings.Repeat(item, n)[1:]+`]}`)
	return err
}

// Call implements load.Caller.
func (c *caller) Call(ctx context.Context) error {
	if err := c.enqueue(ctx, c.size); err != nil || !c.finishes {
		return err
	}
	began := time.Now()
	body, err := c.post(ctx, c.bench.worker, "/v1/queues/"+c.queue+"/reserve", fmt.Sprintf(`{"max":%d}`, c.size))
	if err != nil {
		return err
	}
	c.reserves = append(c.reserves, time.Since(began))
	ids, leases := texts(body, "id"), texts(body, "lease_token")
	for i, id := range ids {
		ids[i] = `{"id":"` + id + `","lease_token":"` + leases[i] + `","outcome":"ack"}`
	}
	body, err = c.post(ctx, c.bench.worker, "/v1/jobs/finish", `{"items":[`+strings.Join(ids, ",")+`]}`)
	if n := bytes.Count(body, []byte(`"completed"`)); err == nil && n != c.size {
		return fmt.Errorf("%d of %d jobs were completed", n, c.size)
	}
	return err
}

// fill enqueues the waiting jobs of a workload.
func (b *bench) fill(ctx context.Context, w workload) error {
	const most = 100
	g, ctx := errgroup.WithContext(ctx)
	for n := range clients {
		g.Go(func() error {
			c, err := b.newCaller(n, w)
			if err != nil {
				return err
			}
			defer c.Close()
			for done := n * most; done < w.waiting && err == nil; done += clients * most {
				err = c.enqueue(ctx, min(most, w.waiting-done))
			}
			return err
		})
	}
	return g.Wait()
}
