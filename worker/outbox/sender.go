// Package outbox sends the rows of one kind from the outbox, and reports the outcomes.
package outbox

import (
	"context"
	"errors"
	"time"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// watchEvery is the shortest time between two checks for changed rows. A check reads one cached row.
	watchEvery = 50 * time.Millisecond
	// keyringPause is the time after which a row that could not be decrypted is tried again.
	keyringPause = time.Minute
)

var errKeyring = errors.New("the keyring of the leader cannot decrypt a message; install the keyring of the cluster")

// SendFunc makes one attempt. body contains the decrypted texts of the row.
type SendFunc func(ctx context.Context, r *outbox.Row, body []string) outbox.Outcome

// Sender sends the rows of one kind.
type Sender struct {
	store  runner.Store
	policy outbox.Policy
	send   SendFunc
	// Commit records outcomes. A kind with a report of its own replaces it before Run.
	Commit func(ctx context.Context, outcomes []outbox.Outcome) error
}

// New returns a sender. It calls send concurrently, within the limits of the kind's policy.
func New(s runner.Store, kind string, send SendFunc) *Sender {
	return &Sender{store: s, policy: outbox.PolicyOf(kind), send: send, Commit: func(ctx context.Context, outcomes []outbox.Outcome) error {
		_, err := outbox.Report.Call(ctx, s.System(), outbox.ReportInput{Outcomes: outcomes})
		return err
	}}
}

// Run is the function of an outward runner.Task.
func (s *Sender) Run(ctx context.Context) error {
	changed := make(chan struct{}, 1)
	return runner.Together(
		func(ctx context.Context) error { return s.watch(ctx, changed) },
		func(ctx context.Context) error { return newDispatcher(s).run(ctx, changed) },
	)(ctx)
}

// watch signals when rows of the kind have changed.
func (s *Sender) watch(ctx context.Context, changed chan<- struct{}) error {
	var seen uint64
	return runner.OnChange(s.store, watchEvery, func(context.Context) (time.Time, error) {
		return time.Time{}, s.store.Look(func(v state.View) error {
			if t := outbox.TotalsOf(v, s.policy.Kind); t.Revision != seen {
				seen = t.Revision
				sleep.Wake(changed)
			}
			return nil
		})
	})(ctx)
}

// attempt reads a row again and sends it. The outcome has no result if the row is not due any more. ctx ends with the
// task, and sending a little later.
func (s *Sender) attempt(ctx, sending context.Context, id urn.ID) (o outbox.Outcome, err error) {
	var due *outbox.Row
	var body []string
	err = s.store.Leading(ctx, func(v *op.View) error {
		if r, ok := outbox.Load(v, id); ok && r.Status == outbox.Waiting && r.DueAt <= v.Time {
			due = r
			body, o = open(ctx, v, r)
		}
		return ctx.Err()
	})
	if err != nil || due == nil {
		return outbox.Outcome{}, err
	}
	if o.Result == "" {
		if o = s.send(sending, due, body); o.Result != outbox.Sent && sending.Err() != nil {
			return outbox.Outcome{}, sending.Err() // the destination did not cause this failure
		}
	}
	return o.Of(due), nil
}

// open returns the decrypted body of a row, or the outcome of a row that must not be sent now.
func open(ctx context.Context, v *op.View, r *outbox.Row) (body []string, _ outbox.Outcome) {
	switch {
	case r.Skipped(v):
		return nil, outbox.Outcome{Result: outbox.Restored}
	case r.Expired(v.Time):
		return nil, outbox.Outcome{Result: outbox.Expired}
	case r.OwnerID != "" && !identity.IsActive(v, r.OwnerID):
		return nil, outbox.Outcome{Result: outbox.AccessRevoked}
	}
	body, ok := Unseal(v.Sealer, r.Body)
	if !ok {
		runner.Report(ctx, errKeyring)
		return nil, outbox.Outcome{
			Result: outbox.Down, Code: "keyring", Detail: errKeyring.Error(), DueAt: v.Time + state.Time(keyringPause.Microseconds()),
		}
	}
	return body, outbox.Outcome{}
}

// Unseal decrypts the texts of a body. Empty ones stay empty.
func Unseal(by op.Sealer, body []op.Sealed) (texts []string, ok bool) {
	texts = make([]string, len(body))
	for i, sealed := range body {
		if texts[i], ok = by.Unseal(sealed); !ok && sealed != "" {
			return nil, false
		}
	}
	return texts, true
}
