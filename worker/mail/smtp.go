package mail

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/netip"
	"net/smtp"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/weir-store/weir/core/urn"
)

// The ways to protect the connection to a server.
const (
	StartTLS = "starttls"
	TLS      = "tls"
	Plain    = "plain"
)

// Server is an SMTP server that relays messages to all addresses.
type Server struct {
	// Address is host:port, Security one of the constants above.
	Address, Security string
	// EHLO is the name or IP address in the EHLO command; the host name when empty.
	EHLO string
	Credentials
	// From is the address that receives bounces.
	From string
	// Roots are the authorities that issue the certificate of the server; the system's
	// roots when nil.
	Roots *x509.CertPool
}

// sendTime limits the delivery of one message.
const sendTime = 30 * time.Second

// Send implements Transport, with one session for the message. Its errors contain neither the text of the server nor the
// address of the recipient, because they are logged.
func (s *Server) Send(ctx context.Context, id urn.ID, to string, message []byte) error {
	p := newPool(s)
	defer p.close()
	return p.Send(ctx, id, to, message)
}

func (s *Server) envelope(to string) (e envelope, err error) {
	receiver, err := parseAddress(to)
	if err != nil {
		return e, Undeliverable{errNoAddress}
	}
	sender, err := parseAddress(s.From)
	if err != nil {
		return e, fmt.Errorf("mail: parse the sender: %w", err)
	}
	e.from, e.to = sender.Address, receiver.Address
	if s.Token != nil {
		e.token, err = s.Token()
	}
	return e, err
}

// open connects to the server, and begins the transaction of the first message.
func (s *Server) open(ctx context.Context, e envelope) (*session, error) {
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", s.Address)
	if err != nil {
		return nil, fmt.Errorf("mail: %w", err)
	}
	opened := &session{socket: socket, token: e.token}
	if err = opened.within(ctx, func() error { return s.greet(opened) }); err == nil {
		err = opened.begin(ctx, e)
	}
	if err != nil {
		opened.close()
		return nil, err
	}
	return opened, nil
}

// greet starts TLS and authenticates.
func (s *Server) greet(opened *session) error {
	host, _, err := net.SplitHostPort(s.Address)
	if err != nil {
		return fmt.Errorf("mail: %w", err)
	}
	conn, secure := opened.socket, &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12, RootCAs: s.Roots}
	if s.Security == TLS {
		conn = tls.Client(conn, secure)
	}
	if opened.client, err = smtp.NewClient(conn, host); err != nil {
		return withoutText("the connection", err)
	}
	err = withoutText("EHLO", opened.client.Hello(s.ehlo(conn.LocalAddr())))
	if err == nil && s.Security == StartTLS {
		err = withoutText("STARTTLS", opened.client.StartTLS(secure))
	}
	if err == nil && s.User != "" {
		err = s.authenticate(opened.client, opened.token)
	}
	return err
}

// qualified matches a fully qualified domain name.
var qualified = regexp.MustCompile(`(?i)^([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z][a-z0-9-]*[a-z0-9]$`)

// ehlo returns the argument of EHLO (RFC 5321, 4.1.1.1): the fully qualified host name, or else the
// address of the connection. Many servers reject localhost.
func (s *Server) ehlo(local net.Addr) string {
	name := s.EHLO
	if name == "" {
		host, err := os.Hostname()
		if err == nil && qualified.MatchString(host) && !strings.HasPrefix(host, "localhost.") {
			return host
		}
		name, _, _ = net.SplitHostPort(local.String())
	}
	ip, err := netip.ParseAddr(name)
	switch ip = ip.Unmap().WithZone(""); {
	case err != nil:
		return name
	case ip.Is4():
		return "[" + ip.String() + "]"
	}
	return "[IPv6:" + ip.String() + "]"
}
