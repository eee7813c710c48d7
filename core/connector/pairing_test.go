package connector_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/connectors"
	"github.com/weir-store/weir/tests/testkit"
)

type side = testkit.Side

const (
	ben urn.ID = "usr_01890a5d0c1e7000a0000000000000e2"
	cyd urn.ID = "usr_01890a5d0c1e7000a0000000000000e3"
	day        = 24 * time.Hour
)

var terms = connector.TermsInput{Send: []string{"invoice:supplier_invoice", "quote"}, Receive: []string{"order"}}

func connected(t *testing.T) (a, b *side) {
	t.Helper()
	a, b = testkit.Sides(t)
	a.Connect(terms)
	return a, b
}

func wantStates(t *testing.T, a *side, want string) {
	t.Helper()
	if got := a.Row().State + " " + a.Other.Row().State; got != want {
		t.Fatalf("the sides are %s, want %s", got, want)
	}
}

func advance(a *side, d time.Duration) {
	a.Store.Clock.Advance(d)
	a.Other.Store.Clock.Advance(d)
}

// forged delivers a control statement that the partner has made up.
func forged(t *testing.T, from *side, action, body string, want fault.Code) {
	t.Helper()
	s, g := from.Forge(action, body)
	in := connector.NoticeInput{ID: from.Other.ID, ControlRequest: wire.ControlRequest{Growth: g, Statements: []wire.Statement{s}}}
	_ = testkit.Fails(t, want, from.Other.Store.Gateway.System(), connector.Notice.Call, in)
}

// play runs steps, each with the name of a side and an action.
func play(t *testing.T, a *side, script string) {
	t.Helper()
	for step := range strings.FieldsSeq(script) {
		name, verb, _ := strings.Cut(step, ".")
		s := map[string]*side{"a": a, "b": a.Other}[name]
		switch verb {
		case "approve":
			s.Approve()
		case "reject":
			testkit.Must(s, connector.Reject.Call, connector.RejectInput{ID: s.ID})
		case "suspend":
			testkit.Must(s, connector.Suspend.Call, connector.Input{ID: s.ID})
		case "resume":
			testkit.Must(s, connector.Resume.Call, connector.ResumeInput{ID: s.ID})
		case "revoke":
			testkit.Must(s, connector.Revoke.Call, connector.Input{ID: s.ID})
		case "org_suspend":
			_ = testkit.Fails(t, "", s.Store.Admin(), org.Suspend.Call, org.Input{ID: s.OrgID})
		case "org_reinstate":
			_ = testkit.Fails(t, "", s.Store.Admin(), org.Reinstate.Call, org.Input{ID: s.OrgID})
		case "org_revoke":
			testkit.Must(s, org.Revoke.Call, org.Input{ID: s.OrgID})
		case "wait":
			s.Store.Clock.Advance(day)
		case "deadlines":
			s.Store.RunDeadlines("")
		case "send":
			if _, err := s.SendControl(wire.MaxStatements); err != nil {
				t.Fatalf("%s: %v", step, err)
			}
		default:
			t.Fatalf("unknown step %s", step)
		}
	}
}

func TestStates(t *testing.T) {
	t.Parallel()
	const active = "a.approve b.approve a.send b.send "
	for script, want := range map[string]string{
		"a.approve a.send b.send":                          "pending pending",
		"a.approve b.approve":                              "pending pending",
		"a.approve b.approve a.send":                       "pending active",
		"b.approve b.send a.approve a.approve":             "active pending",
		"a.approve b.reject b.reject b.send":               "rejected rejected",
		"a.approve a.send a.reject b.approve a.send":       "rejected revoked",
		"a.revoke a.send":                                  "revoked revoked",
		"a.approve a.wait a.deadlines a.send":              "rejected rejected",
		"a.approve b.approve a.wait b.send":                "pending pending",
		"a.org_suspend " + active:                          "suspended suspended",
		active + "a.wait a.deadlines":                      "active active",
		active + "a.suspend":                               "suspended active",
		active + "a.suspend a.suspend a.send":              "suspended suspended",
		active + "a.suspend a.resume a.resume a.send":      "active active",
		active + "a.suspend b.suspend b.send a.resume":     "suspended suspended",
		active + "a.suspend b.revoke b.revoke b.send":      "revoked revoked",
		active + "a.revoke b.suspend b.resume b.send":      "revoked active",
		active + "a.org_suspend a.send":                    "suspended suspended",
		active + "a.org_suspend a.org_reinstate a.send":    "active active",
		active + "a.suspend a.org_suspend a.org_reinstate": "suspended active",
		active + "b.org_revoke b.send":                     "revoked revoked",
	} {
		t.Run(strings.Replace(script, active, "active ", 1), func(t *testing.T) {
			a, _ := testkit.Sides(t)
			a.Pair(terms)
			play(t, a, script)
			wantStates(t, a, want)
		})
	}
}

