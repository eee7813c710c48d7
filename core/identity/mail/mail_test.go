package mail_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

const unknownID urn.ID = "out_01890a5d0c1e7000a0000000000000ff"

// requestReset returns a store in which Ann has requested a reset, and the waiting message.
func requestReset(t *testing.T) (*testkit.Solo, *testkit.Script, mail.Mail) {
	t.Helper()
	s, script := testkit.NewScripted(t)
	signin.Register(t, s)
	signin.ResetRequest(s, signin.Email)

	resets := testkit.Do(t, s.Admin(), mail.List.Call, mail.ListInput{Kind: mail.Reset}).Items
	if len(resets) != 1 {
		t.Fatalf("the waiting resets are %+v, want one", resets)
	}

	return s, script, resets[0]
}

// refuse reports that the mail server does not know the address of Ann.
func refuse(t *testing.T, s *testkit.Solo, script *testkit.Script, id urn.ID) {
	t.Helper()

	address, err := s.Sealer().Identifier(signin.Email)
	testkit.ExpectCode(t, "seal the address", err, "")

	outcome := outbox.Outcome{Result: outbox.Refused, Reply: outbox.Reply{Code: 550, Unknown: &address}}
	script.View(func(v *op.View) {
		row, _ := outbox.Load(v, id)
		outcome = outcome.Of(row)
	})
	s.System(mail.Report.Operation, mail.ReportOf([]outbox.Outcome{outcome}))
}

func TestUnknownMessagesAreNotFound(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)

	for _, name := range []string{"mail.get", "mail.retry", "mail.unsuppress"} {
		s.Refused(fault.NotFound, s.Admin(), name, mail.IDInput{ID: unknownID})
	}
}

func TestOnlyDeadMessagesAreRetried(t *testing.T) {
	t.Parallel()
	s, script, message := requestReset(t)
	in := mail.IDInput{ID: message.ID}

	guard.Refused(t, fault.PreconditionFailed, "still waiting", s.Admin(), "mail.retry", in)

	refuse(t, s, script, message.ID)
	testkit.EqualText(t, testkit.Do(t, s.Admin(), mail.Get.Call, in).Status, outbox.Dead)
	testkit.EqualText(t, testkit.Do(t, s.Admin(), mail.Retry.Call, in).Status, outbox.Waiting)
}

func TestRefusedAddressIsSuppressedUntilAnAdministratorLiftsIt(t *testing.T) {
	t.Parallel()
	s, script, message := requestReset(t)
	wantStatus := func(want string) {
		t.Helper()
		script.View(func(v *op.View) {
			if _, got := mail.AddressOf(v, v.Sealer, message.RecipientID); got != want {
				t.Errorf("the address of Ann is %s, want %s", got, want)
			}
		})
	}

	refuse(t, s, script, message.ID)
	s.Clock.Advance(31 * 24 * time.Hour) // only addresses without a user are forgotten
	s.RunDeadlines("")
	wantStatus(mail.AddressSuppressed)

	s.Call(s.Admin(), "mail.unsuppress", mail.UnsuppressInput{ID: message.ID})
	wantStatus(mail.AddressOK)
}

func TestUnverifiedAddressGetsNoNotice(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	s.User("ann")
	address, err := s.Sealer().Identifier(signin.Email)
	testkit.ExpectCode(t, "seal the address", err, "")

	script.Change(func(tx *op.Tx) {
		testkit.ExpectCode(t, "assume the address", identifier.BindUnverified(tx, "ann", address).ErrorOrNil(), "")
		mail.Notify(tx, "ann", mail.Erasure, "ann")

		if _, got := mail.AddressOf(tx, nil, "ann"); got != mail.AddressUnverified {
			t.Errorf("the address of Ann is %s, want %s", got, mail.AddressUnverified)
		}
	})

	testkit.EqualText(t, signin.Recipients(t, s, mail.Erasure+" ann"), []string{})
}

func TestOnlyACopyEnablesMail(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)

	guard.Refused(t, fault.PreconditionFailed, "not a copy", s.Admin(), "mail.enable", `{}`)

	s.Restore(true)
	testkit.EqualText(t, s.Inherited(), []string{"mail"})

	s.Call(s.Admin(), "mail.enable", `{}`)
	testkit.EqualText(t, s.Inherited(), []string{})
}

func TestWebhookDeliveryIsNotRetriedAsMail(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)

	var in mail.IDInput
	script.Change(func(tx *op.Tx) {
		in.ID = outbox.Add(tx, outbox.Row{Kind: outbox.Webhook, Destination: "hook", OwnerID: "root"}).ID
	})

	s.Refused(fault.NotFound, s.Admin(), "mail.retry", in)
}
