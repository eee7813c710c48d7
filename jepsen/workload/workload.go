// Package workload implements the clients that use a cluster during faults.
package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/core/fault"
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
	// Undos and Merges are the numbers of transfers that a bank has undone, and merged from branches.
	Undos  int `json:"undos,omitempty"`
	Merges int `json:"merges,omitempty"`
	// Downloads and Purges are the numbers of files that were read at a partner, and of purged originals.
	Downloads int `json:"downloads,omitempty"`
	Purges    int `json:"purges,omitempty"`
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

// ErrAbsent is returned by Prepare if the cluster lacks the operations of the workload, because it runs a previous version or keeps
// its feature level.
var ErrAbsent = errors.New("workload: the cluster does not have its operations")

// Probe converts the error of a workload's first call to ErrAbsent if the cluster does not have that operation.
func Probe(err error) error {
	if fault.Is(err, fault.NotFound) || fault.Is(err, fault.FeatureLevel) {
		return ErrAbsent
	}
	return err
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

// JudgeBy is like Judge, but calls check once the audit trail has resolved the unknown outcomes of ops.
func JudgeBy[In, Out any](name string, end *End, check func(limit time.Duration) model.Verdict, ops []history.Operation[In, Out], rules ...func([]history.Operation[In, Out]) []string) (Result, error) {
	r := count(name, ops)
	if end.Trail != nil {
		r.Wrong = history.Account(end.Trail, ops, maxWrong)
		r.Settled = history.Settle(ops, end.Trail.Effect)
	}
	for _, rule := range rules {
		found := rule(ops)
		r.Wrong = append(r.Wrong, found[:min(len(found), maxWrong)]...)
	}
	v := check(checkLimit)
	r.Check = v.Result
	if len(r.Wrong) > 0 {
		r.Check = porcupine.Illegal
	}
	r.Verdict = string(r.Check)
	if r.Check == porcupine.Ok || end.Keep == "" {
		return r, nil
	}
	lines := filepath.Join(end.Keep, name+".jsonl")
	r.Kept = append(r.Kept, lines)
	if err := history.Save(lines, ops); err != nil || v.Result == porcupine.Ok {
		return r, err
	}
	picture := filepath.Join(end.Keep, name+".html")
	r.Kept = append(r.Kept, picture)
	return r, v.Picture(picture)
}

// JudgeExact checks a history with rules that need no search.
func JudgeExact[In, Out any](name string, end *End, ops []history.Operation[In, Out], rules ...func([]history.Operation[In, Out]) []string) (Result, error) {
	return JudgeBy(name, end, func(time.Duration) model.Verdict { return model.Verdict{Result: porcupine.Ok} }, ops, rules...)
}

func (r *Result) second(n int) *Second {
	for len(r.Timeline) <= n {
		r.Timeline = append(r.Timeline, Second{})
	}
	return &r.Timeline[n]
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

// Rest pauses a client between two calls. That distributes the calls over the run, so that faults affect them.
func (c *Cluster) Rest(ctx context.Context, r *rand.Rand) {
	sleep.For(ctx, time.Duration(r.Int64N(int64(c.Pause)+1)))
}

// Backoff is the pause after a failed call. A node that is down fails faster than others respond.
const Backoff = 250 * time.Millisecond

// Insist repeats a call after the faults, when an election can still occur. It reports whether the call succeeded within a minute.
func Insist(ctx context.Context, succeeds func(ctx context.Context) bool) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for !succeeds(ctx) {
		if !sleep.For(ctx, Backoff) {
			return false
		}
	}
	return true
}

// User creates a user with an API key, and returns the token.
func (c *Cluster) User(ctx context.Context, id urn.ID) (string, error) {
	key, err := NewPrincipal(ctx, c.First(c.Root), id, identity.KindUser)
	return key.Token, err
}

// NewPrincipal creates a principal and returns its API key. The store chooses the ID if it is empty.
func NewPrincipal(ctx context.Context, admin op.Runner, id urn.ID, kind string) (key apikey.CreateOutput, err error) {
	p, err := identity.Create.Call(ctx, admin, identity.CreateInput{ID: id, Kind: kind})
	if err != nil {
		return key, fmt.Errorf("workload: create %s: %w", id, err)
	}
	key, err = apikey.Create.Call(ctx, admin, apikey.CreateInput{PrincipalID: p.ID, Name: "workload"})
	if err != nil {
		return key, fmt.Errorf("workload: key of %s: %w", p.ID, err)
	}
	return key, nil
}

// First returns a runner for the first node, for calls outside of the history.
func (c *Cluster) First(token string) op.Runner { return c.Connect(c.Nodes[0], token) }

// OnRandomNode returns a runner for a random node.
func (c *Cluster) OnRandomNode(r *rand.Rand, token string) op.Runner {
	return c.at(r.IntN(len(c.Nodes)), token)
}

// at returns a runner for a node that records request ids.
func (c *Cluster) at(node int, token string) op.Runner {
	return history.Traced(c.Connect(c.Nodes[node], token))
}

// Recorded is the part of a workload that makes calls and keeps their history.
type Recorded[In, Out any] struct {
	Cluster *Cluster
	History *history.Recorder[In, Out]
	name    string
}

// Open begins the history of the workload with a name.
func (w *Recorded[In, Out]) Open(c *Cluster, name string) {
	w.Cluster, w.History, w.name = c, history.NewRecorder[In, Out](name), name
}

// Record makes a call within its time limit, and adds it to the history.
func (w *Recorded[In, Out]) Record(ctx context.Context, client int, in In, call func(ctx context.Context) (Out, error)) history.Outcome {
	ctx, cancel := w.Cluster.Within(ctx)
	defer cancel()
	return w.History.Do(ctx, client, in, call)
}

// Within returns a context with the time limit of a call.
func (c *Cluster) Within(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), c.Patience)
}
