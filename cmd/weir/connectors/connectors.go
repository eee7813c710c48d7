// Package connectors adapts the derived commands of weir connector to files and people, and verifies what partners have signed.
package connectors

import (
	"encoding/json"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Commands returns the verbs of weir connector that are not plain calls.
func Commands(target *remote.Target) []*cobra.Command {
	whole := func(o *op.Operation) *cobra.Command { return verbs.Printing(o, target, printer(target, describe)) }
	return []*cobra.Command{
		newInvite(target), newAccept(target), newApprove(target), newRepin(target), newReclaim(target), newDoctor(target), newVerify(target),
		whole(connector.Get.Operation), whole(connector.SetTerms.Operation), whole(connector.Reject.Operation),
		whole(connector.Suspend.Operation), whole(connector.Resume.Operation), whole(connector.Revoke.Operation), whole(connector.Retry.Operation),
		verbs.Printing(connector.GetStatus.Operation, target, printer(target, func(s *connector.Status) string { return Table(statusRows(s)) })),
		verbs.Printing(connector.ShowIdentity.Operation, target, printer(target, describeIdentity)),
		verbs.Printing(connector.RotateKey.Operation, target, printer(target, describeIdentity)),
		asFile(exchange.GetReceipt.Operation, target), asFile(exchange.ObjectEvidence.Operation, target), newEvidence(target), newVerifyEvidence(target),
	}
}

// printer returns a printer with a text for the default format.
func printer[T any](target *remote.Target, text func(*T) string) verbs.Printer {
	return func(c *cobra.Command, raw op.JSON) error {
		var v T
		if err := json.Unmarshal(raw, &v); err != nil {
			return err
		}
		return show(c, target.Output, raw, text(&v))
	}
}

// asFile returns a command that prints JSON in place of a table.
func asFile(o *op.Operation, target *remote.Target) *cobra.Command {
	c := verbs.Command(o, target)
	c.Example += " > " + c.Name() + ".json"
	c.PreRun = func(c *cobra.Command, _ []string) {
		if !c.Flags().Changed("output") {
			target.Output = output.JSON
		}
	}
	return c
}

// withFile adds a last argument to a command: a file, whose text becomes the value of a flag after a check.
func withFile(c *cobra.Command, flag, doc string, check func(text string) error) {
	derived, run, before := c.Args, c.RunE, len(strings.Fields(c.Use))-1
	c.Use += " FILE"
	if before == 0 {
		c.Long += "\n\nArguments:"
	}
	c.Long += "\n  FILE  " + doc + "; - reads the standard input"
	c.Flags().Lookup(flag).Usage = "same as FILE"
	complete := c.ValidArgsFunction
	c.ValidArgsFunction = func(c *cobra.Command, args []string, text string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) == before {
			return nil, cobra.ShellCompDirectiveDefault
		}
		return complete(c, args, text)
	}
	given := func() bool { return c.Flags().Changed(flag) || c.Flags().Changed("file") }
	c.Args = func(c *cobra.Command, args []string) error {
		if given() {
			return derived(c, args)
		}
		return takesItsUsage(c, args)
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		if given() {
			return run(c, args)
		}
		text, err := readText(c, "FILE", args[before])
		if err == nil {
			err = check(text)
		}
		if err == nil {
			err = c.Flags().Set(flag, text)
		}
		if err != nil {
			return err
		}
		return run(c, args[:before])
	}
}

// takesItsUsage accepts the arguments in the usage line of a command.
func takesItsUsage(c *cobra.Command, args []string) error {
	if names := strings.Fields(c.Use)[1:]; len(args) != len(names) {
		return &failure.UsageError{Key: "connector " + c.Name(), Problem: "takes " + strings.Join(names, " "), Fix: "see " + c.CommandPath() + " --help"}
	}
	return nil
}

// fetch returns the connector with an ID or a name.
func fetch(c *cobra.Command, target *remote.Target, name string) (shown connector.Connector, err error) {
	runner, endpoint, err := target.Connect(false)
	if err != nil {
		return shown, err
	}
	ctx, cancel := target.Context(c.Context())
	defer cancel()
	id, err := target.ID(ctx, endpoint, names.Reference{Place: "ID", Text: name, Prefixes: []string{urn.PrefixConnector}})
	if err != nil {
		return shown, err
	}
	if shown, err = connector.Get.Call(ctx, runner, connector.GetInput{ID: id}); err != nil {
		return shown, &failure.CallError{Err: err, Flags: map[string]string{"id": "ID"}}
	}
	return shown, nil
}
