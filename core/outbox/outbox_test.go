package outbox_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// store has one row in its outbox.
type store struct {
	*testkit.Solo
	script *testkit.Script
	id     urn.ID
}

func withRow(t *testing.T, kind string, lifetime state.Time) *store {
	t.Helper()
	s := &store{}
	s.Solo, s.script = testkit.NewScripted(t)

	s.script.Change(func(tx *op.Tx) {
		row := outbox.Row{Kind: kind, Destination: kind, Body: []op.Sealed{"private-body"}}
		if lifetime > 0 {
			row.ExpiresAt = tx.Time() + lifetime
		}
		s.id = outbox.Add(tx, row).ID
	})

	return s
}

// row returns the stored row, or nil.
func (s *store) row() (row *outbox.Row) {
	s.script.View(func(v *op.View) { row, _ = outbox.Load(v, s.id) })

	return row
}

func (s *store) report(o outbox.Outcome) {
	s.System(outbox.Report.Operation, outbox.ReportInput{Outcomes: []outbox.Outcome{o}})
}

// describe returns the status, the reason and the attempts of the row, and the number of its texts.
func (s *store) describe() string {
	r := s.row()
	if r == nil {
		return "deleted"
	}

	return fmt.Sprintf("%s/%s attempts=%d texts=%d", r.Status, r.Reason, r.Attempt, len(r.Body))
}

func TestOutcomesAndRetriesByHand(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		result, want string
		retry        fault.Code
	}{
		{outbox.Sent, "deleted", fault.NotFound},
		{outbox.Failed, "waiting/ attempts=1 texts=1", fault.PreconditionFailed},
		{outbox.Refused, "dead/refused attempts=1 texts=1", ""},
		{outbox.Expired, "dead/expired attempts=0 texts=0", fault.PreconditionFailed},
		{outbox.AccessRevoked, "dead/access-revoked attempts=0 texts=0", fault.PreconditionFailed},
	} {
		t.Run(c.result, func(t *testing.T) {
			t.Parallel()
			s := withRow(t, outbox.Mail, 0)

			outcome := outbox.Outcome{Result: c.result}.Of(s.row())
			for n := range 2 { // a repeated report changes nothing
				s.report(outcome)
				if got := s.describe(); got != c.want {
					t.Errorf("the row after report %d is %q, want %q", n+1, got, c.want)
				}
			}

			_, err := outbox.Retry.Call(t.Context(), s.Admin(), outbox.IDInput{ID: s.id})
			testkit.ExpectCode(t, "retry", err, c.retry)
		})
	}
}

func TestWebhookIsExhaustedOnlyAfterItsAttemptsAndItsPeriod(t *testing.T) {
	t.Parallel()
	s := withRow(t, outbox.Webhook, 0)
	policy := outbox.PolicyOf(outbox.Webhook)

	for range policy.Attempts {
		s.report(outbox.Outcome{Result: outbox.Failed}.Of(s.row()))
	}
	if got := s.row().Status; got != outbox.Waiting {
		t.Fatalf("the row is %s after all attempts within the period, want waiting", got)
	}

	s.Clock.Advance(policy.Period)
	s.report(outbox.Outcome{Result: outbox.Failed}.Of(s.row()))
	if got := s.row().Reason; got != outbox.Exhausted {
		t.Errorf("the row has the reason %q after the period, want exhausted", got)
	}
}

func TestRowExpiresAndIsDeletedLater(t *testing.T) {
	t.Parallel()
	s := withRow(t, outbox.Mail, state.Hour)

	for _, c := range []struct {
		after time.Duration
		want  string
	}{
		{59 * time.Minute, "waiting/ attempts=0 texts=1"},
		{time.Minute, "dead/expired attempts=0 texts=0"},
		{29 * 24 * time.Hour, "dead/expired attempts=0 texts=0"},
		{25 * time.Hour, "deleted"},
	} {
		s.Clock.Advance(c.after)
		s.RunDeadlines("outbox")
		if got := s.describe(); got != c.want {
			t.Errorf("the row after another %s is %q, want %q", c.after, got, c.want)
		}
	}
}

func TestOnlyOperatorsSeeRowsAndNeverTheirBodies(t *testing.T) {
	t.Parallel()
	s := withRow(t, outbox.Mail, 0)
	alice := s.User("alice")

	s.Refused(fault.PermissionDenied, alice, "outbox.list", `{}`)
	for _, name := range []string{"outbox.get", "outbox.retry", "outbox.discard"} {
		s.Refused(fault.PermissionDenied, alice, name, `{"id":%q}`, s.id)
	}

	listed := fmt.Sprint(s.Call(s.Admin(), "outbox.list", `{}`))
	if !strings.Contains(listed, string(s.id)) || strings.Contains(listed, "private-body") {
		t.Errorf("the list is %s, want the row without its body", listed)
	}

	s.Call(s.Admin(), "outbox.discard", `{"id":%q}`, s.id)
	s.Refused(fault.NotFound, s.Admin(), "outbox.get", `{"id":%q}`, s.id)
}
