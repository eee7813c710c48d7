package catalog_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
	"github.com/weir-store/weir/transport/wire"
)

const (
	// A call may allocate garbageFactor times as much as it counts, and uncountedHeap in addition. That includes
	// the allocations of other goroutines, which vary with the load of the machine.
	garbageFactor = 6
	uncountedHeap = 2 << 20
)

// denseLengths are the lengths of arrays that are tried in each free JSON member of an input, until one is accepted.
var denseLengths = []int{120_000, 30_000, 7000, 1500, 0}

// withDenseArrays returns a step that has an array of numbers in each free JSON object of its input. Parsed, such an
// array takes the most memory for its size.
func withDenseArrays(x step, length int) step {
	o, known := catalog.Lookup(x.op)
	input, f := canon.Parse([]byte(x.input))
	if !known || f != nil || length == 0 {
		return x
	}

	array := canon.Value{Kind: canon.Array, Text: "[" + strings.Repeat("0,", length-1) + "0]"}
	if dense, changed := addArray(o.Input, input, array); changed {
		x.input = string(dense.Append(nil))
	}

	return x
}

func addArray(shape *op.Shape, v, array canon.Value) (_ canon.Value, changed bool) {
	switch {
	case v.Kind == canon.Object && len(shape.Fields) == 0 && shape.Elem == nil:
		return v.With("zz", array), true
	case v.Kind == canon.Array && shape.Elem != nil && len(v.Elems) > 0:
		v.Elems[0], changed = addArray(shape.Elem, v.Elems[0], array)
	case v.Kind == canon.Object:
		for _, field := range shape.Fields {
			member, _ := v.Get(field.Name)
			if dense, ok := addArray(field.Shape, member, array); ok {
				v = v.With(field.Name, dense)
				changed = true
			}
		}
	}

	return v, changed
}

// mustRunLargest runs the largest variant of a step that the store accepts.
func mustRunLargest(t *testing.T, x step, run func(step) error) {
	t.Helper()

	var err error
	for _, length := range denseLengths {
		if err = run(withDenseArrays(x, length)); err == nil {
			return
		}
	}

	t.Fatalf("%s as %s: %v", x.op, x.as, err)
}

// heapProbe serves a store over HTTP, and compares the allocations of each call with the memory that it counts.
type heapProbe struct {
	*workStore
	handler http.Handler
	budget  *memory.Budget
	// counted is the highest use of the budget. applied is the allocations of the state machine, which runs one command
	// at a time.
	counted int64
	applied uint64
}

func newHeapProbe(t *testing.T) *heapProbe {
	t.Helper()

	p := &heapProbe{budget: memory.New(1<<30, func(*op.Call) memory.Tenant { return memory.Tenant{} })}
	server, err := transport.NewServer(transport.Config{
		Sets: core.Sets(), Runner: p, Memory: p.budget, Version: "test", Logger: slog.New(slog.DiscardHandler),
		APIURL: "https://weir.example.com",
	})
	if err != nil {
		t.Fatal(err)
	}

	p.handler = server.Handler

	return p
}

// useGateway makes the gateway of the store propose through the probe.
func (p *heapProbe) useGateway() {
	p.Configure(func(c *gateway.Config) {
		c.Log = p
		c.Random = testkit.NewRandom(4) // with the same seed, new keys would equal earlier ones
	})
}

func allocated() uint64 {
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)

	return stats.TotalAlloc
}

// Run implements op.Runner.
func (p *heapProbe) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	defer p.noteUse()
	return p.Gateway.Run(ctx, call)
}

func (p *heapProbe) noteUse() {
	stats, _ := p.budget.Stats()
	p.counted = max(p.counted, stats.Used)
}

// Propose implements gateway.Log.
func (p *heapProbe) Propose(ctx context.Context, command []byte) (cluster.Reply, error) {
	before := allocated()
	defer func() { p.applied += allocated() - before }()

	return p.Solo.Propose(ctx, command)
}

// request returns the request for a step.
func (p *heapProbe) request(x step) (*http.Request, error) {
	o, _ := catalog.Lookup(x.op)
	route := wire.Routes(o)[0]

	input := op.JSON(p.expand(x.input))
	target, body, f := route.Encode(input)
	if f != nil {
		return nil, f
	}

	headers, f := route.EncodeHeaders(input)
	if f != nil {
		return nil, f
	}

	r := httptest.NewRequestWithContext(p.t.Context(), route.Method, target, bytes.NewReader(body))
	maps.Copy(r.Header, headers)
	r.Header.Set("Content-Type", wire.JSONType)

	as, branch, _ := strings.Cut(x.as, "+")
	as, org, _ := strings.Cut(as, "@")
	p.runner(as)
	r.Header.Set("Authorization", "Bearer "+p.tokens[as])

	for header, name := range map[string]string{wire.HeaderEnvironment: branch, wire.HeaderOrg: org} {
		if name != "" {
			r.Header.Set(header, p.names[name])
		}
	}

	return r, nil
}

// discardedResponse keeps only the status of a response, and the body of a problem document.
type discardedResponse struct {
	*httptest.ResponseRecorder
	onWrite func()
}

func (d discardedResponse) Write(b []byte) (int, error) {
	d.onWrite()

	if d.Code >= http.StatusBadRequest {
		return d.ResponseRecorder.Write(b)
	}

	return len(b), nil
}

