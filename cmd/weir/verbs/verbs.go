// Package verbs derives the client commands from the declarations of operations: weir object create
// calls object.create.
package verbs

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/sample"
	"github.com/weir-store/weir/transport/wire"
)

// Commands returns a command for each noun, with a subcommand for each operation that clients can
// call.
func Commands(sets []*op.Set, target *remote.Target) []*cobra.Command {
	var nouns []*cobra.Command
	byName := map[string]*cobra.Command{}
	for _, set := range sets {
		for _, o := range set.Operations() {
			if !Shown(o) {
				continue
			}
			noun := byName[set.Noun]
			if noun == nil {
				noun = &cobra.Command{Use: sample.Word(set.Noun), Short: set.Short, Long: set.Doc, GroupID: set.Group}
				byName[set.Noun] = noun
				nouns = append(nouns, noun)
			}

			v := derivedForm(o).newVerb(o, target)
			v.set = set
			noun.AddCommand(v.command)
		}
	}
	return nouns
}

// Command returns the command of one operation, for use under another name.
func Command(o *op.Operation, target *remote.Target) *cobra.Command {
	return Form{}.newVerb(o, target).command
}

// Printer prints the output of a successful call. The command returns its error.
type Printer func(c *cobra.Command, output op.JSON) error

// Printing returns the command of one operation with its own printer.
func Printing(o *op.Operation, target *remote.Target, printer Printer) *cobra.Command {
	return Form{Printer: printer}.Command(o, target)
}

// Replace adds commands to a noun, in place of the derived ones with the same names.
func Replace(noun *cobra.Command, commands ...*cobra.Command) {
	for _, c := range commands {
		if at := slices.IndexFunc(noun.Commands(), func(derived *cobra.Command) bool { return derived.Name() == c.Name() }); at >= 0 {
			noun.RemoveCommand(noun.Commands()[at])
		}
		noun.AddCommand(c)
	}
}

// Shown reports whether an operation has a command.
func Shown(o *op.Operation) bool {
	return !o.Internal && o.Path != "" && (o.Kind != op.KindStream || o.Feed != nil)
}

const operationKey = "operation"

// OperationOf returns the name of the operation from which a command is derived; empty for a hand-written command.
func OperationOf(c *cobra.Command) string { return c.Annotations[operationKey] }

// verb is the command of one operation.
type verb struct {
	form    Form
	op      *op.Operation
	target  *remote.Target
	command *cobra.Command
	path    []*op.Field
	inputs  []*input
	layout  output.Layout
	printer Printer
	// set has the other operations of the noun; nil for a hand-written command.
	set *op.Set
	// wrap returns the runner for the call, if the command does more than call its operation.
	wrap func(c *cobra.Command, runner op.Runner, finder *names.Finder) (op.Runner, error)
	// perform makes the call and prints its result, if that is not done in the usual way.
	perform func(c *cobra.Command, runner op.Runner, call *op.Call) error
	// shorten returns the part of an output that the format table shows.
	shorten func(c *cobra.Command, output op.JSON) (op.JSON, error)
	// check returns the error of a successful call whose output reports a failure. It runs after the output is printed.
	check func(c *cobra.Command, output op.JSON) error

	// chosen is the value of --columns. lookup is nil unless a query prints a table, and adjustLookup can change it.
	chosen       output.Choice
	lookup       *lookup
	adjustLookup func(*lookup)

	callOptions
	file            string
	all, watch, yes bool

	// template is the value of the flag, and base the template that it names; nil without one.
	template string
	base     *base

	nodeFields
}

// callOptions are the values of the flags that are not part of the input.
type callOptions struct{ at, consistency, key, ifMatch string }

