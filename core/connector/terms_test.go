package connector_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/tests/testkit"
)

var histories = flag.Uint64("histories", 12, "the number of random histories")

func setTerms(s *side, in connector.TermsInput) connector.Connector {
	return testkit.Must(s, connector.SetTerms.Call, connector.SetTermsInput{ID: s.ID, TermsInput: in})
}

// agreed returns the terms of the inviter, and fails the test unless both sides have the same state, agreement and terms.
func agreed(t *testing.T, a *side) connector.ShownTerms {
	t.Helper()
	x, y := a.Connector(), a.Other.Connector()
	mirrored := connector.ShownTerms{Send: y.Terms.Receive, Receive: y.Terms.Send, Limits: y.Terms.ReceiveLimits, ReceiveLimits: y.Terms.Limits, LeaseSeconds: y.Terms.LeaseSeconds}
	if d := cmp.Diff(*x.Terms, mirrored, cmpopts.EquateEmpty()); d != "" || x.State != y.State || x.Agreement.Digest != y.Agreement.Digest {
		t.Fatalf("the sides are %s with %.8s and %s with %.8s; terms:\n%s", x.State, x.Agreement.Digest, y.State, y.Agreement.Digest, d)
	}
	return *x.Terms
}

func TestRestrictionsAndProposals(t *testing.T) {
	a, b := connected(t)
	for _, c := range []struct {
		name   string
		by     *side
		change *connector.TermsInput // nil approves
		want   string
	}{
		{"narrower types", a, &connector.TermsInput{Send: []string{"quote"}}, "v1 [quote] [order] 60"},
		{"both restrictions", b, &connector.TermsInput{Send: []string{}, LeaseSeconds: 20}, "v1 [quote] [] 20"},
		{"the partner's restriction stays", a, &connector.TermsInput{Send: terms.Send}, "v1 [invoice:supplier_invoice quote] [] 20"},
		{"a proposal changes nothing", a, &connector.TermsInput{Send: []string{"memo"}}, "v1 [invoice:supplier_invoice quote] [] 20"},
		{"nor does a second approval by its author", a, nil, "v1 [invoice:supplier_invoice quote] [] 20"},
		{"the restriction of the approver stays", b, nil, "v2 [memo] [] 20"},
		{"until it is lifted", b, &connector.TermsInput{Send: []string{"order"}, LeaseSeconds: 60}, "v2 [memo] [order] 60"},
		{"another name is a proposal", b, &connector.TermsInput{Receive: []string{"memo:note"}}, "v2 [memo] [order] 60"},
		{"a restriction after a proposal", b, &connector.TermsInput{LeaseSeconds: 30}, "v2 [memo] [order] 30"},
		{"also applies to that", a, nil, "v3 [] [order] 30"},
	} {
		if c.change == nil {
			c.by.Approve()
		} else {
			setTerms(c.by, *c.change)
		}
		a.Settle()
		x := agreed(t, a)
		if got := fmt.Sprintf("v%d %v %v %d", a.Connector().AgreementVersion, x.Send, x.Receive, x.LeaseSeconds); got != c.want {
			t.Fatalf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

// Each side approves the proposal of the other, and restricts it. The four statements are then delivered in every order.
func TestConcurrentProposals(t *testing.T) {
	for _, order := range []string{"aabb", "abab", "abba", "baab", "baba", "bbaa"} {
		t.Run(order, func(t *testing.T) {
			a, b := connected(t)
			first, second := setTerms(a, connector.TermsInput{LeaseSeconds: 70}), setTerms(b, connector.TermsInput{LeaseSeconds: 80})
			a.Settle()
			a.Approve()
			b.Approve()
			setTerms(a, connector.TermsInput{Send: []string{"quote"}})
			setTerms(b, connector.TermsInput{Send: []string{}})
			for _, name := range order {
				if n, err := map[rune]*side{'a': a, 'b': b}[name].SendControl(1); n != 1 || err != nil {
					t.Fatal(n, err)
				}
			}
			x := agreed(t, a)
			if got := a.Row().InForce; got != min(first.AgreementDigest, second.AgreementDigest) || !slices.Equal(x.Send, []string{"quote"}) || len(x.Receive) != 0 {
				t.Errorf("%.8s is in force, of %.8s and %.8s, with %+v", got, first.AgreementDigest, second.AgreementDigest, x)
			}
		})
	}
}

// After any actions of the administrators and any deliveries, both sides end with the same terms and the same objects.
func TestRandomHistoriesConverge(t *testing.T) {
	t.Parallel()
	for seed := range *histories {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 1))
			a, b := connected(t)
			for range 60 {
				act(t, r, []*side{a, b}[r.IntN(2)])
			}
			for _, s := range []*side{a, b} {
				if s.Row().SuspendedBy.Local != "" {
					testkit.Must(s, connector.Resume.Call, connector.ResumeInput{ID: s.ID})
				}
			}
			a.Settle()
			agreed(t, a)
			for _, s := range []*side{a, b} {
				if err := s.SendBatch(); err != nil {
					t.Fatal(err)
				}
				s.Compare()
				if len(s.Differences()) > 0 {
					t.Errorf("the sides differ in %v", s.Differences())
				}
			}
		})
	}
}

