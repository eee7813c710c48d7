package outbox

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
)

// MaxOutcomes is the maximum number of outcomes in one report.
const MaxOutcomes = 512

// ReportInput contains the outcomes of attempts.
type ReportInput struct {
	Outcomes []Outcome `json:"outcomes" op:"required,max=512" doc:"the outcomes, at most 512"`
}

// SentUndo is the Undo of commands that send a message.
var SentUndo = op.Final(fault.Reason("what was sent was sent", "a message that was sent cannot be recalled"))

// Report applies outcomes.
var Report = op.NewCommand(Ops, op.Spec[ReportInput, op.Nothing]{
	Name:    "report",
	Since:   feature.Outbox,
	Summary: "Record the outcomes of attempts.",
	Access:  op.Internal("notify"),
	Example: ReportInput{Outcomes: []Outcome{{ID: example.ID, Revision: 42, Result: Sent}}},
	Undo:    SentUndo,
}, func(tx *op.Tx, in ReportInput) (op.Nothing, error) {
	Apply(tx, in.Outcomes)
	return op.Nothing{}, nil
})

// Apply applies the outcomes of a report, and returns those that had an effect.
func Apply(tx *op.Tx, outcomes []Outcome) []Outcome {
	settled, changed := settleAll(tx, outcomes...)
	for _, q := range changed {
		QueueOf(tx, q.Kind, q.Destination).Advance(tx)
	}
	return settled
}

// settleAll applies outcomes, and adds one audit entry that lists the rows by result. It returns the outcomes that
// had an effect, and the kind and the destination of each changed queue.
func settleAll(tx *op.Tx, outcomes ...Outcome) (settled []Outcome, changed []Queue) {
	ids := map[string][]string{}
	for _, o := range outcomes {
		r, ok := Settle(tx, o)
		if !ok {
			continue
		}
		settled = append(settled, o)
		if o.Result == Failed {
			o.Result = cmp.Or(r.Reason, Failed)
		}
		ids[o.Result] = append(ids[o.Result], string(r.ID))
		if q := (Queue{Kind: r.Kind, Destination: r.queue()}); !slices.Contains(changed, q) {
			changed = append(changed, q)
		}
	}
	var results []fault.Member
	for _, result := range []string{Sent, Failed, Down, Exhausted, Refused, Expired, AccessRevoked, Restored, Dropped} {
		if len(ids[result]) > 0 {
			results = append(results, fault.Member{Name: result, Value: strings.Join(ids[result], " ")})
		}
	}
	if len(results) > 0 {
		tx.Record(op.Record{Action: "notify", Entity: Entity, TargetID: Entity, Metadata: results})
	}
	return settled, changed
}
