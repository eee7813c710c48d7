package catalog_test

import (
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/notifications/email"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
)

// deliver runs a step of the caller "smtp". The step refuse suppresses the address of each waiting e-mail, and the step link
// sets $unsubscribe to a token of Bob.
func (p *scenarioStore) deliver(name string) error {
	var outcomes []outbox.Outcome
	err := p.Confirmed(p.t.Context(), func(v *op.View) error {
		if name == "link" {
			token, err := email.Token(v.Sealer, "bob", "billing")
			p.names["unsubscribe"], p.secrets = token, append(p.secrets, token)
			return err
		}
		address, err := v.Sealer.Identifier("ann@example.com")
		outbox.Each(v, outbox.Mail, outbox.Mail, outbox.Waiting, func(r *outbox.Row) bool {
			outcomes = append(outcomes, outbox.Outcome{Result: outbox.Refused, Reply: outbox.Reply{Code: 550, Unknown: &address}}.Of(r))
			return true
		})
		return err
	})
	if len(outcomes) > 0 {
		p.System(mail.Report.Operation, mail.ReportOf(outcomes))
	}
	return err
}
