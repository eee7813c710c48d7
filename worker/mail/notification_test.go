package mail_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/fault"
	queue "github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestNotificationMail(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		ann := w.viewer("ann")
		w.Call(w.owner, "scope.update", `{"id":%q,"name":"<script>alert(1)</script>"}`, w.scope)
		w.rule("billing", `,"title":"Änderung für Zoë\r\nBcc: x","body":"In {{scope_name}}\n.\nend"`)
		w.emit("billing")
		m := w.received(time.Second, 1)[0]
		listed := w.Call(ann, "notification.list", `{"status":"unread"}`)["items"].([]any)
		if len(listed) != 1 {
			t.Fatalf("the e-mail left %d notifications unread", len(listed))
		}
		page := "https://app.example.com/notifications/" + listed[0].(map[string]any)["id"].(string)
		contains(t, m.text, "In <script>alert(1)</script>\r\n.\r\nend", page)
		contains(t, m.html, "In &lt;script&gt;alert(1)&lt;/script&gt;", `href="`+page+`"`, m.token())
		if m.subject != "Änderung für Zoë Bcc: x" || strings.Contains(m.html, "<script") {
			t.Errorf("got %q\n%s", m.subject, m.html)
		}
		for name, want := range map[string]string{
			"Bcc": "", "Auto-Submitted": "auto-generated", "List-Unsubscribe-Post": "List-Unsubscribe=One-Click",
			"List-Unsubscribe": "<https://app.example.com/v1/notifications/unsubscribe?token=" + m.token() + ">",
		} {
			if got := m.Get(name); got != want {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		}
	})
}

func TestSubjects(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		w.viewer("ann")
		for i, subject := range []string{"=?UTF-8?q?Urgent?=", strings.Repeat("請求書🙂", 64), "فاتورة جديدة", strings.Repeat("x", 256)} {
			topic := fmt.Sprint("t", i)
			w.rule(topic, fmt.Sprintf(`,"title":%q`, subject))
			w.emit(topic)
			if got := w.received(time.Second, 1)[0].subject; got != subject {
				t.Errorf("got %q, want %q", got, subject)
			}
		}
	})
}

func TestTemplatesFromWindowsFiles(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		w.viewer("ann")
		w.rule("billing", `,"title":"\uFEFFPaid\r\n","body":"\uFEFFThanks"`)
		w.Call(w.Admin(), "mail_template.set",
			`{"name":"notification","subject":"\uFEFF[{{title}}]\r\n","text":"\uFEFF{{#body}}\r\n{{body}}\r\n{{/body}}\r\n","html":"\uFEFF<p>{{body}}</p>"}`)
		w.emit("billing")
		if m := w.received(time.Second, 1)[0]; m.subject != "[Paid]" || m.text != "Thanks\r\n" || m.html != "<p>Thanks</p>" {
			t.Errorf("got %q, %q and %q", m.subject, m.text, m.html)
		}
	})
}

func TestEachChangeOfAPreferenceHolds(t *testing.T) {
	mailInWorld(t, func(_ *testing.T, w *mailWorld) {
		ann := w.viewer("ann")
		w.rule("billing", "")
		for i := range 4 {
			w.Call(ann, "notification.set_preferences", "%s", []string{`{"topics":{"billing":{"email":"off"}}}`, `{}`}[i%2])
			w.emit("billing")
			w.received(time.Minute, i%2)
		}
	})
}

