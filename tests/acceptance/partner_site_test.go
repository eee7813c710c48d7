//go:build e2e

package acceptance_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/partner"
)

// partnerSite is a cluster on the loopback interface whose partners come from tests/partner.
type partnerSite struct {
	*side
	listen func() (net.Listener, error)
}

func launchPartnerSite(tb testing.TB) *partnerSite {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), time.Minute)
	defer cancel()
	folder := filepath.Join(dir, "partner-"+random()[:8])
	f, err := nemesis.LaunchFederation(ctx, 1, nemesis.Options{Binary: filepath.Join(dir, "weir"), Dir: folder, Nodes: 3})
	succeeds(tb, err)
	s := &partnerSite{&side{Processes: f.Clusters[0], dir: folder}, f.Listen}
	tb.Cleanup(func() {
		for i := range 3 {
			select {
			case <-s.Gone(i):
				tb.Errorf("node %d has stopped", i)
			default:
			}
		}
		succeeds(tb, f.Close())
	})
	(&federation{Federation: f}).awaitEndpoints(tb, s.side)
	return s
}

// TestPartner runs a cluster against an independent implementation of docs/reference/federation.md.
func TestPartner(t *testing.T) {
	startsNodes(t)
	s := launchPartnerSite(t)
	s.seal(t)
	t.Run("floods", s.floods) // alone, because it counts the entries of the cluster

	// Most of these wait for heartbeats, so they run at once, whatever -parallel is.
	var wg sync.WaitGroup
	for name, test := range map[string]func(*testing.T){
		"refused pairings": s.refusedPairings, "confidentiality": s.confidentiality, "statements": s.invalidStatements, "numbers": s.numbers,
		"outcomes": s.outcomes, "rates": s.rates, "comparison": s.comparison, "terms": s.terms, "sender": s.senderErrors, "keys": s.keys,
		"lease": s.lease, "cosignatures": s.cosignatures, "succession": s.succession, "contradictions": s.contradictions,
		"weir invites": s.lifecycle(weirInvites), "weir accepts": s.lifecycle(weirAccepts), "revocation by heartbeat": s.revocationByHeartbeat,
		"withdrawal": s.withdrawal, "restored cluster": restoredCluster,
		"files to the partner": s.filesToPartner, "files from the partner": s.filesFromPartner, "purges": s.purges,
		"pointers": s.pointers, "later extensions": s.laterExtensions, "unannounced terms": s.unannouncedTerms,
		"invalid files": s.invalidFiles, "invalid chunks": s.invalidChunks, "other types": s.fieldsOfOtherTypes,
		"invalid offsets": s.invalidOffsets,
	} {
		wg.Go(func() { t.Run(name, test) })
	}
	wg.Wait()
	s.weir(t, "audit", "verify")
	s.weir(t, "compliance", "run")
}

