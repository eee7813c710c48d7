package catalog_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
)

// serials returns the numbers from 1 to n.
func serials(n int) []int {
	all := make([]int, n)
	for i := range all {
		all[i] = i + 1
	}
	return all
}

// measureInput sets the call that is measured to a command of the cluster.
func (w *workStore) measureInput(o *op.Operation, in any) {
	w.t.Helper()
	input, err := op.Marshal(in)
	if err != nil {
		w.t.Fatal(err)
	}
	w.measure("system %s %s", o.Name, input)
}

// inspect calls fn with the newest state.
func (w *workStore) inspect(fn func(v state.View)) {
	w.t.Helper()
	if err := w.Look(func(v state.View) error { fn(v); return nil }); err != nil {
		w.t.Fatal(err)
	}
}

// enqueueJobs adds n jobs of alice from a format that takes the number of a job.
func (w *workStore) enqueueJobs(n int, format string) {
	w.t.Helper()
	for part := range slices.Chunk(serials(n), 100) {
		w.do(`alice job.enqueue_many {"items":%s}`, listOf(part, format))
	}
}

// reserveJobs reserves up to 50 jobs of a queue, and returns each as an item of job.finish_many without its outcome.
func (w *workStore) reserveJobs(queue string) (leases []string) {
	w.t.Helper()
	var out struct {
		Jobs []struct {
			ID    string
			Token string `json:"lease_token"`
		}
	}
	if err := op.Unmarshal(w.do(`alice queue.reserve {"queue":%q,"max":50}`, queue), &out); err != nil {
		w.t.Fatal(err)
	}
	for _, j := range out.Jobs {
		leases = append(leases, fmt.Sprintf(`"id":%q,"lease_token":%q`, j.ID, j.Token))
	}
	return leases
}

// sweepCases are the cases of a command that changes jobs in steps: one that changes all, and one that passes them.
func sweepCases(operation string, dead bool) []workCase {
	grow := func(name string) func(w *workStore) {
		return func(w *workStore) {
			n := size.Of(300, 1000)
			w.enqueueJobs(n, `{"queue":"swept","name":"work","scope_id":"$team","unique_key":"%d"}`)
			for i := 0; dead && i < n; i += 50 {
				w.do(`alice job.finish_many {"items":%s}`, listOf(w.reserveJobs("swept"), `{%s,"outcome":"fail","retryable":false}`))
			}
			w.measure(`alice %s {"queue":"swept","name":%q}`, operation, name)
		}
	}
	return []workCase{{name: "matching", grow: grow("work"), sparse: true}, {name: "others", grow: grow("other"), sparse: true}}
}

func duplicateJobs(w *workStore) {
	const format = `{"queue":"twice","name":"work","unique_key":"%d"}`
	w.enqueueJobs(100, format)
	w.measure(`alice job.enqueue_many {"items":%s}`, listOf(serials(100), format))
}

func lostLeases(w *workStore) {
	w.enqueueJobs(100, `{"queue":"lost","name":"work","unique_key":"%d"}`)
	items := listOf(append(w.reserveJobs("lost"), w.reserveJobs("lost")...), `{%s,"outcome":"release"}`)
	w.do(`alice job.finish_many {"items":%s}`, items)
	w.measure(`alice job.finish_many {"items":%s}`, items)
}

func jobsInManyScopes(w *workStore) {
	for _, scope := range w.repeat(many, `alice scope.create {"name":"jobs#"}`) {
		w.do(`alice job.enqueue {"queue":"wide","name":"job1","scope_id":%q}`, scope)
	}
	w.measure(`alice queue.reserve {"queue":"wide","names":%s}`, listOf(serials(50), `"job%d"`))
}

func blockedKeys(w *workStore) {
	const format = `{"queue":"keyed","name":"work","concurrency_key":"%d"}`
	n := size.Of(400, 1950)
	w.do(`root queue.configure {"queue":"keyed","concurrency_per_key":1}`)
	w.enqueueJobs(n, format)
	for range n / 50 {
		w.reserveJobs("keyed")
	}
	w.enqueueJobs(n+1, format)
	w.measure(`alice queue.reserve {"queue":"keyed"}`)
}

func dueSchedules(w *workStore) {
	line := `alice schedule.create {"interval_seconds":3600,"scope_id":"$team","job":{"queue":"due","name":"work","payload":"%s"}}`
	ids := w.repeat(size.Of(100, scheduling.MaxFirings), line, strings.Repeat("x", 100))
	w.Clock.Advance(time.Hour + time.Minute)
	var in scheduling.FireInput
	w.inspect(func(v state.View) {
		for _, id := range ids {
			p := scheduling.ProgressOf(v, urn.ID(id))
			in.Items = append(in.Items, scheduling.Firing{ID: p.ID, Revision: p.Revision, Due: []state.Time{p.Next}, Next: p.Then, Then: p.Then + state.Hour})
		}
	})
	w.measureInput(scheduling.Fire.Operation, in)
}