func TestWaitingMailIsJudgedAgain(t *testing.T) {
	for name, change := range map[string]func(w *mailWorld, bob user){
		"access": func(w *mailWorld, bob user) {
			w.Call(w.owner, "scope.remove_member", `{"id":%q,"principal_id":%q}`, w.scope, bob.id)
		},
		"preference": func(w *mailWorld, bob user) {
			w.Call(bob, "notification.set_preferences", `{"topics":{"*":{"email":"off"}}}`)
		},
		"status": func(w *mailWorld, bob user) { w.Call(w.Admin(), "principal.suspend", `{"id":%q}`, bob.id) },
	} {
		t.Run(name, func(t *testing.T) {
			mailInWorld(t, func(t *testing.T, w *mailWorld) {
				ann, bob := w.viewer("ann"), w.viewer("bob")
				w.rule("billing", "")
				w.replyWith(452, "4.3.1")
				w.emit("billing")
				w.received(time.Minute, 0)
				change(w, bob)
				w.replyWith(0, "")
				if m, totals := w.received(time.Hour, 1)[0], w.totals(); m.to != ann.address || totals.Dropped != 1 || totals.Sent != 1 || totals.Waiting != 0 {
					t.Errorf("sent to %s; %+v", m.to, totals)
				}
			})
		})
	}
}

func TestRetryWaitsInQuietHours(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		w.Call(w.viewer("ann"), "notification.set_preferences", `{"quiet_hours":{"start":"01:00","end":"07:00"}}`)
		w.rule("billing", "")
		w.replyWith(452, "")
		w.emit("billing")
		w.received(2*time.Hour, 0)
		w.replyWith(0, "")
		if at := w.received(mailDay, 1)[0].at; !at.Equal(testkit.Start.Add(7 * time.Hour)) {
			t.Errorf("sent at %v", at)
		}
	})
}

// Notifications arrive once after an outage of up to three days, and security mail after one of up to a day.
func TestOutage(t *testing.T) {
	for _, c := range []struct {
		err     error
		lasts   time.Duration
		arrived int
	}{{errors.New("no server"), 6 * time.Hour, 3}, {nil, mailDay + time.Hour, 2}, {nil, 3*mailDay + time.Hour, 0}} {
		mailInWorld(t, func(t *testing.T, w *mailWorld) {
			ann := w.viewer("ann")
			w.rule("billing", "")
			w.replyWith(452, "4.2.2")
			if c.err != nil {
				w.reply = func(string) error { return c.err }
			}
			w.emit("billing", "billing")
			w.Call(w.As(""), "auth.forgot_password", `{"email":%q}`, ann.address)
			w.received(c.lasts, 0)
			w.replyWith(0, "")
			w.received(12*time.Minute, c.arrived)
			w.received(mailDay, 0)
			left := w.mails(queue.ListInput{RecipientID: urn.ID(ann.id), Status: outbox.Dead})
			if totals := w.totals(); len(left) != 3-c.arrived || int(totals.Expired) != len(left) || int(totals.Sent) != c.arrived {
				t.Fatalf("after %v: %+v, %+v", c.lasts, left, totals)
			}
			for _, m := range left {
				_, err := testkit.Try(w.t, w.Admin(), op.Call{Op: "mail.retry"}, `{"id":%q}`, m.ID)
				if !fault.Is(err, fault.PreconditionFailed) || m.Reason != outbox.Expired || m.Error.SMTPCode != 452 || m.Error.EnhancedStatus != "4.2.2" {
					t.Errorf("%+v, %+v: %v", m, m.Error, err)
				}
			}
		})
	}
}

func TestDayWithoutServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.viewer("ann")
		w.lead(nil)
		w.rule("billing", "")
		w.emit("billing")
		pass(time.Minute)
		pass(mailDay)
		if w.totals().Failed != 0 || w.totals().Waiting != 1 || strings.Count(w.log.String(), "--mail-server") != 1 {
			t.Errorf("%+v\n%s", w.totals(), &w.log)
		}
		pass(2 * mailDay)
		w.dead(outbox.Expired)
	})
}

