package compliance_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/tests/testkit"
)

// connect adds an active connector with one import.
func (s *store) connect() {
	here, there := testkit.NewSides(s.Solo, s.Token(testkit.OrgOwner))
	here.Connect(connector.TermsInput{Receive: []string{"order"}})
	there.Send(there.Share("order", `{"n":1}`))
}

// editFirst changes the first row of a key space that fits.
func editFirst[R any](s *store, space key.Space, fits func(*R) bool, change func(*R)) {
	s.t.Helper()
	position, done := state.ScanPosition{Budget: 1000}, false
	position.Walk(s.view(), space, func(k key.Key, _ []byte, row any) {
		if r := *row.(*R); !done && (fits == nil || fits(&r)) {
			change(&r)
			s.put(slices.Clone(k), &r)
			done = true
		}
	}, func(f state.Inconsistency) { s.t.Error(f) })
	if !done {
		s.t.Fatal("there is no such row")
	}
}

func TestPlantedDefectsOfConnectors(t *testing.T) {
	t.Parallel()
	row := func(change func(*connector.Row)) func(*store) {
		return func(s *store) { editFirst(s, key.Connector, nil, change) }
	}
	agreement := func(change func(*connector.Agreement)) func(*store) {
		return func(s *store) {
			editFirst(s, key.ConnectorAgreement, func(a *connector.Agreement) bool { return a.Local != 0 }, change)
		}
	}
	scope := func(change func(*tenancy.Header)) func(*store) {
		return func(s *store) { editFirst(s, key.Scope, (*tenancy.Header).IsIncoming, change) }
	}
	principal := func(change func(*identity.Principal)) func(*store) {
		return func(s *store) { editFirst(s, key.Principal, (*identity.Principal).IsConnector, change) }
	}
	imported := func(change func(*exchange.Import)) func(*store) {
		return func(s *store) { editFirst(s, key.ConnectorImport, nil, change) }
	}
	for _, x := range []struct {
		name, want string
		damage     func(s *store)
	}{
		{"no agreement", "has no agreement", row(func(c *connector.Row) { c.InForce = "" })},
		{"changed text", "has no agreement", agreement(func(a *connector.Agreement) { a.Text += " " })},
		{"no own approval", "this side has not approved", agreement(func(a *connector.Agreement) { a.Local = 0 })},
		{"another entry as approval", "this side has not approved", agreement(func(a *connector.Agreement) { a.Local = 1 })},
		{"no approval of the partner", "the partner has not approved", agreement(func(a *connector.Agreement) { a.Remote = nil })},
		{"approval of another digest", "the partner has not approved", agreement(func(a *connector.Agreement) { a.Remote = &connector.ExampleStatement })},
		{"revoked with open scopes", "archived=false", row(func(c *connector.Row) { c.State = connector.Revoked })},
		{"suspended scope", "suspended=true", scope(func(h *tenancy.Header) { h.Suspended = true })},
		{"ordinary scope", "belongs to another connector", scope(func(h *tenancy.Header) { h.SourceID = "" })},
		{"suspended principal", "its principal is suspended", principal(func(p *identity.Principal) { p.Lifecycle = identity.Suspended })},
		{"ordinary principal", "belongs to no connector", principal(func(p *identity.Principal) { p.ConnectorID = "" })},
		{"another entry as receipt", "is not a receipt", imported(func(i *exchange.Import) { i.Receipt = 1 })},
		{"no receipt", "is not a receipt", imported(func(i *exchange.Import) { i.Receipt = 0 })},
		{"receipt beyond the trail", "is not a receipt", imported(func(i *exchange.Import) { i.Receipt = 1 << 40 })},
		{"missing copy", "is not the copy", imported(func(i *exchange.Import) { i.ObjectID = i.OriginID })},
		{"withdrawn but visible", "withdrawn=true", imported(func(i *exchange.Import) { i.Withdrawn = true })},
	} {
		t.Run(x.name, func(t *testing.T) {
			s := &store{Solo: testkit.New(t), t: t}
			s.connect()
			x.damage(s)
			results := s.inParts(1_000_000)
			i := slices.IndexFunc(results, func(r compliance.Result) bool { return r.Check == "connector_integrity" })
			if r := results[i]; r.Outcome != compliance.Failed || !strings.Contains(strings.Join(r.Violations, "\n"), x.want) {
				t.Errorf("%+v", r)
			}
		})
	}
}
