package invitation_test

import (
	"testing"

	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// mailed returns a store with the waiting e-mail for an invitation to ed, and that message.
func mailed(t *testing.T) (*story.Store, *outbox.Row) {
	t.Helper()

	s := tenants.Open(t, testkit.New(t))
	ed, token := s.Solo.Register("ed@example.com")
	s.Names["ed"] = string(ed)
	s.Callers["ed"] = s.Solo.As(token)

	s.Play(`host_una invitation.create {"id":"$org","identifier":"ed@example.com","role":"member",` +
		`"expires_at":"2026-01-08T00:00:00Z","send":true} invitation=id`)
	listed := testkit.Do(t, s.Solo.Admin(), mail.List.Call, mail.ListInput{Kind: mail.Invitation}).Items

	var message *outbox.Row
	tenants.Inspect(t, s, "una", func(v *op.View) { message, _ = outbox.Load(v, listed[0].ID) })

	return s, message
}

func expectSent(t *testing.T, s *story.Store, message *outbox.Row, want bool) {
	t.Helper()

	tenants.Inspect(t, s, "una", func(v *op.View) {
		if _, got := invitation.MailOf(v, message); got != want {
			t.Errorf("the e-mail is sent: got %t, want %t", got, want)
		}
	})
}

func TestWaitingMailIsDropped(t *testing.T) {
	t.Parallel()

	for name, script := range map[string]string{
		"after a revocation": `una invitation.revoke {"id":"$invitation"}`,
		"after a suspension": `host org.suspend {"id":"$org"}`,
		"after a block": `
			una scope.create {"name":"team"} team=id
			una scope.add_member {"id":"$team","principal_id":"$ed"} offer=id
			ed offer.decline {"id":"$offer","block":true}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, message := mailed(t)
			expectSent(t, s, message, true)

			s.Play(script)
			expectSent(t, s, message, false)
		})
	}
}

func TestMailToASuppressedAddressIsSentOnlyAfterARetry(t *testing.T) {
	t.Parallel()
	s, message := mailed(t)

	var address op.Identifier
	tenants.Inspect(t, s, "una", func(v *op.View) {
		invitation.EachOpen(v, urn.ID(s.Names["org"]), v.Time, func(r *invitation.Row) bool {
			address = r.Identifier
			return false
		})
	})

	refusal := mail.Outcome{ID: message.ID, Revision: message.Revision, Result: outbox.Refused, Unknown: &address}
	s.Solo.System(mail.Report.Operation, mail.ReportInput{Outcomes: []mail.Outcome{refusal}})
	expectSent(t, s, message, false)

	retried := *message
	retried.Retried = true
	expectSent(t, s, &retried, true)
}

func TestMailForAnUnknownInvitationIsDropped(t *testing.T) {
	t.Parallel()
	s, message := mailed(t)

	unknown := *message
	unknown.Reference = mail.Invitation + " inv_01890a5d0c1e7000a0000000000000ff"
	expectSent(t, s, &unknown, false)
}