func TestSuppression(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		ann := w.viewer("Ann")
		w.rule("billing", "")
		is := func(status string, messages int) {
			t.Helper()
			w.replyWith(0, "")
			w.emit("billing")
			w.received(time.Minute, messages)
			if got := w.Call(ann, "notification.preferences", `{}`)["email"]; got != status {
				t.Fatalf("the address is %s, want %s", got, status)
			}
		}
		refuse := func() {
			t.Helper()
			w.replyWith(550, "5.1.1")
			w.emit("billing")
			w.received(time.Minute, 0)
			is(queue.AddressSuppressed, 0)
		}
		refuse()
		page, err := queue.Suppressions.Call(t.Context(), w.Admin(), queue.SuppressionsInput{})
		if err != nil || len(page.Items) != 1 {
			t.Fatalf("%+v, %v", page, err)
		}
		s := page.Items[0]
		if string(*s.Address) != ann.address || string(s.RecipientID) != ann.id || s.SMTPCode != 550 || s.ID != w.dead(outbox.Refused).ID {
			t.Errorf("got %+v", s)
		}
		pass(31 * mailDay)
		is(queue.AddressSuppressed, 0)
		w.Call(w.Admin(), "mail.unsuppress", `{"id":%q}`, s.ID)
		is(queue.AddressOK, 1)

		refuse()
		w.Call(w.As(""), "auth.forgot_password", `{"email":"ann@example.com"}`)
		reset := w.received(time.Minute, 1)[0]
		is(queue.AddressSuppressed, 0)
		if reset.Get("List-Unsubscribe") != "" {
			t.Error("security mail has a link to unsubscribe")
		}
		w.Call(w.As(""), "auth.reset_password", `{"token":%q,"password":"Another-Horse-8","keep_keys":true}`, reset.token())
		is(queue.AddressOK, 1)
		if bytes.Contains(bytes.ToLower(bytes.Join(w.Entries, nil)), []byte("ann@")) {
			t.Error("the log contains the address")
		}
	})
}

func TestSuppressionWithoutUserEnds(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		w.replyWith(550, "5.1.1")
		register(t, w.Solo, "typo@example.com")
		for _, want := range []int{1, 0} {
			pass(16 * mailDay)
			if got := w.Call(w.Admin(), "mail.suppressions", `{}`)["items"].([]any); len(got) != want {
				t.Errorf("got %v, want %d", got, want)
			}
		}
	})
}

func TestSecurityMailPassesNotifications(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		ann := w.viewer("ann")
		w.lead(transport(func(to string, raw []byte) error {
			<-time.After(time.Second)
			return w.receive(to, raw)
		}))
		w.rule("billing", "")
		w.rule("news", "")
		w.emit(strings.Fields(strings.Repeat("billing news ", 60))...)
		pass(time.Second)
		w.Call(w.As(""), "auth.forgot_password", `{"email":%q}`, ann.address)
		for i, m := range w.received(time.Minute, 121) {
			if m.Get("List-Unsubscribe") == "" && i > 16 {
				t.Errorf("the password reset was message %d", i)
			}
		}
	})
}

func TestUnsubscribe(t *testing.T) {
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		ann := w.viewer("ann")
		w.Call(ann, "notification.set_preferences", `{"topics":{"billing":{"webhook":"off"}}}`)
		w.rule("billing", "")
		w.rule("news", "")
		w.emit("billing")
		token, entries := w.received(time.Minute, 1)[0].token(), w.Length()
		for i := range len(token) {
			for _, changed := range []string{token[:i], token[:i] + string(token[i]^1) + token[i+1:]} {
				if _, err := testkit.Try(w.t, w.As(""), op.Call{Op: "notification.unsubscribe"}, `{"token":%q}`, changed); !fault.Is(err, fault.InvalidToken) {
					t.Fatalf("%s: %v", changed, err)
				}
			}
		}
		if w.Length() != entries {
			t.Error("invalid tokens entered the log")
		}
		for range 2 {
			w.Call(w.As(""), "notification.unsubscribe", `{"token":%q}`, token)
		}
		if got := fmt.Sprint(w.Call(ann, "notification.preferences", `{}`)["topics"]); got != "map[billing:map[email:off webhook:off]]" {
			t.Errorf("the preferences are %s", got)
		}
		w.emit("billing", "news")
		contains(t, w.received(time.Minute, 1)[0].subject, "custom.news")
	})
}
