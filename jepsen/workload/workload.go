// Package workload implements the clients that use a cluster during faults.
package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/jepsen/nemesis"
)

// Limits of a partition of a history. The time of the checker grows exponentially beyond them.
const (
	maxPerPart    = 600
	maxUnknown    = 8
	clientsToPart = 3
)

// checkLimit is the time limit for the check of one history. Exceeding it is a failure.
const checkLimit = 2 * time.Minute

// Cluster is the cluster that a workload uses.
type Cluster struct {
	// Nodes are the base URLs of the nodes.
	Nodes []string
	// Root is the token of the administrator.
	Root string
	// Connect returns a runner that sends calls to one node without retries.
	Connect func(node, token string) op.Runner
	// Means reach the nodes without the client.
	Means *nemesis.Means
	// Patience is the time limit of a call.
	Patience time.Duration
	// Pause is the maximum pause of a client between two calls.
	Pause time.Duration
}

// Result is the result of a workload.
type Result struct {
	Name       string `json:"name"`
	Operations int    `json:"operations"`
	OK         int    `json:"ok"`
	Refused    int    `json:"refused"`
	Nothing    int    `json:"nothing"`
	Unknown    int    `json:"unknown"`
	// Settled is the number of unknown outcomes that the audit trail resolved.
	Settled int `json:"settled"`
	// Leases is the number of leases that the workers of a queue received.
	Leases int `json:"leases,omitempty"`
	// Wrong contains contradictions to the audit trail and violations of exact rules.
	Wrong []string `json:"wrong,omitempty"`
	// Timeline counts the operations in each second of the run.
	Timeline []Second              `json:"timeline,omitempty"`
	Verdict  string                `json:"verdict"`
	Kept     []string              `json:"kept,omitempty"`
	Check    porcupine.CheckResult `json:"-"`
}

// Second counts the operations that ended within a second. An unknown outcome counts in the second
// in which its call began.
type Second struct {
	Answered int `json:"answered"`
	Nothing  int `json:"nothing"`
	Unknown  int `json:"unknown"`
}

// Skipped is the verdict of a workload whose operations the cluster does not have.
const Skipped = "Skipped"

// Passed reports whether the history is valid and contains enough successful operations.
func (r Result) Passed() bool {
	return r.Verdict == Skipped || r.Check == porcupine.Ok && r.OK+r.Refused >= r.Operations*6/10 && r.OK > 0
}

// Violated reports whether the history is invalid.
func (r Result) Violated() bool { return r.Verdict == string(porcupine.Illegal) }

// Violate adds a violation.
func (r *Result) Violate(wrong string) {
	r.Wrong, r.Check, r.Verdict = append(r.Wrong, wrong), porcupine.Illegal, string(porcupine.Illegal)
}

// Workload is a kind of load. It prepares a cluster before faults begin, runs until the context
// ends, and checks the recorded history.
type Workload interface {
	Name() string
	Prepare(ctx context.Context, c *Cluster) error
	Run(ctx context.Context, seed uint64)
	Judge(ctx context.Context, end *End) (Result, error)
}

// End contains the input for the checks after a run.
type End struct {
	// Keep is the folder for failing histories; empty for none.
	Keep string
	// Trail is the final audit trail. If it is nil, unknown outcomes remain unknown.
	Trail *history.Trail
	// Broken reports that the cluster has not recovered. Checks then make no calls, and judge only the recorded histories.
	Broken bool
}

// Judge checks a history with a model. It saves a failing history with a visualization.
func Judge[In, Out any](name string, end *End, m porcupine.Model, ops []history.Operation[In, Out], rules ...func([]history.Operation[In, Out]) []string) (Result, error) {
	return JudgeBy(name, end, func(limit time.Duration) model.Verdict { return model.Check(m, ops, limit) }, ops, rules...)
}

// JudgeBy is like Judge, but calls check once the unknown outcomes of ops are resolved.
func JudgeBy[In, Out any](name string, end *End, check func(limit time.Duration) model.Verdict, ops []history.Operation[In, Out], rules ...func([]history.Operation[In, Out]) []string) (Result, error) {
	r := settle(name, end, ops, rules...)
	v := check(checkLimit)
	if r.Check == porcupine.Ok {
		r.Check = v.Result
	}
	err := r.keep(end, func(lines string) error { return history.Save(lines, ops) })
	if err != nil || v.Result == porcupine.Ok || end.Keep == "" {
		return r, err
	}
	picture := filepath.Join(end.Keep, name+".html")
	r.Kept = append(r.Kept, picture)
	return r, v.Picture(picture)
}

