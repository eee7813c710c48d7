package load

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/internal/sleep"
)

// Server is the target of requests.
type Server struct {
	// address is host and port, host the value of the Host header, and prefix the path before
	// each target.
	address, host, prefix string
	tls                   *tls.Config
}

// ParseServer parses a URL such as https://node1:8420. The configuration may be nil.
func ParseServer(text string, config *tls.Config) (Server, error) {
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.User != nil || u.RawQuery != "" || (u.Scheme != "http" && u.Scheme != "https") {
		return Server{}, errors.New("the server must be a URL such as https://node1:8420")
	}
	s := Server{address: u.Host, host: u.Host, prefix: strings.TrimSuffix(u.EscapedPath(), "/")}
	port := "80"
	if u.Scheme == "https" {
		port = "443"
		if s.tls = config.Clone(); s.tls == nil {
			s.tls = &tls.Config{MinVersion: tls.VersionTLS12}
		}
		s.tls.ServerName = u.Hostname()
		s.tls.NextProtos = []string{"http/1.1"}
	}
	if u.Port() == "" {
		s.address = net.JoinHostPort(u.Hostname(), port)
	}
	return s, nil
}

// Field is a header field.
type Field struct{ Name, Value string }

// Request encodes a request, which can be sent repeatedly.
func (s Server) Request(method, target string, fields []Field, body []byte) []byte {
	var b []byte
	b = fmt.Appendf(b, "%s %s%s HTTP/1.1\r\nHost: %s\r\n", method, s.prefix, target, s.host)
	for _, f := range fields {
		b = fmt.Appendf(b, "%s: %s\r\n", f.Name, f.Value)
	}
	if len(body) > 0 || method != "GET" {
		b = append(b, "Content-Length: "+strconv.Itoa(len(body))+"\r\n"...)
	}
	return append(append(b, "\r\n"...), body...)
}

// Parameters of connections.
const (
	dialTimeout = 3 * time.Second
	buffer      = 16 << 10 // bytes
	// idle is the time after which an unused connection is replaced. Servers close idle
	// connections, and the next call would fail.
	idle = 20 * time.Second
	// The pause before the next attempt to reach a server, which doubles each time.
	firstPause, longestPause = 10 * time.Millisecond, time.Second
)

// Conn is a client's connection to a server. It is opened with the first call, and again after
// a failure. It does not follow redirects or retry calls: the caller counts failures.
type Conn struct {
	server  Server
	timeout time.Duration
	conn    net.Conn
	in      *bufio.Reader
	body    []byte
	// deadline is the deadline of the connection, used the time of its last use.
	deadline, used time.Time
	// pause is the wait before the next attempt to reach the server.
	pause time.Duration
	// unwatch stops watching the context.
	unwatch func() bool
}

// NewConn returns a connection whose calls may take as long as timeout. No call takes longer
// than twice that.
func NewConn(s Server, timeout time.Duration) *Conn {
	return &Conn{server: s, timeout: timeout, in: bufio.NewReaderSize(nil, buffer)}
}

// Do sends a request and reads the response. All calls must have the same context.
func (c *Conn) Do(ctx context.Context, request []byte) (Response, error) {
	now := time.Now()
	if c.conn != nil && now.Sub(c.used) > idle {
		c.Close()
	}
	if c.conn == nil {
		if err := c.dial(ctx); err != nil {
			return Response{}, fail(err)
		}
	}
	c.used = now
	// The deadline is extended now and then and not for each call, which would be a
	// change in the runtime's timers each time.
	if c.deadline.Sub(now) < c.timeout {
		c.deadline = now.Add(2 * c.timeout)
		if err := c.conn.SetDeadline(c.deadline); err != nil {
			c.Close()
			return Response{}, fail(err)
		}
		if ctx.Err() != nil {
			c.Close()
			return Response{}, ctx.Err()
		}
	}
	_, err := c.conn.Write(request)
	var a Response
	last := true
	if err == nil {
		a, last, err = readResponse(c.in, c.body)
		c.body = a.Body
	}
	if err == nil && c.in.Buffered() > 0 {
		err = errMalformed // unexpected data after the response
	}
	if last || err != nil {
		c.Close()
	}
	if err != nil {
		return Response{}, fail(err)
	}
	return a, nil
}

func (c *Conn) dial(ctx context.Context) error {
	if !sleep.For(ctx, c.pause) {
		return ctx.Err()
	}
	dialing, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	var conn net.Conn
	var err error
	if c.server.tls != nil {
		conn, err = (&tls.Dialer{Config: c.server.tls}).DialContext(dialing, "tcp", c.server.address)
	} else {
		conn, err = (&net.Dialer{}).DialContext(dialing, "tcp", c.server.address)
	}
	if err != nil {
		c.pause = min(max(2*c.pause, firstPause), longestPause)
		return &Error{Code: "unreachable", Detail: err.Error()}
	}
	c.conn, c.pause, c.deadline = conn, 0, time.Time{}
	c.in.Reset(conn)
	c.unwatch = context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) }) // fails only if it is closed
	return nil
}

// Close closes the connection. The next call opens a new one.
func (c *Conn) Close() {
	if c.conn == nil {
		return
	}
	c.unwatch()
	_ = c.conn.Close() // all data has been read
	c.conn = nil
}

// fail converts an error to an Error with a code.
func fail(err error) error {
	var own *Error
	switch {
	case errors.As(err, &own):
		return own
	case errors.Is(err, os.ErrDeadlineExceeded):
		return &Error{Code: "timeout", Detail: err.Error()}
	case errors.Is(err, errMalformed) || errors.Is(err, errTooLong):
		return &Error{Code: "malformed-answer", Detail: err.Error()}
	case errors.Is(err, io.EOF):
		return &Error{Code: "broken", Detail: "the server closed the connection"}
	}
	return &Error{Code: "broken", Detail: err.Error()}
}
