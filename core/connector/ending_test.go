package connector_test

import (
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// flowing returns sides of which each has a copy of the other, and the object of the first.
func flowing(t *testing.T) (a, b *side, quote urn.ID) {
	t.Helper()
	a, b = connected(t)
	quote = a.Share("quote", `{"n":1}`)
	a.Compare()
	b.Share("order", `{"n":1}`)
	b.Compare()
	return a, b, quote
}

func wantImports(t *testing.T, a *side, here, there int) {
	t.Helper()
	if x, y := len(a.Imports()), len(a.Other.Imports()); x != here || y != there {
		t.Fatalf("the sides read %d and %d copies, want %d and %d", x, y, here, there)
	}
}

func TestSuspensionHidesCopies(t *testing.T) {
	for stop, start := range map[string]string{"a.suspend": "a.resume", "a.org_suspend": "a.org_reinstate"} {
		t.Run(stop, func(t *testing.T) {
			a, b, _ := flowing(t)
			b.Store.System(exchange.Commit.Operation, b.Changes(b.Share("order", `{}`)))
			play(t, a, stop)
			wantImports(t, a, 0, 1)
			if err := b.SendBatch(); !fault.Is(err, fault.NotActive) {
				t.Errorf("a batch gets %v", err)
			}
			a.Settle()
			wantImports(t, a, 0, 0)
			_ = testkit.Fails(t, fault.ConnectorInactive, b.Owner, connector.Resume.Call, connector.ResumeInput{ID: b.ID})
			play(t, a, start+" a.send")
			wantImports(t, a, 1, 1)
		})
	}
}

func TestRevocationPurgesAndCloses(t *testing.T) {
	a, b, _ := flowing(t)
	play(t, a, "a.revoke")
	wantImports(t, a, 0, 1)
	_ = testkit.Fails(t, fault.VersionConflict, a.Store.Gateway.System(), exchange.Commit.Call, a.Changes())
	play(t, a, "a.deadlines a.send")
	wantImports(t, a, 0, 0)
	if got := a.Connector(); got.Purge != "unconfirmed" || !got.Purged.Local {
		t.Errorf("before the partner's purge: %+v", got.Status)
	}
	play(t, a, "b.deadlines b.send")
	for _, s := range []*side{a, b} {
		s.View(func(v *op.View) {
			if _, readable := objects.OpenContentKey(v, s.Row().KeyRef); readable || s.Connector().Purge != "confirmed" {
				t.Errorf("the key is readable: %t; %+v", readable, s.Connector().Status)
			}
		})
	}
	all := testkit.Must(a, connector.Statements.Call, connector.PageInput{ID: a.ID}).Items
	var purge wire.Purge
	if _, f := all[len(all)-1].Statement.Open(a.Row().Partner.LogKey, wire.ActionPurge, a.Row().Link, &purge); f != nil || purge.Objects != 1 {
		t.Errorf("the last statement is %+v, %v", purge, f)
	}
	retry := connector.RetryInput{ID: a.ID, Compare: true}
	a.Store.Clock.Advance(29 * day)
	play(t, a, "a.deadlines")
	_ = testkit.Fails(t, "", a.Owner, connector.Retry.Call, retry)
	play(t, a, "a.wait a.deadlines")
	_ = testkit.Fails(t, fault.ConnectorInactive, a.Owner, connector.Retry.Call, retry)
	if due := a.Store.Due(); len(due) > 0 {
		t.Errorf("still due: %v", due)
	}
}

func TestLease(t *testing.T) {
	a, b, _ := flowing(t)
	status := func(want string, copies int) {
		t.Helper()
		if got := b.Connector().Status.Status; got != want || len(b.Imports()) != copies {
			t.Fatalf("%s with %d copies, want %s with %d", got, len(b.Imports()), want, copies)
		}
	}
	status(connector.Flowing, 1)
	late := b.Heartbeat()
	advance(a, 59*time.Second)
	status(connector.Silent, 1)
	advance(a, 2*time.Second)
	status(connector.Hidden, 0)
	b.Store.System(connector.Renew.Operation, late)
	status(connector.Hidden, 0)
	generous := b.Heartbeat()
	generous.Renewals[0].Seconds = 3600
	b.Store.System(connector.Renew.Operation, generous)
	status(connector.Idle, 1)
	advance(a, 61*time.Second)
	status(connector.Hidden, 0)
}

// A withdrawal shortens the partner's lease until its receipt arrives.
func TestWithdrawalShortensTheLease(t *testing.T) {
	for name, withdraw := range map[string]func(a *side, id urn.ID){
		"unproject": func(a *side, id urn.ID) {
			testkit.Must(a, tenancy.Unproject.Call, tenancy.UnprojectInput{ID: a.Row().OutgoingScopeID(), ObjectID: id})
		},
		"delete": func(a *side, id urn.ID) { testkit.Must(a, objects.Delete.Call, objects.DeleteInput{ID: id}) },
	} {
		t.Run(name, func(t *testing.T) {
			a, _, quote := flowing(t)
			grant := func(want uint64) {
				t.Helper()
				if got := a.Grant(); got != want {
					t.Fatalf("the lease has %d s, want %d", got, want)
				}
			}
			grant(60)
			withdraw(a, quote)
			a.Store.Clock.Advance(20 * time.Second)
			grant(39)
			a.Store.System(exchange.Commit.Operation, a.Changes(quote))
			a.Store.Clock.Advance(time.Minute)
			grant(0)
			if err := a.SendBatch(); err != nil {
				t.Fatal(err)
			}
			grant(60)
			wantImports(t, a, 0, 0) // the own lease is over
		})
	}
}

func TestRestore(t *testing.T) {
	a, b, _ := flowing(t)
	backup := a.Store.Length()
	a.Send(a.Share("quote", `{"n":2}`))
	b.Send(b.Share("order", `{"n":2}`))
	a.Restore(backup)
	wantStates(t, a, "suspended active")
	a.Settle()
	lost := b.Connector().Lost.Remote
	span := wire.Span{After: wire.Mark{Epoch: 1, Number: 1}, Upto: wire.Mark{Epoch: 1, Number: 2}}
	if lost == nil || lost.FirstEntry == 0 || *lost.Sent != span || *lost.Received != span || a.Connector().Lost.Local.LastEntry != lost.LastEntry {
		t.Fatalf("lost: %+v, and at the restored side %+v", lost, a.Connector().Lost)
	}
	if by := b.Connector().SuspendedBy; by.RemoteReason != wire.ReasonRestored {
		t.Errorf("suspended by %+v", by)
	}
	play(t, a, "a.resume a.send")
	if a.Grant() != 0 || b.Grant() != 0 {
		t.Errorf("leases of %d and %d s before the comparison", a.Grant(), b.Grant())
	}
	a.Compare()
	b.Compare()
	wantImports(t, a, 2, 1)
	if x, y := a.Flow(), b.Flow(); x.In.Last.Epoch != 2 || y.In.Last.Epoch != 2 {
		t.Errorf("the epochs are %d and %d", x.In.Last.Epoch, y.In.Last.Epoch)
	}
}

// The backup is older than the steps.
func TestRestoreLosesStatements(t *testing.T) {
	for script, want := range map[string]string{
		"b.suspend b.send":            "suspended suspended",
		"b.revoke b.send":             "revoked revoked",
		"a.revoke a.send b.deadlines": "revoked revoked",
		"a.revoke":                    "active active",
	} {
		t.Run(script, func(t *testing.T) {
			a, _ := connected(t)
			backup := a.Store.Length()
			play(t, a, script)
			a.Restore(backup)
			play(t, a, "a.resume")
			a.Settle()
			wantStates(t, a, want)
		})
	}
}

// A refusal with the code revoked contains the statement of either side; the own one if a restore has lost it.
func TestRevocationInARefusal(t *testing.T) {
	for script, want := range map[string]string{"b.revoke": connector.Remote, "a.revoke a.send": connector.Local} {
		t.Run(script, func(t *testing.T) {
			a, b := connected(t)
			backup := a.Store.Length()
			in := connector.RecordRevocationInput{ID: a.ID}
			in.Statement, _ = b.Forge(wire.ActionSuspend, `{}`)
			_ = testkit.Fails(t, fault.StatementInvalid, a.Store.Gateway.System(), connector.RecordRevocation.Call, in)
			play(t, a, script)
			a.Restore(backup)
			b.View(func(v *op.View) {
				p, err := b.Keys.Prover(v)
				if err != nil {
					t.Fatal(err)
				}
				in.Statement = *b.Row().Revocation(v, p)
			})
			a.Store.System(connector.RecordRevocation.Operation, in)
			if a.Row().State != connector.Revoked || a.Row().End.Side != want {
				t.Errorf("got %+v", a.Row())
			}
		})
	}
}

func TestBothSidesAreRestored(t *testing.T) {
	a, b, _ := flowing(t)
	first, second := a.Store.Length(), b.Store.Length()
	a.Send(a.Share("quote", `{}`))
	a.Restore(first)
	a.Settle()
	b.Restore(second)
	b.Settle()
	play(t, a, "a.resume b.resume a.send b.send")
	a.Compare()
	b.Compare()
	wantImports(t, a, 1, 1)
}

func TestRestoreEndsInvitations(t *testing.T) {
	a, _ := testkit.Sides(t)
	a.Invite(terms)
	a.Restore(a.Store.Length())
	if got := a.Connector(); got.State != connector.Rejected || got.Ended.Reason != wire.ReasonRestored {
		t.Errorf("got %+v", got.Status)
	}
}

func TestRepin(t *testing.T) {
	a, b, _ := flowing(t)
	a.Restore(a.Store.Length(), "new keyring")
	if _, err := a.SendControl(wire.MaxStatements); !fault.Is(err, fault.Superseded) {
		t.Fatalf("without the old key: %v", err)
	}
	repin := func(want fault.Code, of *side, words string) {
		t.Helper()
		i := testkit.Must(of, connector.ShowIdentity.Call, connector.IdentityInput{})
		in := connector.RepinInput{ID: b.ID, Identity: op.JSON(wire.Encode(i)), Words: strings.Replace(words, "*", i.Words, 1)}
		_ = testkit.Fails(t, want, b.Owner, connector.Repin.Call, in)
	}
	repin(fault.ValidationFailed, a, b.Connector().Partner.Words)
	repin(fault.TermsRefused, b, "*")
	repin("", a, " *.\r\n")
	play(t, a, "a.resume")
	a.Settle()
	a.Compare()
	b.Compare()
	wantImports(t, a, 1, 1)
}

func TestGrowthAndForks(t *testing.T) {
	a, b := connected(t)
	notice := func(want fault.Code, in connector.NoticeInput) error {
		t.Helper()
		return testkit.Fails(t, want, a.Store.Gateway.System(), connector.Notice.Call, in)
	}
	before := b.Store.Length()
	setTerms(b, connector.TermsInput{LeaseSeconds: 30})
	in, _ := b.Control(1)
	wrong := in
	wrong.Growth.From--
	if seen := testkit.Member(notice(fault.GrowthMismatch, wrong), "seen"); seen != in.Growth.From {
		t.Errorf("seen is %v, want %d", seen, in.Growth.From)
	}
	wrong.Growth = wire.Growth{From: in.Growth.From}
	_ = notice(fault.StatementInvalid, wrong)
	_ = notice("", in)
	version := a.Row().Version
	_ = notice("", in)
	if a.Row().Version != version {
		t.Error("a repetition had an effect")
	}

	b.Rewind(before)
	setTerms(b, connector.TermsInput{LeaseSeconds: 40})
	in, _ = b.Control(1)
	fork, _ := testkit.Member(notice(fault.StatementInvalid, in), wire.MemberFork).(string)
	key := a.Row().Partner.LogKey
	for range 2 {
		a.Store.System(connector.Contradict.Operation, connector.ContradictInput{ID: a.ID, LogKey: key, Stored: a.Flow().Log.Note, Checkpoint: fork})
	}
	all := testkit.Must(a, connector.ListEvidence.Call, connector.PageInput{ID: a.ID}).Items
	if len(all) != 1 || all[0].Kind != connector.Fork || len(all[0].Notes) != 2 || a.Connector().SuspendedBy.Reason != wire.ReasonEvidence {
		t.Errorf("the evidence is %+v", all)
	}
}

func TestRefusalsStopUntilRetry(t *testing.T) {
	a, _ := connected(t)
	report := connector.ReportInput{ID: a.ID, Attempt: a.Flow().Attempt, Problem: &connector.Problem{Code: "unknown-link"}}
	a.Store.System(connector.Report.Operation, report)
	if a.Connector().Problem == nil {
		t.Error("the refusal is not shown")
	}
	testkit.Must(a, connector.Retry.Call, connector.RetryInput{ID: a.ID})
	a.Store.System(connector.Report.Operation, report)
	if a.Connector().Problem != nil {
		t.Error("a refusal of an earlier attempt is shown")
	}
}
