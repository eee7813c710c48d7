package gossip

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	// bindTries is the number of attempts to find a port that is free for both TCP and UDP.
	bindTries = 10
	// dialTimeout bounds the wait for a machine that may be gone.
	dialTimeout = 2 * time.Second
)

// transport is the port of a member. It stays open while memberlist restarts at another
// address.
type transport struct {
	*memberlist.NetTransport
	ctx     context.Context // ends with the member
	closing atomic.Bool
	// ip and port are announced; if the port is 0, the one that is listened on is. The lock of
	// Gossip guards ip.
	ip   net.IP
	port int
}

func listen(ctx context.Context, resolver *net.Resolver, bind string, log *slog.Logger) (*transport, error) {
	host, port, err := split(bind)
	if err != nil {
		return nil, err
	}
	host = cmp.Or(host, net.IPv4zero.String())
	// The name is one of this machine: without its address, nothing can be listened on.
	ips, err := lookup(ctx, resolver, host)
	if err != nil {
		return nil, err
	}
	t, logger := &transport{ctx: ctx}, slog.NewLogLogger(log.Handler(), slog.LevelError) // it reports errors only
	for range bindTries {
		t.NetTransport, err = memberlist.NewNetTransport(&memberlist.NetTransportConfig{BindAddrs: []string{ips[0].String()}, BindPort: port, Logger: logger})
		if err == nil || port != 0 {
			break
		}
	}
	if err != nil {
		return nil, fmt.Errorf("gossip: listen on %s: %w", bind, err)
	}
	t.ip = t.local()
	return t, nil
}

// local returns the address that is listened on, or the machine's private one if all of them
// are.
func (t *transport) local() net.IP {
	ip, _, err := t.NetTransport.FinalAdvertiseAddr("", 0)
	if err != nil {
		return net.IPv4(127, 0, 0, 1) // the machine has no other
	}
	return ip
}

// FinalAdvertiseAddr implements memberlist.Transport.
func (t *transport) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	ip, port := t.ip, t.port
	if v4 := ip.To4(); v4 != nil {
		ip = v4
	}
	if port == 0 {
		port = t.GetAutoBindPort()
	}
	return ip, port, nil
}

// DialTimeout implements memberlist.Transport.
func (t *transport) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	dialer := net.Dialer{Timeout: min(timeout, dialTimeout)}
	return dialer.DialContext(t.ctx, "tcp", address)
}

// DialAddressTimeout implements memberlist.NodeAwareTransport.
func (t *transport) DialAddressTimeout(a memberlist.Address, timeout time.Duration) (net.Conn, error) {
	return t.DialTimeout(a.Addr, timeout)
}

// Shutdown implements memberlist.Transport. It leaves the port open unless the member closes.
func (t *transport) Shutdown() error {
	if !t.closing.Load() {
		return nil
	}
	return t.NetTransport.Shutdown()
}

// split returns the parts of host:port.
func split(address string) (host string, port int, err error) {
	host, service, err := net.SplitHostPort(address)
	if err != nil {
		return "", 0, fmt.Errorf("gossip: address: %w", err)
	}
	port, err = net.LookupPort("tcp", service)
	if err != nil {
		return "", 0, fmt.Errorf("gossip: port of %s: %w", address, err)
	}
	return host, port, nil
}

// lookup returns the addresses of a host, at least one.
func lookup(ctx context.Context, resolver *net.Resolver, host string) ([]net.IP, error) {
	ips, err := resolver.LookupIP(ctx, "ip", host)
	if err == nil && len(ips) == 0 {
		err = errors.New("it has no address")
	}
	if err != nil {
		return nil, fmt.Errorf("gossip: resolve %s: %w", host, err)
	}
	return ips, nil
}