func (form Form) newVerb(o *op.Operation, target *remote.Target) *verb {
	v := &verb{form: form, op: o, target: target, layout: output.LayoutOf(o.Output), printer: form.Printer, perform: form.Perform}
	use := []string{cmp.Or(form.Name, sample.Verb(o))}
	for _, f := range o.Input.Fields {
		if form.isArgument(f) {
			v.path = append(v.path, f)
			use = append(use, strings.ToUpper(v.form.word(f)))
		}
	}
	v.command = &cobra.Command{
		Use: strings.Join(use, " "), Short: o.Summary, Long: v.long(), Example: "  " + cmp.Or(form.Example, sample.Line(o)),
		Args: v.args, ValidArgsFunction: v.completeArgs, RunE: v.run, DisableFlagsInUseLine: len(o.Input.Fields) == len(v.path),
		Annotations: map[string]string{operationKey: o.Name},
	}
	f := v.command.Flags()
	f.SortFlags = false
	for _, field := range o.Input.Fields {
		if form.isArgument(field) || field.Prepared {
			continue
		}
		in := &input{field: field, operation: v.op, stdin: v.command.InOrStdin}
		v.inputs = append(v.inputs, in)
		flag := v.command.Flags().VarPF(in, v.form.word(field), "", usage(field))
		if field.Form == op.FormBoolean {
			flag.NoOptDefVal = "true"
		}
		v.completeFlag(field)
		if _, help := cleared(field); help != "" {
			v.command.Flags().VarPF(clearFlag{in}, "clear-"+v.form.word(field), "", help).NoOptDefVal = "true"
		}
	}
	v.commonFlags()
	for _, name := range []string{o.Noun, o.Name} {
		if adjust := adjustments[name]; adjust != nil {
			adjust(v)
		}
	}
	v.columnsFlag()
	return v
}

// commonFlags adds the flags that do not depend on the input.
func (v *verb) commonFlags() {
	o, f := v.op, v.command.Flags()
	switch o.Kind {
	case op.KindCommand:
		f.StringVar(&v.key, "idempotency-key", "", "key under which a retried call takes effect once (default: a random key)")
	case op.KindStream:
		v.command.Aliases = []string{sample.Word(o.Verb)}
		if scope := f.Lookup("scope-id"); scope != nil {
			f.Var(scope.Value, "scope", "same as --scope-id")
		}
	case op.KindQuery:
		f.StringVar(&v.at, "at", "", "read an earlier state: a revision, a time such as 2026-03-01T00:00:00Z, or 1h for one hour ago")
		f.StringVar(&v.consistency, "consistency", "", "linearizable (default), or stale for a possibly outdated result without a quorum")
		completeFlag(v.command, "consistency", "linearizable", "stale")
	}
	if takesFile(o) {
		f.StringVarP(&v.file, "file", "f", "", "JSON or YAML file with the input; - reads the standard input. Flags take precedence")
	}
	if v.command.Name() == "create" {
		v.templateFlag()
	}
	if needsConfirmation(o) || v.form.Final != nil {
		f.BoolVarP(&v.yes, "yes", "y", false, "do not ask for confirmation")
	}
	if _, continued := o.Input.Field("cursor"); o.Kind != op.KindCommand && o.Feed == nil && !o.Download && o.Output.Form == op.FormObject && continued == o.Paged {
		f.BoolVarP(&v.watch, "watch", "w", false, "print the result and then its changes, until the command is interrupted")
	}
	if o.Versioned {
		f.StringVar(&v.ifMatch, "if-match", "", "change only if this is the current version, such as v3; v0 if there is none yet")
	}
	if o.Paged {
		f.BoolVar(&v.all, "all", false, "fetch all pages")
	} else if v.stepwise() && f.Lookup("all") == nil { // otherwise the member all selects the steps
		f.Bool("all", true, "follow the cursor until all steps are done; --all=false runs one step")
	}
}

// defaultFlags sets the flags whose defaults differ from the defaults of the API.
func (v *verb) defaultFlags() error {
	f := v.command.Flags()
	if v.watch && v.op.Paged && !f.Changed("limit") {
		v.all = true
		return f.Set("limit", strconv.Itoa(op.MaxLimit))
	}
	return nil
}

func (v *verb) long() string {
	o := v.op
	text := o.Summary
	if o.Doc != "" {
		text += "\n\n" + o.Doc
	}
	text += "\n\nAllowed for: " + o.Rights + "."
	if o.Undo != (op.Undo{}) {
		text += "\nTo undo: " + o.Undo.String() + "."
	}
	var fields []string
	for _, f := range v.path {
		fields = append(fields, "  "+strings.ToUpper(v.form.word(f))+"  "+f.Doc)
	}
	if fields != nil {
		text += "\n\nArguments:\n" + strings.Join(fields, "\n")
	}
	return text
}

