package protocol

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"time"

	"github.com/weir-store/weir/core/connector/wire"
)

// KeyError reports that a server presented a key that is not pinned.
type KeyError struct {
	// Subject and Issuer are from the server's certificate. They name a proxy that ends TLS.
	Subject, Issuer string
	// Weir reports that the certificate has the form of a cluster's: self-signed, with an Ed25519 key.
	Weir bool
}

// Error implements error.
func (e *KeyError) Error() string {
	return fmt.Sprintf("the server presented a key that is not pinned (subject %q, issuer %q)", e.Subject, e.Issuer)
}

// pinOf returns the pin of the key of a certificate.
func pinOf(c *x509.Certificate) string {
	sum := sha256.Sum256(c.RawSubjectPublicKeyInfo)
	return hex.EncodeToString(sum[:])
}

// serverName returns the name by which a client asks for the key with a pin.
func serverName(pin string) string { return pin[:min(len(pin), 32)] + ".weir.invalid" }

// certificate returns the self-signed certificate of a key, which is the same on all nodes.
func certificate(key ed25519.PrivateKey) (*tls.Certificate, error) {
	if len(key) != ed25519.PrivateKeySize {
		return nil, errors.New("protocol: the cluster has no TLS key yet")
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "weir federation"}, KeyUsage: x509.KeyUsageDigitalSignature,
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, time.December, 31, 23, 59, 59, 0, time.UTC), // RFC 5280: no expiry
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("protocol: %w", err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("protocol: %w", err)
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, nil
}

// clientTLS returns the configuration of connections to a peer.
func clientTLS(p Peer) *tls.Config {
	c := &tls.Config{
		MinVersion:           tls.VersionTLS13,
		InsecureSkipVerify:   true, // VerifyConnection compares pins instead of names, authorities and dates
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return certificate(p.Own) },
		VerifyConnection: func(s tls.ConnectionState) error {
			leaf := s.PeerCertificates[0]
			if slices.Contains(p.Pins, pinOf(leaf)) {
				return nil
			}
			subject, issuer := printable(leaf.Subject.String(), 128), printable(leaf.Issuer.String(), 128)
			return &KeyError{Subject: subject, Issuer: issuer, Weir: subject == "CN=weir federation" && issuer == subject}
		},
	}
	if len(p.Pins) > 0 {
		c.ServerName = serverName(p.Pins[len(p.Pins)-1])
	}
	return c
}

// exporter returns the value that binds the proof of a pairing to a connection.
func exporter(c *tls.Conn) ([]byte, error) {
	state := c.ConnectionState()
	return state.ExportKeyingMaterial(wire.ExporterLabel, nil, 32)
}
