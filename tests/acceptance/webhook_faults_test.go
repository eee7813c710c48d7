//go:build e2e

package acceptance_test

import (
	"context"
	"errors"
	"flag"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

var deliveries = flag.Int("deliveries", 200, "webhook deliveries in tests, with a killed leader for each 500 and a revocation for each 10")

// change identifies an event without its id.
type change struct {
	object  string
	version int
}

// Each leader dies with open requests, unreported successes and unsent events. All events arrive,
// repeats have the same id, and per_target keeps the order of versions.
func TestWebhooksWhileLeadersDie(t *testing.T) {
	if ranInChild(t) {
		return
	}
	const objects, versionsPerBatch = 10, 10
	kills := max(1, *deliveries/500)
	batches := max(1, *deliveries/kills/(objects*versionsPerBatch))
	alice := newcomer(t, "alice")
	var ids []string
	for range objects {
		ids = append(ids, alice.note(t, object{}))
	}
	var limit atomic.Int64 // later versions get no response
	var held [2]atomic.Bool
	var receivers [2]*receiver
	for i, ordering := range []string{"per_target", "none"} {
		receivers[i] = alice.subscribe(t, object{"ordering": ordering}, func(ctx context.Context, _ http.ResponseWriter, m message) {
			if int64(m.Data.Version) > limit.Load() {
				held[i].Store(true)
				<-ctx.Done()
			}
		})
	}
	last := 1
	for range kills {
		last += batches * versionsPerBatch
		limit.Store(int64(last - versionsPerBatch/2))
		held[0].Store(false)
		held[1].Store(false)
		for range batches {
			alice.changeAll(t, slices.Repeat(ids, versionsPerBatch))
		}
		until(t, "open requests", func(context.Context) bool { return held[0].Load() && held[1].Load() })
		victim := awaitLeader(t)
		err := cluster.Kill(victim)
		limit.Store(int64(last))
		if err := errors.Join(err, cluster.Start(victim), cluster.Ready(t.Context(), victim)); err != nil {
			t.Fatal(err)
		}
	}
	events := objects * (last - 1)
	for i, r := range receivers {
		until(t, "all events", func(context.Context) bool { return r.distinct(t, i == 0) == events })
		t.Logf("%d kills: %d events in %d requests", kills, events, len(r.received()))
	}
	until(t, "an empty outbox", func(context.Context) bool { return alice.outboxRows(t) == 0 })
	sameHeads(t)
}

// distinct returns the number of different events, and checks their ids and, if asked, their order.
func (r *receiver) distinct(t *testing.T, ordered bool) int {
	t.Helper()
	ids, used := map[change]string{}, map[string]bool{}
	for _, m := range r.received() {
		c := change{m.Data.TargetID, m.Data.Version}
		if before, repeated := ids[c]; repeated != used[m.id()] || repeated && before != m.id() {
			t.Fatalf("%v has the id %s, and had %q", c, m.id(), before)
		}
		if ordered && c.version > 2 && ids[change{c.object, c.version - 1}] == "" {
			t.Fatalf("%v arrived before the previous version", c)
		}
		ids[c], used[m.id()] = m.id(), true
	}
	return len(ids)
}

// The versions of an object that is raced by a revocation.
const (
	// revokeAt is the version whose arrival starts the revocation.
	revokeAt = 11
	// lastVersion is due only after the revocation was acknowledged.
	lastVersion = 21
)

// revocation is the removal of a member while the versions of an object are sent to their webhook.
type revocation struct {
	due          chan struct{}
	acknowledged chan struct{}
	call, reply  time.Time
	revision     uint64
}

// respond spreads the last versions over the time that the revocation takes.
func (r *revocation) respond(ctx context.Context, version int) {
	if version < revokeAt {
		return
	}
	select {
	case r.due <- struct{}{}:
	default:
	}
	var next <-chan time.Time
	if version < lastVersion-1 {
		next = time.After(time.Duration(version-revokeAt) * time.Millisecond)
	}
	select {
	case <-next:
	case <-r.acknowledged:
	case <-ctx.Done():
	}
}

// run shares an object with a member, updates it, and removes the member during the deliveries.
func (r *revocation) run(t *testing.T, owner, member person, id string) {
	t.Helper()
	defer close(r.acknowledged)
	scope := owner.scope(t, "")
	owner.project(t, scope, id, "read")
	owner.add(t, scope, member, "viewer")
	owner.changeAll(t, slices.Repeat([]string{id}, lastVersion-1))
	select {
	case <-r.due:
	case <-time.After(time.Minute):
		t.Fatal("a member did not receive the versions of ", id)
	}
	r.call = time.Now()
	a := owner.ask(t, "DELETE", "/v1/scopes/"+scope+"/members/"+member.id, nil)
	r.reply = time.Now()
	a.good(t)
	r.revision = a.revision(t)
}

// sendsUntilRevoked allows the input "send" only before the input "revoke".
var sendsUntilRevoked = porcupine.Model{
	Init: func() any { return false },
	Step: func(revoked, in, _ any) (bool, any) { return !revoked.(bool), in == "revoke" },
}

// check checks the messages about the object. A receiver can't see when a request starts, but with
// per_target that is between its first response to the previous version and the arrival.
func (r *revocation) check(t *testing.T, start time.Time, messages []message) {
	t.Helper()
	at := func(when time.Time) int64 { return int64(when.Sub(start)) }
	history := []porcupine.Operation{{Input: "revoke", Call: at(r.call), Return: at(r.reply)}}
	answered := map[int]int64{}
	for _, m := range messages {
		history = append(history, porcupine.Operation{Input: "send", Call: answered[m.Data.Version-1], Return: at(m.arrived)})
		if answered[m.Data.Version] == 0 {
			answered[m.Data.Version] = at(m.answered)
		}
		if judged, err := strconv.ParseUint(m.header.Get("Weir-Revision"), 10, 64); err != nil || judged >= r.revision {
			t.Errorf("%+v was sent at revision %d, access ended at %d (%v)", m.Data, judged, r.revision, err)
		}
	}
	if !porcupine.CheckOperations(sendsUntilRevoked, history) {
		t.Errorf("a request started after the revocation was acknowledged: %v", history)
	}
}

// No request starts after the removal of the webhook's owner from the scope was acknowledged, even
// for events from before.
func TestWebhooksRaceRevocations(t *testing.T) {
	shareCluster(t)
	const members = 4
	start, owner, rounds := time.Now(), newcomer(t, "owner"), max(1, *deliveries/(revokeAt-1)/members)
	var receivers []*receiver
	var revocations sync.Map // by object
	var all sync.WaitGroup
	for range members {
		member := newcomer(t, "member")
		r := member.subscribe(t, object{"ordering": "per_target"}, func(ctx context.Context, _ http.ResponseWriter, m message) {
			if r, ok := revocations.Load(m.Data.TargetID); ok {
				r.(*revocation).respond(ctx, m.Data.Version)
			}
		})
		receivers = append(receivers, r)
		all.Go(func() {
			for range rounds {
				id, r := owner.note(t, object{}), &revocation{due: make(chan struct{}, 1), acknowledged: make(chan struct{})}
				revocations.Store(id, r)
				r.run(t, owner, member, id)
			}
			marker := member.note(t, object{})
			member.listedAs(t, r.route, r.await(t, marker, member.change(t, marker)).id(), "delivered")
		})
	}
	all.Wait()
	if t.Failed() {
		return
	}
	about := map[string][]message{}
	for _, r := range receivers {
		for _, m := range r.received() {
			about[m.Data.TargetID] = append(about[m.Data.TargetID], m)
		}
	}
	var sent, racing int
	var latest time.Duration
	for id, value := range revocations.Range {
		r, messages := value.(*revocation), about[id.(string)]
		r.check(t, start, messages)
		for _, m := range messages {
			sent++
			if m.arrived.After(r.call) {
				racing, latest = racing+1, max(latest, m.arrived.Sub(r.reply))
			}
		}
	}
	t.Logf("%d revocations, %d deliveries; %d arrived after the revocation was requested, at most %v after its acknowledgement", members*rounds, sent, racing, latest)
}
