// Package mail sends the e-mails that are queued in the state. It runs on the leader. A message may
// be delivered twice, with the same Message-ID. Failed messages are retried until they expire.
package mail

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/notifications/template"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	mustache "github.com/weir-store/weir/server/template"
	"github.com/weir-store/weir/worker/notify"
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
	renderer  mail.Renderer
	log       *slog.Logger
}

// Task returns the task that sends e-mail. If the transport is nil, messages wait until they expire.
func Task(store runner.Store, transport Transport, t Template, log *slog.Logger) runner.Task {
	s := &Sender{store: store, transport: transport, template: t, renderer: mustache.Renderer{}, log: log}
	rows := sender.New(store, outbox.Mail, s.send)
	report := rows.Commit
	rows.Commit = func(ctx context.Context, outcomes []outbox.Outcome) error {
		_, err := mail.Report.Call(ctx, store.System(), mail.ReportOf(outcomes))
		if fault.Is(err, fault.FeatureLevel) {
			return report(ctx, outcomes)
		}
		return err
	}
	run := rows.Run
	switch server := transport.(type) {
	case nil:
		run = s.warn
	case *Server:
		sessions := newPool(server)
		s.transport, run = sessions, func(ctx context.Context) error {
			defer sessions.close()
			return rows.Run(ctx)
		}
	}
	return runner.Task{Name: "mail", Outward: true, Run: func(ctx context.Context) error {
		if err := s.awaitEnabled(ctx); !errors.Is(err, runner.ErrDone) {
			return err
		}
		return runner.Together(run, s.runLegacy)(ctx)
	}}
}

// awaitEnabled returns runner.ErrDone as soon as the cluster may send e-mail, which is final.
func (s *Sender) awaitEnabled(ctx context.Context) error {
	return runner.OnChange(s.store, time.Second, func(context.Context) (time.Time, error) {
		off, err := runner.Read(s.store, system.MailOff)
		if err != nil || off {
			return time.Time{}, err
		}
		return time.Time{}, runner.ErrDone
	})(ctx)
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
	var d *draft
	var message []byte
	var quietUntil state.Time
	err := s.store.Leading(ctx, func(v *op.View) (err error) {
		if d, err = s.template.draft(v, r, body); err == nil && d.waitsInQuietHours {
			quietUntil = notify.QuietUntil(v, r.OwnerID, s.log)
		}
		return err
	})
	if quietUntil != 0 {
		return outbox.Outcome{Result: outbox.Down, Code: "quiet-hours", Detail: "the quiet hours of the recipient have begun", DueAt: quietUntil}
	}
	if err == nil {
		message, err = s.write(r.ID, d)
	}
	if err == nil {
		err = s.transport.Send(ctx, r.ID, d.to, message)
	}
	switch {
	case err == nil:
		return outbox.Outcome{Result: outbox.Sent}
	case errors.Is(err, errDropped):
		return outbox.Outcome{Result: outbox.Dropped}
	}
	return s.failure(ctx, r, d, err)
}

// write renders and encodes a message.
func (s *Sender) write(id urn.ID, d *draft) ([]byte, error) {
	parts, err := d.template.Render(s.renderer, d.values)
	if err != nil {
		s.log.Error("failed to render mail template; using the built-in one", "message", id, "template", d.template.Name, "org", d.template.OrgID, "error", err)
		if parts, err = template.Default(d.template.Name).Render(s.renderer, d.values); err != nil {
			return nil, err
		}
	}
	return s.template.encode(id, d, parts, s.store.Now())
}

// failure logs the error of an attempt and returns its outcome.
func (s *Sender) failure(ctx context.Context, r *outbox.Row, d *draft, err error) outbox.Outcome {
	kind, _ := mail.KindOf(r)
	o := outbox.Outcome{Result: outbox.Failed, Detail: err.Error()}
	if reply := (*ReplyError)(nil); errors.As(err, &reply) {
		o.Reply = outbox.Reply{Code: reply.Code, Status: reply.Status}
	}
	if socket := (*net.OpError)(nil); errors.As(err, &socket) { // its text contains network addresses
		o.Code, o.Detail = outbound.Explain(err)
	}
	permanent := errors.As(err, new(Undeliverable))
	if permanent && unknownMailbox(err) {
		permanent = s.store.Confirmed(ctx, func(v *op.View) error {
			address, err := identifier.Resolve(v, v.Sealer, d.to)
			o.Reply.Unknown = &address
			return err
		}) == nil // otherwise the next attempt suppresses the address
	}
	if !permanent {
		s.log.Warn("failed to send message", "message", r.ID, "kind", kind, "error", err)
		return o
	}
	s.log.Warn("message is undeliverable", "message", r.ID, "kind", kind, "error", err)
	o.Result = outbox.Refused
	return o
}
