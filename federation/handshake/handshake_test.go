package handshake_test

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/federation/handshake"
	"github.com/weir-store/weir/federation/protocol"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/outbound"
)

type seeds string

func (s seeds) Seed(label string) ([32]byte, error) {
	return sha256.Sum256([]byte(string(s) + label)), nil
}

// site is a cluster of one node with a listener.
type site struct {
	*testkit.Solo
	keys connector.Keys
	*handshake.Service
	t       testing.TB
	org     urn.ID
	owner   op.Runner
	address string
	// stop returns when the port is closed. Closing the server is not enough before Serve has begun.
	stop func() error
	// closed refuses all keys. Heartbeats get the answer in heartbeat.
	closed    atomic.Bool
	heartbeat atomic.Pointer[wire.HeartbeatAnswer]
	// behind is the number of further connections that are refused, as by a node that lacks the invitation.
	behind atomic.Int32
}

func (*site) Progress(context.Context) map[urn.ID]connector.Progress { return nil }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newSite(tb testing.TB, name string) *site {
	tb.Helper()
	keys := connector.NewKeys(seeds(name))
	s := &site{Solo: testkit.Unfounded(tb), keys: keys, t: tb}
	s.Root = "weir_01890a5d0c1e7000a000000000000001_" + strings.Repeat("k", 43)
	token, f := urn.ParseToken(s.Root)
	if f != nil {
		tb.Fatal(f)
	}
	digest := token.Digest()
	s.System(apikey.Found.Operation, apikey.FoundInput{
		ClusterID: "01890a5d0c1e4000a00000000000000" + name, Level: system.Level, KeyID: token.KeyID, Digest: hex.EncodeToString(digest[:]),
	})
	s.Configure(func(c *gateway.Config) {
		op.Provide[connector.Network](c.Services, s)
		op.Provide[witness.Seeds](c.Services, seeds(name))
	})
	s.Service = handshake.New(handshake.Config{
		Store: s.Gateway, Keys: keys, Outbound: outbound.Config{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}},
		AskAll: func(ctx context.Context, q handshake.Question) <-chan handshake.Reply {
			replies := make(chan handshake.Reply, 1)
			defer close(replies)
			findings, err := s.Check(ctx, q)
			replies <- handshake.Reply{Node: "n1", Findings: findings, Err: err}
			return replies
		},
	})

	served := must(keys.Served(&connector.Own{Oldest: 1, Newest: 1}))
	server := protocol.NewServer(protocol.ServerConfig{
		Keys: func() []ed25519.PrivateKey { return served }, Now: s.Clock.Now,
		Admit: func(string) (int, bool) {
			return map[bool]int{false: 1}[s.closed.Load() || s.behind.Add(-1) >= 0], false
		},
		Handlers: map[string]protocol.Handler{
			wire.CallPair:      s.HandlePair,
			wire.CallHeartbeat: func(context.Context, *protocol.Request) (any, error) { return s.heartbeat.Load(), nil },
		},
	})
	l, done := must(net.Listen("tcp", "127.0.0.1:0")), make(chan error)
	go func() { done <- server.Serve(l) }()
	s.stop = sync.OnceValue(func() error { return errors.Join(server.Close(), <-done) })
	tb.Cleanup(func() {
		if err := s.stop(); err != nil {
			tb.Error(err)
		}
	})
	s.address = l.Addr().String()
	s.announce(s.address)
	s.owner = s.User("usr_01890a5d0c1e7000a000000000000002")
	s.org = must(org.Create.Call(tb.Context(), s.owner, org.CreateInput{Name: &name})).Org.ID
	return s
}

func (s *site) announce(endpoint string) {
	in := connector.AnnounceInput{Nodes: []connector.Node{{Name: "n1", Endpoint: endpoint}}}
	if err := s.Look(func(v state.View) (err error) {
		own := *connector.OwnIdentity(v)
		in.Previous, own.Nodes = own.Sequence, in.Nodes
		in.Identity, err = s.keys.Identity(v, &own)
		return err
	}); err != nil {
		s.t.Fatal(err)
	}
	s.System(connector.Announce.Operation, in)
}

func (s *site) invite(internal bool) (connector.Invitation, error) {
	return connector.Invite.Call(s.t.Context(), s.owner, connector.InviteInput{
		OrgID: s.org, AllowInternal: internal, TermsInput: connector.TermsInput{Send: []string{"invoice"}},
	})
}