func succeeds(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// refusedWith returns the error of the protocol, which must have the status and code.
func refusedWith(t *testing.T, err error, status int, code string) *partner.Error {
	t.Helper()
	e, ok := errors.AsType[*partner.Error](err)
	if !ok || e.Status != status || e.Code != code {
		t.Fatalf("got %v, want %d %s", err, status, code)
	}
	return e
}

func encoded(tb testing.TB, v any) []byte {
	tb.Helper()
	text, err := json.Marshal(v)
	succeeds(tb, err)
	return text
}

// partnerLink is a connector between a new organization and a new partner. Weir sends invoices, and the partner orders, which Weir
// calls customer_order.
type partnerLink struct {
	*partner.Partner
	weir *party
}

// The roles in a pairing.
const (
	weirInvites = true
	weirAccepts = false
)

// longLease cannot end during a test. Weir then sends a heartbeat when the connector changes, as by connector.retry.
const longLease = 3000

func (s *partnerSite) newPartner(tb testing.TB, extensions ...string) *partner.Partner {
	tb.Helper()
	listener, err := s.listen()
	succeeds(tb, err)
	p := partner.Listen("Beta AG", listener, extensions...)
	tb.Cleanup(func() { succeeds(tb, p.Close()) })
	return p
}

func (s *partnerSite) unpaired(tb testing.TB) *partnerLink {
	tb.Helper()
	return &partnerLink{s.newPartner(tb), s.party(tb, "Acme")}
}

// invite returns an invitation of Weir.
func (l *partnerLink) invite(tb testing.TB) []byte {
	tb.Helper()
	return encoded(tb, l.weir.invite(tb, object{
		"name": "connector-" + l.weir.org, "send": []string{"invoice:supplier_invoice"}, "receive": []string{"order:customer_order"},
		"lease_seconds": longLease,
	}))
}

// pair returns Weir's decision about a pairing. It repeats the request in two cases: a node refuses the TLS handshakes of unknown
// keys until it has applied the invitation, and these keys share one rate limit, which other tests exhaust on purpose.
func pair(tb testing.TB, p *partner.Partner, invitation []byte, edit func(*partner.Agreement)) (err error) {
	tb.Helper()
	settle(tb, func() string {
		err = p.Accept(tb.Context(), invitation, edit)
		if e, answered := errors.AsType[*partner.Error](err); err != nil && (!answered || e.Code == "rate-limited") {
			return err.Error()
		}
		return ""
	})
	return err
}

func (s *partnerSite) pending(tb testing.TB, invites bool) *partnerLink {
	tb.Helper()
	l := s.unpaired(tb)
	if invites {
		succeeds(tb, pair(tb, l.Partner, l.invite(tb), nil))
		return l
	}
	terms := partner.Terms{InviterSends: partner.Sends("order"), AcceptorSends: partner.Sends("invoice"), LeaseSeconds: longLease}
	terms.InviterSends.Types[0].As = "customer_order"
	var invitation object
	succeeds(tb, json.Unmarshal(l.Invite(terms), &invitation))
	l.weir.accept(tb, invitation, nil).good(tb)
	return l
}

// approveAtWeir approves an agreement by the digest that the partner has computed.
func (l *partnerLink) approveAtWeir(tb testing.TB, a partner.Agreement) {
	tb.Helper()
	l.weir.must(tb, "POST", l.weir.path+"/approve", object{"agreement_digest": partner.Digest(partner.Canonical(a))})
}

// activate approves on both sides, and waits until Weir has a lease.
func (l *partnerLink) activate(tb testing.TB) *partnerLink {
	tb.Helper()

	// A node learns the key of a new partner a moment after the pairing, and Approve makes only one attempt.
	probe := l.Misbehave().ClientFor(l.Status().Remote.Identity)
	defer probe.Close()
	l.await(tb, "a node that admits the partner", func() bool {
		x, _ := probe.Post(tb.Context(), "unknown", nil) // any status shows that the handshake has succeeded

		return x.Status != 0
	})

	succeeds(tb, l.Approve(tb.Context()))
	l.approveAtWeir(tb, l.Status().Agreement)
	l.awaitPartner(tb, "both approvals", func(s partner.Status) bool { return s.State == "active" })
	l.weir.activated(tb)
	l.weir.reaches(tb, object{"lease_seconds_left": present})
	return l
}

func (s *partnerSite) active(tb testing.TB, invites bool) *partnerLink {
	tb.Helper()
	return s.pending(tb, invites).activate(tb)
}

// await waits for a condition, and otherwise fails with the status at Weir and the last requests.
func (l *partnerLink) await(tb testing.TB, what string, holds func() bool) {
	tb.Helper()
	held := false
	defer func() {
		traffic := l.Traffic()
		if !held {
			tb.Logf("%s", l.weir.ask(tb, "GET", l.weir.path+"/status", nil).body)
			for _, x := range traffic[max(0, len(traffic)-8):] {
				tb.Logf("incoming=%v %s %d %.200s", x.Incoming, x.Name, x.Status, x.Answer)
			}
		}
	}()
	settle(tb, func() string {
		if held = holds(); held {
			return ""
		}
		return "timed out waiting for " + what
	})
}

func (l *partnerLink) awaitPartner(tb testing.TB, what string, holds func(partner.Status) bool) {
	tb.Helper()
	l.await(tb, what, func() bool { return holds(l.Status()) })
}

// awaitCopy waits until the partner holds a version of an object, or for version 0 until it does not hold the object.
func (l *partnerLink) awaitCopy(t *testing.T, id string, version int64) partner.Copy {
	t.Helper()
	l.awaitPartner(t, fmt.Sprintf("version %d of %s", version, id), func(s partner.Status) bool { return s.Copies[id].Version == version })
	return l.Status().Copies[id]
}

// imported returns the content of the copy of an object, as Weir serves it.
func (l *partnerLink) imported(t *testing.T, origin string) string {
	t.Helper()
	var o struct{ Data json.RawMessage }
	a := l.weir.reader.ask(t, "GET", l.weir.receives(t, origin), nil)
	if err := json.Unmarshal(a.body, &o); err != nil || o.Data == nil {
		t.Fatalf("no copy of %s: %v", origin, a)
	}
	return string(o.Data)
}

func partnerOrder(id string, version int64) partner.Item {
	return partner.Object(id, "order", version, fmt.Sprintf(`{"version":%d}`, version))
}

// apply sends items that must all be applied.
func (l *partnerLink) apply(tb testing.TB, items ...partner.Item) partner.Receipt {
	tb.Helper()
	receipt, err := l.Send(tb.Context(), items...)
	if err != nil || len(receipt.Exceptions) > 0 {
		tb.Fatalf("receipt %+v, error %v", receipt, err)
	}
	return receipt
}

func refusing(name string, e *partner.Error) partner.Faults {
	return partner.Faults{Refuse: map[string]*partner.Error{name: e}}
}

func pausing(name string) partner.Faults {
	return refusing(name, &partner.Error{Status: 503, Code: "paused", RetryAfter: "1"})
}

// post sends a request as it is, with the TLS key of the partner.
func (l *partnerLink) post(tb testing.TB, name string, request any) error {
	tb.Helper()
	client := l.Misbehave().Client()
	defer client.Close()
	_, err := client.Post(tb.Context(), name, encoded(tb, request))
	return err
}

// received returns the requests of Weir with a name.
func (l *partnerLink) received(name string) []partner.Exchange {
	return slices.DeleteFunc(l.Traffic(), func(x partner.Exchange) bool { return !x.Incoming || x.Name != name })
}

// conforms checks that the partner found nothing wrong in the requests of Weir.
func (l *partnerLink) conforms(t *testing.T) {
	t.Helper()
	for _, x := range l.Traffic() {
		if x.Incoming && !slices.Contains([]int{200, 409, 410, 429, 503}, x.Status) {
			t.Errorf("the partner refused %s %s: %s", x.Name, x.Request, x.Answer)
		}
	}
	if evidence := l.Status().Evidence; len(evidence) > 0 {
		t.Errorf("Weir contradicted itself: %v", evidence)
	}
}

func handledStatement(s partner.Status, action string) (v partner.Verified, ok bool) {
	for _, v := range slices.Backward(s.Handled) {
		if v.Action == action {
			return v, true
		}
	}
	return v, false
}

// awaitStatement returns the body of the last control statement of Weir with an action.
func (l *partnerLink) awaitStatement(t *testing.T, action string) (body partner.Control) {
	t.Helper()
	l.awaitPartner(t, action, func(s partner.Status) bool {
		v, ok := handledStatement(s, action)
		return ok && v.Decode(action, s.Link, &body) == nil
	})
	return body
}
