package protocol

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"maps"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/internal/sleep"
)

// Limits of connections before their key is known.
const (
	handshakeTime    = 5 * time.Second
	pendingPerSource = 256
	pendingTotal     = 1024
	// strangerLifetime limits the connection of a key without connectors.
	strangerLifetime = 15 * time.Second
	// Up to maxHeld surplus connections stay open for holdTime, so that their clients do not connect again at once.
	// refusalPause follows each further one.
	maxHeld      = 2048
	holdTime     = 3 * time.Second
	refusalPause = time.Millisecond
)

var (
	// sourceRate lets a new leader of a partner with 100 connectors connect at once.
	sourceRate = rate{20, 300}
	// unfamiliarRate is shared by the sources from which no partner has connected.
	unfamiliarRate = rate{100, 600}
)

// Reasons for refused connections.
const (
	refusedRate        = "rate"
	refusedConnections = "connections"
	refusedKey         = "unknown-key"
	refusedTLS         = "tls"
)

var errUnknownKey = errors.New("protocol: the key belongs to no connector")

// source is an IPv4 address or an IPv6 network from which connections arrive.
type source struct {
	handshakes bucket
	pending    int
	// familiar reports that a partner has connected from here, which exempts the source from shared limits.
	familiar bool
	used     time.Time
}

// gate is the listener of the HTTP server. It yields connections that have completed a handshake within the limits.
type gate struct {
	net.Listener
	config *ServerConfig
	ctx    context.Context
	ready  chan net.Conn
	// certificates contains a *tls.Certificate for each own key, by its bytes.
	certificates sync.Map
	unfamiliar   bucket

	mu      sync.Mutex
	sources map[netip.Prefix]*source
	// accounts are by pin. Keys without connectors share the empty one.
	accounts map[string]*account
	pending  int
	swept    time.Time
}

// Accept implements net.Listener.
func (g *gate) Accept() (net.Conn, error) {
	select {
	case c := <-g.ready:
		return c, nil
	case <-g.ctx.Done():
		return nil, net.ErrClosed
	}
}

// run accepts connections until the listener is closed.
func (g *gate) run() {
	var handshakes sync.WaitGroup
	defer handshakes.Wait()
	held := make(chan struct{}, maxHeld)
	for {
		raw, err := g.Listener.Accept()
		if errors.Is(err, net.ErrClosed) || err != nil && !sleep.For(g.ctx, 100*time.Millisecond) {
			return
		} else if err != nil {
			continue // for example, no file descriptors are left
		}
		from, familiar := g.arrive(raw.RemoteAddr())
		if from == nil {
			select {
			case held <- struct{}{}:
				handshakes.Go(func() {
					sleep.For(g.ctx, holdTime)
					g.refuse(raw, refusedConnections)
					<-held
				})
			default:
				g.refuse(raw, refusedConnections)
				sleep.For(g.ctx, refusalPause)
			}
			continue
		}
		handshakes.Go(func() { g.admit(raw, from, familiar) })
	}
}

func (g *gate) refuse(c net.Conn, reason string) {
	_ = c.Close() // nothing was promised to the client
	g.config.Refused(reason)
}

// arrive counts a pending connection and returns its source, or nil if there are too many.
func (g *gate) arrive(address net.Addr) (from *source, familiar bool) {
	var network netip.Prefix
	if tcp, ok := address.(*net.TCPAddr); ok {
		ip := tcp.AddrPort().Addr().Unmap()
		network, _ = ip.Prefix(min(ip.BitLen(), 64)) // the length is valid
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	now := time.Now()
	if now.Sub(g.swept) > time.Minute {
		g.swept = now
		maps.DeleteFunc(g.sources, func(_ netip.Prefix, s *source) bool {
			idle := now.Sub(s.used)
			return idle > 24*time.Hour || idle > time.Minute && !s.familiar
		})
	}
	if from = g.sources[network]; from == nil {
		from = &source{}
	}
	if from.pending >= pendingPerSource || g.pending >= pendingTotal && !from.familiar {
		return nil, false
	}
	g.sources[network], from.used = from, now
	from.pending++
	g.pending++
	return from, from.familiar
}

// admit completes the handshake of a connection and passes it to the HTTP server.
func (g *gate) admit(raw net.Conn, from *source, familiar bool) {
	l := &link{Conn: raw, gate: g}
	reason := refusedRate
	if from.handshakes.take(g.ctx, sourceRate, 2*time.Second) && (familiar || g.unfamiliar.take(g.ctx, unfamiliarRate, 2*time.Second)) {
		reason = g.handshake(l)
	}
	g.mu.Lock()
	from.pending--
	g.pending--
	from.familiar = from.familiar || reason == "" && l.connectors > 0
	g.mu.Unlock()
	if reason != "" {
		g.refuse(raw, reason)
		return
	}
	g.open(l)
	select {
	case g.ready <- l.tls:
	case <-g.ctx.Done():
		_ = l.Close() // the server is closing
	}
}

// handshake runs TLS on a connection, and returns the reason if it is refused.
func (g *gate) handshake(l *link) (reason string) {
	defer func() {
		if v := recover(); v != nil {
			g.config.panicked(v)
			reason = refusedTLS
		}
	}()
	l.tls = tls.Server(l, &tls.Config{
		MinVersion: tls.VersionTLS13, ClientAuth: tls.RequireAnyClientCert, SessionTicketsDisabled: true, NextProtos: []string{"h2", "http/1.1"},
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			c, err := g.certificate(hello.ServerName)
			if err == nil {
				l.ownPin = pinOf(c.Leaf)
			}
			return c, err
		},
		// This runs before the client's signature is verified, so a refusal is cheap.
		VerifyPeerCertificate: func(chain [][]byte, _ [][]*x509.Certificate) error {
			leaf, err := x509.ParseCertificate(chain[0])
			if err != nil || leaf.PublicKeyAlgorithm != x509.Ed25519 {
				return errUnknownKey
			}
			var pairing bool
			l.pin = pinOf(leaf)
			if l.connectors, pairing = g.config.Admit(l.pin); l.connectors == 0 && !pairing {
				return errUnknownKey
			}
			return nil
		},
	})
	ctx, cancel := context.WithTimeout(g.ctx, handshakeTime)
	defer cancel()
	switch err := l.tls.HandshakeContext(ctx); {
	case errors.Is(err, errUnknownKey):
		return refusedKey
	case err != nil:
		return refusedTLS
	}
	return ""
}

