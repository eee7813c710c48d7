// Package rewrite contains weir object rewrite, which changes the data of all objects of a type. See DESIGN.md.
package rewrite

import (
	"context"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

const maxParallel = 32

// options are the arguments and flags of the command.
type options struct {
	// list selects the objects.
	list                objects.ListInput
	expression, program string
	reason, resume      string
	dryRun              bool
	allowExposure       bool
	parallel            int
}

// Command returns weir object rewrite.
func Command(target *remote.Target) *cobra.Command {
	var o options
	c := &cobra.Command{
		Use: "rewrite TYPE", Short: "Change the data of all objects of a type with jq or a program.",
		Long: "Rewrite computes new data for each object, and patches the version that it has read. If another caller was\n" +
			"faster, it reads and computes again. All changes have one request ID, for --resume and for weir undo. The exit\n" +
			"status is 1 if an object was skipped. See weir docs show rewrite.\n\n" +
			"Before you rename a field, add it to renamed in the contract of the type. Redactions, protected fields and\n" +
			"unique constraints do not follow a value otherwise.",
		Example: "  weir object rewrite contact --jq '.mobile = .phone | del(.phone)' --dry-run\n" +
			"  weir object rewrite order --all-data --jq '.total |= tonumber'",
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, args []string) error {
			o.list.Type = args[0]
			return o.run(c, target)
		},
	}

	f := c.Flags()
	f.SortFlags = false
	f.StringVar(&o.expression, "jq", "",
		"jq expression that turns the data of an object into the new data; $object has its other fields")
	f.StringVar(&o.program, "exec", "",
		"shell command that reads the data of objects as JSON lines, and prints a line for each, in the same order")
	f.StringVar(&o.list.Filter, "filter", "", "only objects that satisfy this condition, as for weir object list")
	f.BoolVar(&o.list.AllData, "all-data", false,
		"change the objects of all users; requires the permissions data.read and data.write")
	f.BoolVar(&o.list.OwnedOnly, "owned-only", false, "only objects that you own")
	f.StringVar((*string)(&o.list.ScopeID), "scope-id", "", "only objects in this scope")
	f.StringVar((*string)(&o.list.EnvironmentID), "environment-id", "",
		"only objects in this environment, and those shared into it")
	f.BoolVar(&o.dryRun, "dry-run", false, "have the store try the changes, and show some of them, but change nothing")
	f.BoolVar(&o.allowExposure, "allow-exposure", false,
		"also change the objects in which a redacted value gets a path that is not redacted")
	f.StringVar(&o.resume, "resume", "",
		"continue the rewrite with this `REQUEST_ID`, without the objects that it has changed")
	f.StringVar(&o.reason, "reason", "", "reason for the change, kept in the history of each object")
	f.IntVar(&o.parallel, "parallel", 8, "number of batches that are sent at the same time")
	_ = c.RegisterFlagCompletionFunc("scope-id", target.CompleteID(urn.PrefixScope, urn.PrefixOrg)) // both flags exist
	_ = c.RegisterFlagCompletionFunc("environment-id", target.CompleteID(urn.PrefixEnvironment))

	return c
}

// check returns an error for options that do not fit together.
func (o *options) check(c *cobra.Command) error {
	if strings.TrimSpace(o.list.Type) == "" {
		return &failure.UsageError{Key: "TYPE", Problem: "is empty", Fix: "name the type of the objects"}
	}

	// A variable that is not set must not select more objects, or start the rewrite again.
	for _, name := range []string{"jq", "exec", "filter", "scope-id", "environment-id", "resume"} {
		if flag := c.Flags().Lookup(name); flag.Changed && strings.TrimSpace(flag.Value.String()) == "" {
			return &failure.UsageError{Key: "--" + name, Problem: "is empty", Fix: "give it a value, or omit it"}
		}
	}

	if (o.expression == "") == (o.program == "") {
		return &failure.UsageError{Key: "--jq, --exec", Problem: "exactly one must be set", Fix: "try --jq '.done = true'"}
	}

	if o.parallel < 1 || o.parallel > maxParallel {
		return &failure.UsageError{Key: "--parallel", Problem: "must be from 1 to " + strconv.Itoa(maxParallel)}
	}

	// The store would otherwise refuse each object for it.
	patch := objects.Patch.Example.(objects.PatchInput)
	patch.Reason = o.reason
	raw, _ := op.Marshal(patch) // it has only texts and numbers
	if f := op.ParseInto(raw, &patch); f != nil {
		return &failure.UsageError{Key: "--reason", Problem: f.Items[0].Detail}
	}

	return nil
}

func (o *options) run(c *cobra.Command, target *remote.Target) error {
	if err := o.check(c); err != nil {
		return err
	}

	r := &rewrite{options: o, report: newReport(c, o), progress: terminal.NewBar(c.ErrOrStderr())}
	r.transform = &program{command: o.program, stderr: c.ErrOrStderr()}
	if o.expression != "" {
		var err error
		if r.transform, err = compile(o.expression); err != nil {
			return err
		}
	}

	ctx := c.Context()
	if err := r.connect(ctx, target); err != nil {
		return err
	}

	r.warnOfHiddenFilter(ctx)
	if terminal.Is(c.ErrOrStderr()) {
		r.count(ctx)
	}

	err := r.run(ctx)
	r.progress.Clear()
	r.report.warnLast(r.moves.warning())

	return r.report.print(target, err)
}

// connect sets the runners and the request ID, and replaces the names of a scope and an environment by their IDs.
func (r *rewrite) connect(ctx context.Context, target *remote.Target) error {
	runner, endpoint, err := target.ConnectWithOwnVersions()
	if err != nil {
		return err
	}

	r.reader = target.ForLongSeries(runner, endpoint)
	if c, ok := runner.(*client.Client); ok {
		runner = c.WithoutLimitWaits() // the limit of one object must not hold up its batch
	}
	r.writer = target.Renewing(target.Patient(runner), endpoint)

	resolve := func(flag string, id *urn.ID, prefixes ...string) {
		if err == nil && *id != "" {
			*id, err = target.ID(ctx, endpoint, names.Reference{Place: flag, Text: string(*id), Prefixes: prefixes})
		}
	}
	resolve("--scope-id", &r.list.ScopeID, urn.PrefixScope, urn.PrefixOrg)
	resolve("--environment-id", &r.list.EnvironmentID, urn.PrefixEnvironment)
	if err != nil {
		return err
	}

	unrestricted, err := target.Unrestricted(endpoint)
	if err != nil {
		return err
	}

	trail := r.reader
	if r.list.AllData {
		trail = unrestricted
	}

	if r.history, err = openHistory(ctx, trail, r.resume, endpoint.Branch); err != nil {
		return err
	}

	r.guards = &guards{runner: unrestricted, typ: r.list.Type, report: r.report}

	return r.guards.load(ctx)
}
