// Package models contains weir model.
package models

import (
	"errors"
	"os"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/model"
)

// Command returns weir model.
func Command(target *remote.Target) *cobra.Command {
	c := &cobra.Command{
		Use: "model", Short: "Keep an application's model in one file",
		Long: "A model is the scopes, types, guards, roles, mail templates and settings of an application. It\n" +
			"belongs to the cluster, and needs the permission cluster.admin. See weir docs show model.",
	}

	target.Register(c)
	c.AddCommand(newCheck(target), newDiff(target), newApply(target), newPull(target), newTypes(), newSchema())

	return c
}

// source is the argument FILE with its flag.
type source struct {
	strict bool
	getenv func(string) (string, bool)
}

func newSource(c *cobra.Command) *source {
	s := &source{getenv: os.LookupEnv}
	c.Flags().BoolVar(&s.strict, "strict", true, "refuse a model whose guards have findings")

	return s
}

func (s *source) load(c *cobra.Command, name string) (*model.Model, error) {
	return model.Load(c.Context(), model.Source{Name: name, Stdin: c.InOrStdin(), Getenv: s.getenv, Lenient: !s.strict})
}

// toFlag declares the flag for the file that a command writes.
func toFlag(c *cobra.Command) *string {
	return c.Flags().String("to", "-", "the file to write or replace on success, or - for the standard output")
}

// explain returns the error of a command for one of package model. status is the exit status for model.Problems.
func explain(err error, status int) error {
	problems, ok := errors.AsType[model.Problems](err)
	if !ok {
		return err
	}

	var all []error
	for _, p := range problems {
		all = append(all, errors.New(output.Clean(p.String())))
	}

	return &failure.ExitError{Status: status, Err: errors.Join(all...)}
}

// warn prints findings.
func warn(c *cobra.Command, findings model.Problems) {
	for _, p := range findings {
		c.PrintErrln("warning:", output.Clean(p.String()))
	}
}

// connect returns a runner for the whole cluster.
func connect(target *remote.Target) (op.Runner, error) {
	runner, endpoint, err := target.ConnectWithOwnVersions()
	if err != nil {
		return nil, err
	}

	if endpoint.Org != "" || endpoint.Branch != "" {
		return nil, &failure.UsageError{
			Problem: "a model belongs to the whole cluster", Fix: "omit --org and --branch, and unset WEIR_ORG",
		}
	}

	return target.Renewing(target.Patient(runner), endpoint), nil
}

// checked is the output of weir model check.
type checked struct {
	Valid    bool           `json:"valid"`
	Errors   model.Problems `json:"errors,omitempty"`
	Findings model.Problems `json:"findings,omitempty"`
}

func newCheck(target *remote.Target) *cobra.Command {
	c := &cobra.Command{
		Use: "check FILE", Short: "Validate a model without a node",
		Long: "Check reports each mistake in a model with its line, including guards that have less effect than they\n" +
			"appear to have. It exits with 2 if there is one.",
		Example: "  weir model check model.yaml",
	}

	file := newSource(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		m, err := file.load(c, args[0])
		if problems, invalid := errors.AsType[model.Problems](err); invalid && !target.Output.ForPeople() {
			if err := target.Print(c, checked{Errors: problems}); err != nil {
				return err
			}
		}

		if err != nil {
			return explain(err, fault.ExitUsage)
		}

		warn(c, m.Warnings)

		return target.Report(c, checked{Valid: true, Findings: m.Warnings}, "The model "+m.App+" is valid.\n")
	}

	return c
}

func newSchema() *cobra.Command {
	return &cobra.Command{
		Use: "schema", Short: "Print the JSON Schema of model files, for editors",
		Example: "  weir model schema > model.schema.json",
		RunE: func(c *cobra.Command, _ []string) error {
			return output.Print(c.OutOrStdout(), output.JSON, model.Schema())
		},
	}
}
