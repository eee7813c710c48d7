package trust

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"sync"
	"time"
)

const (
	// leafLife is how long a node's certificate is valid. It is kept in memory, so a node that
	// restarts has a new one anyway.
	leafLife = 30 * 24 * time.Hour
	// leafMargin is the tolerated difference between clocks.
	leafMargin = time.Hour
)

// authority is a certificate authority that every node derives from a cluster key. The result
// is the same on all nodes, bit by bit.
type authority struct {
	key  ed25519.PrivateKey
	cert *x509.Certificate
}

func newAuthority(key ed25519.PrivateKey) (*authority, error) {
	template := &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: "weir cluster"},
		NotBefore:             time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC),
		NotAfter:              time.Date(2120, 1, 1, 0, 0, 0, 0, time.UTC),
		IsCA:                  true,
		BasicConstraintsValid: true,
		MaxPathLenZero:        true,
		KeyUsage:              x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(nil, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("trust: make the authority: %w", err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("trust: make the authority: %w", err)
	}
	return &authority{key: key, cert: cert}, nil
}

// issue makes a certificate with a new key for a node that has the cluster key.
func (a *authority) issue(node string, now time.Time) (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("trust: make a node key: %w", err)
	}
	leaf, err := a.certify(Name{Node: node}, key.Public(), now)
	if err != nil {
		return nil, err
	}
	// The authority is included: a node with a join token recognizes it by its digest.
	return &tls.Certificate{Certificate: [][]byte{leaf.Raw, a.cert.Raw}, PrivateKey: key, Leaf: leaf}, nil
}

// certify signs the public key of a node.
func (a *authority) certify(name Name, public crypto.PublicKey, now time.Time) (*x509.Certificate, error) {
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 126))
	if err != nil {
		return nil, fmt.Errorf("trust: make a serial number: %w", err)
	}
	template := &x509.Certificate{
		SerialNumber: serial,
		Subject:      pkix.Name{CommonName: name.Node},
		NotBefore:    now.Add(-leafMargin),
		NotAfter:     now.Add(leafLife - leafMargin),
		KeyUsage:     x509.KeyUsageDigitalSignature,
		ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		URIs:         name.uris(),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, public, a.key)
	if err != nil {
		return nil, fmt.Errorf("trust: make a node certificate: %w", err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("trust: make a node certificate: %w", err)
	}
	return leaf, nil
}

// keyed is the source of an identity that comes from cluster keys.
type keyed struct {
	node string
	mu   sync.Mutex // guards what follows
	// authorities has one authority for each key; the first one signs, all are trusted.
	authorities []*authority
	roots       *x509.CertPool
	leaf        *tls.Certificate
}

// FromKeys returns the identity of a node in the cluster of the given keys.
func FromKeys(node string, keys Keys) (*Identity, error) {
	if err := CheckNode(node); err != nil {
		return nil, err
	}
	authorities, err := keys.authorities()
	if err != nil {
		return nil, err
	}
	k := &keyed{node: node}
	k.use(authorities)
	return &Identity{Node: node, source: k}, nil
}

func (k Keys) authorities() ([]*authority, error) {
	signing, err := k.authorityKeys()
	if err != nil {
		return nil, err
	}
	if len(signing) == 0 {
		return nil, ErrNoKey
	}
	all := make([]*authority, len(signing))
	for i, key := range signing {
		if all[i], err = newAuthority(key); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// use replaces the authorities, and drops a certificate that the first of them did not sign.
func (k *keyed) use(authorities []*authority) {
	k.roots = x509.NewCertPool()
	for _, a := range authorities {
		k.roots.AddCert(a.cert)
	}
	if len(k.authorities) > 0 && !k.authorities[0].cert.Equal(authorities[0].cert) {
		k.leaf = nil
	}
	k.authorities = authorities
}

// Replace replaces the cluster keys while the node runs: the first one signs and all are
// accepted. It rejects keys without one of the current ones: they would separate this node
// from all others.
func (i *Identity) Replace(keys Keys) error {
	k, ok := i.source.(*keyed)
	if !ok {
		return fmt.Errorf("%w: this node's certificates do not come from a cluster key", ErrNoKey)
	}
	authorities, err := keys.authorities()
	if err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, a := range authorities {
		if slices.ContainsFunc(k.authorities, func(b *authority) bool { return b.cert.Equal(a.cert) }) {
			k.use(authorities)
			return nil
		}
	}
	return errors.New("trust: none of the keys is in use; first add the new key next to the old one")
}

func (k *keyed) material(now time.Time) (*tls.Certificate, *x509.CertPool, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.leaf == nil || k.leaf.Leaf.NotAfter.Sub(now) < leafLife/3 {
		leaf, err := k.authorities[0].issue(k.node, now)
		if err != nil {
			return nil, nil, err
		}
		k.leaf = leaf
	}
	return k.leaf, k.roots, nil
}

func (k *keyed) current() []*authority {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.authorities
}

func (k *keyed) roster() [][]byte { return certificatesOf(k.current()) }

func certificatesOf(authorities []*authority) (all [][]byte) {
	for _, a := range authorities {
		all = append(all, a.cert.Raw)
	}
	return all
}

// Certify grants a certificate to a node that has no cluster key. Only a node with a cluster
// key can do that; see Signs.
func (i *Identity) Certify(name Name, public crypto.PublicKey) (*Grant, error) {
	k, ok := i.source.(*keyed)
	if !ok {
		return nil, ErrNoKey
	}
	if err := CheckNode(name.Node); err != nil {
		return nil, err
	}
	authorities := k.current() // only once, since the keys can be replaced meanwhile
	leaf, err := authorities[0].certify(name, public, i.now())
	if err != nil {
		return nil, err
	}
	return &Grant{Leaf: leaf.Raw, Authorities: certificatesOf(authorities)}, nil
}
