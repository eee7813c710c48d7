// Package mail sends the e-mails that are queued in the state. It runs on the leader. A message may
// be delivered twice, with the same Message-ID. Failed messages are retried until they expire.
package mail

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"time"

	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/worker/outbound"
	sender "github.com/weir-store/weir/worker/outbox"
	"github.com/weir-store/weir/worker/runner"
)

// Transport delivers messages.
type Transport interface {
	// Send returns once another system accepted the message. An Undeliverable error is
	// permanent.
	Send(ctx context.Context, id urn.ID, to string, message []byte) error
}

// Undeliverable is the error of a message that can never be delivered.
type Undeliverable struct{ Err error } //nolint:errname // describes the message

func (u Undeliverable) Error() string { return u.Err.Error() }

// Unwrap returns the reason.
func (u Undeliverable) Unwrap() error { return u.Err }

var (
	errNoAddress = errors.New("mail: the recipient is not an e-mail address")
	errNoServer  = errors.New("messages wait because no mail server is configured; set --mail-server")
)

// Sender sends waiting messages.
type Sender struct {
	store     runner.Store
	transport Transport
	template  Template
	log       *slog.Logger
}

// Task returns the task that sends e-mail. If the transport is nil, messages wait until they expire.
func Task(store runner.Store, transport Transport, template Template, log *slog.Logger) runner.Task {
	s := &Sender{store: store, transport: transport, template: template, log: log}
	run := sender.New(store, outbox.Mail, s.send).Run
	if transport == nil {
		run = s.warn
	}
	return runner.Task{Name: "mail", Outward: true, Run: runner.Together(run, s.runLegacy)}
}

// warn waits for the first message, and reports that it cannot be sent.
func (s *Sender) warn(ctx context.Context) error {
	err := runner.OnChange(s.store, time.Second, func(context.Context) (time.Time, error) {
		return time.Time{}, s.store.Look(func(v state.View) error {
			if outbox.TotalsOf(v, outbox.Mail).Waiting+mail.CountPending(v) > 0 {
				return errNoServer
			}
			return nil
		})
	})(ctx)
	if !errors.Is(err, errNoServer) {
		return err
	}
	s.log.Warn("messages wait because no mail server is configured; set --mail-server")
	runner.Report(ctx, err)
	<-ctx.Done()
	return nil
}

// send makes one attempt.
func (s *Sender) send(ctx context.Context, r *outbox.Row, body []string) outbox.Outcome {
	c := mail.ContentOf(r, body)
	to := firstAddress(c.To)
	message, err := s.template.message(r.ID, c, to, s.store.Now())
	if err == nil {
		err = s.transport.Send(ctx, r.ID, to, message)
	}
	var permanent Undeliverable
	switch {
	case err == nil:
		return outbox.Outcome{Result: outbox.Sent}
	case errors.As(err, &permanent):
		s.log.Warn("message is undeliverable", "message", r.ID, "kind", c.Kind, "error", err)
		return outbox.Outcome{Result: outbox.Refused, Detail: err.Error()}
	}
	s.log.Warn("failed to send message", "message", r.ID, "kind", c.Kind, "error", err)
	o := outbox.Outcome{Result: outbox.Failed, Detail: err.Error()}
	if socket := (*net.OpError)(nil); errors.As(err, &socket) { // its text contains network addresses
		o.Code, o.Detail = outbound.Explain(err)
	}
	return o
}

// firstAddress returns the first identifier that is an e-mail address; empty if there is none.
func firstAddress(identifiers []string) string {
	for _, text := range identifiers {
		if _, err := parseAddress(text); err == nil {
			return text
		}
	}
	return ""
}
