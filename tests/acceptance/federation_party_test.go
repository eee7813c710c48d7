//go:build e2e

package acceptance_test

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"testing"
	"time"
)

// lease is the lease of connectors, unless their test or side has another: the shortest possible one.
const lease = 10 * time.Second

// party is the owner of an organization with its end of a connector.
type party struct {
	account
	org, name string
	// connector is the ID, and path the route.
	connector, path    string
	outgoing, incoming string
	// reader is a member of the organization and of the incoming scope.
	reader account
}

// party creates an organization without a connector.
func (s *side) party(tb testing.TB, name string) *party {
	tb.Helper()
	p := &party{account: s.user(tb), name: name}
	p.org = field(p.must(tb, "POST", "/v1/orgs", object{"name": name}), "org.id").(string)
	p.reader = p.hire(tb, "member")
	return p
}

// hire adds a new user to the organization.
func (p *party) hire(tb testing.TB, role string) account {
	tb.Helper()
	u := p.side.user(tb)
	p.must(tb, "POST", "/v1/orgs/"+p.org+"/members", object{"usr_id": u.id, "role": role})
	return u
}

// use sets the party's connector.
func (p *party) use(tb testing.TB, c object) {
	tb.Helper()
	p.connector, p.outgoing, p.incoming = c["id"].(string), c["outgoing_scope_id"].(string), c["incoming_scope_id"].(string)
	p.path = "/v1/connectors/" + p.connector
}

// invite offers invoices for orders, unless terms differ, and returns the invitation.
func (p *party) invite(tb testing.TB, terms object) object {
	tb.Helper()
	in := object{"org_id": p.org, "send": []string{"invoice"}, "receive": []string{"order"}, "allow_internal": true}
	in["lease_seconds"] = cmp.Or(p.side.lease, lease).Seconds()
	maps.Copy(in, terms)
	c := p.must(tb, "POST", "/v1/connectors", in)
	p.use(tb, c)
	return c["invitation"].(object)
}

func (p *party) accept(tb testing.TB, invitation, more object) answer {
	tb.Helper()
	in := object{"org_id": p.org, "invitation": invitation, "allow_internal": true}
	maps.Copy(in, more)
	a := p.ask(tb, "POST", "/v1/connectors/accept", in)
	if a.status == 201 {
		p.use(tb, a.decode(tb))
	}
	return a
}

func (p *party) get(t *testing.T) object {
	t.Helper()
	return p.must(t, "GET", p.path, nil)
}

// do calls a command of the connector that has no input.
func (p *party) do(t *testing.T, command string) object {
	t.Helper()
	return p.must(t, "POST", p.path+"/"+command, nil)
}

func (p *party) approve(t *testing.T) object {
	t.Helper()
	return p.must(t, "POST", p.path+"/approve", object{"agreement_digest": p.get(t)["agreement_digest"]})
}

// reaches waits until the connector has the wanted members.
func (p *party) reaches(tb testing.TB, want object) object {
	tb.Helper()
	return p.await(tb, p.path, want)
}

// activated waits until the connector is active, and lets the reader read the imports.
func (p *party) activated(tb testing.TB) {
	tb.Helper()
	p.reaches(tb, object{"state": "active"})
	p.must(tb, "POST", "/v1/scopes/"+p.incoming+"/members", object{"principal_id": p.reader.id, "role": "viewer"})
}

// pair returns two new organizations with a pending connector.
func (f *federation) pair(t *testing.T, terms object) (a, b *party) {
	t.Helper()
	a, b = f.a.party(t, "Acme"), f.b.party(t, "Beta AG")
	b.accept(t, a.invite(t, terms), nil).good(t)
	return a, b
}

// connect returns two new organizations with an active connector.
func (f *federation) connect(t *testing.T, terms object) (a, b *party) {
	t.Helper()
	a, b = f.pair(t, terms)
	activate(t, a, b)
	return a, b
}

// activate approves a pending connector on both sides.
func activate(t *testing.T, a, b *party) {
	t.Helper()
	a.approve(t)
	b.approve(t)
	a.activated(t)
	b.activated(t)
}

// content returns the data of an object.
func (p *party) content(n int) object { return object{"n": n, "text": p.side.marker} }

