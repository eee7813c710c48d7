package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/health"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/worker/plugin/sandbox"
)

const (
	// peerTimeout is how long this node waits for another one that it asks for its status.
	peerTimeout = time.Second
	// stalledAfter is how long a live node may read and write no row while it applies an entry.
	stalledAfter = 10 * time.Second
)

// healthChecks answers the probes of supervisors and load balancers, and the health checks
// of operators.
type healthChecks struct {
	nodeID    string
	backend   *backend
	status    func() cluster.Status
	stall     func() apply.Stall
	caughtUp  func() error
	keys      *epochKeys
	preloader *preloader
	files     *fileStorage
	// draining is true once the node is stopping and wants no more clients.
	draining atomic.Bool
	// started is true once the node has been ready.
	started atomic.Bool
}

func newHealthChecks(nodeID string, b *backend, keys *epochKeys, p *preloader, f *fileStorage) *healthChecks {
	return &healthChecks{
		nodeID: nodeID, backend: b, keys: keys, preloader: p, files: f,
		status: b.cluster.Status, stall: b.cluster.Stall, caughtUp: b.cluster.CaughtUp,
	}
}

// check runs all health checks. To add one, call run for it. The status is failing if a critical
// check fails, and degraded if another one does. Only the reasons of cluster/health also move the
// leadership away.
func (h *healthChecks) check(ctx context.Context, _ any) (any, error) {
	out := system.Checks{Status: "ok", NodeID: h.nodeID}
	run := func(name string, critical bool, check func() error) {
		begin := time.Now()
		err := check()
		c := system.Check{Name: name, Status: "ok", Critical: critical, LatencyMS: time.Since(begin).Milliseconds()}
		if err != nil {
			c.Status, c.Detail = "failing", err.Error()
			if critical {
				out.Status = "failing"
			} else if out.Status == "ok" {
				out.Status = "degraded"
			}
		}
		out.Checks = append(out.Checks, c)
	}
	run("serving", true, h.accepting)
	run("apply", true, h.applying)
	run("quorum", true, func() error {
		ctx, cancel := context.WithTimeout(ctx, peerTimeout)
		defer cancel()
		return h.backend.cluster.Confirm(ctx)
	})
	run("caught-up", true, func() error { return cmp.Or(h.backend.cluster.Ready(), h.caughtUp()) })
	run("state", true, h.backend.gateway.Founded)
	run("keyring", true, h.keys.check)
	run("file-backend", true, h.files.checkBackend)
	run("file-chunks", false, func() error { return h.files.checkChunks(ctx) })
	run("plugin-sandbox", false, func() error {
		if missing := sandbox.Missing(); len(missing) > 0 {
			return fmt.Errorf("the kernel lacks %s, so only WebAssembly and a separate process confine plugins", strings.Join(missing, " and "))
		}
		return nil
	})
	raised := h.backend.cluster.Health().Reasons()
	for _, code := range health.Codes() {
		run(string(code), false, func() error {
			for _, r := range raised {
				if r.Code == code {
					return errors.New(r.Detail)
				}
			}
			return nil
		})
	}
	return out, nil
}

// live returns an error if the node is stuck, whatever the state of the other nodes. A slow disk does not count,
// because a restart would only add the replay of the log.
func (h *healthChecks) live() error { return checkStall(h.stall().Stuck) }

// applying returns an error if the node has stopped applying entries, for any reason.
func (h *healthChecks) applying() error { return checkStall(h.stall().Duration) }

func checkStall(d time.Duration) error {
	if d > stalledAfter {
		return fault.New(fault.ApplyStalled, "the entry that is being applied has read and written no row for %s", d.Round(time.Second))
	}
	return nil
}

// accepting returns an error if the node wants no more clients.
func (h *healthChecks) accepting() error {
	if h.draining.Load() {
		return fault.New(fault.Draining, "the node is stopping")
	}
	return nil
}

// ready returns the reason why the node can't answer now; nil if it can.
func (h *healthChecks) ready() error {
	for _, check := range []func() error{h.accepting, h.applying, h.keys.ring.Locked, h.backend.cluster.Ready, h.backend.gateway.Founded, h.keys.check, h.files.checkBackend} {
		if err := check(); err != nil {
			return err
		}
	}
	return h.checkStartup()
}

// checkStartup returns an error until the node has done what precedes its first call.
func (h *healthChecks) checkStartup() error {
	if !h.started.Load() { // a node that serves stays ready while the feature level is raised
		if err := cmp.Or(h.caughtUp(), h.keys.checkFirst(), h.preloader.check()); err != nil {
			return err
		}
	}
	h.started.Store(true)
	return nil
}

// starting returns what the node has been waiting for since its start. It returns nil
// once the node has been ready, because a supervisor must not restart a node whose cluster
// has lost its leader.
func (h *healthChecks) starting() error {
	if h.started.Load() {
		return nil
	}
	err := h.ready()
	f, known := fault.Of(err)
	if !known {
		return err
	}
	s := h.status()
	return fault.New(fault.Replaying, "the node is starting: %s", f.Detail).With("applied", int64(s.Index)).With("committed", int64(s.Committed)).Wrap(err)
}

// degraded returns the codes of the problems of a node that is ready. Everyone may see
// them; the details are in the status of the cluster.
func (h *healthChecks) degraded() []string {
	return slicesx.Map(h.backend.cluster.Health().Reasons(), func(r health.Reason) string { return string(r.Code) })
}
