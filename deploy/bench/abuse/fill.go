package main

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/internal/sleep"
)

// fill registers a user, creates records that repeat or multiply work, and repeats calls that write until the context ends. After
// the status 429, it waits for a second.
func fill(ctx context.Context, urls []string) error {
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadRequest) }))
	defer receiver.Close()
	s := &session{url: urls[0]}
	defer s.Close()
	org := prepare(ctx, s, receiver.URL)
	if s.err != nil {
		return s.err
	}
	g, ctx := errgroup.WithContext(ctx)
	for n, call := range []func() (route, body string){
		func() (_, _ string) { return "POST /v1/objects", `{"type":"note","data":` + noise(largeSize) + `}` },
		func() (_, _ string) { return "POST /v1/objects", `{"type":"note","data":` + noise(100) + `}` },
		func() (_, _ string) {
			return "POST /v1/jobs", `{"queue":"q","name":"n","payload":` + noise(10_000) + `}`
		},
		func() (_, _ string) {
			return "POST /v1/events", `{"type":"custom.x","scope_id":"` + org + `","data":` + noise(1000) + `}`
		},
		func() (_, _ string) { return "GET /v1/audit/entries?limit=1", "" },
	} {
		g.Go(func() error {
			s := &session{url: urls[n%len(urls)], token: s.token}
			defer s.Close()
			for ctx.Err() == nil {
				route, body := call()
				switch r, err := s.do(ctx, route, body); {
				case ctx.Err() != nil:
				case err != nil:
					return err
				case r.Status == http.StatusTooManyRequests:
					sleep.For(ctx, time.Second)
				case r.Status/100 != 2:
					return fmt.Errorf("%s: status %d: %s", route, r.Status, r.Body)
				}
			}
			return nil
		})
	}
	return g.Wait()
}

// prepare logs a session in as a new user, and returns an organization with 50 members, 100 rules and 100 failing webhooks. The user
// also has 20 large schedules that are due each second.
func prepare(ctx context.Context, s *session, receiver string) (org string) {
	s.register(ctx)
	org = text(s.must(ctx, "POST /v1/orgs", `{"name":"Eve"}`), "id")
	for range 50 {
		member := text(s.must(ctx, "POST /v1/principals", `{"kind":"service","org_id":"`+org+`"}`), "id")
		s.must(ctx, "POST /v1/orgs/"+org+"/members", `{"usr_id":"`+member+`","role":"member"}`)
	}
	for range 100 {
		s.must(ctx, "POST /v1/notification-rules", `{"event_types":["custom.*"],"scope_id":"`+org+`","recipients":{"roles":["member"]}}`)
		s.must(ctx, "POST /v1/webhooks", `{"url":"`+receiver+`"}`)
	}
	for range 20 {
		s.must(ctx, "POST /v1/schedules", `{"interval_seconds":1,"job":{"queue":"q","name":"n","payload":`+noise(250_000)+`}}`)
	}
	return org
}

// noise returns a JSON object of about a size that does not compress.
func noise(size int) string {
	raw := make([]byte, size*3/4)
	_, _ = rand.Read(raw) // never fails: see crypto/rand
	return `{"text":"` + base64.StdEncoding.EncodeToString(raw) + `"}`
}
