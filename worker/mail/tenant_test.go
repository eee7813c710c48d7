package mail_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// The server takes a second for each message, so the messages of the first tenant need 15 s.
func TestTenantsTakeTurns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.viewer("ann")
		bob := w.viewer("bob")
		own := w.Call(bob, "scope.create", `{"name":"Own"}`)["id"]
		w.Call(bob, "notification_rule.create", `{"event_types":["custom.own"],"recipients":{"principals":[%q]},"channels":["email"]}`, bob.id)
		w.rule("billing", "")
		for range 30 {
			w.emit("billing")
		}
		w.lead(transport(func(to string, raw []byte) error {
			<-time.After(time.Second)
			return w.receive(to, raw)
		}))
		w.received(1500*time.Millisecond, 4)
		w.Call(bob, "event.emit", `{"type":"custom.own","scope_id":%q}`, own)
		var subjects string
		for _, m := range w.received(2*time.Second, 8) {
			subjects += m.subject
		}
		contains(t, subjects, "custom.own")
		w.received(time.Minute, 49)
	})
}

func TestDataStaysText(t *testing.T) {
	t.Parallel()
	mailInWorld(t, func(t *testing.T, w *mailWorld) {
		w.viewer("ann")
		w.Call(w.viewer("bob"), "notification.set_preferences", `{"topics":{"billing":{"email":"daily"}}}`)
		w.rule("billing", `,"title":"Invoice {{data.number}} {{data.note}}","body":"{{data.note}}"`)
		w.Call(w.owner, "event.emit", `{"type":"custom.billing","scope_id":%q,"data":{"number":1042,"note":"<b>\r\nBcc: x"}}`, w.scope)
		all := w.received(25*time.Hour, 2)
		contains(t, all[0].subject, "Invoice 1042 <b> Bcc: x")
		for _, m := range all {
			contains(t, m.text, "<b>")
			contains(t, m.html, "Invoice 1042 &lt;b&gt;")
			if strings.Contains(m.html, "1042 <b>") {
				t.Errorf("the HTML contains the markup of the event:\n%s", m.html)
			}
		}
	})
}
