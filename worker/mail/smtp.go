package mail

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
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
	// EHLO is the name or IP address in the EHLO command; that of the host when empty.
	EHLO string
	Credentials
	// From is the address that receives bounces.
	From string
	// Roots are the authorities that issue the certificate of the server; those of the
	// system when nil.
	Roots *x509.CertPool
}

// sendTime limits the delivery of one message.
const sendTime = 30 * time.Second

// Send implements Transport. Its errors contain neither the text of the server nor the
// address of the recipient, because they are logged.
func (s *Server) Send(ctx context.Context, _ urn.ID, to string, message []byte) error {
	receiver, err := parseAddress(to)
	if err != nil {
		return Undeliverable{errNoAddress}
	}
	sender, err := parseAddress(s.From)
	if err != nil {
		return fmt.Errorf("mail: parse the sender: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, sendTime)
	defer cancel()
	c, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }() // closed already after Quit
	return transfer(c, sender.Address, receiver.Address, message)
}

// transfer sends a message. Once the server accepted it, an error could only cause a
// second delivery, so that of Quit is ignored.
func transfer(c *smtp.Client, from, to string, message []byte) error {
	if ok, _ := c.Extension("SMTPUTF8"); !ok && !isASCII(to) {
		return Undeliverable{errors.New("mail: the server does not support addresses with characters beyond ASCII")}
	}
	if err := withoutText("MAIL", c.Mail(from)); err != nil {
		return err
	}
	if err := withoutText("RCPT", c.Rcpt(to)); unknownMailbox(err) {
		return Undeliverable{err}
	} else if err != nil {
		return err
	}
	w, err := c.Data()
	if err != nil {
		return withoutText("DATA", err)
	}
	if _, err := w.Write(message); err != nil {
		return withoutText("DATA", err)
	}
	if err := w.Close(); err != nil {
		return withoutText("DATA", err)
	}
	_ = c.Quit()
	return nil
}

// connect opens a session: it connects, starts TLS and authenticates.
func (s *Server) connect(ctx context.Context) (*smtp.Client, error) {
	host, _, err := net.SplitHostPort(s.Address)
	if err != nil {
		return nil, fmt.Errorf("mail: %w", err)
	}
	secure := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12, RootCAs: s.Roots}
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", s.Address)
	if err != nil {
		return nil, fmt.Errorf("mail: %w", err)
	}
	context.AfterFunc(ctx, func() { _ = socket.SetDeadline(time.Now()) }) // fails only if it is closed
	conn, name := socket, s.ehlo(socket.LocalAddr())
	if s.Security == TLS {
		conn = tls.Client(socket, secure)
	}
	c, err := smtp.NewClient(conn, host)
	if err != nil {
		return nil, errors.Join(withoutText("the connection", err), conn.Close())
	}
	err = withoutText("EHLO", c.Hello(name))
	if err == nil && s.Security == StartTLS {
		err = withoutText("STARTTLS", c.StartTLS(secure))
	}
	if err == nil && s.User != "" {
		err = s.authenticate(c)
	}
	if err != nil {
		_ = c.Close() // closed already after a failed authentication
		return nil, err
	}
	return c, nil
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
