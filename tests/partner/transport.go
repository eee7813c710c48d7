package partner

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/tests/loopback"
)

const (
	prefix  = "/federation/v1/"
	maxBody = 1 << 20
	timeout = 10 * time.Second
)

// Exchange is a decrypted request with its answer.
type Exchange struct {
	Incoming        bool
	Name            string
	Request, Answer []byte
	Status          int
}

func newTLSKey() tls.Certificate {
	private := ed25519.NewKeyFromSeed(random(32))
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der := must(x509.CreateCertificate(rand.Reader, template, template, private.Public(), private))
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private, Leaf: must(x509.ParseCertificate(der))}
}

func pinOf(c *x509.Certificate) string { return Digest(string(c.RawSubjectPublicKeyInfo)) }

func serverName(pin string) string { return pin[:32] + ".weir.invalid" }

// clientTLS presents a key, and accepts only the pins of an identity.
func clientTLS(key tls.Certificate, server Identity) *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		Certificates:       []tls.Certificate{key},
		ServerName:         serverName(server.TLSKeys[len(server.TLSKeys)-1]),
		InsecureSkipVerify: true, // VerifyConnection compares pins
		VerifyConnection: func(s tls.ConnectionState) error {
			if !slices.Contains(server.TLSKeys, pinOf(s.PeerCertificates[0])) {
				return errors.New("the server presented a key that is not pinned")
			}
			return nil
		},
	}
}

// dial connects to the first endpoint of an identity that presents one of its keys.
func dial(ctx context.Context, key tls.Certificate, server Identity) (conn *tls.Conn, endpoint string, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	failures := errors.New("no endpoint is reachable")
	for _, endpoint := range server.Endpoints {
		conn, err := loopback.DialTLS(ctx, endpoint, clientTLS(key, server))
		if err == nil {
			return conn, endpoint, nil
		}
		failures = errors.Join(failures, err)
	}
	return nil, "", failures
}

func (p *Partner) serverTLS() *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		ClientAuth:             tls.RequireAnyClientCert,
		SessionTicketsDisabled: true,
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			defer p.lock()()
			for _, key := range p.keys {
				if hello.ServerName == serverName(pinOf(key.Leaf)) {
					return &key, nil
				}
			}
			return nil, fmt.Errorf("no key has the name %q", hello.ServerName)
		},
		VerifyConnection: func(s tls.ConnectionState) error {
			defer p.lock()()
			if p.invitation == nil && !slices.Contains(p.c.remote.TLSKeys, pinOf(s.PeerCertificates[0])) {
				return errors.New("the client key belongs to no connector")
			}
			return nil
		},
	}
}

// handle decodes a request for a handler.
func handle[R, A any](body []byte, handler func(R) (A, error)) (any, error) {
	var request R
	if err := json.Unmarshal(body, &request); err != nil {
		return nil, malformed(err.Error())
	}
	return handler(request)
}

func (p *Partner) answer(r *http.Request, name string, body []byte) (any, error) {
	var h Header
	switch {
	case len(body) > maxBody:
		return nil, &Error{Status: http.StatusRequestEntityTooLarge, Code: "payload-too-large"}
	case r.Method != http.MethodPost || json.Unmarshal(body, &h) != nil:
		return nil, malformed("expected POST with a JSON object")
	case h.Protocol != 1:
		return nil, &Error{Status: http.StatusBadRequest, Code: "unsupported-protocol"}
	case name == "pair":
		return handle(body, func(request pairRequest) (pairAnswer, error) { return p.servePair(r.Context(), r.TLS, request) })
	}
	defer p.lock()()
	if h.Link != p.c.link || !slices.Contains(p.c.remote.TLSKeys, pinOf(r.TLS.PeerCertificates[0])) {
		return nil, unknownLink()
	}
	if refusal := p.faults.Refuse[name]; refusal != nil {
		return nil, refusal
	}
	switch name {
	case "control":
		return handle(body, p.c.serveControl)
	case "heartbeat":
		return handle(body, p.c.serveHeartbeat)
	case "data":
		return handle(body, p.c.serveData)
	case "compare":
		return handle(body, p.c.serveCompare)
	case "chunk":
		if p.c.supports(Files) {
			return handle(body, p.c.serveChunk)
		}
	}

	return nil, malformed("unknown request " + name)
}

func unknownLink() *Error { return &Error{Status: http.StatusNotFound, Code: "unknown-link"} }

