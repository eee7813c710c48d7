package models

import (
	"maps"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/datatypes"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/local"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/model"
)

var languages = []string{"typescript", "python", "go"}

func newTypes() *cobra.Command {
	c := &cobra.Command{
		Use: "types FILE", Short: "Generate types for the data of a model",
		Long: "Types prints one source file with the types of a model's objects. It needs no node.\n" +
			"See weir docs show types.",
		Example: "  weir model types model.yaml --lang typescript --to model.ts\n" +
			"  weir model types model.yaml --lang go --package crm --to crm/model.go",
	}

	var options datatypes.Options
	c.Flags().StringVar(&options.Language, "lang", "", "the language: typescript, python or go")
	c.Flags().StringVar(&options.Package, "package", "", "with --lang go: the name of the package (default: model)")
	_ = c.RegisterFlagCompletionFunc("lang", // the flag exists
		cobra.FixedCompletions(languages, cobra.ShellCompDirectiveNoFileComp))
	to := toFlag(c)

	// The types do not depend on mail templates, so a build needs none of their variables.
	file := newSource(c)
	file.getenv = func(name string) (string, bool) { return name, true }

	c.RunE = func(c *cobra.Command, args []string) error {
		if !slices.Contains(languages, options.Language) {
			return &failure.UsageError{Key: "--lang", Problem: "must be typescript, python or go"}
		}

		if isSameFile(args[0], *to) {
			return &failure.UsageError{Key: "--to", Problem: "names the model itself", Fix: "name another file"}
		}

		m, err := file.load(c, args[0])
		if err != nil {
			return explain(err, fault.ExitUsage)
		}

		warn(c, m.Warnings)

		text, err := datatypes.Generate(typesOf(m), options)
		if err != nil {
			return err
		}

		return local.SaveText(c.Context(), c.OutOrStdout(), *to, text)
	}

	return c
}

func isSameFile(a, b string) bool {
	first, _ := os.Stat(a) // a missing file is not the same as any other
	second, _ := os.Stat(b)

	return os.SameFile(first, second)
}

func typesOf(m *model.Model) datatypes.Model {
	all := datatypes.Model{App: m.App}
	for _, t := range m.Types() {
		typ := datatypes.Type{
			Name: t.Name, Schema: t.Schema, Defaults: t.Defaults, Hidden: t.Hidden, Omitted: t.Omitted,
			Renamed: t.Renamed,
		}
		for _, path := range slices.Sorted(maps.Keys(t.References)) {
			typ.References = append(typ.References, datatypes.Reference{Path: path, Type: t.References[path]})
		}

		all.Types = append(all.Types, typ)
	}

	return all
}
