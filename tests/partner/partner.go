// Package partner is a federation partner in memory, for tests. It follows docs/reference/federation.md and imports no code of Weir, so it
// shows that the page is sufficient.
//
// A Partner has one connector. It answers and verifies requests in the background, but sends only when a method is called, so a test
// decides the order. It does not check its own items against the terms; misbehave.go has further violations of the protocol.
package partner

import (
	"crypto/ed25519"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"
)

// Partner is one side of one connector. Its methods may be called concurrently.
type Partner struct {
	name     string
	endpoint string
	server   *http.Server
	stopped  chan error

	mu         sync.Mutex
	keys       []tls.Certificate // oldest first
	presented  tls.Certificate   // the key for requests
	clients    map[string]*Client
	invitation *invitation
	c          connector
	traffic    []Exchange
	faults     Faults
}

// Listen starts a partner with new keys. The address of the listener is its endpoint. It ignores the terms and fields
// of all extensions but the given ones.
func Listen(name string, listener net.Listener, extensions ...string) *Partner {
	p := &Partner{name: name, endpoint: listener.Addr().String(), stopped: make(chan error, 1), presented: newTLSKey(), clients: map[string]*Client{}}
	p.keys = []tls.Certificate{p.presented}
	origin := "partner/" + hex.EncodeToString(random(16)) + "/1"
	p.c = connector{witness: witness{origin + "/witness", ed25519.NewKeyFromSeed(random(32))}, next: Position{1, 1}, copies: map[string]Copy{}}
	p.c.log.signer, p.c.log.key = newLogKey(origin)
	p.c.extensions = extensions
	p.c.transfers = map[string]Transfer{}
	p.c.purged = map[string]bool{}

	p.server = &http.Server{
		Handler: http.HandlerFunc(p.serve), TLSConfig: p.serverTLS(), ReadHeaderTimeout: timeout,
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError), // refused handshakes are expected
	}
	go func() { p.stopped <- p.server.ServeTLS(listener, "", "") }()
	return p
}

// Close stops the server and closes all connections.
func (p *Partner) Close() error {
	err := p.server.Close()
	if served := <-p.stopped; !errors.Is(served, http.ErrServerClosed) {
		err = errors.Join(err, served)
	}
	defer p.lock()()
	for _, c := range p.clients {
		c.Close()
	}
	return err
}

// lock is for "defer p.lock()()".
func (p *Partner) lock() (unlock func()) {
	p.mu.Lock()
	return p.mu.Unlock
}

func (p *Partner) identity() Identity {
	id := Identity{Endpoints: []string{p.endpoint}, LogKey: p.c.log.key, Protocols: []int{1}, WitnessKey: p.c.witness.key()}
	id.Extensions = p.c.extensions
	for _, key := range p.keys {
		id.TLSKeys = append(id.TLSKeys, pinOf(key.Leaf))
	}
	return id
}

// Status is a copy of the state of a partner.
type Status struct {
	Header
	Identity  Identity
	LogSize   int64
	Remote    Remote
	State     string // empty before the pairing
	Agreement Agreement
	Terms     Terms // with both restrictions
	Readable  bool  // whether the connector is active and its lease is running
	Received  Position
	Copies    map[string]Copy     // by the ID at the sender
	Transfers map[string]Transfer // by the ID of the file
	Purged    map[string]bool     // the IDs whose purge it has confirmed
	Handled   []Verified          // the control statements of the other side
	Cosigned  int64               // the largest size of the own log that the other side has cosigned
	Evidence  []string            // contradictions of the other side
}

// Status returns the current state.
func (p *Partner) Status() Status {
	defer p.lock()()
	c := &p.c
	s := Status{
		Header: c.header(), Identity: p.identity(), LogSize: c.log.size, Remote: c.remote, Received: c.received, Copies: maps.Clone(c.copies),
		Handled: slices.Clone(c.handled), Cosigned: c.cosigned, Evidence: slices.Clone(c.evidence),
		Transfers: maps.Clone(c.transfers), Purged: maps.Clone(c.purged),
	}
	if c.link != "" {
		s.State = c.state()
		s.Agreement = c.versions.inForce().Agreement
		s.Terms = c.terms()
		s.Readable = s.State == "active" && time.Now().Before(c.lease)
	}
	return s
}

// Traffic returns all requests and answers so far, in both directions.
func (p *Partner) Traffic() []Exchange {
	defer p.lock()()
	return slices.Clone(p.traffic)
}
