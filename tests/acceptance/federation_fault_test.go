//go:build e2e

package acceptance_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/lan"
)

// sender changes the objects of one direction of a connector, and stores the versions that the receiver must get.
type sender struct {
	from, to *party
	kind     string
	versions map[string]int
	random   *rand.Rand
}

// senders returns both directions of a connector.
func senders(a, b *party) []*sender {
	return []*sender{
		{a, b, "invoice", map[string]int{}, rand.New(rand.NewPCG(1, 0))},
		{b, a, "order", map[string]int{}, rand.New(rand.NewPCG(2, 0))},
	}
}

func (s *sender) add(t *testing.T) {
	t.Helper()
	s.versions[s.from.share(t, s.kind)] = 1
}

// change shares, updates or withdraws an object.
func (s *sender) change(t *testing.T) {
	t.Helper()
	choice := s.random.IntN(6)
	if choice < 2 || len(s.versions) == 0 {
		s.add(t)
		return
	}
	id := slices.Sorted(maps.Keys(s.versions))[s.random.IntN(len(s.versions))]
	if choice == 2 {
		s.from.withdraw(t, id)
		delete(s.versions, id)
		return
	}
	s.versions[id]++
	s.from.update(t, id, s.versions[id])
}

// changeUntil makes about 20 changes a second until the context ends, and at least 20.
func (s *sender) changeUntil(ctx context.Context) func(*testing.T) {
	return func(t *testing.T) {
		for n := 0; n < 20 || ctx.Err() == nil; n++ {
			next := time.After(50 * time.Millisecond)
			s.change(t)
			<-next
		}
	}
}

// converges waits until the receiver has the newest versions, and checks that it has applied no number and no version twice.
func (s *sender) converges(t *testing.T) {
	t.Helper()
	for id, o := range s.to.holds(t, s.versions) {
		// A lease from before a fault can end shortly before the next one begins.
		s.to.reader.await(t, "/v1/objects/"+o["id"].(string), object{"data": s.from.content(s.versions[id])})
	}
	s.from.drained(t)
	numbers, newer := map[string]bool{}, map[any]object{}
	for _, item := range s.to.all(t, s.to.path+"/traffic?direction=received") {
		number := fmt.Sprint(item["epoch"], "/", item["number"])
		if numbers[number] {
			t.Errorf("item %s was received twice", number)
		}
		numbers[number] = true
		switch next := newer[item["object_id"]]; {
		case item["outcome"] == "unchanged":
			continue
		case item["outcome"] == "applied" && next["outcome"] == "applied" && item["version"] == next["version"]:
			t.Errorf("a version was applied twice: %v and %v", item, next)
		case item["outcome"] != "applied" && item["outcome"] != "withdrawn":
			t.Errorf("an item has failed: %v", item)
		}
		newer[item["object_id"]] = item
	}
}

func (f *federation) badLink(t *testing.T) {
	a, b := f.connect(t, nil)
	both := senders(a, b)
	f.destabilize(t)
	f.Disturb(0, 1, lan.Path{Loss: 0.1, Delay: 5 * time.Millisecond, Jitter: 40 * time.Millisecond, Duplicate: 0.1, Truncate: 0.02})
	ctx, cancel := context.WithTimeout(t.Context(), *badLink)
	defer cancel()
	kill := func(s *side, after time.Duration) func(*testing.T) {
		return func(t *testing.T) {
			<-time.After(min(after, *badLink/2))
			stop := s.killEvery(t, 11*time.Second)
			<-ctx.Done()
			t.Logf("%d leaders were killed", stop())
		}
	}
	together(t, steps{"a writes": both[0].changeUntil(ctx), "b writes": both[1].changeUntil(ctx), "a fails": kill(f.a, time.Second), "b fails": kill(f.b, 6*time.Second)})
	f.Heal()
	for _, s := range both {
		s.converges(t)
		t.Logf("%s shares %d objects, and has sent %v", s.from.name, len(s.versions), s.from.get(t)["sent"])
	}
	verifyTrails(t, a, b)
}

