package transport_test

import (
	"context"
	"errors"
	"log/slog"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/loopback/weirclient"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
)

// observed passes on the context and the error of each call.
type observed struct {
	op.Runner
	begun chan context.Context
	ended chan error
}

func (o observed) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	o.begun <- ctx
	reply, err := o.Runner.Run(ctx, call)
	o.ended <- err
	return reply, err
}

// TestQueriesEndWithTheClient disconnects a client during a long query. The node must stop
// reading.
func TestQueriesEndWithTheClient(t *testing.T) {
	engine := &testkit.Reads{Engine: memdb.New()}
	solo := testkit.Over(t, engine)
	if _, err := objects.CreateMany.Call(t.Context(), solo.User("alice"), objects.CreateManyInput{
		Items: slices.Repeat([]objects.CreateInput{{Type: "note", Data: op.JSON(`{}`)}}, 500),
	}); err != nil {
		t.Fatal(err)
	}
	runner := observed{solo.Gateway, make(chan context.Context, 1), make(chan error, 1)}
	s, err := transport.NewServer(transport.Config{
		Sets: core.Sets(), Runner: runner, Version: "test", Logger: slog.New(slog.DiscardHandler), Metrics: prometheus.NewRegistry(),
	})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(s.Handler)
	defer server.Close()
	c, err := weirclient.New([]string{server.URL}, solo.Root, client.Attempts(1))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	ctx, disconnect := context.WithCancel(t.Context())
	left := engine.N.Load() + 1000
	engine.Hook = func(n int64) {
		if n == left {
			disconnect()
			<-(<-runner.begun).Done()
		}
	}
	if _, err := compliance.Run.Call(ctx, c, compliance.RunInput{}); !errors.Is(err, context.Canceled) {
		t.Errorf("the client got %v", err)
	}
	if err := <-runner.ended; !errors.Is(err, context.Canceled) {
		t.Errorf("the query ended with %v", err)
	}
	if n := engine.N.Load() - left; n > 100 {
		t.Errorf("%d rows were read after the client had left", n)
	}
}
