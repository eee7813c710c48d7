//go:build e2e

package acceptance_test

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

var usageEvents = flag.Int("usage-events", 10_000, "events that are repeated while leaders are killed; the target is 100000")

// The cases share a cluster, whose compliance checks follow.
func TestA6_03QuotasAndUsageAreExact(t *testing.T) {
	if ranInChild(t) {
		return
	}
	root().must(t, "PATCH", "/v1/cluster/limits", object{"seal_content": true, "keyring_copied": true}) // for the purge
	t.Run("creates", createsUpToTheLimit)
	t.Run("uploads", uploadsUpToTheLimit)
	t.Run("enforced events", eventsUpToTheLimit)
	t.Run("repeated events", repeatedEventsCountOnce)
	sameHeads(t)
}

// limitedTenant creates an organization with quotas.
func limitedTenant(t *testing.T, quotas object) tenant {
	t.Helper()
	x := user(t, "owner").tenant(t)
	root().must(t, "PUT", "/v1/orgs/"+x.id+"/quotas", quotas)
	return x
}

// used returns the use of a quota, which must be the same on all nodes.
func (x tenant) used(t *testing.T, metric string) int64 {
	t.Helper()
	var all [3]int64
	for node := range all {
		all[node] = num(quotaOf(x.key.at(t, node, "GET", "/v1/orgs/"+x.id+"/quotas", nil).good(t), metric)["used"])
	}
	if all[0] != all[1] || all[1] != all[2] {
		t.Errorf("the nodes report %v for %s", all, metric)
	}
	return all[0]
}

// exceeds reports whether a response is the refusal for a limit and its use.
func (a answer) exceeds(metric string, limit, used int64) bool {
	var p struct {
		Code, Metric string
		Limit, Used  int64
	}
	return json.Unmarshal(a.body, &p) == nil && a.status == 429 && p.Code == "quota-exceeded" && p.Metric == metric && p.Limit == limit && p.Used == used
}

// quotaOf returns one item of the output of quota.get.
func quotaOf(out object, metric string) object {
	all := out["quotas"].([]any)
	return all[slices.IndexFunc(all, func(q any) bool { return q.(object)["metric"] == metric })].(object)
}

// concurrently starts calls, and returns a function that waits for them. Their context has a time limit.
func concurrently(t *testing.T, count int64, call func(ctx context.Context, n int64) error) (wait func()) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	var all sync.WaitGroup
	for n := range count {
		all.Go(func() {
			if err := call(ctx, n); err != nil {
				t.Error(err)
			}
		})
	}
	t.Cleanup(func() { cancel(); all.Wait() })
	return all.Wait
}

// killLeader kills the leader directly after a function, and returns a function that starts it again.
func killLeader(t *testing.T, before func()) (restart func()) {
	t.Helper()
	victim := awaitLeader(t)
	before()
	noError(t, cluster.Kill(victim))
	return func() {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		noError(t, cluster.Start(victim))
		noError(t, cluster.Ready(ctx, victim))
	}
}

func createsUpToTheLimit(t *testing.T) {
	const limit, creates, early = 100, 300, 90
	full, other := limitedTenant(t, object{"stored_objects": limit}), limitedTenant(t, object{"stored_objects": 2 * limit})
	loads := []*load{{who: full.key, ids: map[string]int64{}}, {who: other.key, ids: map[string]int64{}}}
	// The first acknowledgement causes the kill. Most creates begin with it, so that the limit is never reached before.
	acknowledged, killing := make(chan struct{}), make(chan struct{})
	first := sync.OnceFunc(func() { close(acknowledged) })
	var wait func()
	restart := killLeader(t, func() {
		wait = concurrently(t, creates+limit+1, func(ctx context.Context, n int64) error {
			if n >= early {
				<-killing
			}
			l := loads[n/creates]
			id, err := l.create(ctx, n)
			first()
			if refusal, ok := errors.AsType[*unexpected](err); ok && refusal.exceeds("stored_objects", limit, limit) {
				return nil
			}
			l.mu.Lock()
			defer l.mu.Unlock()
			l.ids[id] = n
			return err
		})
		<-acknowledged
		close(killing)
	})
	wait()
	restart()
	for i, x := range []tenant{full, other} {
		if want, used := limit+i, x.used(t, "stored_objects"); len(loads[i].ids) != want || used != int64(want) {
			t.Fatalf("%d creates were acknowledged and %d objects count, want %d", len(loads[i].ids), used, want)
		}
		for node := range 3 {
			loads[i].allThere(t, node)
		}
	}
	deleteRestoreAndPurge(t, full, limit)
}

