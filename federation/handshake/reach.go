package handshake

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/federation/protocol"
	"github.com/weir-store/weir/worker/outbound"
)

const (
	// dialTime limits a connection with its handshake.
	dialTime = 4 * time.Second
	// stragglerTime is how long reach waits for further endpoints after one has answered.
	stragglerTime = 250 * time.Millisecond
)

// target is a cluster to connect to.
type target struct {
	protocol.Peer
	// side is local for the own cluster, whose endpoints the operator has set.
	side string
}

// ownTarget returns this cluster as a target.
func (s *Service) ownTarget(own *wire.Identity) (t target, err error) {
	t = target{protocol.Peer{Endpoints: own.Endpoints, Pins: own.TLSKeys}, local}
	err = s.config.Store.Look(func(v state.View) (err error) {
		t.Own, err = s.config.Keys.Client(connector.OwnIdentity(v), &connector.Flow{})
		return err
	})
	return t, err
}

func (s *Service) dial(ctx context.Context, t target, endpoint string) (*protocol.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTime)
	defer cancel()
	d := t.Destination()
	if t.side == local {
		d = outbound.Destination{Internal: true}
	}
	return protocol.Dial(ctx, s.config.Outbound, d, t.Peer, endpoint)
}

// connect returns the result of a handshake with an endpoint.
func (s *Service) connect(ctx context.Context, t target, endpoint string) connector.Finding {
	conn, err := s.dial(ctx, t, endpoint)
	if err != nil {
		return diagnose(t.side, endpoint, err)
	}
	conn.Close()
	return connector.Finding{Check: checkEndpoint, OK: true, Endpoint: endpoint}
}

// reach connects to all endpoints at once. After a success, it leaves out those that take much longer.
func (s *Service) reach(ctx context.Context, t target) (findings []connector.Finding) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan connector.Finding, len(t.Endpoints))
	for _, endpoint := range t.Endpoints {
		go func() { results <- s.connect(ctx, t, endpoint) }()
	}
	var enough <-chan time.Time
	for range t.Endpoints {
		select {
		case f := <-results:
			findings = append(findings, f)
			if f.OK && enough == nil {
				enough = time.After(stragglerTime)
			}
		case <-enough:
			return findings
		}
	}
	return findings
}

// reached returns the sorted endpoints that have answered.
func reached(findings []connector.Finding) []string {
	endpoints := []string{}
	for _, f := range findings {
		if f.OK {
			endpoints = append(endpoints, f.Endpoint)
		}
	}
	slices.Sort(endpoints)
	return endpoints
}

// diagnose explains a failure to talk to an endpoint of a side.
func diagnose(side, endpoint string, err error) connector.Finding {
	code, cause := protocol.Explain(err)
	f := connector.Finding{Check: checkPort, Endpoint: endpoint, Side: side, Cause: cause}
	key, _ := errors.AsType[*protocol.KeyError](err)
	switch {
	case code == outbound.AddressNotAllowed:
		f.Check, f.Side = checkGuard, local
		f.Remedy = "pair with allow_internal, and start the nodes with the network in --outbound-allow; or use a public endpoint"
	case code == "dns":
		f.Check, f.Remedy = checkName, "correct --federation-advertise, or publish the name in DNS"
	case key != nil && key.Weir:
		f.Check, f.Cause = checkPin, "another cluster answers at this address, or the expected one has a new keyring"
		f.Remedy = "correct --federation-advertise or the load balancer; after a new keyring, compare the six words and run weir connector repin"
	case key != nil:
		f.Check = checkPin
		f.Cause = fmt.Sprintf("a proxy or another server ends TLS, with a certificate for %q from %q", key.Subject, key.Issuer)
		f.Remedy = "let proxies and load balancers on both sides pass TCP through to --federation-listen"
	case code == protocol.KeyRefused:
		f.Check, f.Remedy = checkKey, unknownRemedy
	case code == "tls":
		f.Check, f.Cause = checkPin, "the server does not speak TLS 1.3 as a federation port does; it may be the API port, or a proxy that ends TLS"
		f.Remedy = "set --federation-advertise to the port of --federation-listen, and let proxies pass TCP through"
	case code == "timeout":
		f.Remedy = "open the port in the firewalls of both sides, or correct --federation-advertise"
	default:
		f.Remedy = "start the node with --federation-listen and open its port, or correct --federation-advertise"
	}
	if side == local {
		f.Check = checkEndpoint
	}
	return f
}

// unreachable returns a fault that lists each endpoint with its cause, and the remedies with their sides.
func unreachable(problem string, failed []connector.Finding) *fault.Fault {
	slices.SortStableFunc(failed, func(a, b connector.Finding) int { return cmp.Compare(b.Endpoint, a.Endpoint) })
	side := partner
	var causes, remedies []string
	for _, f := range slices.Backward(failed) {
		if f.Side == local {
			side = local
		}
		causes = appendNew(causes, strings.TrimPrefix(f.Endpoint+": "+f.Cause, ": "))
		remedies = appendNew(remedies, map[string]string{local: "on this side, ", partner: "on the partner's side, "}[f.Side]+f.Remedy)
	}
	return fault.New(fault.DependencyUnavailable, "%s (%s); %s", problem, strings.Join(causes, "; "), strings.Join(remedies, "; ")).With("side", side).With("endpoints", causes)
}

func appendNew(list []string, text string) []string {
	if slices.Contains(list, text) {
		return list
	}
	return append(list, text)
}
