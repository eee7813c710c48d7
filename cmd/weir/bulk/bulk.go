// Package bulk contains the commands weir import, weir export, weir user import and weir user export.
package bulk

import (
	"context"
	"os"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Commands returns weir import and weir export.
func Commands(target *remote.Target) []*cobra.Command {
	progress := terminal.NewBar(os.Stderr)
	commands := []*cobra.Command{importCommand(target, progress), exportCommand(target, progress)}
	for _, c := range commands {
		c.Flags().SortFlags, c.PreRun = false, limitGarbage
		target.Register(c)
		_ = c.RegisterFlagCompletionFunc("scope-id", target.CompleteID(urn.PrefixScope, urn.PrefixOrg)) // both have the flags
		_ = c.RegisterFlagCompletionFunc("environment-id", target.CompleteID(urn.PrefixEnvironment))
	}
	return commands
}

// limitGarbage makes the collector run earlier. Most of the heap is the tables of the program, and by default as much garbage would join them.
func limitGarbage(*cobra.Command, []string) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(35)
	}
}

// connect returns a runner for a long series of calls, with their endpoint, and replaces the names of a scope and an environment by their IDs.
func connect(ctx context.Context, target *remote.Target, scope, environment *urn.ID) (op.Runner, remote.Endpoint, error) {
	runner, endpoint, err := target.Connect(false)
	if err != nil {
		return nil, endpoint, err
	}
	if *scope != "" {
		*scope, err = target.ID(ctx, endpoint, names.Reference{Place: "--scope-id", Text: string(*scope), Prefixes: []string{urn.PrefixScope, urn.PrefixOrg}})
	}
	if err == nil && *environment != "" {
		*environment, err = target.ID(ctx, endpoint, names.Reference{Place: "--environment-id", Text: string(*environment), Prefixes: []string{urn.PrefixEnvironment}})
	}
	return target.ForLongSeries(runner, endpoint), endpoint, err
}

// caller returns the principal of the calls; nothing if it may not read itself.
func caller(ctx context.Context, runner op.Runner) (urn.ID, error) {
	me, err := identity.Me.Call(ctx, runner, identity.MeInput{})
	if err != nil && !fault.Is(err, fault.InsufficientScope) && !fault.Is(err, fault.PermissionDenied) {
		return "", &failure.CallError{Err: err}
	}
	return me.ID, nil
}

// flagNames maps the members of the operations to flags.
var flagNames = map[string]string{
	"type": "--type", "key": "--key", "scope_id": "--scope-id", "level": "--level", "filter": "--filter", "search": "--search",
	"include": "--include", "ids": "--ids", "at": "--at", "environment_id": "--environment-id", "through": "--through",
	"time_zone": "--time-zone",
}
