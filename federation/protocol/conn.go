package protocol

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/weir-store/weir/worker/outbound"
)

// Conn is a connection for one request, for callers that need to know the connection: pairing and diagnosis.
type Conn struct {
	// Pin is the pin of the key that the server presented.
	Pin  string
	tls  *tls.Conn
	link string
	to   string
}

// Dial completes a TLS handshake with one endpoint of a peer, within the rules of d. In TLS 1.3, that succeeds
// even if the server then refuses the client's key.
func Dial(ctx context.Context, c outbound.Config, d outbound.Destination, p Peer, endpoint string) (*Conn, error) {
	raw, err := outbound.Dial(ctx, c, d, endpoint)
	if err != nil {
		return nil, err
	}
	conn := tls.Client(raw, clientTLS(p))
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = raw.Close() // the handshake's error is the cause
		return nil, err
	}
	return &Conn{Pin: pinOf(conn.ConnectionState().PeerCertificates[0]), tls: conn, link: p.Link, to: endpoint}, nil
}

// Exporter returns the TLS exporter for the proof of a pairing.
func (c *Conn) Exporter() ([]byte, error) { return exporter(c.tls) }

// Close closes the connection.
func (c *Conn) Close() { _ = c.tls.NetConn().Close() } // nothing is left to send

// Call is like Client.Call. It also returns the time of the server's clock, which is zero if the answer has none.
func (c *Conn) Call(ctx context.Context, name string, in, out any) (time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = c.tls.SetDeadline(time.Now()) })() // fails only if it is closed
	body, err := encodeRequest(c.link, in)
	if err != nil {
		return time.Time{}, err
	}
	r, err := newRequest(ctx, c.to, name, body)
	if err != nil {
		return time.Time{}, err
	}
	_ = r.Write(c.tls) // if the server has closed the connection, reading returns its alert
	answer, err := http.ReadResponse(bufio.NewReader(io.LimitReader(c.tls, 2*MaxBody)), r)
	if err != nil {
		return time.Time{}, fmt.Errorf("protocol: %w", err)
	}
	defer answer.Body.Close()                            //nolint:errcheck // the answer is complete or has failed
	date, _ := http.ParseTime(answer.Header.Get("Date")) // optional
	if body, err = readAnswer(answer); err != nil {
		return date, err
	}
	return date, decodeAnswer(body, out)
}