func (p *Partner) serve(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(io.LimitReader(r.Body, maxBody+1))
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	x := Exchange{Incoming: true, Name: strings.TrimPrefix(r.URL.Path, prefix), Request: body, Status: http.StatusOK}
	answer, err := p.answer(r, x.Name, body)
	p.mu.Lock()
	if err != nil {
		answer = err
	} else if p.faults.Answer != nil {
		answer = p.faults.Answer(answer)
	}
	if e, ok := answer.(*Error); ok {
		x.Status = e.Status
		if e.RetryAfter != "" {
			w.Header().Set("Retry-After", e.RetryAfter)
		}
	}
	x.Answer = must(json.Marshal(answer))
	p.traffic = append(p.traffic, x)
	p.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(x.Status)
	if _, err := w.Write(x.Answer); err != nil {
		panic(http.ErrAbortHandler)
	}
}

// Client sends requests with one TLS key to one partner. It does not record traffic.
type Client struct {
	http      *http.Client
	endpoints []string
}

func newClient(key tls.Certificate, server Identity) *Client {
	transport := loopback.Transport(clientTLS(key, server))
	transport.ForceAttemptHTTP2, transport.MaxConnsPerHost = true, 1
	return clientWith(transport, server.Endpoints...)
}

func clientWith(transport *http.Transport, endpoints ...string) *Client {
	c := &Client{loopback.NewClient(transport), endpoints}
	c.http.Timeout = timeout
	return c
}

// Close closes the idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Post sends any bytes as a request. It tries the next endpoint after a network error or a status from 500.
// An answer with a status other than 200 is also returned as an *Error.
func (c *Client) Post(ctx context.Context, name string, body []byte) (x Exchange, err error) {
	err = errors.New("the partner has no endpoint")
	for _, endpoint := range c.endpoints {
		if x, err = c.post(ctx, endpoint, name, body); x.Status != 0 && x.Status < http.StatusInternalServerError {
			break
		}
	}
	return x, err
}

func (c *Client) post(ctx context.Context, endpoint, name string, body []byte) (Exchange, error) {
	x := Exchange{Name: name, Request: body}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+endpoint+prefix+name, bytes.NewReader(body))
	if err != nil {
		return x, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := c.http.Do(request)
	if err != nil {
		return x, err
	}
	x.Answer, err = io.ReadAll(http.MaxBytesReader(nil, response.Body, maxBody))
	if err := errors.Join(err, response.Body.Close()); err != nil {
		return x, err
	}
	if x.Status = response.StatusCode; x.Status == http.StatusOK {
		return x, nil
	}
	e := &Error{Status: x.Status, RetryAfter: response.Header.Get("Retry-After")}
	if json.Unmarshal(x.Answer, e) != nil || e.Code == "" {
		return x, fmt.Errorf("status %d without an error object: %q", x.Status, x.Answer)
	}
	return x, e
}

// exchange sends a request, records it, and decodes the answer.
func (p *Partner) exchange(ctx context.Context, c *Client, name string, request, answer any) error {
	x, err := c.Post(ctx, name, must(json.Marshal(request)))
	defer p.lock()()
	p.traffic = append(p.traffic, x)
	if err != nil {
		return err
	}
	return json.Unmarshal(x.Answer, answer)
}

// call builds a request under the lock and sends it. It repeats the request after growth-mismatch, and records a revocation.
func (p *Partner) call(ctx context.Context, name string, build func() any, answer any) (err error) {
	for range 4 {
		p.mu.Lock()
		if p.c.link == "" {
			p.mu.Unlock()
			return errors.New("the partner is not paired")
		}
		request, client := build(), p.client()
		p.mu.Unlock()
		err = p.exchange(ctx, client, name, request, answer)
		e, ok := errors.AsType[*Error](err)
		if !ok {
			break
		}
		p.mu.Lock()
		switch e.Code {
		case "growth-mismatch":
			p.c.shown = e.Seen
		case "revoked":
			err = errors.Join(p.c.recordRevocation(e.Statement), err)
		}
		p.mu.Unlock()
		if e.Code != "growth-mismatch" {
			break
		}
	}
	return err
}

// client returns the client for the current keys and endpoints of both sides.
func (p *Partner) client() *Client {
	id := pinOf(p.presented.Leaf) + Canonical(p.c.remote.Identity)
	if p.clients[id] == nil {
		p.clients[id] = newClient(p.presented, p.c.remote.Identity)
	}
	return p.clients[id]
}