// usage returns the help of a field's flag.
func usage(f *op.Field) string {
	text := f.Doc
	if len(f.Enum) > 0 {
		text += " (" + strings.Join(f.Enum, ", ") + ")"
	}
	switch {
	case f.Hints.Default != "":
		text += " (default " + f.Hints.Default + ")"
	case f.Required || f.Path:
		text += " (required)"
	}
	return text
}

func (v *verb) args(c *cobra.Command, args []string) error {
	if len(args) == len(v.path) || len(args) == 0 && v.file+v.template != "" {
		return nil
	}
	var words []string
	for _, f := range v.path {
		words = append(words, strings.ToUpper(v.form.word(f)))
	}
	problem := "takes no arguments"
	if len(words) > 0 {
		problem = "takes " + strings.Join(words, " ") + ", " + strconv.Itoa(len(args)) + " given"
	}
	return &failure.UsageError{Key: v.noun(c) + " " + c.Name(), Problem: problem, Fix: "see " + c.CommandPath() + " --help"}
}

// noun returns the word before the name of a command.
func (v *verb) noun(c *cobra.Command) string {
	if v.form.Name != "" && c.HasParent() {
		return c.Parent().Name()
	}
	return sample.Word(v.op.Noun)
}

// call converts arguments, flags and the objects in a file, if any, into a call. Several objects
// become a batch.
func (v *verb) call(args []string, records []*record) (*op.Call, error) {
	call := &op.Call{Op: v.op.Name, Operation: v.op, RequestID: Random()}
	if len(records) < 2 {
		input, err := v.input(args, first(records))
		if err != nil {
			return nil, err
		}
		call.Input = input
	} else {
		call.Op, call.Operation = "", nil
		for _, r := range records {
			input, err := v.input(args, r)
			if err != nil {
				return nil, inRecord(r, err)
			}
			call.Items = append(call.Items, op.Item{Op: v.op.Name, Input: input})
		}
	}
	v.noteIgnored(v.nestedIgnored)

	if v.op.Kind == op.KindCommand {
		call.IdempotencyKey = cmp.Or(v.key, Random())
	}
	return call, v.options(call)
}

// parseTag parses the value of --if-match: an entity tag, whose quotation marks and v are optional, or the version 0.
func parseTag(text string) (op.Tag, bool) {
	text = strings.TrimPrefix(strings.Trim(strings.TrimPrefix(text, "W/"), `"`), "v")
	if n, err := strconv.ParseUint(text, 10, 64); err == nil {
		return op.Tag{Version: cmp.Or(n, op.MustNotExist)}, true
	}

	return wire.ParseTag(`"v` + text + `"`)
}

// options sets the options of a call that are not part of its input.
func (v *verb) options(call *op.Call) error {
	switch v.consistency {
	case "", "linearizable", "confirmed": // earlier versions documented confirmed
	case "stale":
		call.Stale = true
	default:
		return &failure.UsageError{Key: "--consistency", Problem: "is not a consistency level", Fix: "use linearizable or stale"}
	}
	if v.ifMatch != "" {
		tag, ok := parseTag(v.ifMatch)
		if !ok {
			const fix = "write a number, or v and a number"
			return &failure.UsageError{Key: "--if-match", Problem: "is not a version", Fix: fix}
		}
		if call.Items != nil {
			fix := "apply one object at a time"
			if v.isInput("version") {
				fix = "write the version of each into the file"
			}

			return &failure.UsageError{Key: "--if-match", Problem: "cannot apply to several objects", Fix: fix}
		}
		call.Expect(tag)
	}
	call.At = v.at
	if _, err := strconv.ParseUint(v.at, 10, 64); v.at != "" && err != nil {
		if call.At, err = parseTime(v.at, true, time.Now()); err != nil {
			return &failure.UsageError{Key: "--at", Problem: err.Error(), Fix: "or write a revision"}
		}
	}
	return nil
}
