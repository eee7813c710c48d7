package trust

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/internal/atomicfile"
)

// Grant lets a node without the cluster key connect to the members.
type Grant struct {
	// Leaf is the certificate of the node. Authorities are the CA certificates of the cluster, first the one
	// that signed the leaf. All are in DER.
	Leaf        []byte   `json:"leaf"`
	Authorities [][]byte `json:"authorities"`
	// Gossip are the gossip keys, the active one first. They can be revoked only by a rotation,
	// and protect nothing but gossip.
	Gossip [][]byte `json:"gossip_keys"`
	// Seeds are the gossip addresses of members, so that the node finds them.
	Seeds []string `json:"seeds"`
}

// Token returns the join token that the grant depends on; empty without a grant.
func (g *Grant) Token() string {
	if g == nil {
		return ""
	}
	leaf, err := x509.ParseCertificate(g.Leaf)
	if err != nil {
		return ""
	}
	name, err := nameOf(leaf)
	if err != nil {
		return ""
	}
	return name.Grant
}

// grantFile is the file in the data directory with the key of a node and its grant.
const grantFile = "grant.json"

// stored is the content of the file. The key is generated before the node asks for a grant, so
// that it can ask again if the answer is lost.
type stored struct {
	Key   []byte `json:"key"` // PKCS #8
	Grant *Grant `json:"grant,omitempty"`
}

// granted is the source of an identity that a member granted.
type granted struct {
	node string
	path string
	key  *ecdsa.PrivateKey

	mu    sync.Mutex // guards what follows
	grant *Grant
	leaf  *tls.Certificate
	roots *x509.CertPool
}

// HasGrant reports whether a directory contains a grant.
func HasGrant(dir string) bool {
	b, err := os.ReadFile(filepath.Join(dir, grantFile))
	var s stored
	return err == nil && json.Unmarshal(b, &s) == nil && s.Grant != nil
}

// FromGrant returns the identity of a node that was, or will be, granted a certificate. It is
// stored in a directory, readable by the owner alone. Without a grant the node can use only
// JoinProtocol.
func FromGrant(node, dir string) (*Identity, error) {
	if err := CheckNode(node); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("trust: make the directory of the grant: %w", err)
	}
	g := &granted{node: node, path: filepath.Join(dir, grantFile)}
	b, err := os.ReadFile(g.path)
	if errors.Is(err, os.ErrNotExist) {
		if g.key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err == nil {
			err = g.save(nil)
		}
	} else if err == nil {
		err = g.load(b)
	}
	if err != nil {
		return nil, fmt.Errorf("trust: the grant of this node: %w", err)
	}
	return &Identity{Node: node, source: g}, nil
}

func (g *granted) load(b []byte) error {
	var s stored
	if err := json.Unmarshal(b, &s); err != nil {
		return errors.New("the file cannot be read")
	}
	key, err := x509.ParsePKCS8PrivateKey(s.Key)
	if err != nil {
		return errors.New("the file contains no key")
	}
	var ok bool
	if g.key, ok = key.(*ecdsa.PrivateKey); !ok {
		return errors.New("the file contains another kind of key")
	}
	if s.Grant == nil {
		return nil
	}
	return g.use(s.Grant)
}

