package billing

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"math"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The granularities of sums. Day and Month are also the windows of limits.
const (
	Hour  = "hour"
	Day   = "day"
	Month = "month"
)

// byEvent is the granularity that lists single events.
const byEvent = "event"

// bounds returns the start and the end of the hour, day or month of a time.
func bounds(granularity string, at state.Time) (start, end state.Time) {
	switch granularity {
	case Hour:
		return at - at%state.Hour, at - at%state.Hour + state.Hour
	case Day:
		return at - at%state.Day, at - at%state.Day + state.Day
	case Month:
		return at.Month(0), at.Month(1)
	}
	return at, at + 1
}

// event is a recorded event.
type event struct {
	OrgID  urn.ID     `cbor:"1,keyasint"`
	Metric string     `cbor:"2,keyasint"`
	At     state.Time `cbor:"3,keyasint"`
	// Number counts the events of the metric in the month of At.
	Number   uint64    `cbor:"4,keyasint"`
	Key      string    `cbor:"5,keyasint"`
	Amount   int64     `cbor:"6,keyasint"`
	Metadata op.Sealed `cbor:"7,keyasint,omitempty"`
	// IsAdjustment is set if the amount belongs to another month.
	IsAdjustment bool `cbor:"8,keyasint,omitempty"`
}

// digestSize is the length of the result of digestOf.
const digestSize = 16

// digestOf returns the identity of an event within its organization.
func digestOf(metric, key string) string {
	sum := sha256.Sum256([]byte(metric + " " + key))
	return string(sum[:digestSize])
}

var (
	eventsByKey = state.IndexOn(key.Declare(key.Space{ID: 0xE311, Layer: "billing", Name: "usage_key", Volatile: true}),
		func(e *event) []any { return []any{e.OrgID, digestOf(e.Metric, e.Key)} })
	events = state.TableOn(key.Declare(key.Space{ID: 0xE310, Layer: "billing", Name: "usage_event", Volatile: true}),
		func(e *event) []any { return []any{e.OrgID, e.Metric, e.At, e.Number} }, eventsByKey)

	_ = personal.Declare(Usage, events, personal.Rows[event]{ByOrg: true, Of: func(s *personal.Subject, e *event) bool { return e.OrgID == s.ID }})
)

// sum is the usage of one metric in an hour, a day or a month.
type sum struct {
	OrgID       urn.ID     `cbor:"1,keyasint"`
	Metric      string     `cbor:"2,keyasint"`
	Granularity string     `cbor:"3,keyasint"`
	Start       state.Time `cbor:"4,keyasint"`
	Amount      int64      `cbor:"5,keyasint"`
	Events      uint64     `cbor:"6,keyasint"`
	// Adjustments is the part of Amount that belongs to other months.
	Adjustments int64 `cbor:"7,keyasint,omitempty"`
	// Offset is the use of a limit beyond the quantity: late usage, and the part of negative events that would have taken it below zero.
	Offset int64 `cbor:"8,keyasint,omitempty"`
}

// quantity returns the usage within the time of the sum.
func (s *sum) quantity() int64 { return s.Amount - s.Adjustments }

// used returns the use of a limit.
func (s *sum) used() int64 { return s.quantity() + s.Offset }

// clamp raises a negative use to zero, so that no limit becomes wider.
func (s *sum) clamp() { s.Offset -= min(s.used(), 0) }

var sums = state.TableOn(key.Declare(key.Space{ID: 0xE312, Layer: "billing", Name: "usage_sum", Volatile: true}),
	func(s *sum) []any { return []any{s.OrgID, s.Granularity, s.Metric, s.Start} })

// sumAt returns the sum that begins at a time; an empty one if it has no events.
func sumAt(v state.View, org urn.ID, metric, granularity string, start state.Time) *sum {
	if s, ok := sums.Find(v, org, granularity, metric, start); ok {
		return s
	}
	return &sum{OrgID: org, Metric: metric, Granularity: granularity, Start: start}
}

// Used returns the use of a limit in the window of a time, and the end of that window.
func (l Limit) Used(v state.View, org urn.ID, at state.Time) (used int64, until state.Time) {
	v, _ = state.Newest(v)
	start, end := bounds(l.Window, at)
	s := sumAt(v, org, l.Metric, l.Window, start)
	if feature.Proration.Enabled(v) {
		s.clamp()
	}
	return s.used(), end
}

// metrics has the names of all metrics of an organization, sorted.
type metrics struct {
	OrgID urn.ID   `cbor:"1,keyasint"`
	Names []string `cbor:"2,keyasint"`
}

var metricTable = state.TableOn(key.Declare(key.Space{ID: 0xE313, Layer: "billing", Name: "usage_metric", Volatile: true}),
	func(m *metrics) []any { return []any{m.OrgID} })

func metricsOf(v state.View, org urn.ID) []string {
	return slices.Clip(state.OrZero(metricTable.Find(v, org)).Names)
}

