package mail

import (
	"context"
	"errors"
	"net"
	"net/smtp"
	"time"
)

// quitTime limits the wait for the reply to QUIT.
const quitTime = time.Second

// envelope contains what a session needs for one message, apart from its text.
type envelope struct {
	from, to string
	// token is the current access token, if the server needs one.
	token string
}

// session is a connection to a server. Only one goroutine uses it at a time.
type session struct {
	client *smtp.Client
	socket net.Conn
	// token is the access token with which it was authenticated.
	token    string
	messages int
	// expiry runs while the session is idle.
	expiry *time.Timer
}

// within calls fn, and interrupts its reads and writes when the context ends. The session is then unusable.
func (s *session) within(ctx context.Context, fn func() error) error {
	stop := context.AfterFunc(ctx, func() { _ = s.socket.Close() }) // fails only if it is closed
	defer stop()
	err := fn()
	if errors.Is(err, net.ErrClosed) && ctx.Err() != nil {
		return &net.OpError{Op: "mail", Err: ctx.Err()}
	}
	return err
}

var errRenewed = errors.New("mail: the access token was renewed")

// begin starts the transaction of a message.
func (s *session) begin(ctx context.Context, e envelope) error {
	if s.token != e.token {
		return errRenewed
	}
	s.messages++
	return s.within(ctx, func() error { return withoutText("MAIL", s.client.Mail(e.from)) })
}

// transfer completes the transaction. It returns nil only if the server accepted the message.
func (s *session) transfer(ctx context.Context, e envelope, message []byte) error {
	if ok, _ := s.client.Extension("SMTPUTF8"); !ok && !isASCII(e.to) {
		return Undeliverable{errors.New("mail: the server does not support addresses with characters beyond ASCII")}
	}
	return s.within(ctx, func() error {
		if err := withoutText("RCPT", s.client.Rcpt(e.to)); err != nil {
			return final(err)
		}
		w, err := s.client.Data()
		if err == nil {
			_, err = w.Write(message)
		}
		if err == nil {
			err = w.Close()
		}
		return final(withoutText("DATA", err))
	})
}

// reset ends a rejected transaction, and reports whether the session can continue.
func (s *session) reset(ctx context.Context) bool { return s.within(ctx, s.client.Reset) == nil }

// quit ends the session. An error changes the outcome of no message.
func (s *session) quit() {
	if s.socket.SetDeadline(time.Now().Add(quitTime)) == nil {
		_ = s.client.Quit()
	}
	s.close()
}

func (s *session) close() { _ = s.socket.Close() } // it may be closed already