// deleteRestoreAndPurge requires an organization at its limit.
func deleteRestoreAndPurge(t *testing.T, x tenant, limit int64) {
	o := x.key.ask(t, "GET", "/v1/objects?limit=1", nil).items(t)[0]
	path, before := "/v1/objects/"+o["id"].(string), x.used(t, "stored_bytes")
	x.key.must(t, "DELETE", path, nil)
	if objects, bytes := x.used(t, "stored_objects"), x.used(t, "stored_bytes"); objects != limit-1 || bytes != before {
		t.Errorf("a deletion leaves %d objects, and %d of %d bytes", objects, bytes, before)
	}
	x.key.note(t, o["data"])
	size := x.used(t, "stored_bytes") - before
	if a := x.key.ask(t, "POST", path+"/restore", object{}); !a.exceeds("stored_objects", limit, limit) {
		t.Errorf("%v; want a refusal", a)
	}
	x.key.must(t, "POST", path+"/purge", nil)
	if objects, bytes := x.used(t, "stored_objects"), x.used(t, "stored_bytes"); objects != limit || bytes != before || size <= 0 {
		t.Errorf("a create and a purge of %d bytes leave %d objects and %d bytes, want %d", size, objects, bytes, before)
	}
}

func uploadsUpToTheLimit(t *testing.T) {
	const mib = 1 << 20
	x := limitedTenant(t, object{"stored_bytes": 10*mib + mib/2})
	files := "/v1/objects/" + x.key.note(t, object{}) + "/files"
	var answers [20]answer
	concurrently(t, int64(len(answers)), func(ctx context.Context, n int64) (err error) {
		answers[n], err = send(ctx, int(n%3), x.key.token, "PUT", fmt.Sprint(files, "/", n), string(noise(mib)), header{"Content-Type", "application/octet-stream"})
		return err
	})()
	stored := 0
	for _, a := range answers {
		if a.status == 201 {
			stored++
			continue
		}
		a.is(t, 429, "quota-exceeded")
		if a.decode(t)["metric"] != "stored_bytes" {
			t.Error(a)
		}
	}
	if listed, used := len(x.key.ask(t, "GET", files, nil).items(t)), x.used(t, "stored_bytes"); stored != 10 || listed != 10 || used < 10*mib || used > 10*mib+mib/2 {
		t.Errorf("%d uploads succeeded, %d files are listed and %d bytes count; want 10 of 1 MiB", stored, listed, used)
	}
}

// statuses returns the status of each event in the response of usage.record; none for another response.
func (a answer) statuses() (all []string) {
	var out struct{ Items []struct{ Status string } }
	if a.status != 200 || json.Unmarshal(a.body, &out) != nil {
		return nil
	}
	for _, item := range out.Items {
		all = append(all, item.Status)
	}
	return all
}

// hasUsage checks the sums of an organization on all nodes.
func (x tenant) hasUsage(t *testing.T, wantAmount, wantEvents int64) {
	t.Helper()
	for node := range 3 {
		for _, granularity := range []string{"hour", "day", "month"} {
			var amount, events int64
			for _, sum := range x.key.at(t, node, "GET", "/v1/orgs/"+x.id+"/usage?granularity="+granularity, nil).items(t) {
				amount, events = amount+num(sum["amount"]), events+num(sum["events"])
			}
			if amount != wantAmount || events != wantEvents {
				t.Errorf("by %s, node %d has the sum %d of %d events, want %d of %d", granularity, node, amount, events, wantAmount, wantEvents)
			}
		}
	}
}