func act(t *testing.T, r *rand.Rand, s *side) {
	t.Helper()
	types := []string{"invoice", "invoice:supplier_invoice", "order", "quote"}
	var err error
	c := s.Row()
	switch r.IntN(12) {
	case 0, 1:
		setTerms(s, connector.TermsInput{LeaseSeconds: 10 * (1 + r.Uint64N(12))})
	case 2:
		setTerms(s, connector.TermsInput{Send: types[r.IntN(4):][:1], Receive: types[1+r.IntN(3):]})
	case 3, 4:
		s.Approve()
	case 5:
		if c.SuspendedBy.Local != "" {
			testkit.Must(s, connector.Resume.Call, connector.ResumeInput{ID: s.ID})
		} else if r.IntN(3) == 0 {
			testkit.Must(s, connector.Suspend.Call, connector.Input{ID: s.ID})
		}
	case 6:
		testkit.Must(s, connector.Retry.Call, connector.RetryInput{ID: s.ID, Compare: true})
	case 7:
		if c.State == connector.Active && s.Flow().Out.InFlight == nil {
			_, err = exchange.Commit.Call(t.Context(), s.Store.Gateway.System(), s.Changes(s.Share([]string{"invoice", "order", "quote"}[r.IntN(3)], `{}`)))
		}
	case 8:
		if err = s.SendBatch(); fault.Is(err, fault.NotActive) {
			err = nil
		}
	case 9: // the answer is lost
		if in, last := s.Control(2); last != 0 {
			_, err = connector.Notice.Call(t.Context(), s.Other.Store.Gateway.System(), in)
		}
	default:
		_, err = s.SendControl(1 + r.IntN(3))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestForgedControlStatements(t *testing.T) {
	a, b := connected(t)
	proposal := func(change func(*wire.Agreement)) string {
		next, f := wire.ParseAgreement(a.Connector().Agreement.Text)
		if f != nil {
			t.Fatal(f)
		}
		next.Version++
		change(next)
		return wire.Encode(wire.Approval{Agreement: wire.Encode(next)})
	}
	wide := wire.Direction{BytesPerMinute: 1 << 40, ObjectsPerMinute: 1 << 40, Types: []wire.Type{wire.ParseType("order"), wire.ParseType("more")}}
	for _, c := range []struct {
		action, body string
		want         fault.Code
	}{
		{"connector_future", `{}`, ""},
		{wire.ActionResume, `{"reason":"unheard of"}`, ""},
		{wire.ActionApprove, `{}`, fault.StatementInvalid},
		{wire.ActionBatch, `{}`, fault.StatementInvalid},
		{wire.ActionRestrict, `{"terms":{}}`, fault.StatementInvalid},
		{wire.ActionPurge, `{"objects":18446744073709551615}`, fault.StatementInvalid},
		{wire.ActionIdentity, wire.Encode(a.Announcement().Identity), fault.StatementInvalid},
		{wire.ActionPropose, `{"agreement":"{}"}`, fault.StatementInvalid},
		{wire.ActionPropose, proposal(func(x *wire.Agreement) { x.Link = wire.Digest("")[:32] }), fault.StatementInvalid},
		{wire.ActionPropose, proposal(func(x *wire.Agreement) { x.Inviter.Name = "Other" }), ""},
		{wire.ActionPropose, proposal(func(x *wire.Agreement) { x.Version, x.Terms.LeaseSeconds = 1, 99 }), ""},
		{wire.ActionRestrict, wire.Encode(wire.Restriction{Terms: wire.Terms{AcceptorSends: wide, InviterSends: wide, LeaseSeconds: 3600}}), ""},
	} {
		forged(t, b, c.action, c.body, c.want)
		if x := a.Connector(); x.State != connector.Active || x.Proposal != nil || x.Terms.LeaseSeconds != 60 || !slices.Equal(x.Terms.Receive, terms.Receive) {
			t.Fatalf("after %s %s: %+v", c.action, c.body, x)
		}
	}
}

// The largest agreement, in the largest statement, fits into the rows and the replies of both sides.
func TestLargestProposal(t *testing.T) {
	a, b := connected(t)
	var types []string
	for n := range wire.MaxTypes {
		name := strings.Repeat("\U0001F600", wire.MaxName-2)
		types = append(types, fmt.Sprintf("%s%02d:%02d%s", name, n, n, name))
	}
	setTerms(b, connector.TermsInput{Send: types, Receive: types})
	text := b.Connector().Proposal.Text
	padded := wire.Encode(map[string]string{"agreement": text, "more": strings.Repeat(`"`, (190<<10-len(text))/2)})
	forged(t, b, wire.ActionPropose, padded, "")
	a.Approve()
	a.Settle()
	setTerms(a, connector.TermsInput{Send: types[1:]})
	setTerms(b, connector.TermsInput{Send: types[2:]})
	a.Settle()
	if x := agreed(t, a); len(x.Send) != 15 || len(x.Receive) != 14 {
		t.Errorf("%d and %d types", len(x.Send), len(x.Receive))
	}
}

func TestComparisonKeepsAProposal(t *testing.T) {
	a, b := connected(t)
	setTerms(a, connector.TermsInput{Send: []string{"memo"}})
	testkit.Must(a, connector.Retry.Call, connector.RetryInput{ID: a.ID, Compare: true})
	a.Settle()
	b.Approve()
	a.Settle()
	if !slices.Equal(agreed(t, a).Send, []string{"memo"}) {
		t.Errorf("the terms are %+v", agreed(t, a))
	}
}

// The partner approves a proposal before it learns that the proposal was replaced.
func TestReplacedProposalAllowsNothingNew(t *testing.T) {
	for name, next := range map[string][]string{"by another": {"quote", "memo"}, "by the current terms": terms.Send} {
		a, b := connected(t)
		setTerms(a, connector.TermsInput{Send: []string{"quote", "payroll"}})
		a.Settle()
		setTerms(a, connector.TermsInput{Send: next})
		b.Approve()
		a.Settle()
		if !slices.Equal(agreed(t, a).Send, []string{"quote"}) {
			t.Errorf("%s: the terms are %+v", name, agreed(t, a))
		}
	}
}

func TestReplacedProposalCanBeRepeated(t *testing.T) {
	a, b := connected(t)
	for _, name := range []string{"memo", "note", "memo"} {
		setTerms(a, connector.TermsInput{Send: []string{name}})
	}
	a.Settle()
	b.Approve()
	a.Settle()
	if !slices.Equal(agreed(t, a).Send, []string{"memo"}) {
		t.Errorf("the terms are %+v", agreed(t, a))
	}
}

func TestWithdrawalByTermsAndRulesShortensTheLease(t *testing.T) {
	for name, withdraw := range map[string]func(a *side){
		"terms": func(a *side) { setTerms(a, connector.TermsInput{Send: []string{}}) },
		"rules": func(a *side) {
			a.Store.System(exchange.Restart.Operation, exchange.RestartInput{Step: exchange.StepOf(a.Flow()), Reason: exchange.RulesChanged})
		},
	} {
		a, _, _ := flowing(t)
		withdraw(a)
		advance(a, 45*time.Second)
		if got := a.Grant(); got > 15 {
			t.Errorf("%s: a lease of %d s before the comparison", name, got)
		}
		a.Settle()
		a.Compare()
		if a.Grant() != 60 {
			t.Errorf("%s: a lease of %d s after the comparison", name, a.Grant())
		}
	}
}

func TestControlStatementsHaveARate(t *testing.T) {
	t.Parallel()
	a, b := connected(t)
	send := func(action string) error {
		s, growth := b.Forge(action, `{"padding":"`+strings.Repeat("x ", 90<<10)+`","reason":"operator"}`)
		_, err := connector.Notice.Call(t.Context(), a.Store.Gateway.System(), connector.NoticeInput{
			ID: a.ID, ControlRequest: wire.ControlRequest{Growth: growth, Statements: []wire.Statement{s}},
		})
		return err
	}
	stored := 0
	for ; stored < 40 && send(wire.ActionResume) == nil; stored++ {
	}
	if err := send(wire.ActionResume); stored != 23 || !fault.Is(err, fault.RateLimited) {
		t.Errorf("%d statements were stored, then: %v", stored, err)
	}
	if err := send(wire.ActionRevoke); err != nil || a.Connector().State != connector.Revoked {
		t.Errorf("the revocation: %v", err)
	}
}
