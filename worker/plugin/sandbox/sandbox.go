// Package sandbox runs the modules of plugins in confined child processes, and shares processes and cores among tenants.
package sandbox

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/worker/plugin/frame"
)

// The limits of a run and of a pool.
const (
	MaxOutput    = frame.MaxOutput // of both outputs together
	MaxRequests  = frame.MaxRequests
	MaxLog       = frame.MaxLog
	BeforeLimit  = 500 * time.Millisecond
	AfterLimit   = 10 * time.Second
	CompileLimit = 30 * time.Second
	MaxProcesses = 16
)

// The time limit of a run is BeforeLimit or AfterLimit, plus timePerKiB of its input, but at most maxExtraTime.
const (
	timePerKiB   = 4 * time.Millisecond
	maxExtraTime = 2500 * time.Millisecond
)

var (
	// ErrClosed is the error of calls during and after Close.
	ErrClosed = errors.New("the sandbox of plugins is closed")
	// ErrOverloaded is the error of work that has reached the limit on the clock before it has used its own time.
	ErrOverloaded = errors.New("the machine is too busy to run the plugin; try again")
)

// Config contains the settings of a Pool.
type Config struct {
	Command []string // a program that calls host.Main; by default this executable with "plugin-host"
	Cores   int      // for runs and compilations together; by default half of GOMAXPROCS, and at least 1
}

// Module identifies the program of a plugin.
type Module struct {
	Tenant, Plugin string
	Digest         string // a changed digest replaces the process
	// Load returns the module before its first process starts. It can outlast the call, and its context has only the values of the caller's.
	Load func(context.Context) ([]byte, error)
	// Report gets the reason why the module has no process, at most once a minute. It may be nil.
	Report func(error)
}

// Run is one call of a hook.
type Run struct {
	Module Module
	Party  string // takes turns with the others that wait for a process; by default the tenant of the module
	Input  []byte // one line of JSON without the newline; the caller must not change it afterwards
	// Serve is nil for a before-hook. For an after-hook it answers one line of the standard output with one line for the standard
	// input, both without the newline. Its context ends at the latest with the run, which does not wait for it to return.
	Serve func(ctx context.Context, request []byte) []byte
	// Debug returns the log and the details of a before-hook too. It is for the author's own input, never for a node.
	Debug bool
}

// Result is the outcome of a run. Log and Duration are also set with a Failure.
type Result struct {
	Output   []byte        // the standard output of a before-hook
	Log      []byte        // the first MaxLog bytes of an after-hook's standard error
	Duration time.Duration // the time that counts towards the limit
}

// Pool contains the processes of a node's plugins.
type Pool struct {
	command []string
	limits  limits
	cores   cores
	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	running sync.WaitGroup
	checked atomic.Pointer[checkedCode]

	mu      sync.Mutex
	slots   []*slot // the longest idle one first
	waiting []*claim
}

// limits has the constants that tests change.
type limits struct {
	before, after, compile time.Duration
	firstLoad, laterLoad   time.Duration
	clockFactor            int
}

// New returns a pool. It starts no process and no goroutine.
func New(c Config) *Pool {
	p := &Pool{command: c.Command, cores: cores{tenants: map[string]float64{}}}
	p.limits = limits{
		before: BeforeLimit, after: AfterLimit, compile: CompileLimit, firstLoad: firstLoadWait, laterLoad: laterLoadWait, clockFactor: clockFactor,
	}
	p.cores.count = c.Cores
	if c.Cores < 1 {
		p.cores.count = max(1, runtime.GOMAXPROCS(0)/2)
	}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p
}

// Close ends all processes and waits for them.
func (p *Pool) Close() {
	p.mu.Lock()
	p.cancel()
	p.dispatch()
	p.mu.Unlock()
	p.running.Wait()
}

// Check compiles module in a process of its own. The error is a *Failure if the module is at fault.
func (p *Pool) Check(ctx context.Context, tenant string, module []byte) error {
	_, err := p.use(ctx, checking, Module{Tenant: tenant, Load: func(context.Context) ([]byte, error) { return module, nil }}, nil)
	return err
}

// Warm starts the process for the before-hooks of m and compiles the module.
func (p *Pool) Warm(ctx context.Context, m Module) error {
	_, err := p.use(ctx, before, m, nil)
	return withoutDetail(err)
}

// Run runs a hook in a new instance. The error is a *Failure if the plugin is at fault; other errors are the node's.
func (p *Pool) Run(ctx context.Context, r Run) (Result, error) {
	if len(r.Input) > frame.MaxInput {
		return Result{}, &Failure{Reason: frame.Memory}
	}
	if r.Serve != nil {
		return p.use(ctx, after, r.Module, &r)
	}
	result, err := p.use(ctx, before, r.Module, &r)
	if r.Debug {
		return result, err
	}
	result.Log = nil
	return result, withoutDetail(err)
}

// use waits for the process of m, starts it if necessary, and runs r unless it is nil. The work has its own goroutine, so that
// the caller waits neither for work that it has given up nor for the cleanup after a run.
func (p *Pool) use(ctx context.Context, purpose purpose, m Module, r *Run) (Result, error) {
	ctx, cancel := context.WithCancel(ctx) // no run begins after the call has returned
	defer cancel()
	c := &claim{key: key{m.Tenant, m.Plugin, purpose}, party: m.Tenant, digest: m.Digest, granted: make(chan *slot, 1)}
	if r != nil && r.Party != "" {
		c.party = r.Party
	}
	s, err := p.acquire(ctx, c)
	if err != nil {
		return Result{}, err
	}
	type outcome struct {
		result Result
		err    error
	}
	done := make(chan outcome, 2) // an early error of prepare, and the outcome
	go func() {
		var o outcome
		if s.process == nil {
			o.err = p.prepare(ctx, s, m, func(early error) {
				r = nil
				done <- outcome{err: early}
			})
		}
		if o.err != nil || r == nil {
			p.release(s)
			done <- o
			return
		}
		defer p.release(s)
		o.result, o.err = s.process.run(ctx, r, p.limit(purpose, len(r.Input)))
		done <- o
		s.process.settle()
	}()
	select {
	case o := <-done:
		if o.err != nil && p.ctx.Err() != nil {
			return Result{}, ErrClosed
		}
		return o.result, o.err
	case <-ctx.Done():
		return Result{}, ctx.Err()
	}
}

// limit returns the time limit of a run whose input has a size.
func (p *Pool) limit(purpose purpose, size int) time.Duration {
	extra := min(time.Duration(size)*timePerKiB/1024, maxExtraTime)
	if purpose == after {
		return p.limits.after + extra
	}
	return p.limits.before + extra
}