// use starts to use a grant.
func (g *granted) use(grant *Grant) error {
	leaf, err := x509.ParseCertificate(grant.Leaf)
	if err != nil || len(grant.Authorities) == 0 {
		return errors.New("the grant contains no certificate")
	}
	name, err := nameOf(leaf)
	if err != nil || name.Node != g.node {
		return fmt.Errorf("%w: the grant is for %q, this is %q", ErrNode, name.Node, g.node)
	}
	if public, ok := leaf.PublicKey.(*ecdsa.PublicKey); !ok || !public.Equal(g.key.Public()) {
		return errors.New("the grant is for another key")
	}
	roots := x509.NewCertPool()
	for _, der := range grant.Authorities {
		a, err := x509.ParseCertificate(der)
		if err != nil {
			return errors.New("the grant contains an authority that cannot be read")
		}
		roots.AddCert(a)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.grant, g.roots = grant, roots
	g.leaf = &tls.Certificate{Certificate: [][]byte{grant.Leaf, grant.Authorities[0]}, PrivateKey: g.key, Leaf: leaf}
	return nil
}

// save replaces the file as a whole.
func (g *granted) save(grant *Grant) error {
	key, err := x509.MarshalPKCS8PrivateKey(g.key)
	if err != nil {
		return err
	}
	b, err := json.Marshal(stored{key, grant})
	if err != nil {
		return err
	}
	return atomicfile.Write(g.path, b, 0o600)
}

// Granted returns the grant of this node; nil if there is none, or if the identity does not come
// from a grant.
func (i *Identity) Granted() *Grant {
	g, ok := i.source.(*granted)
	if !ok {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.grant
}

// Stale reports whether a new grant should replace the one of this node.
func (i *Identity) Stale(grant *Grant) bool { return i.Granted().stale(grant, i.now()) }

// Keep stores a grant and uses it from then on.
func (i *Identity) Keep(grant *Grant) error {
	g, ok := i.source.(*granted)
	if !ok {
		return errors.New("trust: this node needs no grant")
	}
	if err := g.use(grant); err != nil {
		return fmt.Errorf("trust: %w", err)
	}
	if err := g.save(grant); err != nil {
		return fmt.Errorf("trust: keep the grant: %w", err)
	}
	return nil
}

// stale reports whether the grant now should replace g: its certificate is from another
// authority than the one that signs now, or has used up a third of its life, or the keys of the
// cluster have changed.
func (g *Grant) stale(now *Grant, at time.Time) bool {
	leaf, err := x509.ParseCertificate(g.Leaf)
	if err != nil || leaf.NotAfter.Sub(at) < 2*leafLife/3 {
		return true
	}
	return !slices.EqualFunc(g.Authorities, now.Authorities, bytes.Equal) || !slices.EqualFunc(g.Gossip, now.Gossip, bytes.Equal)
}

func (g *granted) material(time.Time) (*tls.Certificate, *x509.CertPool, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.leaf == nil {
		return nil, nil, fmt.Errorf("%w: nothing was granted yet", ErrNode)
	}
	return g.leaf, g.roots, nil
}

func (g *granted) roster() [][]byte {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.grant == nil {
		return nil
	}
	return g.grant.Authorities
}

// Stranger returns the identity with which a node asks for its first grant: a certificate that
// it signed itself, with the key that the grant will be for, and the digest of the only
// authority that it accepts.
func (i *Identity) Stranger(pin [sha256.Size]byte) (*Identity, error) {
	g, ok := i.source.(*granted)
	if !ok {
		return nil, errors.New("trust: this node needs no grant")
	}
	now := i.now()
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: now.Add(-leafMargin), NotAfter: now.Add(leafMargin), URIs: Name{Node: i.Node}.uris(),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, g.key.Public(), g.key)
	if err != nil {
		return nil, fmt.Errorf("trust: make a certificate: %w", err)
	}
	cert := &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: g.key}
	return &Identity{Node: i.Node, Clock: i.Clock, source: stranger{cert}, pin: &pin}, nil
}

// stranger is the source of an identity without a grant. It trusts only the pinned authority.
type stranger struct{ cert *tls.Certificate }

func (s stranger) material(time.Time) (*tls.Certificate, *x509.CertPool, error) {
	return s.cert, x509.NewCertPool(), nil
}

// KeyDigest returns the digest of a public key.
func KeyDigest(public crypto.PublicKey) ([]byte, error) {
	der, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		return nil, fmt.Errorf("trust: encode a key: %w", err)
	}
	sum := sha256.Sum256(der)
	return sum[:], nil
}
