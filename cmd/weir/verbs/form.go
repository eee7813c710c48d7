package verbs

import (
	"cmp"
	"slices"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/sample"
)

// Form is another command for an operation, with other arguments and flags.
type Form struct {
	Name, Example string
	// Args are the fields that are arguments; all others are flags. Without any, those in the path of the route are.
	Args []string
	// Words are the names of arguments and flags by field, if they differ from the names of the fields.
	Words map[string]string
	// Optional are required fields that the command line can omit, since Perform sets them.
	Optional []string
	// Printer prints the output; nil for the usual formats.
	Printer Printer
	// Final returns why a call cannot be undone, or nothing. It is for commands that ask for confirmation only with some inputs.
	Final func(call *op.Call) string
	// Perform makes the call and prints its result; nil for the usual way.
	Perform func(c *cobra.Command, runner op.Runner, call *op.Call) error
	// Text is like Perform, but replaces only the format table.
	Text func(c *cobra.Command, runner op.Runner, call *op.Call) error
}

// Command returns the command of an operation in this form.
func (form Form) Command(o *op.Operation, target *remote.Target) *cobra.Command {
	return form.newVerb(o, target).command
}

func (form Form) isArgument(f *op.Field) bool {
	return form.Args == nil && f.Path || slices.Contains(form.Args, f.Name)
}

// word returns the name of a field's flag or argument.
func (form Form) word(f *op.Field) string { return cmp.Or(form.Words[f.Name], sample.Word(f.Name)) }
