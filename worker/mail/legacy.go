package mail

import (
	"context"
	"errors"
	"time"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	sender "github.com/weir-store/weir/worker/outbox"
	"github.com/weir-store/weir/worker/runner"
)

const (
	legacyBatch = 100
	legacyEvery = time.Second
)

// legacy sends the messages from before the feature level of the outbox. It counts their attempts in memory.
type legacy struct {
	*Sender
	retries map[urn.ID]retry
}

type retry struct {
	attempts int
	at       time.Time
}

// runLegacy returns when the table is empty and can get no more messages.
func (s *Sender) runLegacy(ctx context.Context) error {
	l := &legacy{Sender: s, retries: map[urn.ID]retry{}}
	if err := runner.OnChange(s.store, legacyEvery, l.step)(ctx); !errors.Is(err, runner.ErrDone) {
		return err
	}
	return nil
}

func (l *legacy) step(ctx context.Context) (next time.Time, err error) {
	var due []*mail.Message
	now := l.store.Now()
	err = l.store.Look(func(v state.View) error {
		due = mail.Pending(v, legacyBatch, func(m *mail.Message) bool {
			at := l.retries[m.ID].at
			if at.After(now) && (next.IsZero() || at.Before(next)) {
				next = at
			}
			return at.After(now)
		})
		if len(due) == 0 && next.IsZero() && feature.Outbox.Enabled(v) {
			return runner.ErrDone
		}
		return nil
	})

	for i := 0; i < len(due) && err == nil; i++ {
		next, err = now, l.deliver(ctx, due[i])
	}

	return next, err
}

// deliver makes one attempt. Errors come from the store.
func (l *legacy) deliver(ctx context.Context, m *mail.Message) error {
	var body []string
	row, result, readable := m.Row(), outbox.Failed, false
	if err := l.store.Leading(ctx, func(v *op.View) error {
		if row.Expired(v.Time) || system.SkippedAt(v) != 0 { // each of these messages is older than any skip
			result = outbox.Expired
		} else if body, readable = sender.Unseal(v.Sealer, row.Body); !readable {
			l.log.Error("failed to decrypt a message with this keyring", "message", m.ID)
		}
		return ctx.Err()
	}); err != nil {
		return err
	}
	ctx, cancel := sender.WithGrace(ctx)
	defer cancel()
	if readable && l.transport != nil {
		result = l.send(ctx, &row, body).Result
	}
	if result == outbox.Failed {
		attempts := l.retries[m.ID].attempts + 1
		l.retries[m.ID] = retry{attempts, l.store.Now().Add(outbox.PolicyOf(outbox.Mail).Pause(m.ID, attempts))}
		return nil
	}
	delete(l.retries, m.ID)
	_, err := mail.Done.Call(ctx, l.store.System(), mail.DoneInput{ID: m.ID, Outcome: result})
	return err
}
