// Package plugin runs the programs of plugins in the sandbox, and answers the requests of their after-hooks.
package plugin

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/outbound"
	"github.com/weir-store/weir/worker/plugin/sandbox"
	"github.com/weir-store/weir/worker/runner"
)

// Store is the interface of the node for plugins. Their calls take the way of all others.
type Store interface {
	runner.Store
	op.Runner
	// Unconfirmed calls fn with the newest state of this node, also while it has no leader.
	Unconfirmed(ctx context.Context, fn func(*op.View) error) error
}

// Config is the configuration of a Runtime.
type Config struct {
	Sandbox  sandbox.Config
	Outbound outbound.Config
	// TLS replaces the default TLS configuration.
	TLS *tls.Config
	// Observe is called after each run, with before or after, and with ok or the cause of the failure. It may be nil.
	Observe func(hook, outcome string, took time.Duration)
	Log     *slog.Logger
}

// Runtime implements integrations.Runtime, and runs after-hooks for worker/webhook.
type Runtime struct {
	// Store must be set before the first run.
	Store Store
	Pool  *sandbox.Pool

	config Config
	client *http.Client

	mu sync.Mutex
	// failures are the failed before-hooks that are not reported yet.
	failures map[urn.ID]uint64
	// flushing is held during a report of failures, so that Flush returns after the running one.
	flushing sync.Mutex
	failed   chan struct{}
}

// New returns a Runtime that has no process yet.
func New(c Config) *Runtime {
	return &Runtime{
		Pool: sandbox.New(c.Sandbox), config: c, client: outbound.New(c.Outbound, outbound.Destination{User: true, TLS: c.TLS, MaxAnswer: maxResponse + 1}),
		failures: map[urn.ID]uint64{}, failed: make(chan struct{}, 1),
	}
}

// Compile implements integrations.Runtime.
func (r *Runtime) Compile(ctx context.Context, tenant urn.ID, module []byte) error {
	err := r.Pool.Check(ctx, string(tenant), module)
	if f, invalid := errors.AsType[*sandbox.Failure](err); invalid {
		return fault.New(fault.ValidationFailed, "%s: %s", integrations.ModuleFile, f.Error())
	}
	return unavailable(ctx, err)
}

// unavailable returns the fault for an error that the plugin has not caused.
func unavailable(ctx context.Context, err error) error {
	switch _, known := fault.Of(err); {
	case err == nil || known || errors.Is(ctx.Err(), context.Canceled):
		return err
	case ctx.Err() != nil || errors.Is(err, sandbox.ErrOverloaded): // the command was not proposed, so its outcome is known
		return fault.New(fault.DependencyUnavailable, "this node is too busy to compile the plugin in time; nothing was changed, try again").With("retry_after", int64(1))
	}
	return fault.New(fault.DependencyUnavailable, "this node cannot run plugins now; try again, or ask an operator to read its log").With("retry_after", int64(1)).Wrap(err)
}

// RunBefore implements integrations.Runtime.
func (r *Runtime) RunBefore(ctx context.Context, p *integrations.Row, tenant urn.ID, input []byte) ([]byte, error) {
	result, err := r.run(ctx, "before", sandbox.Run{Module: r.module(p), Party: string(tenant), Input: input})
	if f, failed := errors.AsType[*sandbox.Failure](err); failed {
		return nil, integrations.Failure(f.Reason)
	}
	return result.Output, unavailable(ctx, err)
}

// run runs a hook. The error is a *sandbox.Failure, unless the caller has given up, the node is stopping, or the plugin was replaced.
func (r *Runtime) run(ctx context.Context, hook string, run sandbox.Run) (sandbox.Result, error) {
	result, err := r.Pool.Run(ctx, run)
	outcome := "ok"
	switch f, failed := errors.AsType[*sandbox.Failure](err); {
	case err == nil:
	case failed:
		outcome = f.Reason
	case errors.Is(ctx.Err(), context.Canceled), errors.Is(err, sandbox.ErrClosed), op.IsOutdatedBasis(err):
		return result, err
	default:
		outcome = string(causeOf(ctx, err))
		err = &sandbox.Failure{Reason: outcome}
	}
	if r.config.Observe != nil {
		r.config.Observe(hook, outcome, result.Duration)
	}
	return result, err
}

// The pauses between two looks at the plugins, and between two reports of failures.
const (
	watchEvery  = 250 * time.Millisecond
	reportEvery = 2 * time.Second
)

// Run does the background work of a node until the context ends.
func (r *Runtime) Run(ctx context.Context) {
	var background sync.WaitGroup
	defer background.Wait()
	background.Go(func() { r.reportFailures(ctx) })
	var seen *hooked
	for ctx.Err() == nil {
		revision := r.Store.Published()
		err := r.Store.Look(func(v state.View) error {
			r.dropEnded(v)
			var last hooked
			last.id, last.version = integrations.LastHooked(v)
			if seen != nil && last != *seen {
				background.Go(r.warm(ctx, v, last.id))
			}
			seen = &last
			return nil
		})
		if err != nil && ctx.Err() == nil {
			r.config.Log.Warn("failed to read the plugins", "error", err)
		}
		sleep.For(ctx, watchEvery)
		runner.Wait(ctx, r.Store, revision, time.Time{})
	}
}

type hooked struct {
	id      urn.ID
	version uint64
}

// warm returns the function that compiles a plugin before the first change needs it.
func (r *Runtime) warm(ctx context.Context, v state.View, id urn.ID) func() {
	p, ok := integrations.Find(v, id)
	return func() {
		if !ok || p.Status != integrations.Active {
			return
		}
		if err := r.Pool.Warm(ctx, r.module(p)); err != nil && ctx.Err() == nil {
			r.config.Log.Debug("failed to compile a plugin in advance", "plugin", id, "error", err)
		}
	}
}

// dropEnded ends the processes of the plugins that are not active any more.
func (r *Runtime) dropEnded(v state.View) {
	for _, id := range r.Pool.Plugins() {
		if p, ok := integrations.Find(v, urn.ID(id)); ok && p.Status != integrations.Active {
			r.Pool.Drop(id)
		}
	}
}
