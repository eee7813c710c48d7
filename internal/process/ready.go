package process

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"
)

// errExited means that a process exited before it was ready.
var errExited = errors.New("the process exited before it was ready")

// AwaitReady polls /readyz of a node until it is ready, its process has exited, or the context
// ends.
func AwaitReady(ctx context.Context, transport http.RoundTripper, url string, exited <-chan struct{}) error {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	client := &http.Client{Transport: transport, Timeout: time.Second}
	for !isReady(ctx, client, url) {
		select {
		case <-tick.C:
		case <-exited:
			return errExited
		case <-ctx.Done():
			return fmt.Errorf("the node did not become ready: %w", ctx.Err())
		}
	}
	return nil
}

func isReady(ctx context.Context, client *http.Client, url string) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/readyz", http.NoBody)
	if err != nil {
		return false
	}
	response, err := client.Do(request)
	if err != nil {
		return false
	}
	return response.Body.Close() == nil && response.StatusCode == http.StatusOK
}

// FreeAddresses returns n different loopback addresses whose ports are free for TCP and UDP.
func FreeAddresses(n int) (addresses []string, err error) {
	var held []interface{ Close() error } // until the last is found, so that all are different
	defer func() {
		for _, h := range held {
			err = errors.Join(err, h.Close())
		}
	}()
	for tries := 0; len(addresses) < n; tries++ {
		tcp, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, fmt.Errorf("find a free port: %w", err)
		}
		held = append(held, tcp)
		udp, err := net.ListenPacket("udp", tcp.Addr().String())
		if err != nil && tries < 10*n {
			continue // another program uses the port for UDP
		}
		if err != nil {
			return nil, fmt.Errorf("find a free port: %w", err)
		}
		held = append(held, udp)
		if err := reserve(tcp); err != nil {
			return nil, fmt.Errorf("reserve a port: %w", err)
		}
		addresses = append(addresses, tcp.Addr().String())
	}
	return addresses, nil
}

// reservations contains the connections of reserve, which the garbage collector would close.
var reservations sync.Map

// reserve keeps a connection to a listener open until this process ends. Linux then gives the port only to a program that names it.
// Otherwise another process could get it before a node has started, or between two starts.
func reserve(l net.Listener) error {
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		return err
	}
	server, err := l.Accept()
	if err != nil {
		return errors.Join(err, client.Close())
	}
	reservations.Store(client, server)
	return nil
}
