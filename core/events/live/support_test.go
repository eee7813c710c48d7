package live_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/live"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/heap"
	"github.com/weir-store/weir/tests/testkit"
)

func TestMain(m *testing.M) {
	heap.Tune()
	m.Run()
}

type members = map[string]any

// store is a store in virtual time.
type store struct {
	*testkit.Solo
	t      *testing.T
	engine *countingEngine
}

// countingEngine counts the states that were opened. A stream opens one whenever it wakes.
type countingEngine struct {
	storage.Engine
	opened atomic.Int64
}

func (e *countingEngine) Snapshot(revision uint64) (storage.Snapshot, error) {
	e.opened.Add(1)

	return e.Engine.Snapshot(revision)
}

func withStore(t *testing.T, test func(s *store)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		engine := &countingEngine{Engine: memdb.New()}
		s := &store{Solo: testkit.Over(t, engine), t: t, engine: engine}
		s.Clock.Follow()
		s.Configure(func(c *gateway.Config) { c.Hold = 0 })
		test(s)
	})
}

// settle lets virtual time pass until the streams have judged all changes.
func (s *store) settle() {
	<-time.After(100 * time.Millisecond)
	synctest.Wait()
}

// id runs a call, and returns the ID in its output.
func (s *store) id(as op.Runner, name, input string, args ...any) string {
	s.t.Helper()

	out := s.Call(as, name, input, args...)
	if org, ok := out["org"].(members); ok {
		out = org
	}

	id, _ := out["id"].(string)

	return id
}

// hide binds a new rule that hides a field, and returns its ID.
func (s *store) hide(field, targetType, target string) string {
	s.t.Helper()

	const rule = `{"name":"hide","rule_type":"redaction","effect":"deny","conditions":{"redactions":{%q:{}}}}`

	id := s.id(s.Admin(), "rule.create", rule, field)
	s.Call(s.Admin(), "rule.bind", `{"id":%q,"target_type":%q,"target_id":%q}`, id, targetType, target)

	return id
}

// stream collects the events of an open stream.
type stream struct {
	mu     sync.Mutex
	events []events.Event
	cursor op.Cursor
}

func (s *store) open(as op.Runner, call op.Call, in members) *stream {
	s.t.Helper()

	call.Op = events.Stream.Name
	call.Input, _ = json.Marshal(in)
	reply, err := as.Run(s.t.Context(), &call)
	if err != nil {
		s.t.Fatalf("event.stream with %s: %v", call.Input, err)
	}

	st := &stream{}
	var reading sync.WaitGroup
	reading.Go(func() {
		defer func() { _ = reply.Feed.Close() }() // the stream has ended

		for {
			messages, err := reply.Feed.Next(s.t.Context())
			if err != nil {
				return
			}

			st.add(s.t, messages)
		}
	})
	s.t.Cleanup(reading.Wait)

	return st
}

func (st *stream) add(t *testing.T, messages []op.Message) {
	st.mu.Lock()
	defer st.mu.Unlock()

	for _, m := range messages {
		st.cursor = m.Cursor
		if m.Kind != op.MessageItem {
			continue
		}

		var e events.Event
		if err := json.Unmarshal(m.Data, &e); err != nil {
			t.Errorf("the message %s is not an event: %v", m.Data, err)
		}

		st.events = append(st.events, e)
	}
}

// take returns the events since its last call.
func (st *stream) take() []events.Event {
	st.mu.Lock()
	defer st.mu.Unlock()

	taken := st.events
	st.events = nil

	return taken
}

// watch opens a stream for some lists in JSON.
func (s *store) watch(as op.Runner, lists ...string) *stream {
	s.t.Helper()

	return s.open(as, op.Call{}, members{"lists": "[" + strings.Join(lists, ",") + "]"})
}

// changed returns the lists that were reported since its last call.
func (st *stream) changed() (lists []int) {
	for _, e := range st.take() {
		var data live.Changed
		if err := json.Unmarshal(*e.Data, &data); err != nil || e.Type != live.ListsChanged {
			panic(fmt.Sprintf("got the event %s with %s, want %s", e.Type, *e.Data, live.ListsChanged))
		}

		lists = append(lists, data.Lists...)
	}

	slices.Sort(lists)

	return slices.Compact(lists)
}

// expect fails unless exactly some lists were reported after a step.
func (s *store) expect(st *stream, step string, want ...int) {
	s.t.Helper()
	s.settle()

	if got := st.changed(); !slices.Equal(got, want) {
		s.t.Errorf("after %s, the stream has reported the lists %v, want %v", step, got, want)
	}
}
