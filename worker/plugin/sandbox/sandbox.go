// Package sandbox runs the modules of plugins in confined child processes, and shares processes and cores among tenants.
package sandbox

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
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

// ErrClosed is the error of calls during and after Close.
var ErrClosed = errors.New("the sandbox of plugins is closed")

// Config contains the settings of a Pool.
type Config struct {
	Command []string // a program that calls host.Main; by default this executable with "plugin-host"
	Cores   int      // for runs and compilations together; by default half of GOMAXPROCS, and at least 1
}

// Module identifies the program of a plugin.
type Module struct {
	Tenant, Plugin string
	Digest         string // a changed digest replaces the process
	// Load returns the module when a process starts. It can outlast the call, and its context has only the values of the caller's.
	Load func(context.Context) ([]byte, error)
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
	Duration time.Duration // without compilation and waiting for a turn
}

// Pool contains the processes of a node's plugins.
type Pool struct {
	command []string
	limits  struct{ before, after, compile, stop time.Duration }
	cores   cores
	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex
	slots   []*slot // the longest idle one first
	waiting []*claim
}

// New returns a pool. It starts no process and no goroutine.
func New(c Config) *Pool {
	p := &Pool{command: c.Command, cores: cores{tenants: map[string]float64{}}}
	p.limits.before, p.limits.after, p.limits.compile, p.limits.stop = BeforeLimit, AfterLimit, CompileLimit, stopLimit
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
// the caller waits neither for a compilation that it has given up nor for the cleanup after a run.
func (p *Pool) use(ctx context.Context, purpose purpose, m Module, r *Run) (Result, error) {
	c := &claim{key{m.Tenant, m.Plugin, purpose}, m.Tenant, m.Digest, make(chan *slot, 1)}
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
	done := make(chan outcome, 1)
	go func() {
		var o outcome
		if s.process == nil {
			s.process, o.err = p.prepare(ctx, s.key, m)
			p.compiled(s)
		}
		if o.err != nil || r == nil {
			p.release(s)
			done <- o
			return
		}
		defer p.release(s)
		o.result, o.err = s.process.run(ctx, r, p.limit(purpose))
		done <- o
		s.process.settle(p.limits.stop)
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

func (p *Pool) limit(purpose purpose) time.Duration {
	if purpose == after {
		return p.limits.after
	}
	return p.limits.before
}

// prepare returns a process that has compiled m. Only a check ends with its caller, since no later call can use its process.
func (p *Pool) prepare(ctx context.Context, k key, m Module) (*process, error) {
	if k.purpose != checking {
		ctx = context.WithoutCancel(ctx)
	}
	loading, cancel := context.WithTimeout(ctx, CompileLimit)
	defer cancel()
	defer context.AfterFunc(p.ctx, cancel)()
	module, err := m.Load(loading)
	if err != nil {
		return nil, fmt.Errorf("load the module of the plugin: %w", err)
	}
	if len(module) > frame.MaxInput {
		return nil, &Failure{Reason: frame.InvalidModule, Detail: "the file is too large"}
	}
	child, err := p.start(k.tenant)
	if err != nil {
		return nil, fmt.Errorf("start the process of the plugin: %w", err)
	}
	if err := child.compile(ctx, module, p.limits.compile); err != nil {
		child.kill()
		return nil, err
	}
	return child, nil
}
