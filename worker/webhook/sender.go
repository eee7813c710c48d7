package webhook

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"math"
	"net/http"
	"net/http/httptrace"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/worker/outbound"
)

const (
	keptAnswer    = 4 << 10 // bytes
	maxRetryAfter = 3600    // seconds
	// decisionLifetime is how long a decision holds without a new revision. Grants and the leadership also end by time.
	decisionLifetime = 5 * time.Millisecond
)

// errChanged is the error of an attempt that was not sent, because its endpoint or the access of the owner changed.
var errChanged = errors.New("the state changed before the request was sent")

// attempt is one try of a delivery. The sender sets its outcome, and reads only fields that do not change.
type attempt struct {
	queue    *queue
	delivery *delivery
	endpoint *endpoint
	number   int
	// reset is the value of Reset in the progress when the attempt began.
	reset uint64
	probe bool

	outcome webhook.Outcome
	// hops is webhook.ReportInput.Hops.
	hops uint64
	// err is a failure of this node, not of the receiver.
	err error
}

// decision is the result of an access check: a body to send, or else the result of the delivery.
type decision struct {
	body   []byte
	result string
	// cause is the event of the delivery, or the event that its notification is about.
	cause    *events.Event
	revision uint64
	at       time.Time
	sealer   op.Sealer
	// recordReads is nil unless the body has the content of an object.
	recordReads func(context.Context) error
}

// sender makes attempts. It is safe for concurrent use.
type sender struct {
	store   Store
	client  *http.Client
	plugins Plugins
}

// send checks access and sends the request.
func (s *sender) send(ctx context.Context, a *attempt) error {
	d, err := s.decide(ctx, a)
	if err != nil || d.body == nil {
		a.outcome.Result = d.result
		return err
	}
	a.hops = d.cause.Hops
	if d.cause.Type == webhook.DeadType {
		a.hops = events.MaxHops
	}
	if a.endpoint.Plugin != nil {
		return s.run(ctx, a, d)
	}
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) {
		if err := s.release(ctx, a, d); err != nil {
			abort(err)
			// HTTP/2 checks the context before it writes, and shares the connection. HTTP/1 does neither.
			if secure, ok := c.Conn.(*tls.Conn); !ok || secure.ConnectionState().NegotiatedProtocol != "h2" {
				_ = c.Conn.Close() // the request fails in any case
			}
		}
	}})
	answer := s.post(ctx, a, d)
	record := a.outcome.Attempt
	if record.Status == 0 && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if len(answer) == 0 {
		return nil
	}
	sealed, err := d.sealer.Seal(strings.ToValidUTF8(a.endpoint.mask(string(answer)), "?"))
	record.Answer = string(sealed)
	return err
}

// decide checks the endpoint and the access of its owner on the newest state.
func (s *sender) decide(ctx context.Context, a *attempt) (*decision, error) {
	d := &decision{result: webhook.Suppressed, cause: a.delivery.event, at: time.Now()}
	return d, s.store.Leading(ctx, func(v *op.View) (err error) {
		e, event := a.endpoint, a.delivery.event
		d.revision, d.sealer = v.Revision(), v.Sealer
		owner, allowed := e.OwnerView(v)
		switch current, _ := webhook.Find(v, e.ID); {
		case current.Version != e.Version:
			return errChanged
		case e.StatusIn(v) == webhook.Archived, e.Inherited(v):
		case a.delivery.message:
			if allowed {
				d.body, d.cause, err = messageBody(owner, a.delivery.row.ID)
			}
		case !a.delivery.requested && !e.Matches(v, event):
			d.result = webhook.Skipped
		case !allowed || !webhook.Sees(owner, e.ID, event):
		case !a.delivery.requested && !e.Matches(owner, event): // the scope filter must not reveal a share
			d.result = webhook.Skipped
		case !a.delivery.requested && !e.Wants(owner, event), event.Hops >= events.MaxHops:
		default:
			var reads []op.Record
			d.body, err = e.body(owner, event, &reads)
			if len(reads) > 0 {
				d.recordReads = s.store.ReadRecorder(owner, e.operation(), reads)
			}
		}
		return err
	})
}

// release returns nil if the first byte may be written. It runs when the connection is ready, since a dial can take seconds.
func (s *sender) release(ctx context.Context, a *attempt, d *decision) error {
	if err := s.confirm(ctx, a, d); err != nil || d.recordReads == nil {
		return err
	}
	if err := d.recordReads(ctx); err != nil {
		return err
	}
	return s.confirm(ctx, a, d)
}

// confirm returns an error unless a decision still holds.
func (s *sender) confirm(ctx context.Context, a *attempt, d *decision) error {
	if s.store.Published() == d.revision && time.Since(d.at) < decisionLifetime {
		return nil
	}
	again, err := s.decide(ctx, a)
	if err == nil && !bytes.Equal(again.body, d.body) {
		return errChanged
	}
	return err
}

// post sends the request and sets the outcome. It returns the part of the answer to keep.
func (s *sender) post(ctx context.Context, a *attempt, d *decision) (kept []byte) {
	now, start := s.store.Now(), time.Now()
	record := &webhook.Attempt{Attempt: a.number, StartedAt: timeOf(now)}
	a.outcome = webhook.Outcome{Result: webhook.Failed, Attempt: record}
	defer func() { record.DurationMS = time.Since(start).Milliseconds() }()

	var answer *http.Response
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, a.endpoint.URL, bytes.NewReader(d.body))
	if err == nil {
		r.Header = a.signedHeader(d, now)
		answer, err = s.client.Do(r)
	}
	if err != nil {
		record.Error, _ = outbound.Explain(err)
		if strings.Contains(err.Error(), "response headers exceeded") {
			record.Error = "answer-too-long"
		}
		return nil
	}
	defer func() { _ = answer.Body.Close() }()
	if record.Status = answer.StatusCode; record.Status/100 == 2 {
		a.outcome.Result = webhook.Delivered
	} else {
		record.Error, a.outcome.RetryAfter = "status", retryAfter(answer.Header.Get("Retry-After"), now)
	}
	// The status decides, so errors of the body do not matter. Reading to its end keeps the connection open.
	if record.Error != "" || a.delivery.requested {
		kept, _ = io.ReadAll(io.LimitReader(answer.Body, keptAnswer))
	}
	_, _ = io.Copy(io.Discard, answer.Body)
	return kept
}

// retryAfter returns the seconds that a Retry-After header asks for; 0 if it is absent or invalid.
func retryAfter(value string, now time.Time) int {
	seconds, _ := strconv.ParseFloat(value, 64) // some receivers send fractions
	if at, err := http.ParseTime(value); err == nil {
		seconds = at.Sub(now).Seconds()
	}
	if seconds > 0 { // false for NaN
		return int(math.Ceil(min(seconds, maxRetryAfter)))
	}
	return 0
}
