package mail_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/fault"
	queue "github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/tests/testkit"
)

func TestCopySendsOnlyItsOwnMailAfterItIsEnabled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		_ = testkit.Fails(t, fault.PreconditionFailed, w.Admin(), queue.Enable.Call, op.Nothing{})
		register(t, w.Solo, "production@example.com")
		w.Restore(true)
		pending := w.dead(outbox.Restored)
		w.lead(transport(w.receive))
		register(t, w.Solo, "staging@example.com")
		w.received(10*time.Minute, 0)

		w.Call(w.Admin(), "mail.enable", `{}`)
		if _, err := testkit.Try(w.t, w.Admin(), op.Call{Op: "mail.retry"}, `{"id":%q}`, pending.ID); !fault.Is(err, fault.PreconditionFailed) {
			t.Errorf("the retry of a message of the original: %v", err)
		}
		if m := w.received(time.Minute, 1)[0]; m.to != "staging@example.com" || len(w.Inherited()) > 0 {
			t.Errorf("got a message to %s, and %v are off", m.to, w.Inherited())
		}
		w.Verify()
	})
}

func TestDigestOfACopyOmitsTheNotificationsOfItsOriginal(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		w.daily(w.viewer("ann"), (w.Now().UTC().Hour()+12)%24, "UTC")
		w.rule("production", "")
		w.rule("staging", "")
		w.emit("production")
		pass(time.Minute)
		w.Restore(true)
		w.Call(w.Admin(), "mail.enable", `{}`)
		w.emit("staging")
		if m := w.received(mailDay, 1)[0]; strings.Contains(m.text, "production") || !strings.Contains(m.text, "staging") {
			t.Error(m.text)
		}
	})
}
