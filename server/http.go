package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/pprof"
	"sync"
	"time"

	"github.com/weir-store/weir/server/metrics"
	"github.com/weir-store/weir/transport/rest"
)

// httpServers are the HTTP servers of a node: one for clients, and others for operators
// if they have addresses of their own.
type httpServers struct {
	clients *http.Server
	// operators are the servers for health checks, metrics and profiles.
	operators []*http.Server
	running   sync.WaitGroup
	log       *slog.Logger
}

func newHTTPServers(clients *http.Server, log *slog.Logger) *httpServers {
	return &httpServers{clients: clients, log: log}
}

// serveClients serves clients until the server is closed. It calls fail if the server ends
// otherwise.
func (s *httpServers) serveClients(listener net.Listener, config *tls.Config, fail func(error)) {
	s.clients.TLSConfig = config
	s.running.Go(func() {
		var err error
		if config == nil {
			err = s.clients.Serve(listener)
		} else {
			err = s.clients.ServeTLS(listener, "", "")
		}
		if !errors.Is(err, http.ErrServerClosed) {
			fail(fmt.Errorf("serve HTTP: %w", err))
		}
	})
}

// operatorRoutes returns where the routes for operators go; nil if they are on the address
// for clients.
func operatorRoutes(c *Config, checks func(ctx context.Context, in any) (any, error)) *rest.Ops {
	if c.OpsListen == "" {
		return nil
	}
	return &rest.Ops{Mux: http.NewServeMux(), Checks: func(ctx context.Context) (any, error) { return checks(ctx, nil) }}
}

// serveOperators serves the routes for operators and the profiles of the Go runtime, each
// on the configured address, which may be the same.
func (s *httpServers) serveOperators(c *Config, ops *rest.Ops) error {
	routes := map[string]*http.ServeMux{}
	if ops != nil {
		routes[c.OpsListen] = ops.Mux
	}
	if address := c.ProfileListen; address != "" {
		if routes[address] == nil {
			routes[address] = http.NewServeMux()
		}
		routes[address].HandleFunc("/debug/pprof/", pprof.Index)
		routes[address].HandleFunc("/debug/pprof/profile", pprof.Profile)
		routes[address].HandleFunc("/debug/pprof/trace", pprof.Trace)
	}
	for address, mux := range routes {
		listener, err := net.Listen("tcp", address)
		if err != nil {
			return errors.Join(fmt.Errorf("listen for operators: %w", err), s.closeOperators())
		}
		server := &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second}
		s.operators = append(s.operators, server)
		s.running.Go(func() {
			if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
				s.log.Warn("stopped serving operators", "address", address, "error", err)
			}
		})
	}
	return nil
}

func (s *httpServers) closeOperators() (err error) {
	for _, o := range s.operators {
		err = errors.Join(err, o.Close())
	}
	return err
}

// shutdown waits for the running calls of clients as long as ctx lasts, and closes all
// servers.
func (s *httpServers) shutdown(ctx context.Context, calls *metrics.Calls) error {
	running, forced := calls.Running(), int64(0)
	err := s.clients.Shutdown(ctx)
	if err != nil {
		forced = calls.Running()
		err = errors.Join(err, s.clients.Close())
	}
	s.log.Info("stopped accepting calls", "in_flight", running, "forced", forced)
	err = errors.Join(err, s.closeOperators())
	s.running.Wait()
	return err
}
