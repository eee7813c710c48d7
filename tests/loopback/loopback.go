// Package loopback provides the connections of tests. It connects only to this machine and ignores proxies in the environment, so
// that a wrong address, link or redirect cannot reach another host.
package loopback

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
)

// ErrRefused is returned for an address that is not a loopback address.
var ErrRefused = errors.New("tests connect only to loopback addresses")

// Client replaces http.DefaultClient.
var Client = NewClient(Transport(nil))

// NewClient returns a client for a result of Transport, for a wrapper of it, or for a fake without a network.
func NewClient(transport http.RoundTripper) *http.Client {
	if transport == nil {
		transport = Transport(nil)
	}
	return &http.Client{Transport: transport}
}

// Transport returns a new transport that connects with Dial. config may be nil.
func Transport(config *tls.Config) *http.Transport {
	return &http.Transport{DialContext: Dial, TLSClientConfig: config, MaxIdleConnsPerHost: 128}
}

// Dial connects to a loopback address. It refuses other addresses before it opens a socket, and resolves no names.
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return dial(ctx, new(net.Dialer), network, address)
}

func dial(ctx context.Context, dialer *net.Dialer, network, address string) (net.Conn, error) {
	address, err := check(address)
	if err != nil {
		return nil, err
	}
	return dialer.DialContext(ctx, network, address)
}

// From returns a client whose requests come from a loopback address, such as 127.0.0.2. It keeps no connections.
func From(source netip.Addr) *http.Client {
	dialer := &net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(netip.AddrPortFrom(source, 0))}
	return NewClient(&http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		return dial(ctx, dialer, network, address)
	}})
}

// DialTLS calls Dial and completes a TLS handshake.
func DialTLS(ctx context.Context, address string, config *tls.Config) (*tls.Conn, error) {
	raw, err := Dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	conn := tls.Client(raw, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = raw.Close() // a canceled handshake has closed it
		return nil, err
	}
	return conn, nil
}

// check returns a loopback address in numeric form, or ErrRefused.
func check(address string) (string, error) {
	if host, port, _ := net.SplitHostPort(address); host == "localhost" {
		address = "127.0.0.1:" + port
	}
	if parsed, err := netip.ParseAddrPort(address); err != nil || !parsed.Addr().IsLoopback() {
		return "", fmt.Errorf("%w, not to %s", ErrRefused, address)
	}
	return address, nil
}