// certificate returns the own key that a client asks for, or else the oldest, which each partner knows.
func (g *gate) certificate(name string) (*tls.Certificate, error) {
	var chosen *tls.Certificate
	for _, key := range g.config.Keys() {
		cached, _ := g.certificates.Load(string(key))
		c, ok := cached.(*tls.Certificate)
		if !ok {
			var err error
			if c, err = certificate(key); err != nil {
				return nil, err
			}
			g.certificates.Store(string(key), c)
		}
		if chosen == nil || serverName(pinOf(c.Leaf)) == name {
			chosen = c
		}
	}
	if chosen == nil {
		return certificate(nil)
	}
	return chosen, nil
}

// account returns the account of a key.
func (g *gate) account(pin string, connectors int) *account {
	if connectors == 0 {
		pin = ""
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.accounts[pin] == nil {
		g.accounts[pin] = newAccount()
	}
	return g.accounts[pin]
}

// open adds a connection to the account of its key. If the key has too many, it closes the one that was idle for
// the longest time, so that connections of a partner's dead node do not lock out its other nodes.
func (g *gate) open(l *link) {
	a, q := g.account(l.pin, l.connectors), quotaOf(l.connectors)
	l.account, l.overhead = a, q.overhead
	l.used.Store(time.Now().UnixNano())
	if l.connectors == 0 {
		time.AfterFunc(strangerLifetime, func() { _ = l.Close() }) // usually closed before
	}
	var oldest *link
	g.mu.Lock()
	if len(a.connections) >= q.connections {
		for c := range a.connections {
			if oldest == nil || c.used.Load() < oldest.used.Load() {
				oldest = c
			}
		}
		delete(a.connections, oldest)
	}
	a.connections[l] = struct{}{}
	g.mu.Unlock()
	if oldest != nil {
		g.refuse(oldest, refusedConnections)
	}
}

// maxHandshake is the number of bytes that a client may send before its key is known.
const maxHandshake = 64 << 10

// link is a connection below TLS. It paces the bytes that a client sends.
type link struct {
	net.Conn
	gate        *gate
	tls         *tls.Conn
	pin, ownPin string
	connectors  int
	// account is nil during the handshake, in which early counts the bytes.
	account  *account
	early    int
	overhead rate
	// used is the time of the last admitted request, in Unix nanoseconds.
	used atomic.Int64
}

// readCost is charged for each read, so that tiny segments are not cheaper for a client than for the node.
const readCost = 128

// Read implements net.Conn.
func (l *link) Read(p []byte) (int, error) {
	if l.account == nil {
		n, err := l.Conn.Read(p)
		l.early += n + readCost
		if l.early > maxHandshake {
			return 0, errors.New("protocol: the handshake is too large")
		}
		return n, err
	}
	if wait, ok := l.account.overhead.reserve(l.overhead, 0, Timeout); !ok || !sleep.For(l.gate.ctx, wait) {
		return 0, errors.New("protocol: the client sends too much outside of requests")
	}
	n, err := l.Conn.Read(p)
	l.account.overhead.charge(float64(n + readCost))
	return n, err
}

// Close implements net.Conn.
func (l *link) Close() error {
	l.gate.mu.Lock()
	if l.account != nil {
		delete(l.account.connections, l)
	}
	l.gate.mu.Unlock()
	return l.Conn.Close()
}
