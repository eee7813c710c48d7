package verbs

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// lookupTimeout limits the time that a table waits for its names, and for its columns.
const lookupTimeout = 5 * time.Second

// columnsFlag adds --columns to a query or a feed.
func (v *verb) columnsFlag() {
	o, f := v.op, v.command.Flags()
	if o.Feed != nil {
		v.layout = output.LayoutOf(o.Feed.Item)
	}
	printsOwnText := v.perform != nil || v.printer != nil || o.Download
	if o.Kind == op.KindCommand || printsOwnText || v.layout.Choices() == nil || f.Lookup("columns") != nil {
		return
	}
	f.Var(&v.chosen, "columns", output.ChoiceUsage)
	_ = v.command.RegisterFlagCompletionFunc("columns", v.completeColumns) // the flag exists and has no completion yet
}

// checkColumns applies --columns. It replaces the text that a command prints in place of a table.
func (v *verb) checkColumns() error {
	if len(v.chosen) == 0 {
		return nil
	}
	v.layout.Chosen = v.chosen
	if err := v.layout.CheckChoice(v.target.Output); err != nil {
		return &failure.UsageError{Key: "--columns", Problem: err.Error()}
	}
	v.form.Text = nil
	return nil
}

// lookup makes the further calls for the table of one call.
type lookup struct {
	*names.Labeler
	command  *cobra.Command
	target   *remote.Target
	endpoint remote.Endpoint
	call     *op.Call
}

// prepareTable lets the table of a query show names. Programs, and the results of commands, cause no further calls.
func (v *verb) prepareTable(c *cobra.Command, runner op.Runner, endpoint remote.Endpoint, call *op.Call) {
	v.layout.Warn = func(text string) { printWarning(c, text) }
	if v.op.Kind == op.KindCommand || !v.target.Output.ForPeople() && len(v.chosen) == 0 {
		return
	}
	v.lookup = &lookup{Labeler: &names.Labeler{Kinds: v.target.Kinds}, command: c, target: v.target, endpoint: endpoint, call: call}
	v.lookup.Runner = v.lookup.like(runner)
	if v.adjustLookup != nil {
		v.adjustLookup(v.lookup)
	}
	input, _ := canon.Parse(call.Input) // a batch has no arguments
	for _, f := range v.path {
		if argument, ok := input.Get(f.Name); ok && argument.Text != "" {
			v.layout.Arguments = append(v.layout.Arguments, argument.Text)
		}
	}
	if endpoint.Token != "" {
		v.layout.Names = v.lookup.names
	}
}

// like returns a runner whose calls have the credential and the consistency of the main call.
func (l *lookup) like(runner op.Runner) op.Runner {
	return remote.Adjusting(l.target.Renewing(runner, l.endpoint), func(call *op.Call) { call.Stale = l.call.Stale })
}

func (l *lookup) names(ids []urn.ID) map[urn.ID]string {
	ctx, cancel := context.WithTimeout(l.command.Context(), lookupTimeout)
	defer cancel()
	return l.Names(ctx, ids)
}

// nameFormerMembers lets a list of members show the names of those that have left.
func (v *verb) nameFormerMembers() {
	v.adjustLookup = func(l *lookup) {
		var in struct{ ID urn.ID }
		if json.Unmarshal(l.call.Input, &in) == nil {
			l.Scope = in.ID
		}
	}
}

// omitTitles keeps a list of reads from reading the objects in it.
func (v *verb) omitTitles() {
	v.adjustLookup = func(l *lookup) { l.WithoutTitles = true }
}

// completeColumns completes the last path in the value of --columns.
func (v *verb) completeColumns(c *cobra.Command, _ []string, text string) ([]cobra.Completion, cobra.ShellCompDirective) {
	columns := v.layout.Choices()
	if kind := c.Flags().Lookup("type"); kind != nil && slices.Contains(columns, "data") && strings.HasPrefix(lastItem(text), "d") {
		columns = append(columns, v.target.Offered(c, func(ctx context.Context, r op.Runner) []string {
			return dataPaths(ctx, r, kind.Value.String())
		})...)
	}
	return completeItem(columns, text), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
}
