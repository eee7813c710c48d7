package server

import (
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/worker/circuit"
	"github.com/weir-store/weir/worker/outbound"
	"github.com/weir-store/weir/worker/plugin"
)

// outboundCalls configures the HTTP clients for destinations outside of the cluster, with
// their circuit breakers and measurements.
type outboundCalls struct {
	config   *Config
	backend  *backend
	circuits circuit.Board
	clients  outbound.Config
	// plugins runs the programs of plugins, which call out through clients.
	plugins *plugin.Runtime
}

func newOutboundCalls(c *Config, b *backend, tracer trace.Tracer, metrics prometheus.Registerer) *outboundCalls {
	o := &outboundCalls{config: c, backend: b}
	o.circuits.Forced, o.circuits.Log = o.forced, c.Log
	o.clients = outbound.Config{
		Allow: c.OutboundAllow, MemberPorts: o.memberPorts, Timeout: c.ClientTimeout, Circuits: &o.circuits, Called: measureCalls(metrics), Tracer: tracer,
	}
	return o
}

// measureCalls returns the function that measures outbound calls.
func measureCalls(metrics prometheus.Registerer) func(host, method string, code int, took time.Duration) {
	calls := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "http_client_requests_total", Help: "HTTP requests to destinations outside of the cluster; the code is none if there was no response.",
	}, []string{"host", "method", "code"})
	duration := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "http_client_request_duration_seconds", Help: "Time until the response to an outbound HTTP request began, or the request failed.", Buckets: prometheus.DefBuckets,
	}, []string{"host", "method"})
	metrics.MustRegister(calls, duration)
	return func(host, method string, code int, took time.Duration) {
		status := "none"
		if code != 0 {
			status = strconv.Itoa(code)
		}
		if method != http.MethodGet {
			method = http.MethodPost // workers send nothing else
		}
		calls.WithLabelValues(host, method, status).Inc()
		duration.WithLabelValues(host, method).Observe(took.Seconds())
	}
}

// memberPorts returns the cluster, gossip and operations ports of members, as far as this
// node knows them.
func (o *outboundCalls) memberPorts() []uint16 {
	c := o.config
	addresses := append([]string{c.ClusterListen, c.GossipListen, c.OpsListen, c.ProfileListen}, c.Join...)
	if o.backend.isOpen() {
		for _, m := range o.backend.cluster.Status().Members {
			addresses = append(addresses, m.Address)
		}
	}
	var ports []uint16
	for _, a := range addresses {
		if _, text, err := net.SplitHostPort(a); err == nil {
			if port, err := strconv.ParseUint(text, 10, 16); err == nil {
				ports = append(ports, uint16(port))
			}
		}
	}
	return ports
}

// forced returns the state that an administrator set for a circuit breaker, as far as this
// node has heard.
func (o *outboundCalls) forced(target string) circuit.Force {
	force := circuit.Auto
	if err := o.backend.look(func(v state.View) { force = circuit.Force(system.ForceOf(v, target)) }); err != nil {
		return circuit.Auto
	}
	return force
}