// check runs a step, and fails the test if it allocates far more than it counts, even if it is refused.
func (p *heapProbe) check(x step) error {
	r, err := p.request(x)
	if err != nil {
		return err
	}

	response := discardedResponse{httptest.NewRecorder(), p.noteUse}
	p.counted, p.applied = 0, 0

	before := allocated()
	p.handler.ServeHTTP(response, r)
	heap := int64(allocated() - before - p.applied)

	if heap > garbageFactor*p.counted+uncountedHeap {
		p.t.Errorf("%s allocates %d KiB, but counts only %d KiB", x.op, heap>>10, p.counted>>10)
	}

	if stats, _ := p.budget.Stats(); stats.Used != 0 {
		p.t.Errorf("%s still counts %d bytes after its response", x.op, stats.Used)
	}

	if response.Code >= http.StatusBadRequest {
		return errors.New(response.Body.String())
	}

	return nil
}

// The budget bounds the heap only if each call counts what it holds. The test measures the whole process, so it is not
// parallel.
func TestLargestCallsCountTheirMemory(t *testing.T) {
	size.Long(t)

	seed, all := scenarios(t)
	runLargest := func(w *workStore, steps []step) {
		for _, x := range steps {
			mustRunLargest(w.t, x, func(x step) error {
				_, err := w.run(x, "")
				return err
			})
		}
	}

	fullPage := slices.Repeat([]step{parse(`alice object.create {"type":"sample","data":{}}`)}, 5)
	base := newWorkBase(t, nil, func(w *workStore) { runLargest(w, slices.Concat(seed, fullPage)) })
	probe := newHeapProbe(t)

	for _, name := range slices.Sorted(maps.Keys(all)) {
		// The tests of transport cover uploads. The input of a signed request is not its body.
		o, known := catalog.Lookup(name)
		if !known || o.Internal || o.Intake != nil || o.Signed {
			continue
		}

		t.Run(name, func(t *testing.T) {
			probe.workStore = base.open(t, scenario{})
			runLargest(probe.workStore, all[name].before)
			probe.useGateway()

			mustRunLargest(t, all[name].call, probe.check)
		})
	}
}

// The scenarios have no guards that parse content, and no queries that collect values.
func TestGuardsAndQueriesCountTheirMemory(t *testing.T) {
	size.Long(t)

	seed, _ := scenarios(t)
	base, probe := newWorkBase(t, seed), newHeapProbe(t)
	distinct := make([]int, 40_000)
	for i := range distinct {
		distinct[i] = i
	}

	for _, mode := range []string{"plain", "sealed"} {
		t.Run(mode, func(t *testing.T) {
			w := base.open(t, scenario{})
			probe.workStore = w
			if mode == "sealed" {
				w.Seal()
			}

			w.do(`root contract.set {"type":"series","schema":{"properties":{"zz":{"items":{"type":"integer"}}}}}`)
			w.do(`root unique.create {"type":"series","name":"name","paths":["data.name"],"per":"organization"}`)
			w.buildConstraints()
			w.permitAllData()
			w.must(withDenseArrays(parse(`alice object.create {"type":"series","data":{"name":"a"}} series=id`), 120_000))
			w.do(`alice object.create {"type":"values","data":{"v":%s}}`, listOf(distinct, "%d"))

			queries := []string{
				`alice object.count {"type":"values","group_by":"data.v"}`,
				`alice object.list {"type":"note","filter":"data.n IN (SELECT data.v FROM values)"}`,
				`alice object.list {"type":"series","filter":"data.zz = 0","order":"data.name"}`,
				`alice object.render {"type":"series","format":"csv","columns":"data.zz.a,data.zz.b,data.zz.c,data.zz.d"}`,
				`alice contract.check {"type":"series"}`,
				`root object.get {"id":"$series","all_data":true}`,
				`root object.count {"type":"values","group_by":"data.v","all_data":true}`,
				`root object.list {"type":"series","filter":"data.zz = 0","order":"data.name","all_data":true}`,
				`root object.export {"type":"series","all_data":true}`,
				`root object.render {"type":"series","format":"csv","columns":"data.zz.a,data.zz.b","all_data":true}`,
				`root contract.check {"type":"series","all_data":true}`,
			}
			for _, line := range queries {
				w.do("%s", line) // the cache of queries has its own limit
			}

			w.doAs("migration", `root object.patch {"id":"$series","patch":{"m":1},"all_data":true}`)
			probe.useGateway()
			for _, line := range append(queries,
				`alice object.patch {"id":"$series","patch":{"name":"b"}}`,
				`alice object.modify {"id":"$series","if":"data.zz = 0","insert":{"data.zz":[1]}}`,
				`root object.patch {"id":"$series","patch":{"name":"c"},"all_data":true}`,
				`root object.modify {"id":"$series","if":"data.zz = 0","insert":{"data.zz":[2]},"all_data":true}`,
				`root rollback.create {"request_id":"migration","mode":"overwrite","all_data":true}`,
				`alice rollback.create {"target":"$series","at":"1"}`,
			) {
				if err := probe.check(parse(line)); err != nil {
					t.Errorf("%s: %v", line, err)
				}
			}
		})
	}
}
