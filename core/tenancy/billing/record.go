package billing

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
)

// UsageEvent is an event to record.
type UsageEvent struct {
	Metric   string     `json:"metric" op:"required" doc:"1 to 64 characters from a-z, 0-9, _ and .; not a built-in metric"`
	Amount   int64      `json:"amount" op:"required,min=-9007199254740991,max=9007199254740991" doc:"a whole number; negative for a correction"`
	Key      string     `json:"key" op:"required,min=1,max=255" doc:"identifies the event within its organization and metric, so that a repeat counts once"`
	At       state.Time `json:"at,omitzero" op:"past" doc:"when the usage happened: from 35 days ago to 5 minutes ahead; default now"`
	Metadata op.JSON    `json:"metadata,omitempty" op:"max=1KiB" doc:"your own data, a JSON object of up to 1 KiB; it is stored encrypted"`
	Sealed   op.Sealed  `json:"sealed,omitempty" op:"prepared" doc:"the metadata, encrypted"`
}

// RecordInput is the input of Record.
type RecordInput struct {
	OrgInput
	Events  []UsageEvent     `json:"events" op:"required,max=500" doc:"at most 500 events"`
	Enforce bool             `json:"enforce,omitempty" doc:"fail with 429 and record nothing if an event exceeds a hard limit"`
	DryRun  bool             `json:"dry_run,omitempty" doc:"report the results without recording anything"`
	Refused []op.RefusedItem `json:"refused,omitempty" op:"prepared" doc:"the events that the receiving node removed"`
}

// The values of EventResult.Status.
const (
	Recorded  = "recorded"
	Duplicate = "duplicate"
	Failed    = "failed"
)

// EventResult is the result of one event.
type EventResult struct {
	Status string        `json:"status" doc:"recorded, duplicate or failed"`
	Error  *op.ItemError `json:"error,omitempty" doc:"why the event failed"`
}

// Columns implements op.Tabular.
func (EventResult) Columns() []string { return []string{"status", "error.code"} }

// RecordOutput is the output of Record.
type RecordOutput struct {
	Items  []EventResult `json:"items" doc:"the results, in the order of the request"`
	DryRun bool          `json:"dry_run" doc:"whether this was a dry run, which records nothing"`
}

// Record records events, each with its own result.
var Record = op.NewCommand(Usage, op.Spec[RecordInput, RecordOutput]{
	Name: "record", Since: feature.Billing,
	Summary: "Record up to 500 usage events of an organization, each with its own result.",
	Route:   "POST /v1/orgs/{id}/usage",
	Doc: "A key counts once for 90 days; with another amount, its event fails with idempotency-key-reused. Valid events are recorded even if others fail. " +
		"An event for a month with a final invoice is charged or credited on the invoice of the current month. Without enforce, no limit refuses an event. The operation can't be part of a batch.",
	Access: forWriters("create", RecordInput.target), Faults: []fault.Code{fault.NotFound, fault.QuotaExceeded, fault.Erased},
	Example: RecordInput{OrgInput: OrgInput{sample.Org}, Events: []UsageEvent{{Metric: "emails", Amount: 150, Key: "batch-1"}}},
	Result:  RecordOutput{Items: []EventResult{{Status: Recorded}}}, Options: []op.Option{op.SeparateItems}, Alone: true,
	Undo: op.Final(fault.Reason("usage-final", "recorded usage is final; correct it with a negative event")),
	Normalize: func(in *RecordInput) *fault.Fault {
		for i, e := range in.Events {
			if f := cmp.Or(checkOwnMetric("/metric", e.Metric), checkNoToken("/key", e.Key)); f != nil {
				return fault.Invalid("/events/"+strconv.Itoa(i)+f.Items[0].Pointer, f.Items[0].Detail)
			}
		}
		return nil
	},
	Prepare: func(env op.Env, in *RecordInput) (_ string, err error) {
		for i := 0; i < len(in.Events) && err == nil; i++ {
			if e := &in.Events[i]; len(e.Metadata) > 0 {
				e.Sealed, err = env.SealShown(string(e.Metadata))
				e.Metadata = nil
			}
		}
		return "", err
	},
	Explain: func(out *RecordOutput) {
		for _, r := range out.Items {
			if e := r.Error; e != nil {
				e.Detail = fault.Explain(e.Detail)
				for i := range e.Errors {
					e.Errors[i].Detail = fault.Explain(e.Errors[i].Detail)
				}
			}
		}
	},
	Frozen: op.Bookkeeping,
}, func(tx *op.Tx, in RecordInput) (RecordOutput, error) {
	org, err := findOrg(tx, in.ID)
	if err != nil {
		return RecordOutput{}, err
	}
	if err := personal.CheckPast(tx, in.ID); err != nil {
		return RecordOutput{}, fault.New(fault.Erased, "the organization was erased, so no usage can be recorded for it")
	}
	r := recorder{tx: tx, org: org, limits: LimitsOf(tx, in.ID, tx.Time()), enforce: in.Enforce, metrics: metricsOf(tx, in.ID), open: map[sumKey]*openSum{}}
	out := RecordOutput{Items: make([]EventResult, len(in.Events), len(in.Events)+len(in.Refused)), DryRun: in.DryRun}
	err = tx.AttemptOrPreview(in.DryRun, func() (err error) {
		for i := range in.Events {
			if out.Items[i], err = r.add(&in.Events[i]); err != nil {
				return err
			}
		}
		if len(in.Events) > 0 { // malformed calls leave no audit entry
			r.save(len(in.Events) + len(in.Refused))
		}
		return nil
	})
	for _, refused := range in.Refused {
		out.Items = slices.Insert(out.Items, int(refused.Index), EventResult{Failed, &refused.Error})
	}
	return out, err
})