func (s *site) accept(file op.JSON, internal bool) (connector.Connector, error) {
	return connector.Accept.Call(s.t.Context(), s.owner, connector.AcceptInput{OrgID: s.org, Invitation: file, AllowInternal: internal})
}

// forge returns a changed invitation with a valid check.
func forge(file op.JSON, change func(i *wire.Invitation)) op.JSON {
	var i wire.Invitation
	must(0, json.Unmarshal(file, &i))
	i.Check = ""
	change(&i)
	i.Check = wire.Digest(wire.Encode(i))
	return op.JSON(wire.Encode(i))
}

// describe returns the code, side and detail of a fault.
func describe(err error) string {
	f, ok := fault.Of(err)
	if !ok {
		return fmt.Sprint(err)
	}
	side := any("")
	for _, m := range f.Members {
		if m.Name == "side" {
			side = m.Value
		}
	}
	return fmt.Sprintf("%s %s: %s", f.Code, side, f.Detail)
}

func TestInviterThatIsBehind(t *testing.T) {
	t.Parallel()

	inviter := newSite(t, "a")
	file := must(inviter.invite(true)).Invitation
	inviter.behind.Store(2) // the probe of the endpoint, and the first request

	if _, err := newSite(t, "b").accept(file, true); err != nil {
		t.Errorf("accept returned %s, want a connector", describe(err))
	}
}

func TestRepeatedPairing(t *testing.T) {
	a, b := newSite(t, "a"), newSite(t, "b")
	invitation := must(a.invite(true))
	first, again := must(b.accept(invitation.Invitation, true)), must(b.accept(invitation.Invitation, true))
	there := must(connector.Get.Call(t.Context(), a.owner, connector.GetInput{ID: invitation.ID}))
	if first.ID != again.ID || there.State != connector.Pending || there.AgreementDigest != first.AgreementDigest || there.Partner.Words != first.Words {
		t.Errorf("the acceptor has %+v, and the inviter %+v", first, there)
	}
}

func TestMistakes(t *testing.T) {
	type pairing struct {
		a, b     *site
		file     op.JSON
		internal bool
	}
	// redirect returns an invitation of a whose endpoint is elsewhere.
	redirect := func(p *pairing, endpoint string) {
		p.a.announce(endpoint)
		shown := must(connector.ShowIdentity.Call(t.Context(), p.a.owner, connector.IdentityInput{}))
		p.file = forge(p.file, func(i *wire.Invitation) { i.Identity = *shown.Statement })
	}
	for _, c := range []struct {
		name, want, cause string
		plant             func(t *testing.T, p *pairing)
	}{
		{"own port closed", "dependency-unavailable local", "refused the connection", func(_ *testing.T, p *pairing) { must(0, p.b.stop()) }},
		{"partner's port closed", "dependency-unavailable partner", "--federation-listen", func(_ *testing.T, p *pairing) { must(0, p.a.stop()) }},
		{"internal inviter", "dependency-unavailable local", "allow_internal", func(_ *testing.T, p *pairing) { p.internal = false }},
		{"internal acceptor", "unreachable partner", "the inviter must pair with allow_internal", func(_ *testing.T, p *pairing) { p.file = must(p.a.invite(false)).Invitation }},
		{"proxy", "dependency-unavailable partner", "O=Acme Co", func(t *testing.T, p *pairing) {
			proxy := httptest.NewTLSServer(http.NotFoundHandler())
			t.Cleanup(proxy.Close)
			redirect(p, proxy.Listener.Addr().String())
		}},
		{"API port", "dependency-unavailable partner", "API port", func(t *testing.T, p *pairing) {
			api := httptest.NewServer(http.NotFoundHandler())
			t.Cleanup(api.Close)
			redirect(p, api.Listener.Addr().String())
		}},
		{"another cluster", "dependency-unavailable partner", "another cluster", func(_ *testing.T, p *pairing) { redirect(p, p.b.address) }},
		{"no open invitation", "invitation-used partner", "withdrawn", func(_ *testing.T, p *pairing) { p.a.closed.Store(true) }},
		{"used", "invitation-used partner", "used already", func(t *testing.T, p *pairing) { must(newSite(t, "c").accept(p.file, true)) }},
		{"clock", "clock-skew local", "1h0m0s ahead", func(_ *testing.T, p *pairing) { p.b.Clock.Advance(time.Hour) }},
		{"expiry removed", "invitation-expired partner", "expired at", func(_ *testing.T, p *pairing) {
			p.file = forge(p.file, func(i *wire.Invitation) { i.ExpiresAt *= 2 })
			p.a.Clock.Advance(25 * time.Hour)
			p.b.Clock.Advance(25 * time.Hour)
		}},
		{"other secret", "proof-invalid partner", "altered", func(_ *testing.T, p *pairing) {
			p.file = forge(p.file, func(i *wire.Invitation) { i.Secret = strings.Repeat("A", 43) })
		}},
		{"wider terms", "terms-refused partner", "beyond the invitation", func(_ *testing.T, p *pairing) {
			p.file = forge(p.file, func(i *wire.Invitation) { i.Agreement = strings.ReplaceAll(i.Agreement, "invoice", "payroll") })
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := &pairing{a: newSite(t, "a"), b: newSite(t, "b"), internal: true}
			p.file = must(p.a.invite(true)).Invitation
			c.plant(t, p)
			before := p.a.Length() + p.b.Length()
			_, err := p.b.accept(p.file, p.internal)
			if got := describe(err); !strings.HasPrefix(got, c.want) || !strings.Contains(got, c.cause) {
				t.Errorf("got %s; want %s with %q", got, c.want, c.cause)
			}
			if after := p.a.Length() + p.b.Length(); after != before {
				t.Errorf("the logs grew by %d entries", after-before)
			}
			t.Log(describe(err))
		})
	}
}

