// Package bench measures the throughput and latency of a cluster, with a closed loop or at a fixed
// rate.
package bench

import (
	"context"
	"crypto/tls"
	"fmt"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/load"
)

// Config configures one run for each number of clients.
type Config struct {
	// Workload is one of Names.
	Workload string
	// Clients are the numbers of concurrent clients, one per run.
	Clients []int
	// Warmup is the time before the measurement, Duration the length of the measurement.
	Warmup, Duration time.Duration
	// Rate is the number of calls per second that all clients start together, whether or not
	// earlier ones have returned; 0 sends the next call when the last one returns.
	Rate float64
	// Size is the size of an object's canonical data in bytes.
	Size int
	// Objects is the number of objects to create before reads and updates.
	Objects int
	// Seed makes the calls of a run reproducible.
	Seed uint64
	// Member runs the workload as a member of a scope into which all objects are shared. It
	// requires an administrator's token.
	Member bool
	// Token is the bearer token, ActAs the optional user to act for.
	Token string
	ActAs urn.ID
	// Connect returns a runner for the calls that prepare a run.
	Connect func(token string) (op.Runner, error)
	// Servers are URLs of nodes, over which the clients are distributed.
	Servers []string
	// TLS is the configuration for the servers; nil trusts the certificates of the system.
	TLS *tls.Config
	// Timeout is the time limit of a call.
	Timeout time.Duration
	// Processes are ids of node processes on this machine whose CPU time is reported.
	Processes []int
	// Progress, if set, is called about once a second with the numbers of completed and failed
	// calls of a run.
	Progress func(run int, elapsed time.Duration, ended, failed int64)
}

// Prepared is a cluster with the objects that a workload needs.
type Prepared struct {
	Config
	work    *Workload
	servers []load.Server
	fixture
}

// Prepare creates the objects that a workload needs.
func Prepare(ctx context.Context, cfg *Config) (*Prepared, error) {
	work, err := find(cfg.Workload)
	if err != nil {
		return nil, err
	}
	p := &Prepared{Config: *cfg, work: work}
	for _, url := range cfg.Servers {
		s, err := load.ParseServer(url, cfg.TLS)
		if err != nil {
			return nil, err
		}
		p.servers = append(p.servers, s)
	}
	if p.fixture, err = cfg.createFixture(ctx, work); err != nil {
		return nil, fmt.Errorf("prepare %s: %w", cfg.Workload, err)
	}
	return p, nil
}

// Caller returns the n-th client.
func (p *Prepared) Caller(n int) (load.Caller, error) {
	server := p.servers[n%len(p.servers)]
	s := newScript(p.work, p.Seed, n, p.objects)
	return &client{s, load.NewConn(server, p.Timeout)}, s.compile(caller{server, p.token, p.actAs}, p.Size)
}

// Run measures. It counts failed calls, but returns an error if the preparation fails.
func Run(ctx context.Context, cfg *Config) ([]*Report, error) {
	p, err := Prepare(ctx, cfg)
	if err != nil {
		return nil, err
	}
	var reports []*Report
	for run, clients := range cfg.Clients {
		made := load.Config{Clients: clients, Warmup: cfg.Warmup, Duration: cfg.Duration, Rate: cfg.Rate, Processes: cfg.Processes}
		if cfg.Progress != nil {
			made.Progress = func(elapsed time.Duration, ended, failed int64) { cfg.Progress(run, elapsed, ended, failed) }
		}
		result, err := load.Run(ctx, made, p.Caller)
		if err != nil {
			return nil, err
		}
		reports = append(reports, report(cfg, clients, result))
	}
	return reports, nil
}
