package plugin

import (
	"context"
	"strings"

	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

// CountFailure implements integrations.Runtime.
func (r *Runtime) CountFailure(plugin urn.ID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failures[plugin]++
	sleep.Wake(r.failed)
}

func (r *Runtime) reportFailures(ctx context.Context) {
	for sleep.Until(ctx, r.failed) {
		if _, err := r.Flush(ctx); err != nil && ctx.Err() == nil {
			r.config.Log.Warn("failed to report failed hooks", "error", err)
		}
		sleep.For(ctx, reportEvery)
	}
}

// Flush reports the failed before-hooks of this node, and returns whether there were any. After an error they are not counted.
func (r *Runtime) Flush(ctx context.Context) (reported bool, err error) {
	r.flushing.Lock()
	defer r.flushing.Unlock()
	r.mu.Lock()
	all := r.failures
	r.failures = map[urn.ID]uint64{}
	r.mu.Unlock()
	for id, n := range all {
		if err := r.report(ctx, integrations.ReportInput{ID: id, Failures: n}); err != nil {
			return false, err
		}
	}
	return len(all) > 0, nil
}

// recordRefusal adds a refused request to the audit trail, unless the plugin had one within a minute.
func (r *Runtime) recordRefusal(ctx context.Context, plugin urn.ID, reason, host string) error {
	due, err := runner.Read(r.Store, func(v state.View) bool {
		return state.Time(r.Store.Now().UnixMicro()) >= integrations.IncidentsOf(v, plugin).RefusedAt+integrations.RefusalsEvery
	})
	if due {
		err = r.report(ctx, integrations.ReportInput{ID: plugin, Refused: reason, Host: strings.ToValidUTF8(host[:min(len(host), 260)], "")})
	}
	return err
}

// report commits a report in the turn of the plugin's principal.
func (r *Runtime) report(ctx context.Context, in integrations.ReportInput) error {
	_, err := integrations.Report.Call(ctx, op.CausedBy(r.Store.System(), in.ID.WithPrefix(urn.PrefixService)), in)
	return err
}
