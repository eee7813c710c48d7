package mail

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Outcome is the result of one attempt to send a message.
type Outcome struct {
	ID             urn.ID         `json:"id" op:"required,id=out" doc:"the message"`
	Attempt        int            `json:"attempt,omitempty" doc:"the field attempt of the message when the attempt began"`
	Revision       uint64         `json:"revision,omitempty" doc:"the revision at which the message was added or retried by hand"`
	Result         string         `json:"result" op:"required,enum=sent|failed|down|refused|expired|access-revoked|restored|dropped" doc:"what happened"`
	Code           string         `json:"code,omitempty" doc:"the kind of failure"`
	Detail         string         `json:"detail,omitempty" doc:"a description of the failure, without the text of the server"`
	DueAt          state.Time     `json:"due_at,omitempty" doc:"for down: the time of the next attempt"`
	SMTPCode       int            `json:"smtp_code,omitempty" doc:"the reply code of the mail server"`
	EnhancedStatus string         `json:"enhanced_status,omitempty" doc:"the enhanced status code of the mail server"`
	Unknown        *op.Identifier `json:"unknown,omitempty" doc:"for refused: the address to suppress"`
}

// ReportInput contains the outcomes of attempts.
type ReportInput struct {
	Outcomes []Outcome `json:"outcomes" op:"required,max=512" doc:"the outcomes, at most 512"`
}

// ReportOf returns the input for outcomes of the outbox.
func ReportOf(outcomes []outbox.Outcome) (in ReportInput) {
	for _, o := range outcomes {
		in.Outcomes = append(in.Outcomes, Outcome{
			ID: o.ID, Attempt: o.Attempt, Revision: o.Revision, Result: o.Result, Code: o.Code, Detail: o.Detail, DueAt: o.DueAt,
			SMTPCode: o.Reply.Code, EnhancedStatus: o.Reply.Status, Unknown: o.Reply.Unknown,
		})
	}
	return in
}

// Report is outbox.Report with the replies of the mail server.
var Report = op.NewCommand(Ops, op.Spec[ReportInput, op.Nothing]{
	Name:    "report",
	Since:   feature.MailManagement,
	Summary: "Record the outcomes of attempts, and suppress refused addresses.",
	Access:  op.Internal("notify"),
	Example: ReportInput{Outcomes: []Outcome{{ID: example.ID, Revision: 42, Result: outbox.Sent}}},
	Undo:    outbox.SentUndo,
}, func(tx *op.Tx, in ReportInput) (op.Nothing, error) {
	outcomes := make([]outbox.Outcome, len(in.Outcomes))
	for i, o := range in.Outcomes {
		outcomes[i] = outbox.Outcome{
			ID: o.ID, Attempt: o.Attempt, Revision: o.Revision, Result: o.Result, Code: o.Code, Detail: o.Detail, DueAt: o.DueAt,
			Reply: outbox.Reply{Code: o.SMTPCode, Status: o.EnhancedStatus, Unknown: o.Unknown},
		}
	}
	for _, o := range outbox.Apply(tx, outcomes) {
		if o.Result == outbox.Refused && o.Reply.Unknown != nil {
			suppress(tx, o.ID, o.Reply)
		}
	}
	return op.Nothing{}, nil
})
