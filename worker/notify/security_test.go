package notify

import (
	"testing"

	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/tests/testkit"
)

func TestSecurityTopicIgnoresSuppressionAndQuietHours(t *testing.T) {
	w := newWorld(t)
	w.rule(rule.CreateInput{Channels: withEmail})
	w.notify(1)
	var address op.Identifier
	w.view(func(v *op.View) { address, _ = mail.AddressOf(v, v.Sealer, w.bob.id) })
	refusal := outbox.Outcome{Result: outbox.Refused, Reply: outbox.Reply{Code: 550, Unknown: &address}}.Of(w.mails()[0])
	testkit.Do(w.t, w.Gateway.System(), mail.Report.Call, mail.ReportOf([]outbox.Outcome{refusal}))
	testkit.Do(w.t, w.bob, notifications.SetPreferences.Call, notifications.SetPreferencesInput{QuietHours: &notifications.QuietHours{Start: "23:00", End: "06:00"}})
	w.view(func(v *op.View) {
		s := newSelection(v, newRuleCache(), notifications.Position{}, w.reader.log)
		for topic, mailed := range map[string]bool{"billing": false, rule.Security: true} {
			got := s.recipient(w.bob.id, source{match: notifications.Match{Topic: topic}, channels: withEmail})
			w.equal(got, notifications.Recipient{ID: w.bob.id, HasAddress: mailed})
		}
	})
}
