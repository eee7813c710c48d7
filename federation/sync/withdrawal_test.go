package sync

import (
	"context"
	"crypto/ed25519"
	"errors"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/federation/protocol"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/outbound"
)

// clientOf starts the listener of the other side, and returns a client for it.
func clientOf(t *testing.T, a *testkit.Side) *protocol.Client {
	t.Helper()
	b, first := a.Other, &connector.Own{Oldest: 1, Newest: 1}
	own, ownErr := a.Keys.Served(first)
	served, servedErr := b.Keys.Served(first)
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err := errors.Join(err, ownErr, servedErr); err != nil {
		t.Fatal(err)
	}
	server, done := protocol.NewServer(protocol.ServerConfig{
		Keys: func() []ed25519.PrivateKey { return served }, Now: time.Now, Handlers: NewListener(b.Store.Gateway, b.Keys).Handlers(),
		Admit: func(string) (int, bool) { return 1, false }, Confirm: func(context.Context, string) (int, error) { return 1, nil },
	}), make(chan error)
	go func() { done <- server.Serve(l) }()
	client := protocol.NewClient(outbound.Config{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}},
		protocol.Peer{Link: a.Row().Link, Endpoints: []string{l.Addr().String()}, Pins: a.Row().Partner.TLSKeys, Own: own[0], AllowInternal: true})
	t.Cleanup(func() {
		client.Close()
		if err := errors.Join(server.Close(), <-done); err != nil {
			t.Error(err)
		}
	})
	return client
}

func TestWithdrawalsOvertakeABacklog(t *testing.T) {
	t.Parallel()
	for name, withdraw := range map[string]func(a *testkit.Side, id urn.ID){
		"unshare": func(a *testkit.Side, id urn.ID) {
			testkit.Must(a, tenancy.Unproject.Call, tenancy.UnprojectInput{ID: a.Row().OutgoingScopeID(), ObjectID: id})
		},
		"delete": func(a *testkit.Side, id urn.ID) { testkit.Must(a, objects.Delete.Call, objects.DeleteInput{ID: id}) },
		"narrower terms": func(a *testkit.Side, _ urn.ID) {
			testkit.Must(a, connector.SetTerms.Call, connector.SetTermsInput{ID: a.ID, TermsInput: connector.TermsInput{Send: []string{"invoice"}}})
			a.Settle()
		},
		"overflow": func(a *testkit.Side, id urn.ID) {
			testkit.Must(a, objects.Delete.Call, objects.DeleteInput{ID: id})
			a.Store.System(exchange.Restart.Operation, exchange.RestartInput{Step: exchange.StepOf(a.Flow()), Reason: exchange.Overflow})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, b := testkit.Sides(t)
			a.Connect(connector.TermsInput{Send: []string{"invoice", "quote"}, Limits: connector.Limits{ObjectsPerMinute: 10}, LeaseSeconds: 10})
			a.Compare()
			l, client := newLink(t.Context(), a.ID, &SenderConfig{Store: a.Store.Gateway, Keys: a.Keys}, newSignal()), clientOf(t, a)
			defer l.stop()
			a.View(func(v *op.View) { l.queue.Store(newQueue(audit.Size(v))) })
			reader := newTrail(func() map[urn.ID]*link { return map[urn.ID]*link{a.ID: l} }, func(state.View) {})
			d := newDataLane(l, make(chan struct{}, 1))
			step := func() {
				t.Helper()
				c := &call{client: client, reportsWithdrawals: true}
				a.View(func(v *op.View) {
					reader.read(v)
					c.side, c.at, d.terms = sideOf(v, a.Row()), v.Time, a.Row().Terms(v).Send
				})
				d.used, d.committed = usage{objects: b.Flow().In.Objects, at: time.Now().Add(time.Hour)}, time.Time{} // no time passes
				_, err := d.commit(t.Context(), c, l.queue.Load())
				if err := errors.Join(err, a.SendBatch()); err != nil {
					t.Fatal("the batch was not committed, or exceeds the rate:", err)
				}
			}
			quote := a.Share("quote", `{}`)
			for range 30 {
				a.Share("invoice", `{}`)
			}
			step()
			withdraw(a, quote)
			for i := 0; i < 6 && a.Flow().Out.Withdrawal != nil; i++ {
				step()
			}
			a.Store.Clock.Advance(time.Minute)
			b.Store.System(connector.Renew.Operation, b.Heartbeat())
			if _, held := b.Imports()[quote]; held || len(b.Imports()) != 8 {
				t.Fatalf("the partner reads %d copies, and the withdrawn one: %t", len(b.Imports()), held)
			}
			if name == "unshare" {
				waiting := l.queue.Load().progress().Waiting
				testkit.Must(a, objects.Update.Call, objects.UpdateInput{ID: quote, Data: op.JSON(`{"private":true}`)})
				a.View(func(v *op.View) { reader.read(v) })
				if l.queue.Load().progress().Waiting != waiting {
					t.Error("a change of the unshared object is another withdrawal")
				}
			}
			for i := 0; i < 20 && len(a.Differences()) > 0; i++ {
				b.Store.Clock.Advance(time.Minute)
				d.used, d.committed = usage{}, time.Time{}
				c := &call{client: client, side: side{a.Row(), a.Flow()}}
				_, err := d.commit(t.Context(), c, l.queue.Load())
				if err := errors.Join(err, a.SendBatch()); err != nil {
					t.Fatal("the backlog was not sent:", err)
				}
			}
			if lost := a.Differences(); len(lost) > 0 {
				t.Errorf("%d objects were never sent", len(lost))
			}
		})
	}
}

func TestBatchesFitTheRates(t *testing.T) {
	t.Parallel()
	terms, start := &wire.Direction{ObjectsPerMinute: 60, BytesPerMinute: 6000}, time.Now()
	for _, c := range []struct {
		name             string
		used             usage
		after            time.Duration
		withdrawals, fit int
		size             uint64
	}{
		{"a tenth stays free", usage{}, 0, 0, 54, 1},
		{"for withdrawals", exhausted(terms, start), 0, 100, 6, 0},
		{"the rates drain", exhausted(terms, start), 30 * time.Second, 0, 30, 1},
		{"bytes", exhausted(terms, start), 30 * time.Second, 0, 3, 1000},
		{"an object above the rate", usage{}, 0, 0, 1, 7000},
		{"waits until nothing is used", usage{bytes: 1, at: start}, 0, 0, 0, 7000},
	} {
		if n, limited := c.used.drained(terms, start.Add(c.after)).fit(terms, c.withdrawals, 100, func(int) uint64 { return c.size }); n != c.fit || !limited {
			t.Errorf("%s: %d items fit, want %d", c.name, n, c.fit)
		}
	}
}
