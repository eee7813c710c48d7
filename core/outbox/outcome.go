package outbox

import (
	"cmp"
	"strings"
	"time"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The results of an attempt.
const (
	Sent = "sent"
	// Failed is a temporary failure.
	Failed = "failed"
	// Down is a failure of the whole destination. It does not count as an attempt of the row.
	Down = "down"
	// Dropped deletes an e-mail that must not be sent any more.
	Dropped = "dropped"
)

// The reasons why a row is dead. All but Exhausted are also results.
const (
	Exhausted = "exhausted"
	// Refused is a permanent failure.
	Refused       = "refused"
	Expired       = "expired"
	AccessRevoked = "access-revoked"
	// Restored rows were skipped by cluster.resume.
	Restored = "restored"
)

const (
	maxDetail     = 500  // bytes
	maxRetryAfter = 3600 // seconds
)

// Outcome is the result of one attempt.
type Outcome struct {
	ID         urn.ID     `json:"id" op:"required,id=out" doc:"the row"`
	Attempt    int        `json:"attempt,omitempty" doc:"the field attempt of the row when the attempt began"`
	Revision   uint64     `json:"revision,omitempty" doc:"the revision at which the row was added or retried by hand"`
	Result     string     `json:"result" op:"required,enum=sent|failed|down|refused|expired|access-revoked|restored" doc:"what happened"`
	Code       string     `json:"code,omitempty" doc:"the kind of failure"`
	Detail     string     `json:"detail,omitempty" doc:"a description of the failure, without credentials and addresses"`
	RetryAfter int        `json:"retry_after,omitempty" doc:"for failed: the pause in seconds that the receiver asked for"`
	DueAt      state.Time `json:"due_at,omitempty" doc:"for down: the time of the next attempt"`
	// Reply is not part of Report; only the report of e-mails contains it.
	Reply Reply `json:"-"`
}

// Reply contains the codes with which a mail server rejected a message.
type Reply struct {
	Code   int
	Status string
	// Unknown is the address of the recipient if its mailbox does not exist.
	Unknown *op.Identifier
}

// Of returns the outcome assigned to the next attempt of a row.
func (o Outcome) Of(r *Row) Outcome {
	o.ID, o.Attempt, o.Revision = r.ID, r.Attempt, r.Revision
	o.Detail = strings.ToValidUTF8(o.Detail[:min(len(o.Detail), maxDetail)], "")
	return o
}

// Settle applies an outcome and returns the changed or deleted row. It does nothing and returns false if the outcome does
// not belong to the current attempt, so reports can be repeated. It adds no audit entry.
func Settle(tx *op.Tx, o Outcome) (*Row, bool) {
	state.Charge(tx, state.RecordWork)
	r, ok := Load(tx, o.ID)
	switch {
	case !ok || r.Attempt != o.Attempt || r.Revision != o.Revision:
		return nil, false
	case o.Result == Sent, o.Result == Dropped: // also if the row expired or was skipped during the attempt
		Delete(tx, r.ID)
	case r.Status == Dead, o.Result == Down && o.DueAt <= r.DueAt:
		return nil, false
	default:
		update(tx, r, func() { fail(r, o, tx.Time(), tx.FeatureLevel()) })
	}
	if r.Kind == Mail && feature.OutboxOutcomes.Enabled(tx) {
		countOutcome(tx, o.Result)
	}
	return r, true
}

// fail changes a waiting row after an outcome other than Sent.
func fail(r *Row, o Outcome, now state.Time, level uint64) {
	if o.Code == "" && o.Detail == "" && r.Error != nil {
		// The last failure explains why a row expired.
		o.Detail, o.Reply.Code, o.Reply.Status = r.Error.Detail, r.Error.SMTPCode, r.Error.EnhancedStatus
	}
	if o.Result == Failed || o.Result == Refused {
		r.Attempt++
	}
	switch o.Result {
	case Down:
		r.DueAt = o.DueAt
	case Failed:
		if r.DueAt = r.nextAttempt(o.RetryAfter, now, level); r.DueAt == 0 {
			r.Status, r.Reason = Dead, Exhausted
		}
	default:
		r.Status, r.Reason, r.DueAt = Dead, o.Result, 0
	}
	r.Error = &Failure{Code: cmp.Or(o.Code, r.Reason, o.Result), Detail: o.Detail, At: now, SMTPCode: o.Reply.Code, EnhancedStatus: o.Reply.Status}
	if r.final() {
		r.Body = nil
	}
}

// nextAttempt returns the time of the attempt after a failure; 0 if the attempts are exhausted.
func (r Row) nextAttempt(retryAfter int, now state.Time, level uint64) state.Time {
	p := PolicyOf(r.Kind)
	backoff, asked := p.Pause(r.ID, r.Attempt), time.Duration(min(retryAfter, maxRetryAfter))*time.Second
	exhausted := p.Attempts > 0 && r.Attempt >= p.Attempts
	next := later(now, max(backoff, asked))
	switch {
	case !feature.RetryPeriods.EnabledAt(level) && asked > 0:
		next = later(now, asked)
	case feature.RetryPeriods.EnabledAt(level) && p.Period > 0:
		exhausted = exhausted && now >= later(r.CreatedAt, p.Period) || r.Expired(next)
	}
	if exhausted {
		return 0
	}
	return next
}

// final reports whether a row must never be sent.
func (r Row) final() bool { return r.Reason == Expired || r.Reason == AccessRevoked }