// share creates an object in the outgoing scope, and returns its ID.
func (p *party) share(t *testing.T, kind string) string {
	t.Helper()
	id := p.shareData(t, kind, p.content(1))
	p.side.marked.Store(true)
	return id
}

func (p *party) shareData(t *testing.T, kind string, data any) string {
	t.Helper()
	author := p.account
	author.within = p.org
	id := author.must(t, "POST", "/v1/objects", object{"type": kind, "data": data})["id"].(string)
	p.must(t, "POST", "/v1/scopes/"+p.outgoing+"/projections", object{"object_id": id, "level": "read"})
	return id
}

// update writes the next version of an object.
func (p *party) update(t *testing.T, id string, n int) {
	t.Helper()
	p.must(t, "PUT", "/v1/objects/"+id, object{"data": p.content(n)})
}

func (p *party) withdraw(t *testing.T, id string) {
	t.Helper()
	p.must(t, "DELETE", "/v1/scopes/"+p.outgoing+"/projections/"+id, nil)
}

// imports returns the imports that the reader lists, by their origins. No origin may have two.
func (p *party) imports(t *testing.T) map[string]object {
	t.Helper()
	found := map[string]object{}
	for _, o := range p.reader.all(t, "/v1/objects?") {
		origin, _ := field(o, "origin.object_id").(string)
		if origin == "" || found[origin] != nil {
			t.Fatalf("%v has no origin, or the same as %v", o, found[origin])
		}
		found[origin] = o
	}
	return found
}

// holds waits until the imports are exactly copies of the given objects in the given versions.
func (p *party) holds(t *testing.T, versions map[string]int) (found map[string]object) {
	t.Helper()
	settle(t, func() string {
		found = p.imports(t)
		got := map[string]string{}
		for origin, o := range found {
			got[origin] = fmt.Sprint(field(o, "origin.version"))
		}
		if fmt.Sprint(got) == fmt.Sprint(versions) {
			return ""
		}
		return fmt.Sprintf("%s holds %.1000s, want %.1000s; status %v", p.name, fmt.Sprint(got), fmt.Sprint(versions), p.must(t, "GET", p.path+"/status", nil))
	})
	return found
}

// receives waits for the import of an object, and returns its route.
func (p *party) receives(t *testing.T, origin string) (path string) {
	t.Helper()
	settle(t, func() string {
		if o, ok := p.imports(t)[origin]; ok {
			path = "/v1/objects/" + o["id"].(string)
			return ""
		}
		return fmt.Sprintf("%s has no import of %s; status %v", p.name, origin, p.must(t, "GET", p.path+"/status", nil))
	})
	return path
}

// loses waits until the party has confirmed the withdrawal of an object.
func (p *party) loses(t *testing.T, origin string) {
	t.Helper()
	settle(t, func() string {
		if len(p.all(t, p.path+"/traffic?direction=received&outcome=withdrawn&object_id="+origin)) == 0 {
			return fmt.Sprintf("%s has no withdrawal of %s; status %v", p.name, origin, p.must(t, "GET", p.path+"/status", nil))
		}
		return ""
	})
}

// drained waits until everything that the party has shared has a receipt.
func (p *party) drained(t *testing.T) object {
	t.Helper()
	return p.reaches(t, object{"state": "active", "backlog": nil, "comparing": nil})
}

// everywhere checks the status of a GET on each node.
func (c account) everywhere(t *testing.T, path string, status int) {
	t.Helper()
	for node := range 3 {
		settle(t, func() string {
			a, err := c.send(t.Context(), node, "GET", path, nil, "")
			if err != nil || a.status >= 500 {
				return fmt.Sprint(a, err)
			}
			if a.status != status {
				t.Errorf("node %d: %v; want %d", node, a, status)
			}
			return ""
		})
	}
}

// verifyTrails joins the audit trails of both sides, and expects no gap.
func verifyTrails(t *testing.T, a, b *party) {
	t.Helper()
	for p, partner := range map[*party]*party{a: b, b: a} {
		file := filepath.Join(t.TempDir(), "trail.ndjson")
		partner.side.weir(t, "audit", "export", "--file", file)
		p.side.weir(t, "connector", "verify", p.connector, "--peer", file)
	}
}
