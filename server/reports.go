package server

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/worker/circuit"
)

// nodeReports exchanges between nodes what only each of them knows: its circuit breakers,
// its leader tasks, and how many requests it answered.
type nodeReports struct {
	nodeID  string
	backend *backend
	// requests has the measurements of HTTP requests.
	requests *prometheus.Registry
	outbound *outboundCalls
	started  time.Time
	log      *slog.Logger
}

// nodeReport is the report of one node. It is part of the status that nodes send to each
// other.
type nodeReport struct {
	Started  time.Time         `json:"started"`
	Circuits []circuit.Circuit `json:"circuits,omitempty"`
	Tasks    []system.Task     `json:"tasks,omitempty"`
	// HTTP counts requests by class.
	HTTP map[string]middleware.Tally `json:"http,omitempty"`
}

func newNodeReports(c *Config, b *backend, requests *prometheus.Registry, o *outboundCalls) *nodeReports {
	return &nodeReports{nodeID: c.NodeID, backend: b, requests: requests, outbound: o, started: time.Now(), log: c.Log}
}

func (r *nodeReports) own() nodeReport {
	answered, err := middleware.Count(r.requests)
	if err != nil {
		r.log.Warn("failed to count HTTP requests", "error", err)
	}
	report := nodeReport{Started: r.started, Circuits: r.outbound.circuits.Circuits(), HTTP: answered}
	if r.backend.isOpen() {
		report.Tasks = r.backend.tasks.Status()
	}
	return report
}

// encoded returns the report of this node.
func (r *nodeReports) encoded() json.RawMessage {
	b, _ := json.Marshal(r.own()) // never fails for these types
	return b
}

// all returns the reports of all nodes that answer, by node name.
func (r *nodeReports) all(ctx context.Context) map[string]nodeReport {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	all := map[string]nodeReport{r.nodeID: r.own()}
	var mu sync.Mutex // guards all
	var requests sync.WaitGroup
	for _, m := range r.backend.cluster.Status().Members {
		if m.Node == r.nodeID {
			continue
		}
		requests.Go(func() {
			var report nodeReport
			if s, err := r.backend.cluster.StatusOf(ctx, m); err != nil || len(s.Told) > 0 && json.Unmarshal(s.Told, &report) != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			all[m.Node] = report
		})
	}
	requests.Wait()
	return all
}

// showCircuits lists the circuit breakers of all nodes, and those that an administrator
// forced before they were used.
func (r *nodeReports) showCircuits(ctx context.Context, _ any) (any, error) {
	out := system.Circuits{Circuits: []system.Circuit{}}
	for node, report := range r.all(ctx) {
		for _, c := range report.Circuits {
			out.Circuits = append(out.Circuits, system.Circuit{Target: c.Target, NodeID: node, State: c.State.String(), Force: string(r.outbound.forced(c.Target))})
		}
	}
	err := r.backend.look(func(v state.View) {
		s, founded := system.Load(v)
		if !founded {
			return
		}
		for _, forced := range s.Circuits {
			if !slices.ContainsFunc(out.Circuits, func(c system.Circuit) bool { return c.Target == forced.Target }) {
				out.Circuits = append(out.Circuits, system.Circuit{Target: forced.Target, State: forced.Force, Force: forced.Force})
			}
		}
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(out.Circuits, func(a, b system.Circuit) int {
		return cmp.Or(cmp.Compare(a.Target, b.Target), cmp.Compare(a.NodeID, b.NodeID))
	})
	return out, nil
}

// showTasks lists the tasks of the leader.
func (r *nodeReports) showTasks(ctx context.Context, _ any) (any, error) {
	out := system.Tasks{Tasks: []system.Task{}}
	for node, report := range r.all(ctx) {
		for _, t := range report.Tasks {
			t.NodeID = node
			out.Tasks = append(out.Tasks, t)
		}
	}
	slices.SortFunc(out.Tasks, func(a, b system.Task) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.NodeID, b.NodeID))
	})
	return out, nil
}

// showObjectives compares the requests of all nodes with the service level objectives.
func (r *nodeReports) showObjectives(ctx context.Context, _ any) (any, error) {
	reports := r.all(ctx)
	out := system.SLO{Nodes: slices.Sorted(maps.Keys(reports)), Objectives: []system.Objective{}}
	sums := map[string]middleware.Tally{}
	for _, report := range reports {
		if since := state.Time(report.Started.UnixMicro()); out.Since == 0 || since < out.Since {
			out.Since = since
		}
		for class, t := range report.HTTP {
			sums[class] = sums[class].Add(t)
		}
	}
	for _, o := range middleware.Objectives() {
		sum := sums[o.Class]
		failing, inTime := 0.0, 1.0
		if sum.Requests > 0 {
			failing = float64(sum.Errors) / float64(sum.Requests)
			inTime = min(float64(sum.InTime)/float64(sum.Requests), 1) // the two are not read at the same moment
		}
		burn := failing / (1 - o.Target)
		out.Objectives = append(out.Objectives, system.Objective{
			Class: o.Class, Target: o.Target, Requests: sum.Requests, Errors: sum.Errors,
			SLI: sixDigits(1 - failing), Budget: sixDigits(1 - burn), Burn: sixDigits(burn), LatencyMS: o.Latency.Milliseconds(), InTime: sixDigits(inTime),
		})
	}
	return out, nil
}

// sixDigits rounds to six digits after the decimal point.
func sixDigits(x float64) float64 { return math.Round(x*1e6) / 1e6 }