func TestApprovalNeedsTheCurrentDigest(t *testing.T) {
	a, b := testkit.Sides(t)
	file := a.Invite(terms)
	draft := a.Connector().AgreementDigest
	approve := func(want fault.Code, digest string) error {
		t.Helper()
		return testkit.Fails(t, want, a.Owner, connector.Approve.Call, connector.ApproveInput{ID: a.ID, AgreementDigest: digest})
	}
	_ = approve(fault.ConnectorInactive, draft)
	accepted := testkit.Must(b, connector.Accept.Call, connector.AcceptInput{OrgID: b.OrgID, Invitation: file, Receive: []string{"supplier_invoice"}})
	b.ID = accepted.ID
	if own := a.Connector(); own.Words != accepted.Partner.Words || own.Partner.Words != accepted.Words || len(own.Agreement.Send) != 1 {
		t.Errorf("the inviter shows %+v, the acceptor %+v", own, accepted)
	}
	for _, digest := range []string{draft, wire.Digest("other"), "short"} {
		if got := testkit.Member(approve(fault.AgreementChanged, digest), "agreement_digest"); got != accepted.AgreementDigest {
			t.Errorf("the fault names the digest %v", got)
		}
		forged(t, b, wire.ActionApprove, `{"agreement":"`+digest+`"}`, "")
	}
	a.Approve()
	wantStates(t, a, "pending pending")
	a.Store.Clock.Advance(day)
	_ = approve(fault.InvitationExpired, accepted.AgreementDigest)
}

func TestAcceptRefusals(t *testing.T) {
	a, b := testkit.Sides(t)
	file := a.Invite(terms)
	other := testkit.Must(b, org.Create.Call, org.CreateInput{}).Org.ID
	accept := func(want fault.Code, s *side, in connector.AcceptInput) {
		t.Helper()
		_ = testkit.Fails(t, want, s.Owner, connector.Accept.Call, in)
	}
	accept(fault.TermsRefused, a, connector.AcceptInput{OrgID: a.OrgID, Invitation: file})
	accept(fault.TermsRefused, b, connector.AcceptInput{OrgID: b.OrgID, Invitation: file, Send: []string{"invoice"}})
	accept(fault.InvitationDamaged, b, connector.AcceptInput{OrgID: b.OrgID, Invitation: op.JSON(strings.Replace(string(file), "quote", "quota", 1))})
	accept("", b, connector.AcceptInput{OrgID: b.OrgID, Invitation: file})
	accept("", b, connector.AcceptInput{OrgID: b.OrgID, Invitation: file})
	accept(fault.InvitationUsed, b, connector.AcceptInput{OrgID: other, Invitation: file})
	if all := testkit.Must(b, connector.List.Call, connector.ListInput{}).Items; len(all) != 1 {
		t.Errorf("the acceptor has %d connectors", len(all))
	}
	file = a.Invite(terms)
	play(t, a, "a.reject")
	accept(fault.InvitationUsed, b, connector.AcceptInput{OrgID: b.OrgID, Invitation: file})
	file = a.Invite(terms)
	play(t, a, "a.wait")
	accept(fault.InvitationExpired, b, connector.AcceptInput{OrgID: b.OrgID, Invitation: file})
}

func TestPairingRequests(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*wire.Agreement)
		want   fault.Code
	}{
		"wider types":    {func(a *wire.Agreement) { a.Terms.AcceptorSends.Types[0].As = "invoice" }, fault.TermsRefused},
		"longer lease":   {func(a *wire.Agreement) { a.Terms.LeaseSeconds++ }, fault.TermsRefused},
		"other inviter":  {func(a *wire.Agreement) { a.Inviter.Name = "Other" }, fault.TermsRefused},
		"other key":      {func(a *wire.Agreement) { a.Acceptor.LogKey = a.Inviter.LogKey }, fault.TermsRefused},
		"second version": {func(a *wire.Agreement) { a.Version = 2 }, fault.TermsRefused},
		"longest name":   {func(a *wire.Agreement) { a.Acceptor.Name = strings.Repeat("\U0001F600", wire.MaxName) }, ""},
		"token as name": {func(a *wire.Agreement) {
			a.Acceptor.Name = "weir_" + strings.Repeat("0", 32) + "_" + strings.Repeat("a", 43)
		}, fault.ValidationFailed},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := testkit.Sides(t)
			offer, f := wire.OpenInvitation(a.Invite(terms))
			if f != nil {
				t.Fatal(f)
			}
			i := testkit.Must(b, connector.ShowIdentity.Call, connector.IdentityInput{})
			offer.Draft.Acceptor = wire.Party{LogKey: i.LogKey, Name: "Beta AG"}
			c.change(offer.Draft)
			_ = testkit.Fails(t, c.want, a.Store.Gateway.System(), connector.Pair.Call, connector.PairInput{ID: a.ID, Identity: *i.Statement, Agreement: wire.Encode(offer.Draft)})
		})
	}
}

func TestInvalidTerms(t *testing.T) {
	a, _ := testkit.Sides(t)
	for _, send := range [][]string{nil, {"secret"}, {"note:weir.job"}, {"a", "a:b"}, {"a:"}, {".."}, {strings.Repeat("x", 129)}} {
		in := connector.InviteInput{OrgID: a.OrgID, TermsInput: connector.TermsInput{Send: send}}
		_ = testkit.Fails(t, fault.ValidationFailed, a.Owner, connector.Invite.Call, in)
	}
}