// duringKills runs a step, and kills the leader of each side at a random moment near its beginning.
func (f *federation) duringKills(t *testing.T, step func()) {
	t.Helper()
	var running sync.WaitGroup
	defer running.Wait()
	for _, s := range f.sides {
		for node := range 3 {
			if err := s.Ready(t.Context(), node); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, s := range f.sides {
		running.Go(func() {
			<-time.After(rand.N(100 * time.Millisecond))
			if err := s.killLeader(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
	step()
}

// proven checks that the partner's trail has an entry on which the state of the party depends.
func (p *party) proven(t *testing.T, partner *party, action string) {
	t.Helper()
	link := p.get(t)["link"]
	entries := partner.side.root().all(t, "/v1/audit/entries?action="+action)
	if !slices.Contains(column(entries, "metadata.link"), link.(string)) {
		t.Errorf("the trail of %s has no %s for the link %s", partner.name, action, link)
	}
}

// advances waits until a member of the connector changes.
func (p *party) advances(t *testing.T, path string) {
	t.Helper()
	before := field(p.get(t), path)
	settle(t, func() string {
		if c := p.get(t); field(c, path) == before {
			return fmt.Sprintf("%s does not change: %v", path, c)
		}
		return ""
	})
}

// killedLeaders uses only the commands of an undisturbed run, which it repeats if they get no answer.
func (f *federation) killedLeaders(t *testing.T) {
	f.destabilize(t)
	kills := 0
	for ; kills < *leaderKills; kills += 6 {
		a, b := f.a.party(t, "Acme"), f.b.party(t, "Beta AG")
		invitation := a.invite(t, nil) // it is shown only once, so a repetition cannot return it
		accept := func() { b.accept(t, invitation, nil).good(t) }
		if kills/6%2 == 1 { // the kills hit the approvals instead
			accept()
			accept = func() {}
		}
		f.duringKills(t, func() {
			accept()
			activate(t, a, b)
			a.proven(t, b, "connector_approve")
			b.proven(t, a, "connector_approve")
		})
		f.duringKills(t, func() {
			a.must(t, "PATCH", a.path+"/terms", object{"send": []string{"invoice", "quote"}})
			b.reaches(t, object{"proposal.version": 2})
			b.proven(t, a, "connector_propose")
			b.approve(t)
			a.reaches(t, object{"agreement_version": 2})
		})
		path := b.receives(t, a.share(t, "quote"))
		b.advances(t, "answered_at")
		f.duringKills(t, func() {
			a.do(t, "revoke")
			b.reaches(t, object{"state": "revoked", "purge": "confirmed"})
			b.proven(t, a, "connector_revoke")
			a.reaches(t, object{"purge": "confirmed"})
			a.proven(t, b, "connector_purge")
		})
		b.reader.everywhere(t, path, 404)
		verifyTrails(t, a, b)
		if n, m := len(a.connectors(t)), len(b.connectors(t)); n != 1 || m != 1 {
			t.Errorf("the sides have %d and %d connectors", n, m)
		}
	}
	t.Logf("%d leaders were killed", kills)
}

// keyRotation replaces the TLS key of the first cluster while it exchanges objects with the second, and the third is offline.
func (f *federation) keyRotation(t *testing.T) {
	third := f.sides[2]
	for _, id := range column(f.a.root().all(t, "/v1/connectors?state=invited"), "id") {
		f.a.root().must(t, "POST", "/v1/connectors/"+id+"/revoke", nil) // open invitations keep the old key in use
	}
	a, b := f.connect(t, nil)
	waiting, offline := f.a.party(t, "Waiting"), third.party(t, "Gamma")
	offline.accept(t, waiting.invite(t, nil), nil).good(t)
	activate(t, waiting, offline)
	third.stop(t)
	early := waiting.share(t, "invoice")

	both := senders(a, b)
	var keys []any
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	together(t, steps{"a writes": both[0].changeUntil(ctx), "b writes": both[1].changeUntil(ctx), "no request fails": func(t *testing.T) {
		for ctx.Err() == nil {
			for _, p := range []*party{a, b} {
				matches(t, p.must(t, "GET", p.path+"/status", nil), object{"last_error": nil, "problem": nil})
			}
			<-time.After(50 * time.Millisecond)
		}
	}, "a rotates": func(t *testing.T) {
		defer cancel()
		flowing := func() {
			for _, p := range []*party{a, b} {
				for range 3 {
					p.advances(t, "sent.receipt_at")
				}
			}
		}
		flowing()
		keys = f.a.root().must(t, "POST", "/v1/connectors/identity/rotate", nil)["tls_keys"].([]any)
		b.reaches(t, object{"partner.tls_keys": keys})
		f.a.root().await(t, "/v1/connectors/identity", object{"unconfirmed": 1})
		flowing()
	}})
	both[0].converges(t)
	both[1].converges(t)
	if len(keys) != 2 {
		t.Fatalf("the keys are %v", keys)
	}

	f.advance(t, 24*time.Hour)
	f.a.root().ask(t, "POST", "/v1/connectors/identity/rotate", nil).is(t, 409, "precondition-failed")
	third.start(t)
	offline.receives(t, early)
	for _, p := range []*party{offline, b} {
		p.reaches(t, object{"partner.tls_keys": keys[1:]})
	}
	waiting.receives(t, offline.share(t, "order"))
	offline.receives(t, waiting.share(t, "invoice"))
	a.receives(t, b.share(t, "order"))
}

// movedEndpoint moves one node, and then all nodes at once, so that none of the known endpoints remains.
func (f *federation) movedEndpoint(t *testing.T) {
	a, b := f.connect(t, nil)
	move := func(nodes ...int) {
		t.Helper()
		for _, node := range nodes {
			if err := f.MoveEndpoint(f.a.index, node); err != nil {
				t.Fatal(err)
			}
		}
	}
	move(0)
	if err := f.a.Restart(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	b.reaches(t, object{"partner.endpoints": f.endpoints(f.a)})
	f.a.stop(t)
	move(0, 1, 2)
	f.a.start(t)
	b.reaches(t, object{"partner.endpoints": f.endpoints(f.a)})
	a.receives(t, b.share(t, "order"))
}