func eventsUpToTheLimit(t *testing.T) {
	const limit, calls = 100, 1000
	x, l := user(t, "owner").tenant(t), &load{who: newHost(t)}
	root().must(t, "PUT", "/v1/plans/small", object{"currency": "EUR", "limits": []object{{"metric": "emails", "window": "month", "limit": limit}}})
	root().must(t, "PUT", "/v1/orgs/"+x.id+"/subscription", object{"plan": "small"})
	at := time.Now().UTC().Format(time.RFC3339) // one window, even at the end of a month
	var recorded atomic.Int64
	concurrently(t, calls, func(ctx context.Context, n int64) error {
		in := object{"enforce": true, "events": []object{{"metric": "emails", "amount": 1, "key": fmt.Sprint(n), "at": at}}}
		a, err := l.post(ctx, n, "/v1/orgs/"+x.id+"/usage", in, "Idempotency-Key", l.key(n))
		if err != nil || a.exceeds("emails", limit, limit) && a.header.Get("Retry-After") != "" {
			return err
		}
		if !slices.Equal(a.statuses(), []string{"recorded"}) {
			return &unexpected{a}
		}
		recorded.Add(1)
		return nil
	})()
	if recorded.Load() != limit {
		t.Errorf("%d events were recorded, want %d", recorded.Load(), limit)
	}
	x.hasUsage(t, limit, limit)
}

// repeatedEvents sends events of which each occurs one to five times, in random order.
type repeatedEvents struct {
	host  person
	path  string
	calls chan []int
	// recorded counts for each event the responses with that status. retried is set if such a response may have been lost.
	recorded []atomic.Int32
	retried  []atomic.Bool
	answered atomic.Int64
}

func amountOf(event int) int { return 1 + event%7 }

// client makes calls until none is left. It sends no idempotency key, so only the keys of the events prevent a second count.
func (e *repeatedEvents) client(ctx context.Context, n int64) error {
	for call := range e.calls {
		var events []object
		for _, event := range call {
			events = append(events, object{"metric": "emails", "amount": amountOf(event), "key": strconv.Itoa(event)})
		}
		l := &load{who: e.host}
		a, err := l.post(ctx, n, e.path, object{"events": events})
		if err != nil {
			return err
		}
		got := a.statuses()
		if len(got) != len(events) || slices.Contains(got, "failed") {
			return &unexpected{a}
		}
		for i, event := range call {
			if got[i] == "recorded" {
				e.recorded[event].Add(1)
			}
			e.retried[event].CompareAndSwap(false, l.repeat.Load() > 0)
		}
		e.answered.Add(1)
	}
	return nil
}

// sendThroughKill sends events from 20 clients, and kills the leader after the first responses.
func (e *repeatedEvents) sendThroughKill(t *testing.T, events []int) {
	t.Helper()
	const clients, callSize = 20, 200
	e.calls = make(chan []int, len(events)/callSize+1)
	for call := range slices.Chunk(events, callSize) {
		e.calls <- call
	}
	close(e.calls)
	e.answered.Store(0)
	var wait func()
	restart := killLeader(t, func() {
		wait = concurrently(t, clients, e.client)
		until(t, "recorded events", func(context.Context) bool { return e.answered.Load() > int64(cap(e.calls)/10) })
	})
	wait()
	restart()
}

func repeatedEventsCountOnce(t *testing.T) {
	x, count := user(t, "owner").tenant(t), *usageEvents
	e := &repeatedEvents{host: newHost(t), path: "/v1/orgs/" + x.id + "/usage", recorded: make([]atomic.Int32, count), retried: make([]atomic.Bool, count)}
	var all []int
	var sum int64
	for event := range count {
		all, sum = append(all, slices.Repeat([]int{event}, 1+event%5)...), sum+int64(amountOf(event))
	}
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	e.sendThroughKill(t, all[:len(all)/2])
	e.sendThroughKill(t, all[len(all)/2:])
	interrupted := false
	for event := range count {
		times, retried := e.recorded[event].Load(), e.retried[event].Load()
		if times > 1 || times == 0 && !retried {
			t.Fatalf("the event %d was recorded %d times", event, times)
		}
		interrupted = interrupted || retried
	}
	if !interrupted {
		t.Error("no kill has interrupted a call")
	}
	x.hasUsage(t, sum, int64(count))
}