func TestSecondPerson(t *testing.T) {
	a, b := testkit.Sides(t)
	second := connectors.Member(a, ben, tenancy.Admin)
	policy := connector.SetPolicyInput{ID: a.OrgID, SecondPerson: true}
	_ = testkit.Fails(t, fault.PermissionDenied, second, connector.SetPolicy.Call, policy)
	testkit.Must(a, connector.SetPolicy.Call, policy)
	approve := func(want fault.Code, as op.Runner) {
		t.Helper()
		_ = testkit.Fails(t, want, as, connector.Approve.Call, connector.ApproveInput{ID: a.ID, AgreementDigest: a.Connector().AgreementDigest})
		a.Settle()
	}
	a.Pair(terms)
	b.Approve()
	approve(fault.SecondPersonRequired, a.Owner)
	approve("", second)
	wantStates(t, a, "active active")

	_ = testkit.Fails(t, "", second, connector.SetTerms.Call, connector.SetTermsInput{ID: a.ID, TermsInput: connector.TermsInput{LeaseSeconds: 90}})
	approve(fault.SecondPersonRequired, second)
	if p := b.Connector().Proposal; p != nil {
		t.Errorf("the partner sees the proposal %+v before its approval", p)
	}
	approve("", a.Owner)
	if got := b.Approve().Terms.LeaseSeconds; got != 90 {
		t.Errorf("the lease is %d", got)
	}
}

func TestRights(t *testing.T) {
	a, _ := connected(t)
	reader, outsider, operator := connectors.Member(a, ben, tenancy.Member), a.Store.User(cyd), a.Store.User("operator")
	_ = testkit.Fails(t, "", a.Store.Admin(), identity.Permit.Call, identity.PermitInput{ID: "operator", Permission: op.Administer})
	testkit.Must(a, tenancy.Add.Call, tenancy.AddInput{ID: a.Row().IncomingScopeID, PrincipalID: ben, Role: tenancy.Viewer})
	run := func(as op.Runner, o *op.Operation, more string) error {
		_, err := as.Run(context.Background(), &op.Call{Op: o.Name, Input: op.JSON(`{"id":"` + string(a.ID) + `"` + more + `}`)})
		return err
	}

	for _, c := range []struct {
		operation       *op.Operation
		more            string
		reader, cluster bool
	}{
		{connector.Get.Operation, "", true, true},
		{connector.GetStatus.Operation, "", true, true},
		{connector.Doctor.Operation, "", false, false},
		{connector.Statements.Operation, "", false, false},
		{connector.ListEvidence.Operation, "", false, false},
		{exchange.Traffic.Operation, "", false, false},
		{exchange.Receipts.Operation, "", false, false},
		{exchange.GetReceipt.Operation, `,"epoch":1,"number":1`, false, false},
		{connector.Approve.Operation, `,"agreement_digest":"x"`, false, false},
		{connector.Reject.Operation, "", false, false},
		{connector.SetTerms.Operation, "", false, false},
		{connector.Retry.Operation, "", false, false},
		{connector.Repin.Operation, `,"identity":{},"words":"x"`, false, false},
		{connector.Suspend.Operation, "", false, true},
		{connector.Resume.Operation, "", false, false},
		{connector.Revoke.Operation, "", false, true},
	} {
		if err := run(outsider, c.operation, c.more); !fault.Is(err, fault.NotFound) {
			t.Errorf("%s by an outsider: %v", c.operation.Name, err)
		}

		if err := run(reader, c.operation, c.more); c.reader != (err == nil) || err != nil && !fault.Is(err, fault.PermissionDenied) {
			t.Errorf("%s by a member of a scope: %v", c.operation.Name, err)
		}

		if err := run(operator, c.operation, c.more); c.cluster != (err == nil) || err != nil && !fault.Is(err, fault.PermissionDenied) && !fault.Is(err, fault.NotFound) {
			t.Errorf("%s by an administrator of the cluster: %v", c.operation.Name, err)
		}

		if c.operation == connector.Get.Operation {
			shown, err := connector.Get.Call(t.Context(), reader, connector.GetInput{ID: a.ID})
			if err != nil || shown.Partner.Name != "Beta AG" || shown.Partner.LogKey != "" || shown.Details != (connector.Details{}) {
				t.Errorf("a member of a scope sees %+v, %v", shown, err)
			}
		}
	}
}

func TestKeyRotation(t *testing.T) {
	a, b := connected(t)
	rotate := func(want fault.Code) {
		t.Helper()
		_ = testkit.Fails(t, want, a.Store.Admin(), connector.RotateKey.Call, connector.RotateKeyInput{})
	}
	old := b.Row().Partner.TLSKeys[0]
	rotate("")
	rotate(fault.PreconditionFailed)
	a.Settle()
	if keys := b.Row().Partner.TLSKeys; len(keys) != 2 || keys[0] != old || keys[1] == old {
		t.Errorf("the partner has pinned %v", keys)
	}
	rotate("")
}