func TestDoctor(t *testing.T) {
	a, b := newSite(t, "a"), newSite(t, "b")
	c := must(b.accept(must(a.invite(true)).Invitation, true))
	must(connector.Approve.Call(t.Context(), b.owner, connector.ApproveInput{ID: c.ID, AgreementDigest: c.AgreementDigest}))
	answer := func(state, digest string) {
		a.heartbeat.Store(&wire.HeartbeatAnswer{State: state, AgreementDigest: digest})
	}
	for _, step := range []struct {
		change func()
		want   string
	}{
		{func() { answer(connector.Pending, c.AgreementDigest) }, "state partner"},
		{func() { answer(connector.Rejected, "other") }, "state partner, state partner, agreement partner"},
		{func() { answer(connector.Pending, ""); a.Clock.Advance(time.Hour) }, "clock partner, state partner"},
		{func() { a.closed.Store(true) }, "own-key partner, state partner"},
		{func() { must(0, errors.Join(a.stop(), b.stop())) }, "own-endpoint local, port partner, state partner"},
	} {
		step.change()
		var failed []string
		for _, f := range must(connector.Doctor.Call(t.Context(), b.owner, connector.DoctorInput{ID: c.ID})).Findings {
			if !f.OK && f.Cause != "" && f.Remedy != "" {
				failed = append(failed, f.Check+" "+f.Side)
			}
		}
		if got := strings.Join(failed, ", "); got != step.want {
			t.Errorf("got %s, want %s", got, step.want)
		}
	}
}

// No request enters the log unless it is the acceptor's, even from a caller that has the secret.
func FuzzPair(f *testing.F) {
	a := newSite(f, "a")
	offer, refused := wire.OpenInvitation(must(a.invite(true)).Invitation)
	if refused != nil {
		f.Fatal(refused)
	}
	f.Add(offer.Statement.Entry, offer.Statement.Proof, offer.Statement.Body, wire.Encode(offer.Draft))
	f.Fuzz(func(t *testing.T, entry, proof, body, agreement string) {
		in := wire.PairRequest{Identity: wire.Statement{Entry: entry, Proof: proof, Body: body, Opening: offer.Statement.Opening}, Agreement: agreement}
		in.Proof = wire.PairingProof(offer.Secret, offer.Draft.Link, nil, agreement, "", "")
		before := a.Length()
		_, err := a.HandlePair(t.Context(), &protocol.Request{
			Link: offer.Draft.Link, Body: must(json.Marshal(in)), Exporter: func() ([]byte, error) { return nil, nil },
		})
		if err == nil || protocol.ProblemOf(err).Status >= http.StatusInternalServerError || a.Length() != before {
			t.Errorf("got %v, and %d entries", err, a.Length()-before)
		}
	})
}
