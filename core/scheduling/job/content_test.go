package job_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

func text(size int) string { return `"<` + strings.Repeat("x", size-3) + `"` }

// keyed runs a call with an idempotency key. It returns the output, and a function that repeats the call.
func (w *world) keyed(r op.Runner, call op.Call) (first op.JSON, repeat func() op.JSON) {
	w.t.Helper()
	call.IdempotencyKey = fmt.Sprintf("%032d", w.Length())
	run := func(replayed bool) op.JSON {
		w.t.Helper()
		reply, err := r.Run(w.t.Context(), new(call))
		if err != nil || reply.Replayed != replayed {
			w.t.Fatalf("%s: %v", call.Op, err)
		}
		return reply.Output
	}
	return run(false), func() op.JSON { return run(true) }
}

func callOf(name, format string, args ...any) op.Call {
	return op.Call{Op: name, Input: fmt.Appendf(nil, format, args...)}
}

func batchOf(calls ...op.Call) (batch op.Call) {
	for _, c := range calls {
		batch.Items = append(batch.Items, op.Item{Op: c.Op, Input: c.Input})
	}
	return batch
}

func TestStoredResultsHaveNoCopiesOfContent(t *testing.T) {
	t.Parallel()
	engine := memdb.New()
	w := worldOf(t, testkit.Over(t, engine))
	large := text(50_000)
	var checks []func(jobsEnded bool)
	// run makes a call whose repeats have the same output, except for payloads that only the jobs have.
	run := func(fromJob bool, call op.Call) op.JSON {
		first, repeat := w.keyed(w.alice, call)
		if !bytes.Contains(first, []byte(large)) {
			t.Fatalf("%s: the output has no content", call.Op)
		}
		check := func(jobsEnded bool) {
			want := string(first)
			if fromJob && jobsEnded {
				want = strings.ReplaceAll(want, `,"payload":`+large, "")
			}
			if got := repeat(); string(got) != want {
				t.Errorf("%s, jobs ended %v: the repeat has %d bytes, want %d", call.Op, jobsEnded, len(got), len(want))
			}
		}
		check(false)
		checks = append(checks, check)
		return first
	}
	enqueue := callOf("job.enqueue", `{"queue":"q","name":"n","payload":%s}`, large)
	create := callOf("object.create", `{"type":"note","data":{"a":%s}}`, large)
	id := op.OutputID(run(false, enqueue))
	run(false, batchOf(enqueue, create, enqueue))
	note := op.OutputID(run(false, create))
	run(false, batchOf(callOf("object.patch", `{"id":%q,"patch":{"b":1}}`, note)))
	schedule := op.OutputID(run(false, callOf("schedule.create", `{"name":"s","interval_seconds":3600,"job":%s}`, enqueue.Input)))
	run(false, callOf("schedule.pause", `{"id":%q}`, schedule))
	run(true, callOf("schedule.trigger", `{"id":%q}`, schedule))
	run(true, callOf("job.retry", `{"id":%q}`, id))
	var reserved job.Reservation
	if err := op.Unmarshal(run(true, callOf("queue.reserve", `{"queue":"q","max":10}`)), &reserved); err != nil || len(reserved.Jobs) != 4 {
		t.Fatal(len(reserved.Jobs), err)
	}
	run(true, callOf("job.cancel", `{"id":%q}`, id))
	for _, l := range reserved.Jobs {
		run(false, callOf("job.ack", `{"id":%q,"lease_token":%q,"result":%s}`, l.ID, l.LeaseToken, large))
		run(false, callOf("job.ack", `{"id":%q,"lease_token":%q}`, l.ID, l.LeaseToken))
	}
	w.keyed(w.alice, callOf("schedule.update", `{"id":%q,"job":{"queue":"q","name":"n","payload":1}}`, schedule))
	w.keyed(w.alice, callOf("object.update", `{"id":%q,"data":{}}`, note))
	for _, check := range checks {
		check(true)
	}
	stored := 0
	err := engine.Dump(t.Context(), engine.Published(), nil, func(v storage.Version) error {
		if key.SpaceID(v.Key) == key.IdempotencyDay.ID {
			stored += len(v.Value)
		}
		return nil
	})
	if err != nil || stored >= len(large) {
		t.Errorf("the stored results have %d bytes (%v)", stored, err)
	}
}

func TestResultOfEarlierLevelKeepsItsPayload(t *testing.T) {
	t.Parallel()
	w := worldOf(t, testkit.At(t, 10))
	w.keyed(w.alice, callOf("job.enqueue", `{"queue":"q","name":"n","payload":%s}`, text(5000)))
	first, repeat := w.keyed(w.worker, callOf("queue.reserve", `{"queue":"q"}`))
	var reserved job.Reservation
	if err := op.Unmarshal(first, &reserved); err != nil {
		t.Fatal(err)
	}
	w.ack(leaseOf(reserved.Jobs[0]))
	if !bytes.Equal(repeat(), first) {
		t.Error("the repeat has another output")
	}
}

func TestRequestsOfTheLargestSizeAreAccepted(t *testing.T) {
	t.Parallel()
	const size = 1<<20/100 - 160
	content := text(size)
	hundred := func(item func(i int) op.Call) (calls []op.Call) {
		for i := range 100 {
			calls = append(calls, item(i))
		}
		return calls
	}
	batch := func(name, format string) func(*world) op.Call {
		return func(*world) op.Call {
			return batchOf(hundred(func(i int) op.Call { return callOf(name, format, i, content) })...)
		}
	}
	many := func(name string, item func(i int) op.Call) op.Call {
		var items []string
		for _, c := range hundred(item) {
			items = append(items, string(c.Input))
		}
		return callOf(name, `{"items":[%s]}`, strings.Join(items, ","))
	}
	const enqueue = `{"queue":"q%d","name":"n","payload":%s}`
	for name, call := range map[string]func(w *world) op.Call{
		"enqueue_many": func(*world) op.Call {
			return many("job.enqueue_many", func(i int) op.Call { return callOf("", enqueue, i, content) })
		},
		"finish_many": func(w *world) op.Call {
			w.fill(w.alice, 100, func(int) job.EnqueueInput { return input(job.Definition{}) })
			leases := append(w.reserve(w.alice, 50), w.reserve(w.alice, 50)...)
			return many("job.finish_many", func(i int) op.Call {
				return callOf("", `{"id":%q,"lease_token":%q,"outcome":"ack","result":%s}`, leases[i].ID, leases[i].LeaseToken, content)
			})
		},
		"jobs":      batch("job.enqueue", enqueue),
		"schedules": batch("schedule.create", `{"name":"s","interval_seconds":3600,"job":`+enqueue+`}`),
		"secrets":   batch("secret.create", `{"name":"s%d","value":%s}`),
		"objects":   batch("object.create", `{"type":"note","data":{"n":%d,"a":%s}}`),
	} {
		for _, level := range []uint64{10, 11} {
			t.Run(fmt.Sprint(name, " at level ", level), func(t *testing.T) {
				t.Parallel()
				w := worldOf(t, testkit.At(t, level))
				w.keyed(w.alice, call(w))
			})
		}
	}
}
