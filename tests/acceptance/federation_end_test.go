//go:build e2e

package acceptance_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func (f *federation) organizationEnds(t *testing.T) {
	a, b := f.connect(t, object{"lease_seconds": lease.Seconds()})
	invoice, order := a.share(t, "invoice"), b.share(t, "order")
	atB, atA := b.receives(t, invoice), a.receives(t, order)
	org := "/v1/orgs/" + a.org

	f.a.root().must(t, "POST", org+"/suspend", nil)
	deadline := time.Now().Add(lease)
	a.reader.everywhere(t, atA, 404)
	settle(t, func() string {
		late := time.Now().After(deadline)
		got := b.reader.ask(t, "GET", atB, nil)
		if got.status == 404 {
			return ""
		} else if late {
			t.Fatalf("after the lease: %v", got)
		}
		return got.String()
	})
	b.reaches(t, object{"state": "suspended", "suspended_by.remote": true, "suspended_by.reason": "organization"})
	b.ask(t, "POST", b.path+"/resume", nil).is(t, 409, "connector-inactive")

	f.a.root().must(t, "POST", org+"/reinstate", nil)
	a.reader.await(t, atA, object{"data": b.content(1)})
	b.reader.await(t, atB, object{"data": a.content(1)})

	a.must(t, "POST", org+"/revoke", nil)
	purged := object{"state": "revoked", "ended.reason": "organization", "purge": "confirmed", "purged": object{"local": true, "remote": true}}
	f.a.root().await(t, a.path, purged)
	b.reaches(t, purged)
	b.reader.everywhere(t, atB, 404)
	for s, path := range map[*side]string{f.a: atA, f.b: atB} {
		for _, path := range []string{path, path + "/versions/1"} {
			if got := s.root().ask(t, "GET", path, nil); got.decode(t)["data"] != nil {
				t.Errorf("after the purge: %v", got)
			}
		}
	}
	b.verifyStatement(t, b.statement(t, "connector_purge"))
	verifyTrails(t, a, b)
}

// statement returns the partner's control statement with an action.
func (p *party) statement(t *testing.T, action string) []byte {
	t.Helper()
	for _, notice := range p.all(t, p.path+"/statements?") {
		if notice["action"] == action {
			raw, err := json.Marshal(notice["statement"])
			if err != nil {
				t.Fatal(err)
			}
			return raw
		}
	}
	t.Fatalf("%s has no statement %s of its partner", p.name, action)
	return nil
}

// racedImport is an import that is read while it ends.
type racedImport struct {
	path   string
	reader account
	// ended is set after the receiver has acknowledged its end.
	ended atomic.Bool
}

// readsRaceWithdrawals ends imports one by one. The last one of each connector ends with its revocation, by either side in turn.
func (f *federation) readsRaceWithdrawals(t *testing.T) {
	const perConnector = 20
	var current atomic.Pointer[racedImport]
	var before, after atomic.Int64
	tickets := make(chan struct{})
	var readers sync.WaitGroup
	defer readers.Wait()
	defer close(tickets)
	for range 3 {
		readers.Go(func() {
			for range tickets {
				i := current.Load()
				ended := i.ended.Load()
				got, err := i.reader.try(t.Context(), "GET", i.path, nil)
				if err != nil || got.status != 404 && (ended || got.status != 200) {
					t.Errorf("acknowledged: %v; %v %v", ended, got, err)
				}
				map[bool]*atomic.Int64{false: &before, true: &after}[ended].Add(1)
			}
		})
	}
	race := func(i *racedImport, end func()) {
		current.Store(i)
		ctx, acknowledge := context.WithCancel(t.Context())
		var reading sync.WaitGroup
		defer reading.Wait()
		defer acknowledge()
		reading.Go(func() {
			for ctx.Err() == nil {
				tickets <- struct{}{}
				<-time.After(rand.N(4 * time.Millisecond))
			}
			for range 10 {
				tickets <- struct{}{}
			}
		})
		end()
		i.ended.Store(true)
	}
	for round := range max(*withdrawals/perConnector, 1) {
		a, b := f.connect(t, nil)
		versions := map[string]int{}
		for range perConnector {
			versions[a.share(t, "invoice")] = 1
		}
		for id, o := range b.holds(t, versions) {
			delete(versions, id)
			race(&racedImport{path: "/v1/objects/" + o["id"].(string), reader: b.reader}, func() {
				if len(versions) == 0 {
					[]*party{a, b}[round%2].do(t, "revoke")
					b.reaches(t, object{"state": "revoked"})
					return
				}
				a.withdraw(t, id)
				b.loses(t, id)
			})
		}
	}
	t.Logf("%d reads before and %d after the acknowledgement", before.Load(), after.Load())
}

// killEvery kills the leader of a side at once and then at an interval, until stop is called. That returns the number of kills.
func (s *side) killEvery(t *testing.T, interval time.Duration) (stop func() int) {
	done, kills := make(chan struct{}), 0
	var running sync.WaitGroup
	running.Go(func() {
		for {
			next := time.After(interval)
			if err := s.killLeader(t.Context()); err != nil {
				t.Error(err)
				return
			}
			kills++
			select {
			case <-next:
			case <-done:
				return
			}
		}
	})
	return sync.OnceValue(func() int {
		close(done)
		running.Wait()
		return kills
	})
}

// leaseEnds cuts the link and kills the receiver's leader every 5 s. The last answered heartbeat was sent before the cut.
func (f *federation) leaseEnds(t *testing.T) {
	a, b := f.connect(t, nil)
	withdrawn, kept := a.share(t, "invoice"), a.share(t, "invoice")
	paths := []string{b.receives(t, withdrawn), b.receives(t, kept)}
	f.destabilize(t)
	f.Cut(0, 1)
	deadline := time.Now().Add(lease + lease/100)
	a.withdraw(t, withdrawn)
	stop := f.b.killEvery(t, 5*time.Second)
	defer stop()
	visible := 0
	for ; time.Now().Before(deadline); <-time.After(min(time.Until(deadline), 100*time.Millisecond)) {
		if got := b.reader.ask(t, "GET", paths[0], nil); got.status == 200 {
			visible++
		} else {
			got.is(t, 404, "not-found")
		}
	}
	for n := range 30 {
		b.reader.ask(t, "GET", paths[n%2], nil).is(t, 404, "not-found")
	}
	t.Logf("%d reads succeeded within the lease; %d leaders were killed", visible, stop())
	b.reader.everywhere(t, paths[0], 404)
	b.holds(t, nil)
	b.reaches(t, object{"state": "active", "status": "hidden"})

	f.Heal()
	settle(t, func() string {
		found := b.imports(t)
		if found[withdrawn] != nil {
			t.Fatal("the withdrawn object is visible again")
		}
		if found[kept] == nil {
			return fmt.Sprint("the import is still hidden: ", b.get(t))
		}
		return ""
	})
	for _, action := range []string{"connector_lease_lost", "connector_lease_regained"} {
		if entries := f.b.root().all(t, "/v1/audit/entries?action="+action+"&target_id="+b.incoming); len(entries) != 1 {
			t.Errorf("%d entries %s, want 1", len(entries), action)
		}
	}
}
