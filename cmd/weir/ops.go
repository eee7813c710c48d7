package main

import (
	"fmt"
	"io"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/transport/sample"
)

// operation is a row of weir ops list.
type operation struct {
	Operation string `json:"operation"`
	Kind      string `json:"kind"`
	Route     string `json:"route"`
	Summary   string `json:"summary"`
}

// newOps returns the command weir ops, which calls no store.
func newOps(target *remote.Target) *cobra.Command {
	c := &cobra.Command{Use: "ops", Short: "Show the API operations", Args: noArguments, RunE: showHelp}
	list := &cobra.Command{
		Use: "list", Short: "List all operations", Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			var list []operation
			rows := [][]string{{"OPERATION", "KIND", "ROUTE", "SUMMARY"}}
			for _, o := range core.NewCatalog().Operations() {
				l := operation{o.Name, o.Kind.String(), strings.TrimSpace(o.Method + " " + o.Path), o.Summary}
				list, rows = append(list, l), append(rows, []string{l.Operation, l.Kind, l.Route, l.Summary})
			}
			return target.Report(c, list, output.Columns(rows))
		},
	}
	list.Flags().VarP(&target.Output, "output", "o", output.Usage)
	c.AddCommand(
		list,
		&cobra.Command{
			Use: "show NAME", Short: "Show an operation: route, permissions, fields, errors, and where it is declared",
			Example: "  weir ops show object.create",
			RunE: func(c *cobra.Command, args []string) error {
				o, ok := core.NewCatalog().Lookup(args[0])
				if !ok {
					return &failure.UsageError{Key: args[0], Problem: "is not an operation", Fix: "run weir ops list"}
				}
				return showOperation(c.OutOrStdout(), o)
			},
		},
	)
	return c
}

func showOperation(w io.Writer, o *op.Operation) error {
	rows := [][]string{
		{"operation", o.Name},
		{"summary", o.Summary},
		{"kind", o.Kind.String()},
		{"schema", strconv.FormatUint(o.Schema, 10)},
		{"route", strings.TrimSpace(o.Method + " " + o.Path)},
		{"aliases", strings.Join(o.Aliases, ", ")},
		{"allowed for", o.Rights},
		{"audit action", o.Action},
		{"undo", o.Undo.String()},
		{"faults", strings.Join(slicesx.Strings(o.Faults), ", ")},
		{"declared", declared(o)},
	}
	if verbs.Shown(o) {
		rows = append(rows, []string{"example", sample.Line(o)})
	}
	if len(o.Input.Fields) > 0 {
		rows = append(rows, []string{"input", ""})
	}
	rows = append(rows, fieldRows(o.Input.Fields)...)
	if len(o.Output.Fields) > 0 {
		rows = append(rows, []string{"output", ""})
	}
	rows = append(rows, fieldRows(o.Output.Fields)...)
	rows = slices.DeleteFunc(rows, func(r []string) bool { return r[1] == "" && r[0] != "input" && r[0] != "output" })
	_, err := fmt.Fprint(w, output.Columns(rows))
	return err
}

// declared returns the file and line of an operation's declaration.
func declared(o *op.Operation) string {
	_, here, _, _ := runtime.Caller(0)
	root := strings.TrimSuffix(here, "cmd/weir/ops.go")
	return strings.TrimPrefix(o.Source(), root)
}

func fieldRows(fields []*op.Field) [][]string {
	return slicesx.Map(fields, func(f *op.Field) []string { return []string{"  " + f.Name, f.Doc} })
}
