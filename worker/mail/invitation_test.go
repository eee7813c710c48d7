package mail_test

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/worker/mail"
)

// invite has the administrator mail an invitation to a new organization, and returns its ID and token.
func (w *mailWorld) invite(org, to string) (id, token string) {
	w.t.Helper()
	o := w.Call(w.owner, "org.create", `{"name":%q}`, org)["org"].(map[string]any)["id"]
	w.Call(w.Admin(), "org.update", `{"id":%q,"may_send":true}`, o)
	i := w.Call(w.owner, "invitation.create", `{"id":%q,"identifier":%q,"role":"editor","expires_at":%q,"send":true}`, o, to, w.Clock.Now().Add(mailDay).Format(time.RFC3339))
	return i["id"].(string), i["token"].(string)
}

func TestLinksOfInvitations(t *testing.T) {
	for _, row := range []struct {
		template mail.Template
		want     string
	}{
		{mail.Template{Console: true, NodeURL: "https://node.example"}, "https://node.example/console/invitations/ID#token=TOKEN"},
		{mail.Template{Console: true, PublicURL: "https://app.example", APIURL: "https://api.example/weir"}, "https://api.example/weir/console/invitations/ID#token=TOKEN"},
		{mail.Template{PublicURL: "https://app.example"}, "https://app.example/invitations/ID#token=TOKEN"},
		{mail.Template{NodeURL: "https://node.example"}, "Invitation: ID\r\nToken: TOKEN"},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			row.template.From = template.From
			w.Lead(mail.Task(w.Gateway, transport(w.receive), row.template, slog.New(slog.NewTextHandler(&w.log, nil))))
			id, token := w.invite("Acme", "sam@example.com")
			m, want := w.received(time.Second, 1)[0], strings.NewReplacer("ID", id, "TOKEN", token).Replace(row.want)
			contains(t, m.to+m.subject, `sam@example.comInvitation to join "Acme"`)
			contains(t, m.text, want, "with the role editor")
			contains(t, m.html, want)
		})
	}
}

func TestNamesInInvitationsStayText(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		w.Call(w.owner, "auth.update_me", `{"display_name":%q}`, `<a href="x">{{token}}</a>`)
		w.invite("A\"\r\nBcc: <b>\u202e"+strings.Repeat("x", 200), "sam@example.com")
		m := w.received(time.Second, 1)[0]
		if want := `Invitation to join "A' Bcc: <b> ` + strings.Repeat("x", 67) + `…"`; m.subject != want || m.Get("Bcc") != "" {
			t.Errorf("the subject is %q, want %q", m.subject, want)
		}
		contains(t, m.text, `"<a href='x'>{{token}}</a>" has invited you to join "A' Bcc: <b> x`)
		contains(t, m.html, "&lt;a href=", "Bcc: &lt;b&gt;")
	})
}

func TestInvitationsThatAreNotMailed(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		w.replyWith(451, "4.3.0")
		id, _ := w.invite("Revoked", "sam@example.com")
		w.received(time.Second, 0)
		w.Call(w.owner, "invitation.revoke", `{"id":%q}`, id)
		w.replyWith(0, "")
		w.received(time.Minute, 0)

		w.replyWith(550, "5.1.1")
		w.invite("Refused", "tom@example.com")
		w.received(time.Second, 0)
		w.replyWith(0, "")
		w.invite("Suppressed", "tom@example.com")
		w.received(time.Minute, 0)

		w.Call(w.Admin(), "mail_template.set", `{"name":"invitation","subject":"Join {{scope_name}}","text":"{{target_id}} {{token}}"}`)
		id, token := w.invite("Acme", "sam@example.com")
		m := w.received(time.Second, 1)[0]
		contains(t, m.subject+m.text, "Join Acme"+id+" "+token)
	})
}
