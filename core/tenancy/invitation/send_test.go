package invitation_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func (y *invitationFixture) send(as any, to string) fault.Code {
	y.t.Helper()
	_, err := doAs(y, as, invitation.Create, y.filled(invitation.CreateInput{Identifier: to, Send: true}))
	return testkit.CodeOf(y.t, err)
}

func TestWhoSends(t *testing.T) {
	t.Parallel()
	y := newInvitationFixture(t)
	sent := 0
	sends := func(as any, to string, want fault.Code) {
		t.Helper()
		if want == "" {
			sent++
		}
		if got, mails := y.send(as, to), mustAs(y, "root", mail.List, mail.ListInput{Kind: mail.Invitation}).Items; got != want || len(mails) != sent {
			t.Errorf("%v sends to %s: %q with %d messages, want %q with %d", as, to, got, len(mails), want, sent)
		}
	}
	allows := func(as urn.ID, in org.UpdateInput, want fault.Code) {
		t.Helper()
		in.ID = y.org
		if o, err := doAs(y, as, org.Update, in); testkit.CodeOf(t, err) != want || err == nil && o.MaySend != *in.MaySend {
			t.Errorf("%s sets %+v: %+v, %v, want %q", as, in, o, err, want)
		}
	}
	const to = "dan@example.com"
	y.invite(ann, invitation.CreateInput{})
	sends(ann, to, fault.PermissionDenied)
	sends(host, to, "")
	sends(forUser(ann), to, "")
	sends(forUser(cyd), to, fault.PermissionDenied)
	sends(host, "dan", fault.ValidationFailed)
	sends(host, to+", eve@example.com", fault.ValidationFailed)

	allows(ann, org.UpdateInput{MaySend: new(true)}, fault.PermissionDenied)
	allows(ann, org.UpdateInput{MaySend: new(true), OwnsObjects: new(true)}, fault.PermissionDenied)
	allows(host, org.UpdateInput{MaySend: new(true)}, fault.PermissionDenied)
	allows(eve, org.UpdateInput{MaySend: new(true)}, fault.NotFound)
	allows(chef, org.UpdateInput{MaySend: new(true), OwnsObjects: new(true)}, fault.PermissionDenied)
	allows(chef, org.UpdateInput{MaySend: new(true)}, "")
	allows(ann, org.UpdateInput{MaySend: new(true), OwnsObjects: new(true)}, "") // may_send is unchanged
	sends(bea, to, "")

	y.Clock.Advance(time.Second)
	allowed := y.Clock.Now().Format(time.RFC3339Nano)
	y.Clock.Advance(time.Second)
	allows(chef, org.UpdateInput{MaySend: new(false)}, "")
	mustAs(y, ann, org.Update, org.UpdateInput{ID: y.org, OwnsObjects: new(false)})
	mustAs(y, ann, temporal.Create, temporal.CreateInput{Target: string(y.org), At: allowed})
	if o := mustAs(y, ann, org.Get, org.GetInput{ID: y.org}); o.MaySend || !o.OwnsObjects {
		t.Errorf("after the rollback: %+v", o)
	}
	sends(ann, to, fault.PermissionDenied)
	y.Verify()
}

func TestMailOfAnOrganizationIsLimited(t *testing.T) {
	t.Parallel()
	y := newInvitationFixture(t)
	for i := range 500 {
		if got := y.send(host, "dan@example.com"); got != "" {
			t.Fatalf("invitation %d: %s", i, got)
		}
		y.Clock.Advance(time.Minute)
	}
	if got := y.send(forUser(bea), "eve@example.com"); got != fault.RateLimited {
		t.Errorf("beyond the limit: %q", got)
	}
	y.invite(ann, invitation.CreateInput{})
	y.invite(host, invitation.CreateInput{ID: mustAs(y, eve, org.Create, org.CreateInput{}).Org.ID, Send: true})
	y.Clock.Advance(16 * time.Hour)
	if got := y.send(host, "dan@example.com"); got != "" {
		t.Errorf("on the next day: %q", got)
	}
}
