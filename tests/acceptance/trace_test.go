//go:build e2e

package acceptance_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"sync"
	"testing"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/protobuf/proto"
)

// traced is the collector to which the nodes send traces.
var traced traces

// step is a received span.
type step struct{ node, name, id, parent string }

// traces stores the spans of selected traces. All received data is also written to a file
// beside the logs of the nodes, to search it for secrets.
type traces struct {
	mu     sync.Mutex // guards what follows
	wanted map[string][]step
	file   *os.File
}

// open starts the collector and configures it for the nodes.
func (c *traces) open(file string) (server *httptest.Server, err error) {
	for name, value := range map[string]string{"OTEL_BSP_SCHEDULE_DELAY": "50", "OTEL_EXPORTER_OTLP_HEADERS": "authorization=" + collectorKey} {
		if err := os.Setenv(name, value); err != nil {
			return nil, err
		}
	}
	c.wanted = map[string][]step{}
	if c.file, err = os.Create(file); err != nil {
		return nil, err
	}
	server = httptest.NewServer(c)
	return server, os.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", server.URL)
}

// caller is the parent span of all traces in tests.
const caller = "caller00"

// collectorKey is the key for the collector. Nodes must not send it to any other server.
const collectorKey = "key-of-the-collector"

func (c *traces) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	var sent collector.ExportTraceServiceRequest
	if err = errors.Join(err, proto.Unmarshal(body, &sent)); err != nil || r.URL.Path != "/v1/traces" || r.Header.Get("Authorization") != collectorKey {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, err := c.file.Write(body); err != nil {
		w.WriteHeader(http.StatusInsufficientStorage)
		return
	}
	for _, from := range sent.GetResourceSpans() {
		node := ""
		for _, a := range from.GetResource().GetAttributes() {
			if a.GetKey() == "service.instance.id" {
				node = a.GetValue().GetStringValue()
			}
		}
		for _, scope := range from.GetScopeSpans() {
			for _, s := range scope.GetSpans() {
				if found, ok := c.wanted[string(s.GetTraceId())]; ok {
					c.wanted[string(s.GetTraceId())] = append(found, step{node, s.GetName(), string(s.GetSpanId()), string(s.GetParentSpanId())})
				}
			}
		}
	}
}

// begin returns the traceparent of a new trace, whose spans are stored from now on.
func (c *traces) begin() (id, traceparent string) {
	raw := [16]byte{}
	_, _ = rand.Read(raw[:]) // never fails: see crypto/rand
	id = string(raw[:])
	c.mu.Lock()
	defer c.mu.Unlock()
	c.wanted[id] = nil
	return id, fmt.Sprintf("00-%x-%x-01", id, caller)
}

// find returns the received spans of a trace.
func (c *traces) find(id string) []step {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.wanted[id])
}

// path returns the names of the spans from the span of a request down to one with a name; "" if it
// was not received.
func path(steps []step, name string) (way string) {
	at := slices.IndexFunc(steps, func(s step) bool { return s.name == name })
	for at >= 0 {
		s := steps[at]
		way = s.node + " " + s.name + "/" + way
		if s.parent == caller {
			return way
		}
		at = slices.IndexFunc(steps, func(above step) bool { return above.id == s.parent })
	}
	return ""
}

// A forwarded write is one trace, started by the caller and continued by two nodes. The same
// applies to a read with its confirmation by the leader.
func TestTraceCrossesNodes(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")
	until(t, "a forwarded write in a trace", func(ctx context.Context) bool {
		leads, ok := leader(ctx)
		if !ok {
			return false
		}
		entry := (leads + 1) % 3
		id, parent := traced.begin()
		alice.at(t, entry, "POST", "/v1/objects", object{"type": "note", "data": object{}}, "traceparent", parent).good(t)
		here, there := cluster.Name(entry)+" ", cluster.Name(leads)+" "
		want := here + "POST /v1/objects/" + here + "propose/" + there + "peer propose/" + there + "commit/"
		got := ""
		until(t, "the trace of a write", func(context.Context) bool {
			got = path(traced.find(id), "commit")
			return got != ""
		})
		return got == want // or another node leads by now
	})
	id, parent := traced.begin()
	alice.at(t, 1, "GET", "/v1/objects/"+alice.note(t, object{}), nil, "traceparent", parent).good(t)
	until(t, "the trace of a read", func(context.Context) bool {
		return path(traced.find(id), "confirm") == cluster.Name(1)+" GET /v1/objects/{id}/"+cluster.Name(1)+" confirm/"
	})
}

// settled waits until every node has sent the spans of all responses so far.
func (c *traces) settled(t *testing.T) {
	t.Helper()
	for node := range 3 {
		id, parent := c.begin()
		root().at(t, node, "GET", "/v1/me", nil, "traceparent", parent).good(t)
		until(t, "the traces of "+cluster.Name(node), func(context.Context) bool { return len(c.find(id)) > 0 })
	}
}
