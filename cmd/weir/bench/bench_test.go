package bench_test

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/client/weirtest"
	"github.com/weir-store/weir/cmd/weir/bench"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/loopback/weirclient"
	"github.com/weir-store/weir/tests/size"
)

func config(s *weirtest.Store) *bench.Config {
	return &bench.Config{
		Clients: []int{3}, Duration: 100 * time.Millisecond, Size: 256, Objects: 7, Seed: 1,
		Token: s.Root.Token, Servers: []string{s.URL}, Timeout: time.Minute,
		Connect: func(token string) (op.Runner, error) { return weirclient.New([]string{s.URL}, token) },
	}
}

// one returns the report of a run in which at least two calls to a reachable server have ended. On a busy machine that takes longer
// than cfg.Duration, so one doubles it, up to about ten seconds.
func one(t *testing.T, cfg *bench.Config) *bench.Report {
	t.Helper()
	for ; ; cfg.Duration *= 2 {
		reports, err := bench.Run(t.Context(), cfg)
		if err != nil || len(reports) != 1 {
			t.Fatalf("%d reports, %v", len(reports), err)
		}
		if r := reports[0]; r.Operations >= 2 || r.Errors-r.ErrorCodes["unreachable"] >= 2 || cfg.Duration > 10*time.Second {
			return r
		}
	}
}

func TestWorkloads(t *testing.T) {
	size.Long(t)
	for _, workload := range bench.Names() {
		for name, member := range map[string]bool{"owner": false, "member": true} {
			t.Run(workload+" as "+name, func(t *testing.T) {
				cfg := config(weirtest.Start(t))
				cfg.Workload, cfg.Member = workload, member
				r := one(t, cfg)
				if r.Workload != workload || r.As != name || r.Operations == 0 || r.OpsPerSecond <= 0 || r.P50 > r.P99 || r.P99 > r.Max {
					t.Errorf("%+v", r)
				}
				if r.Errors != 0 {
					t.Errorf("%d calls failed: %v %s", r.Errors, r.ErrorCodes, r.FirstError)
				}
			})
		}
	}
}

// TestData: the data of an object has the size that was asked for.
func TestData(t *testing.T) {
	s := weirtest.Start(t)
	cfg := config(s)
	cfg.Workload = "object-create"
	one(t, cfg)
	page, err := objects.List.Call(t.Context(), s.Root, objects.ListInput{Type: "bench"})
	if err != nil || len(page.Items) == 0 {
		t.Fatalf("%d objects, %v", len(page.Items), err)
	}
	for _, o := range page.Items {
		if len(o.Data) != 256 {
			t.Fatalf("data of %d bytes", len(o.Data))
		}
	}
}

// TestTickets: all tickets are created, also if they need several calls.
func TestTickets(t *testing.T) {
	s := weirtest.Start(t)
	cfg := config(s)
	cfg.Workload, cfg.Objects = "query", 501
	if _, err := bench.Prepare(t.Context(), cfg); err != nil {
		t.Fatal(err)
	}
	counted, err := objects.Count.Call(t.Context(), s.Root, objects.CountInput{Type: "bench-ticket", GroupBy: "data.project"})
	if err != nil || counted.Count != 501 || len(*counted.Groups) != 4 {
		t.Errorf("%+v, %v", counted, err)
	}
}

// refusing answers requests in turn with a problem of its own and with a redirect. requests counts them.
func refusing(url string, requests *atomic.Int64) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1)%2 == 0 {
			http.Redirect(w, r, url, http.StatusTemporaryRedirect)
			return
		}
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusServiceUnavailable)
		_, _ = io.WriteString(w, `{"code":"`+string(fault.NoLeader)+`","status":503,"detail":"wait"}`)
	})
}

func TestFailuresAreCounted(t *testing.T) {
	s := weirtest.Start(t)
	var requests atomic.Int64
	front := httptest.NewServer(refusing(s.URL, &requests))
	defer front.Close()
	cfg := config(s)
	cfg.Workload, cfg.Clients, cfg.Servers = "object-create", []int{1}, []string{front.URL}
	connect := cfg.Connect
	cfg.Connect = func(token string) (op.Runner, error) {
		requests.Store(0) // each run begins with the problem
		return connect(token)
	}
	r := one(t, cfg)
	if r.Errors == 0 || r.Operations != 0 || r.ErrorCodes[string(fault.NoLeader)] == 0 || r.ErrorCodes["redirected"] == 0 || len(r.ErrorCodes) != 2 || !strings.Contains(r.FirstError, "wait") {
		t.Errorf("%d succeeded, %d failed: %v %q", r.Operations, r.Errors, r.ErrorCodes, r.FirstError)
	}
	var text strings.Builder
	if err := bench.Table(&text, []*bench.Report{r}); err != nil || !strings.Contains(text.String(), string(fault.NoLeader)) {
		t.Errorf("%v\n%s", err, text.String())
	}
}

// TestServersInTurn: clients are spread over all servers.
func TestServersInTurn(t *testing.T) {
	s := weirtest.Start(t)
	cfg := config(s)
	cfg.Workload, cfg.Clients = "object-get", []int{4}
	cfg.Servers = append(cfg.Servers, "http://127.0.0.1:1")
	r := one(t, cfg)
	if r.Servers != 2 || r.Operations == 0 || r.ErrorCodes["unreachable"] != r.Errors || r.Errors == 0 {
		t.Errorf("%d succeeded, %v", r.Operations, r.ErrorCodes)
	}
}

// TestShown: several numbers of clients are rows of one table and lines of one
// picture.
func TestShown(t *testing.T) {
	cfg := config(weirtest.Start(t))
	cfg.Workload, cfg.Clients, cfg.Rate = "mixed", []int{1, 2}, 500
	reports, err := bench.Run(t.Context(), cfg)
	if err != nil || len(reports) != 2 || reports[1].Clients != 2 {
		t.Fatalf("%d reports, %v", len(reports), err)
	}
	var text, picture bytes.Buffer
	if err := bench.Table(&text, reports); err != nil || strings.Count(text.String(), "mixed") != 2 {
		t.Errorf("%v\n%s", err, text.String())
	}
	text.Reset()
	cfg.Clients = []int{1}
	if err := bench.Table(&text, []*bench.Report{one(t, cfg)}); err != nil || !strings.Contains(text.String(), "█") {
		t.Errorf("%v\n%s", err, text.String())
	}
	if err := bench.Picture(&picture, reports); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"Throughput over time", "Latency by percentile", "Latency by clients", "2 clients", "500 calls per second"} {
		if !strings.Contains(picture.String(), want) {
			t.Errorf("the picture does not hold %q", want)
		}
	}
	d := xml.NewDecoder(&picture)
	for {
		if _, err := d.Token(); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

func TestUnknownWorkload(t *testing.T) {
	if _, err := bench.Run(context.Background(), &bench.Config{Workload: "nothing"}); err == nil {
		t.Error("it ran")
	}
}
