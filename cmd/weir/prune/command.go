// Package prune implements weir audit prune, which archives the oldest audit entries in a file and removes them.
package prune

import (
	"cmp"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
)

// Command returns weir audit prune. Without --before and --export it makes one call of the operation.
func Command(target *remote.Target) *cobra.Command {
	c := verbs.Command(audit.Prune.Operation, target)
	c.Long = c.Short + "\n\n" +
		"With --before and --export, prune exports the entries before that time, verifies the file on disk, and then removes\n" +
		"them. It never overwrites FILE. After an interruption, repeat the command: it verifies FILE again and removes only\n" +
		"entries that FILE contains. It needs the permissions cluster.admin and audit.read, and a retention policy (weir\n" +
		"audit set-retention). The exit status is 5 if the policy, a legal hold or a webhook keeps entries.\n\n" +
		"With --to and --head, prune makes one call. " + audit.Prune.Doc + "\n\n" +
		"Pruned entries cannot be restored; read them in the export. Guide: weir docs show pruning"
	c.Example = "  weir audit prune --before 400d --export trail-2026-01.ndjson\n" + c.Example
	f := c.Flags()
	f.Lookup("to").Usage, f.Lookup("head").Usage = "without --before: the last entry to remove", "with --to: hash of that entry, as printed by weir audit verify for your export"
	before := f.String("before", "", "remove the entries before this `time`: an age such as 400d, 13mo or 2y, a date (UTC), or a time")
	file := f.String("export", "", "with --before: the `file` that gets the entries first")
	once := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if !f.Changed("before") && !f.Changed("export") {
			return once(c, args)
		}
		if err := checkFlags(c, *before, *file); err != nil {
			return err
		}
		return target.RunE(func(c *cobra.Command, _ []string, runner op.Runner) error {
			return run(c, target, &pruner{runner: runner, file: *file, log: c.ErrOrStderr()}, *before)
		})(c, args)
	}
	return c
}

func checkFlags(c *cobra.Command, before, file string) error {
	for _, name := range []string{"to", "head", "file", "idempotency-key"} {
		if c.Flags().Changed(name) {
			return &failure.UsageError{Key: "--" + name, Problem: "cannot be combined with --before and --export", Fix: "omit it"}
		}
	}
	if before == "" {
		return &failure.UsageError{Key: "--before", Problem: "is missing", Fix: "name the age of the entries to remove, such as 400d"}
	}
	if file == "" || file == "-" {
		return &failure.UsageError{Key: "--export", Problem: "must name a file", Fix: "entries are removed only after they are verified in it"}
	}
	_, err := parseBefore(before, time.Now())
	return err
}

func run(c *cobra.Command, target *remote.Target, p *pruner, before string) error {
	if err := p.plan(c.Context(), before); err != nil {
		return err
	}
	if p.last <= p.result.Base {
		return target.Print(c, p.result)
	}
	if yes, _ := c.Flags().GetBool("yes"); !yes && terminal.Typed(c) { // the flag exists
		question := fmt.Sprintf("This cannot be undone. Move the entries %d to %d to %s?", p.result.Base+1, p.last, output.Clean(p.file))
		if err := terminal.Confirm(c, question); err != nil {
			return err
		}
	}
	if err := p.archive(c.Context()); err != nil {
		return err
	}
	err := p.remove(c.Context())
	return cmp.Or(target.Print(c, p.result), err)
}