// JudgeExact checks a history with rules that need no search.
func JudgeExact[In, Out any](name string, end *End, ops []history.Operation[In, Out], rules ...func([]history.Operation[In, Out]) []string) (Result, error) {
	r := settle(name, end, ops, rules...)
	err := r.keep(end, func(lines string) error { return history.Save(lines, ops) })
	return r, err
}

// settle resolves unknown outcomes with the audit trail, and applies rules.
func settle[In, Out any](name string, end *End, ops []history.Operation[In, Out], rules ...func([]history.Operation[In, Out]) []string) Result {
	r := count(name, ops)
	if end.Trail != nil {
		r.Wrong = history.Account(end.Trail, ops, maxWrong)
		r.Settled = history.Settle(ops, end.Trail.Effect)
	}
	for _, rule := range rules {
		found := rule(ops)
		r.Wrong = append(r.Wrong, found[:min(len(found), maxWrong)]...)
	}
	r.Check = porcupine.Ok
	if len(r.Wrong) > 0 {
		r.Check = porcupine.Illegal
	}
	return r
}

func (r *Result) second(n int) *Second {
	for len(r.Timeline) <= n {
		r.Timeline = append(r.Timeline, Second{})
	}
	return &r.Timeline[n]
}

// keep stores the verdict, and a failing history.
func (r *Result) keep(end *End, save func(lines string) error) error {
	r.Verdict = string(r.Check)
	if r.Check == porcupine.Ok || end.Keep == "" {
		return nil
	}
	lines := filepath.Join(end.Keep, r.Name+".jsonl")
	r.Kept = append(r.Kept, lines)
	return save(lines)
}

// count counts the outcomes of a history.
func count[In, Out any](name string, ops []history.Operation[In, Out]) Result {
	r := Result{Name: name, Operations: len(ops)}
	for _, o := range ops {
		at := o.Return
		if o.Outcome == history.Unknown {
			at = o.Call
		}
		second := r.second(int(at / int64(time.Second)))
		switch o.Outcome {
		case history.OK:
			r.OK++
			second.Answered++
		case history.Refused:
			r.Refused++
			second.Answered++
		case history.Nothing:
			r.Nothing++
			second.Nothing++
		case history.Unknown:
			r.Unknown++
			second.Unknown++
		}
	}
	return r
}

// pause distributes the operations of a partition over the run, so that faults affect them.
func (c *Cluster) pause(ctx context.Context, r *rand.Rand) {
	sleep.For(ctx, time.Duration(r.Int64N(int64(c.Pause)+1)))
}

// budget limits the operations of one partition.
type budget struct {
	mu            sync.Mutex // guards both
	left, unknown int
}

func newBudget(calls int) *budget { return &budget{left: calls, unknown: maxUnknown} }

func (b *budget) take() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.left--
	return b.left >= 0 && b.unknown > 0
}

func (b *budget) spend(o history.Outcome) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if o == history.Unknown {
		b.unknown--
	}
}

// User creates a principal with an API key, and returns the token.
func (c *Cluster) User(ctx context.Context, id urn.ID) (string, error) {
	admin := c.Connect(c.Nodes[0], c.Root)
	if _, err := identity.Create.Call(ctx, admin, identity.CreateInput{ID: id, Kind: identity.KindUser}); err != nil {
		return "", fmt.Errorf("workload: create %s: %w", id, err)
	}
	key, err := apikey.Create.Call(ctx, admin, apikey.CreateInput{PrincipalID: id, Name: "workload"})
	if err != nil {
		return "", fmt.Errorf("workload: key of %s: %w", id, err)
	}
	return key.Token, nil
}

// OnRandomNode returns a runner for a random node.
func (c *Cluster) OnRandomNode(r *rand.Rand, token string) op.Runner {
	return c.at(r.IntN(len(c.Nodes)), token)
}

// at returns a runner for a node that records request ids.
func (c *Cluster) at(node int, token string) op.Runner {
	return history.Traced(c.Connect(c.Nodes[node], token))
}

// recorded is the part of a workload that makes calls and keeps their history.
type recorded[In, Out any] struct {
	cluster *Cluster
	history *history.Recorder[In, Out]
}

func (w *recorded[In, Out]) open(c *Cluster, name string) {
	w.cluster, w.history = c, history.NewRecorder[In, Out](name)
}

// record makes a call within its time limit, and adds it to the history.
func (w *recorded[In, Out]) record(ctx context.Context, client int, in In, call func(ctx context.Context) (Out, error)) history.Outcome {
	ctx, cancel := w.cluster.Within(ctx)
	defer cancel()
	return w.history.Do(ctx, client, in, call)
}

// Within returns a context with the time limit of a call.
func (c *Cluster) Within(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), c.Patience)
}
