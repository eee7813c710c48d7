package trust

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"time"
)

// Identity is the certificate that a node presents and the certificates that it accepts. It is
// safe for concurrent use.
type Identity struct {
	// Node is the node-id.
	Node string
	// Clock returns the time at which certificates are checked; nil for the clock of this machine.
	Clock  func() time.Time
	source source
	// pin is the digest of the only authority that a node without a grant accepts.
	pin      *[sha256.Size]byte
	verdicts verdicts
}

// JoinProtocol is the protocol of nodes that are not trusted yet. Its listener accepts any
// certificate that names a node; the handler decides by what the node presents besides.
const JoinProtocol = "weir-join/1"

// source returns the certificate to present and the roots to accept at a time.
type source interface {
	material(now time.Time) (*tls.Certificate, *x509.CertPool, error)
}

func (i *Identity) now() time.Time {
	if i.Clock != nil {
		return i.Clock()
	}
	return time.Now()
}

// Server returns the TLS configuration of a listener for the protocols.
func (i *Identity) Server(protocols ...string) *tls.Config {
	c := i.config(x509.ExtKeyUsageClientAuth)
	c.NextProtos = protocols
	c.ClientAuth = tls.RequireAnyClientCert
	return c
}

// Client returns the TLS configuration of a connection that speaks protocol.
func (i *Identity) Client(protocol string) *tls.Config {
	c := i.config(x509.ExtKeyUsageServerAuth)
	c.NextProtos = []string{protocol}
	// Nodes are identified by their node-id and not by a host name, so VerifyConnection replaces
	// the check of the library.
	c.InsecureSkipVerify = true
	return c
}

func (i *Identity) config(peerUsage x509.ExtKeyUsage) *tls.Config {
	show := func() (*tls.Certificate, error) {
		cert, _, err := i.source.material(i.now())
		return cert, err
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		// A resumed session would outlive a certificate and a cluster key.
		SessionTicketsDisabled: true,
		GetCertificate:         func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return show() },
		GetClientCertificate:   func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return show() },
		VerifyConnection:       func(s tls.ConnectionState) error { return i.verify(s, peerUsage) },
	}
}

func (i *Identity) verify(s tls.ConnectionState, usage x509.ExtKeyUsage) error {
	if len(s.PeerCertificates) == 0 {
		return fmt.Errorf("%w: no certificate was shown", ErrNode)
	}
	if s.NegotiatedProtocol == JoinProtocol && usage == x509.ExtKeyUsageClientAuth {
		_, err := nameOf(s.PeerCertificates[0])
		return err
	}
	return i.trusts(s, usage)
}

// Trusts returns an error if the peer of a connection does not belong to this cluster, according
// to the current keys.
func (i *Identity) Trusts(s tls.ConnectionState) error { return i.trusts(s, x509.ExtKeyUsageAny) }

func (i *Identity) trusts(s tls.ConnectionState, usage x509.ExtKeyUsage) error {
	now := i.now()
	_, roots, err := i.source.material(now)
	if err != nil {
		return err
	}
	if len(s.PeerCertificates) == 0 {
		return fmt.Errorf("%w: no certificate was shown", ErrNode)
	}
	if i.pin != nil {
		if roots = i.pinned(s.PeerCertificates[1:]); roots == nil {
			return fmt.Errorf("%w: the join token is from another cluster, or the cluster key has changed since; make another token", ErrNode)
		}
	}
	if err := i.verdicts.verify(s.PeerCertificates, roots, usage, now); err != nil {
		return fmt.Errorf("trust: the node does not belong to this cluster: %w", err)
	}
	_, err = nameOf(s.PeerCertificates[0])
	return err
}

// pinned returns the authority with the pinned digest if the peer has presented it.
func (i *Identity) pinned(shown []*x509.Certificate) *x509.CertPool {
	for _, c := range shown {
		if sha256.Sum256(c.Raw) == *i.pin {
			roots := x509.NewCertPool()
			roots.AddCert(c)
			return roots
		}
	}
	return nil
}

// Fingerprints identify the cluster keys by digests of the authorities that are derived from
// them: the one that signed this node's certificate, and all whose nodes it trusts. They reveal
// nothing about the keys. A node with the operator's own certificates has none.
func (i *Identity) Fingerprints() (uses string, accepts []string) {
	s, ok := i.source.(interface{ roster() [][]byte })
	if !ok {
		return "", nil
	}
	roster := s.roster()
	if len(roster) == 0 {
		return "", nil
	}
	for _, der := range roster {
		sum := sha256.Sum256(der)
		accepts = append(accepts, hex.EncodeToString(sum[:8]))
	}
	return accepts[0], accepts
}

// Pin returns the digest of the authority that signed this node's certificate. A node with a join
// token recognizes the cluster by it.
func (i *Identity) Pin() (pin [sha256.Size]byte, err error) {
	s, ok := i.source.(interface{ roster() [][]byte })
	if !ok {
		return pin, ErrNoKey
	}
	return sha256.Sum256(s.roster()[0]), nil
}

// Signs reports whether this node can grant certificates to others.
func (i *Identity) Signs() bool {
	_, ok := i.source.(*keyed)
	return ok
}

// Peer returns the name of the peer of a connection after the handshake.
func Peer(s tls.ConnectionState) (Name, error) {
	if !s.HandshakeComplete || len(s.PeerCertificates) == 0 {
		return Name{}, fmt.Errorf("%w: the handshake is not complete", ErrNode)
	}
	return nameOf(s.PeerCertificates[0])
}
