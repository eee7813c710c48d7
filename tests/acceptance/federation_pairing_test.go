//go:build e2e

package acceptance_test

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/tests/skip"
)

func (s *side) words(t *testing.T) string {
	t.Helper()
	return s.root().must(t, "GET", "/v1/connectors/identity", nil)["words"].(string)
}

// weir runs the program as the party, and returns its standard output and error.
func (p *party) weir(t *testing.T, args ...string) (out, notes string) {
	t.Helper()
	cmd := p.side.Command(t.Context(), args...)
	var stderr strings.Builder
	cmd.Env, cmd.Stderr = append(cmd.Env, "WEIR_TOKEN="+p.token), &stderr
	stdout, err := cmd.Output()
	if err != nil {
		t.Fatalf("weir %v: %v\n%s", args, err, &stderr)
	}
	return string(stdout), stderr.String()
}

func (p *party) connectors(t *testing.T) []object {
	t.Helper()
	return p.all(t, "/v1/connectors?org_id="+p.org)
}

// Two commands on each side connect the organizations, and print the words to compare. The file was saved on Windows.
func (f *federation) pairingWithProgram(t *testing.T) {
	a, b := f.a.party(t, "Acme"), f.b.party(t, "Beta AG")
	prints := func(command, text string, sides ...*side) {
		t.Helper()
		for _, s := range sides {
			if words := s.words(t); !strings.Contains(text, words) {
				t.Errorf("%s does not print %q:\n%s", command, words, text)
			}
		}
	}
	invitation, notes := a.weir(t, "connector", "invite", "--org", a.org, "--send", "invoice", "--receive", "order", "--allow-internal")
	prints("invite", notes, f.a)
	var content struct{ Secret string }
	if err := json.Unmarshal([]byte(invitation), &content); err != nil || content.Secret == "" {
		t.Fatalf("the output is not an invitation: %v", err)
	}
	planted.add("secret of an invitation", content.Secret)
	file := filepath.Join(t.TempDir(), "b.invite")
	if err := os.WriteFile(file, []byte("\uFEFF"+strings.ReplaceAll(invitation, "\n", "\r\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	out, notes := b.weir(t, "connector", "accept", file, "--org", b.org, "--allow-internal")
	prints("accept", out+notes, f.a, f.b)
	for p, partner := range map[*party]*party{a: b, b: a} {
		c := p.connectors(t)[0]
		p.use(t, c)
		out, notes := p.weir(t, "connector", "approve", p.connector, "--yes")
		prints("approve", out+notes, partner.side)
	}
	a.activated(t)
	b.activated(t)
	b.receives(t, a.share(t, "invoice"))
	a.receives(t, b.share(t, "order"))
}

func (f *federation) bothApprovals(t *testing.T) {
	a, b := f.a.party(t, "Acme"), f.b.party(t, "Beta AG")
	invitation := a.invite(t, object{"send": []string{"invoice", "quote"}})
	draft := a.reaches(t, object{"state": "invited"})["agreement_digest"]
	narrower := object{"receive": []string{"invoice"}}
	accepted := b.accept(t, invitation, narrower).good(t)
	digest := accepted["agreement_digest"]
	matches(t, accepted, object{"state": "pending", "partner.name": "Acme", "partner.words": f.a.words(t)})
	matches(t, a.get(t), object{"state": "pending", "partner.name": "Beta AG", "partner.words": f.b.words(t), "agreement_digest": digest})
	matches(t, b.accept(t, invitation, narrower).good(t), object{"id": accepted["id"]})

	for _, p := range []*party{a, b} {
		refusal := p.ask(t, "POST", p.path+"/approve", object{"agreement_digest": draft})
		refusal.is(t, 409, "agreement-changed")
		matches(t, refusal.decode(t), object{"agreement_digest": digest})
	}
	a.approve(t)
	early := a.share(t, "invoice")
	matches(t, b.reaches(t, object{"agreement.approved.remote": true}), object{"state": "pending", "agreement.approved.local": false})
	matches(t, a.get(t), object{"state": "pending", "agreement.approved.remote": false})
	if sent := a.all(t, a.path+"/traffic?"); len(sent) > 0 {
		t.Errorf("a pending connector has sent %v", sent)
	}

	b.approve(t)
	a.activated(t)
	b.activated(t)
	matches(t, a.get(t), object{"terms.send": []string{"invoice"}, "terms.receive": []string{"order"}, "agreement_digest": digest})
	matches(t, b.get(t), object{"terms.send": []string{"order"}, "terms.receive": []string{"invoice"}, "agreement_digest": digest})
	b.receives(t, early)
}

// forged returns an invitation with other members and a matching checksum.
func forged(t *testing.T, invitation, changes object) object {
	t.Helper()
	o := maps.Clone(invitation)
	maps.Copy(o, changes)
	delete(o, "check")
	var text strings.Builder
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	if err := e.Encode(o); err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256([]byte(strings.TrimSpace(text.String())))
	o["check"] = hex.EncodeToString(sum[:])
	return o
}

// refused checks a failed pairing: the problem has the given texts, and the party has no connector.
func (p *party) refused(t *testing.T, a answer, status int, code string, texts ...string) {
	t.Helper()
	a.is(t, status, code)
	detail, _ := a.decode(t)["detail"].(string)
	for _, text := range texts {
		if !strings.Contains(detail, text) {
			t.Errorf("%q does not contain %q", detail, text)
		}
	}
	if stored := p.connectors(t); len(stored) > 0 {
		t.Errorf("the failure has left %v", stored)
	}
}

func (f *federation) invitationMistakes(t *testing.T) {
	a, b, neighbor := f.a.party(t, "Acme"), f.b.party(t, "Beta AG"), f.a.party(t, "Neighbor")
	invitation := a.invite(t, nil)
	damaged := maps.Clone(invitation)
	damaged["link"] = random()
	wider := strings.Replace(invitation["agreement"].(string), `"objects_per_minute":60000`, `"objects_per_minute":60001`, 1)
	for _, row := range []struct {
		name             string
		by               *party
		invitation, more object
		status           int
		code             string
		texts            []string
	}{
		{"damaged file", b, damaged, nil, 422, "invitation-damaged", []string{"checksum", "ask the partner"}},
		{"expired", b, forged(t, invitation, object{"expires_at": "2020-01-01T00:00:00Z"}), nil, 409, "invitation-expired", []string{"2020", "ask the partner"}},
		{"older protocol", b, forged(t, invitation, object{"protocols": []int{0}}), nil, 400, "unsupported-protocol", []string{"partner", "upgrade"}},
		{"other secret", b, forged(t, invitation, object{"secret": strings.Repeat("A", 43)}), nil, 409, "proof-invalid", []string{"invitation"}},
		{"own cluster", neighbor, invitation, nil, 409, "terms-refused", []string{"this cluster itself", "accept the invitation on"}},
		{"wrong organization", b, invitation, object{"org_id": f.b.party(t, "Other").org}, 404, "not-found", nil},
		{"type that is not offered", b, invitation, object{"receive": []string{"quote"}}, 409, "terms-refused", []string{"invoice", "ask the partner"}},
		{"altered terms", b, forged(t, invitation, object{"agreement": wider}), nil, 409, "terms-refused", []string{"beyond the invitation", "new invitation"}},
		{"internal address", b, invitation, object{"allow_internal": false}, 503, "dependency-unavailable", []string{f.Endpoint(0, 0), "internal"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			row.by.refused(t, row.by.accept(t, row.invitation, row.more), row.status, row.code, row.texts...)
			matches(t, a.get(t), object{"state": "invited"})
		})
	}
	t.Run("reused", func(t *testing.T) {
		b.accept(t, invitation, nil).good(t)
		second := f.b.party(t, "Second")
		second.refused(t, second.accept(t, invitation, nil), 409, "invitation-used", "ask the partner")
	})
	t.Run("withdrawn", func(t *testing.T) {
		late, invitation := f.b.party(t, "Late"), a.invite(t, nil)
		open := neighbor.invite(t, nil) // without one, the handshake could refuse the key
		a.do(t, "reject")
		late.refused(t, late.accept(t, invitation, nil), 409, "invitation-used", "withdrawn", "ask the partner")
		late.accept(t, open, nil).good(t)
	})
}

// The third cluster has the wrong network, so that other tests can run meanwhile.
func (f *federation) networkMistakes(t *testing.T) {
	third := f.sides[2]
	t.Run("other words", func(t *testing.T) {
		a, b, impostor := f.a.party(t, "Acme"), f.b.party(t, "Beta AG"), third.party(t, "Acme")
		genuine, own := a.invite(t, nil), impostor.invite(t, nil)
		b.refused(t, b.accept(t, forged(t, genuine, object{"identity": own["identity"]}), nil), 422, "invitation-damaged", "another connector or cluster")
		replaced := forged(t, genuine, object{"identity": own["identity"], "agreement": own["agreement"], "link": own["link"], "secret": own["secret"]})
		if words := field(b.accept(t, replaced, nil).good(t), "partner.words"); words == f.a.words(t) || words != third.words(t) {
			t.Errorf("the partner has the words %v", words)
		}
		impostor.approve(t)
		matches(t, b.do(t, "reject"), object{"state": "rejected"})
		impostor.reaches(t, object{"state": "rejected", "ended.side": "remote"})
		matches(t, a.get(t), object{"state": "invited"})
	})
	t.Run("unreachable address", func(t *testing.T) {
		if !f.Namespaces() {
			skip.Unsupported(t, "network namespaces", "the clusters run on loopback")
		}
		f.CutOneWay(f.a.index, third.index)
		defer f.Heal()
		together(t, steps{"of the inviter": func(t *testing.T) {
			a := f.a.party(t, "Acme")
			a.refused(t, a.accept(t, third.party(t, "Gamma").invite(t, nil), nil), 503, "dependency-unavailable", append(f.endpoints(third), "partner")...)
		}, "of the acceptor": func(t *testing.T) {
			a, c := f.a.party(t, "Acme"), third.party(t, "Gamma")
			c.refused(t, c.accept(t, a.invite(t, nil), nil), 409, "unreachable", append(f.endpoints(third), "--federation-advertise")...)
			matches(t, a.get(t), object{"state": "invited"})
		}})
	})
	f.balancerMistakes(t, third)
}

// balancerMistakes puts a cluster behind a load balancer, which then ends TLS, and then closes its port.
func (f *federation) balancerMistakes(t *testing.T, s *side) {
	balancer, err := f.Listen()
	if err != nil {
		t.Fatal(err)
	}
	certificate := httptest.NewTLSServer(nil)
	defer certificate.Close()
	var endsTLS atomic.Bool
	var running sync.WaitGroup
	running.Go(func() {
		for client, err := balancer.Accept(); err == nil; client, err = balancer.Accept() {
			if endsTLS.Load() {
				go relay(tls.Server(client, certificate.TLS), nil)
			} else if server, err := f.Dial(t.Context(), "tcp", f.Endpoint(s.index, 0)); err == nil {
				go relay(client, server)
			} else {
				_ = client.Close() // this reports the error to the client
			}
		}
	})
	closePort := sync.OnceFunc(func() {
		if err := balancer.Close(); err != nil {
			t.Error(err)
		}
		running.Wait()
	})
	defer closePort()
	address := balancer.Addr().String()
	s.stop(t)
	s.start(t, "--federation-advertise", address)
	s.root().await(t, "/v1/connectors/identity", object{"endpoints": []string{address}, "statement.entry": present})
	c, late, b := s.party(t, "Gamma"), s.party(t, "Late"), f.b.party(t, "Beta AG")
	invitation := c.invite(t, nil)
	fails := func(cause string) func(*testing.T) {
		return func(t *testing.T) {
			remote := b.accept(t, invitation, nil)
			local := late.ask(t, "POST", "/v1/connectors", object{"org_id": late.org, "send": []string{"invoice"}, "allow_internal": true})
			b.refused(t, remote, 503, "dependency-unavailable", address, cause)
			late.refused(t, local, 503, "dependency-unavailable", address, cause)
			matches(t, object{"accept": remote.decode(t), "invite": local.decode(t)}, object{"accept.side": "partner", "invite.side": "local"})
			matches(t, c.get(t), object{"state": "invited"})
		}
	}
	endsTLS.Store(true)
	t.Run("proxy that ends TLS", fails("proxy"))
	closePort()
	t.Run("closed port", fails("refused"))
	s.stop(t)
	s.start(t)
	f.awaitEndpoints(t, s)
}

// relay copies between two connections until one ends. Without a server it only reads.
func relay(client, server net.Conn) {
	if server == nil {
		_, err := io.Copy(io.Discard, client)
		_ = errors.Join(err, client.Close()) // the client reports it
		return
	}
	forward := func(to, from net.Conn) {
		_, err := io.Copy(to, from)
		_ = errors.Join(err, to.Close(), from.Close()) // both ends report it
	}
	go forward(client, server)
	forward(server, client)
}

// The time of a cluster never goes back, so this is the last test of the third cluster.
func (f *federation) wrongClock(t *testing.T) {
	if !*faulty {
		t.Skip("needs a build with failpoints; -faulty runs it")
	}
	third := f.sides[2]
	a, b, c := f.a.party(t, "Acme"), f.b.party(t, "Beta AG"), third.party(t, "Gamma")
	expiring := third.party(t, "Expiring")
	invitation := expiring.invite(t, object{"expires_in": 3600})
	third.setClock(t, f.clock+time.Hour)
	c.refused(t, c.accept(t, a.invite(t, nil), nil), 503, "clock-skew", "clock of the acceptor", "NTP")
	b.refused(t, b.accept(t, c.invite(t, nil), nil), 503, "clock-skew", "clock of the acceptor", "NTP")
	matches(t, a.get(t), object{"state": "invited"})
	matches(t, c.get(t), object{"state": "invited"})
	f.advance(t, time.Hour)
	expiring.reaches(t, object{"state": "rejected", "ended.reason": "policy"})
	b.refused(t, b.accept(t, invitation, nil), 409, "invitation-expired", "ask the partner")
}

func (f *federation) secondPerson(t *testing.T) {
	a, b := f.a.party(t, "Acme"), f.b.party(t, "Beta AG")
	seconds := map[*party]*party{}
	for _, p := range []*party{a, b} {
		second, policy := p.hire(t, "admin"), "/v1/orgs/"+p.org+"/connector-policy"
		second.ask(t, "PUT", policy, object{"second_person": true}).is(t, 403, "permission-denied")
		p.must(t, "PUT", policy, object{"second_person": true})
		matches(t, second.must(t, "GET", policy, nil), object{"second_person": true})
		seconds[p] = &party{account: second}
	}
	approve := func(p *party) {
		t.Helper()
		p.ask(t, "POST", p.path+"/approve", object{"agreement_digest": p.get(t)["agreement_digest"]}).is(t, 403, "second-person-required")
		seconds[p].path = p.path
		matches(t, seconds[p].approve(t), object{"approved_by": seconds[p].id})
	}
	b.accept(t, a.invite(t, nil), nil).good(t)
	approve(a)
	approve(b)
	a.activated(t)
	b.activated(t)

	a.must(t, "PATCH", a.path+"/terms", object{"send": []string{"invoice", "quote"}})
	b.receives(t, a.share(t, "invoice"))
	matches(t, b.get(t), object{"proposal": nil})
	approve(a)
	b.reaches(t, object{"proposal.version": 2})
	b.approve(t) // the partner has changed the terms
	a.reaches(t, object{"agreement_version": 2})
}

func (f *federation) rights(t *testing.T) {
	a, b := f.connect(t, nil)
	b.receives(t, a.share(t, "invoice"))
	other := f.b.party(t, "Other")
	restricted := func(org string) account {
		return account{side: f.b, token: b.must(t, "POST", "/v1/principals/"+b.id+"/keys", object{"name": "k", "org_id": org})["token"].(string)}
	}
	second := field(b.must(t, "POST", "/v1/orgs", object{"name": "Second"}), "org.id").(string)
	identity := f.a.root().must(t, "GET", "/v1/connectors/identity", nil)
	digest := object{"agreement_digest": b.get(t)["agreement_digest"]}
	managing := []struct {
		method, path string
		body         any
	}{
		{"GET", "/traffic", nil},
		{"GET", "/receipts", nil},
		{"GET", "/receipts/1/1?direction=received", nil},
		{"GET", "/evidence", nil},
		{"POST", "/approve", digest},
		{"POST", "/reject", digest},
		{"PATCH", "/terms", object{"receive": []string{}}},
		{"POST", "/resume", nil},
		{"POST", "/retry", nil},
		{"POST", "/doctor", nil},
		{"POST", "/repin", object{"identity": identity, "words": identity["words"]}},
		{"POST", "/suspend", nil},
		{"POST", "/revoke", nil},
	}
	for name, who := range map[string]account{
		"stranger": f.b.user(t), "member outside of the scopes": b.hire(t, "member"), "other organization": other.account, "key of another organization": restricted(second),
	} {
		t.Run(name, func(t *testing.T) {
			who.ask(t, "GET", b.path, nil).is(t, 404, "not-found")
			who.ask(t, "GET", b.path+"/status", nil).is(t, 404, "not-found")
			for _, c := range managing {
				who.ask(t, c.method, b.path+c.path, c.body).is(t, 404, "not-found")
			}
			if listed := who.all(t, "/v1/connectors?"); len(listed) > 0 {
				t.Errorf("it lists %v", listed)
			}
			if got := who.ask(t, "POST", "/v1/connectors", object{"org_id": b.org, "send": []string{"order"}}); got.status != 403 && got.status != 404 {
				t.Error(got)
			}
		})
	}
	t.Run("member of a scope", func(t *testing.T) {
		matches(t, b.reader.must(t, "GET", b.path, nil), object{"partner.name": "Acme", "state": "active", "agreement": nil, "link": nil, "partner.endpoints": nil})
		for _, c := range managing {
			b.reader.ask(t, c.method, b.path+c.path, c.body).is(t, 403, "permission-denied")
		}
	})
	t.Run("key of the organization", func(t *testing.T) {
		key := restricted(b.org)
		matches(t, key.must(t, "POST", b.path+"/suspend", nil), object{"state": "suspended"})
		matches(t, key.must(t, "POST", b.path+"/resume", nil), object{"state": "active"})
	})
	t.Run("principal of the connector", func(t *testing.T) { f.principalIsManaged(t, b) })
	t.Run("cluster administrator", func(t *testing.T) {
		b.ask(t, "POST", "/v1/connectors/identity/rotate", nil).is(t, 403, "permission-denied")
		admin := f.b.user(t)
		f.b.root().must(t, "POST", "/v1/principals/"+admin.id+"/permissions", object{"permission": "cluster.admin"})
		if listed := admin.all(t, "/v1/connectors?org_id="+b.org); len(listed) != 1 {
			t.Errorf("it lists %v", listed)
		}
		for _, c := range managing {
			got := admin.ask(t, c.method, b.path+c.path, c.body)
			if c.path == "/suspend" || c.path == "/revoke" {
				got.is(t, 200, "")
			} else {
				got.is(t, 403, "permission-denied")
			}
		}
		a.reaches(t, object{"state": "revoked"})
	})
}

func (f *federation) principalIsManaged(t *testing.T, b *party) {
	t.Helper()
	principal := b.get(t)["principal_id"].(string)
	for path, body := range map[string]object{
		"/v1/principals/" + principal + "/keys": {"name": "k"}, "/v1/principals/" + principal + "/suspend": {}, "/v1/scopes/" + b.incoming + "/archive": {},
		"/v1/principals/" + principal + "/permissions": {"permission": "org.host"}, "/v1/principals": {"kind": "connector"},
	} {
		if got := f.b.root().ask(t, "POST", path, body); got.status/100 != 4 {
			t.Error(got)
		}
	}
}
