package billing

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

const (
	// maxAge and maxAhead bound the time of an event.
	maxAge   = 35 * state.Day
	maxAhead = 5 * state.Minute
	// maxMetrics is the number of metrics that an organization can have.
	maxMetrics = 200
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
	Name: "record", Since: Since, Summary: "Record up to 500 usage events of an organization, each with its own result.", Route: "POST /v1/orgs/{id}/usage",
	Doc: "A key counts once for 90 days; with another amount, its event fails with idempotency-key-reused. Valid events are recorded even if others fail. " +
		"An event for a month with a final invoice counts now. Without enforce, no limit refuses an event. The operation can't be part of a batch.",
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
}, func(tx *op.Tx, in RecordInput) (RecordOutput, error) {
	if _, err := findOrg(tx, in.ID); err != nil {
		return RecordOutput{}, err
	}
	if err := personal.CheckPast(tx, in.ID); err != nil {
		return RecordOutput{}, fault.New(fault.Erased, "the organization was erased, so no usage can be recorded for it")
	}
	r := recorder{tx: tx, org: in.ID, limits: LimitsOf(tx, in.ID, tx.Time()), enforce: in.Enforce, metrics: metricsOf(tx, in.ID), open: map[sumKey]*openSum{}}
	out := RecordOutput{Items: make([]EventResult, len(in.Events), len(in.Events)+len(in.Refused)), DryRun: in.DryRun}
	err := tx.AttemptOrPreview(in.DryRun, func() (err error) {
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

// recorder is one call of Record. It writes each sum once, at the end.
type recorder struct {
	tx      *op.Tx
	org     urn.ID
	limits  []Limit
	enforce bool
	metrics []string
	open    map[sumKey]*openSum
	// changed has the sums with new events, in order, and digests the digests of these events.
	changed []*openSum
	digests []byte
}

type sumKey struct {
	metric, granularity string
	start               state.Time
}

// openSum is a sum with the end of its time, and its state before the call.
type openSum struct {
	sum
	before sum
	end    state.Time
}

func (r *recorder) sumOf(metric, granularity string, at state.Time) *openSum {
	start, end := bounds(granularity, at)
	k := sumKey{metric, granularity, start}
	s := r.open[k]
	if s == nil {
		stored := *sumAt(r.tx, r.org, metric, granularity, start)
		s = &openSum{stored, stored, end}
		r.open[k] = s
	}
	return s
}

var (
	keyReused      = fault.Reason("usage-key-reused", "the key was recorded with another amount; use a new key, and a negative amount for a correction")
	timeOutOfRange = fault.Reason("usage-time", "at must be at most 35 days before and 5 minutes after the current time")
	sumTooLarge    = fault.Reason("usage-sum", "the amount would take the sum of an hour, a day or a month to 2^53; use a larger unit")
	tooManyMetrics = fault.Reason("usage-metrics", "an organization can have at most 200 metrics; use an existing one")
)

// failed returns the result of an event that fails. It is stored, so its text is a fault.Reason.
func failed(code fault.Code, pointer, reason string) EventResult {
	return EventResult{Failed, &op.ItemError{Code: string(code), Detail: reason, Errors: []op.ItemProblem{{Pointer: pointer, Code: string(code), Detail: reason}}}}
}

// add records one event. An error ends the call.
func (r *recorder) add(e *UsageEvent) (EventResult, error) {
	state.Charge(r.tx, 3*state.RecordWork)
	now, digest := r.tx.Time(), digestOf(e.Metric, e.Key)
	at := cmp.Or(e.At, now)
	position, known := slices.BinarySearch(r.metrics, e.Metric)
	switch earlier, repeated := eventsByKey.Find(r.tx, r.org, digest); {
	case repeated && earlier.Amount == e.Amount:
		return EventResult{Status: Duplicate}, nil
	case repeated:
		return failed(fault.IdempotencyKeyReused, "/key", keyReused), nil
	case at < now-maxAge || at > now+maxAhead:
		return failed(fault.ValidationFailed, "/at", timeOutOfRange), nil
	case !known && len(r.metrics) == maxMetrics:
		return failed(fault.LimitExceeded, "/metric", tooManyMetrics), nil
	case at < now-grace && isClosed(r.tx, r.org, at):
		at = now
	}
	all := [...]*openSum{r.sumOf(e.Metric, Month, at), r.sumOf(e.Metric, Day, at), r.sumOf(e.Metric, Hour, at)}
	for _, s := range all { // the longest window first, since its end is the time to retry
		if l, limited := r.limitOf(s); limited && r.enforce && e.Amount > 0 && l.Refuses(s.Amount+e.Amount) {
			wait := max((s.end-now+state.Second-1)/state.Second, 1)
			return EventResult{}, l.Refusal(s.before.Amount).With("retry_after", int64(wait))
		}
	}
	if slices.ContainsFunc(all[:], func(s *openSum) bool { return max(s.Amount+e.Amount, -s.Amount-e.Amount) > maxAmount }) {
		return failed(fault.LimitExceeded, "/amount", sumTooLarge), nil
	}
	for _, s := range all {
		if s.Events == s.before.Events {
			r.changed = append(r.changed, s)
		}
		s.Amount, s.Events = s.Amount+e.Amount, s.Events+1
	}
	if !known {
		r.metrics = slices.Insert(r.metrics, position, e.Metric)
		metricTable.Put(r.tx.Tx, &metrics{r.org, r.metrics})
	}
	events.Insert(r.tx.Tx, &event{OrgID: r.org, Metric: e.Metric, At: at, Number: all[0].Events, Key: e.Key, Amount: e.Amount, Metadata: e.Sealed})
	r.digests = append(r.digests, digest...)
	return EventResult{Status: Recorded}, nil
}

func (r *recorder) limitOf(s *openSum) (Limit, bool) {
	return slicesx.Find(r.limits, Limit{Metric: s.Metric, Window: s.Granularity}.sameAs)
}

// save writes the sums, and the audit entry of a call with a number of events.
func (r *recorder) save(sent int) {
	r.tx.Record(op.Record{Action: "create", Entity: EntityUsage, TargetID: r.org, ScopeID: r.org, Metadata: []fault.Member{
		{Name: "events", Value: int64(sent)}, {Name: Recorded, Value: int64(len(r.digests) / digestSize)},
	}})
	for _, s := range r.changed {
		sums.Put(r.tx.Tx, &s.sum)
		if l, limited := r.limitOf(s); limited && s.Amount > s.before.Amount && s.end > r.tx.Time() {
			l.Observe(r.tx, r.org, s.Amount)
		}
	}
	scheduleExpiry(r.tx, r.org, r.digests)
}
