package mail_test

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/worker/mail"
)

// requestAddress has a user request a new address, and returns the token and the messages to the current and the new address.
func (w *mailWorld) requestAddress(u user, address string) (token string, notice, confirmation message) {
	w.t.Helper()
	session := w.Call(w.As(""), "auth.login", `{"identifier":%q,"password":%q}`, u.address, password)
	pending := w.Call(w.As(session["access_token"].(string)), "auth.change_email", `{"email":%q}`, address)
	all := w.received(time.Second, 2)
	i := slices.IndexFunc(all, func(m message) bool { return m.to == u.address })
	return pending["confirmation_token"].(string), all[i], all[1-i]
}

func TestLinksThatConfirmAnAddress(t *testing.T) {
	for _, row := range []struct {
		template mail.Template
		want     string
	}{
		{mail.Template{Console: true, NodeURL: "https://node.example"}, "https://node.example/console/confirm-email#token="},
		{mail.Template{Console: true, PublicURL: "https://app.example"}, "https://app.example/confirm-email#token="},
		{mail.Template{NodeURL: "https://node.example"}, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			row.template.From = template.From
			w.Lead(mail.Task(w.Gateway, transport(w.receive), row.template, slog.New(slog.NewTextHandler(&w.log, nil))))
			token, notice, m := w.requestAddress(w.viewer("ann"), "ann@example.org")
			contains(t, m.to+m.subject, "ann@example.orgConfirm your new address")
			contains(t, m.text, "\n"+row.want+token)
			contains(t, m.html, row.want+token)
			contains(t, notice.text, "A new e-mail address was requested", "reset your password")
			if strings.Contains(notice.text+notice.html, token) {
				t.Error("the notice contains the token")
			}
		})
	}
}

func TestTakenAddressGetsNoToken(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		bob := w.viewer("bob")
		token, _, m := w.requestAddress(w.viewer("ann"), strings.ToUpper(bob.address))
		contains(t, m.to+m.subject, bob.address+"This address already has an account")
		if strings.Contains(m.text+m.html, token) {
			t.Error("the message contains the token")
		}
	})
}

func TestSuspendedUserGetsTheNoticeOfAnUpdate(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		ann := w.viewer("ann")
		w.Call(w.Admin(), "principal.suspend", `{"id":%q}`, ann.id)
		w.Call(w.Admin(), "user.update", `{"id":%q,"email":"ann@example.org","password":"Battery-Staple-8"}`, ann.id)
		m := w.received(time.Second, 1)[0]
		contains(t, m.to+m.subject, ann.address+"Your account was changed")
	})
}