// UsageInput selects the usage to list.
type UsageInput struct {
	OrgInput
	Metric      string     `json:"metric,omitempty" op:"query" doc:"only this metric"`
	Granularity string     `json:"granularity,omitempty" op:"query,enum=event|hour|day|month" doc:"event, hour, day (default) or month, in UTC"`
	Since       state.Time `json:"since,omitzero" op:"query" doc:"begin with the events from this time on, or with the hour, day or month that contains it"`
	Until       state.Time `json:"until,omitzero" op:"query" doc:"only items whose at is before this time"`
	op.Paging
}

// UsageItem is an event, or a sum of events.
type UsageItem struct {
	Metric      string         `json:"metric" doc:"the metric"`
	At          state.Time     `json:"at" doc:"the time at which the event counts, or the start of the hour, day or month"`
	Amount      int64          `json:"amount" doc:"the amount of the event, or the sum"`
	Events      uint64         `json:"events" doc:"the number of events"`
	Key         string         `json:"key,omitempty" doc:"the key of the event"`
	Metadata    op.SealedValue `json:"metadata,omitempty" doc:"the metadata of the event"`
	Adjustments int64          `json:"adjustments,omitempty" doc:"the part of a sum that corrects other months, or came late for them"`
}

func (s *sum) shown() UsageItem {
	return UsageItem{Metric: s.Metric, At: s.Start, Amount: s.Amount, Events: s.Events, Adjustments: s.Adjustments}
}

func (e *event) shown() UsageItem {
	item := UsageItem{Metric: e.Metric, At: e.At, Amount: e.Amount, Events: 1, Key: e.Key}
	if e.Metadata != "" {
		item.Metadata = op.ShowSealed(e.Metadata)
	}
	return item
}

// GetUsage lists the usage of an organization.
var GetUsage = op.NewQuery(Usage, op.Spec[UsageInput, op.Page[UsageItem]]{
	Name: "get", Summary: "List the usage of an organization by event, hour, day or month.", Route: "GET /v1/orgs/{id}/usage",
	Doc:    "The list is ordered by metric and time, and omits times without events. Events are kept for 90 days, and their sums permanently.",
	Access: forReaders("read", UsageInput.target), Faults: []fault.Code{fault.NotFound, fault.InvalidCursor},
	Example: UsageInput{OrgInput: OrgInput{sample.Org}, Metric: "emails", Granularity: Month},
	Result:  op.NewPage([]UsageItem{{Metric: "emails", At: sample.Time, Amount: 150, Events: 1}}, ""),
	Validate: func(in *UsageInput) *fault.Fault {
		switch {
		case in.Until != 0 && in.Until < in.Since:
			return fault.Invalid("/until", "must not be before since")
		case in.Metric != "":
			return checkOwnMetric("/metric", in.Metric)
		}
		return nil
	},
}, func(v *op.View, in UsageInput) (op.Page[UsageItem], error) {
	if _, err := findOrg(v.Now, in.ID); err != nil {
		return op.Page[UsageItem]{}, err
	}
	after, err := hex.DecodeString(in.Cursor)
	if err != nil {
		return op.Page[UsageItem]{}, op.ForeignCursor()
	}
	names := []string{in.Metric}
	if in.Metric == "" {
		names = metricsOf(v.Now, in.ID)
	}
	in.Granularity = cmp.Or(in.Granularity, Day)
	page := op.PageBuilder[UsageItem]{Paging: in.Paging}
	for i, more := 0, true; more && i < len(names); i++ {
		if in.Granularity == byEvent {
			more = addItems(&page, events.Open(v.Now, in.within(events.Key(in.ID, names[i]), after)), (*event).shown, in.Until)
		} else {
			more = addItems(&page, sums.Open(v.Now, in.within(sums.Key(in.ID, in.Granularity, names[i]), after)), (*sum).shown, in.Until)
		}
	}
	return page.Page(), nil
})

// within returns the range of the keys that have a time after a prefix, from since and after a cursor.
func (in *UsageInput) within(prefix, cursor key.Key) state.Range {
	start, _ := bounds(in.Granularity, in.Since)
	r := state.Range{Prefix: prefix, After: slices.Clip(prefix).Uint64(uint64(max(start-1, 0))).Uint64(math.MaxUint64)}
	if bytes.Compare(cursor, r.After) > 0 {
		r.After = cursor
	}
	return r
}

// addItems adds the rows before a time, which may be 0, to a page, and reports whether it has room for more.
func addItems[R any](page *op.PageBuilder[UsageItem], rows *state.Rows[R], show func(*R) UsageItem, until state.Time) bool {
	defer rows.Close()
	for rows.Next() {
		item := show(rows.Row())
		if until != 0 && item.At >= until {
			break
		}
		if !page.Add(item, true, op.Cursor(hex.EncodeToString(rows.Key()))) {
			return false
		}
	}
	return true
}
