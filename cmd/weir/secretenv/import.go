package secretenv

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/envfile"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/internal/atomicfile"
)

type importFlags struct {
	holder, prefix string
	plain          []string
	overwrite      bool
}

func newImport(target *remote.Target) *cobra.Command {
	var f importFlags
	c := &cobra.Command{
		Use: "import FILE", Short: "Move the values of an environment file into secrets",
		Long: "Import stores each value of the file as a secret that you own, gives the holder a reference to it, and replaces the value\n" +
			"in the file by secret:OWNER/NAME. Start the application with weir secret run.\n\n" +
			"Comments, empty values and references remain, so you can add lines and import the file again. The store refuses commands\n" +
			"that contain the value of a secret, so name the variables that are not secret with --plain.",
		Example: "  weir secret import app.env --holder api --plain PORT,PUBLIC_URL\n  weir secret import staging.env --prefix staging/",
	}
	c.Flags().StringVar(&f.holder, "holder", "", "principal that runs the application (default: you)")
	c.Flags().StringVar(&f.prefix, "prefix", "", "text before the name of each variable in the name of its secret")
	c.Flags().StringSliceVar(&f.plain, "plain", nil, "variables that stay in the file, separated by commas")
	c.Flags().BoolVar(&f.overwrite, "overwrite", false, "store a value as a new version if you have a secret with its name")
	c.RunE = func(c *cobra.Command, args []string) error { return importFile(c, target, &f, args[0]) }
	return c
}

// selected returns the variables to import.
func (f *importFlags) selected(path string, file *envfile.File) (variables []envfile.Variable, err error) {
	plain := map[string]bool{}
	for _, name := range f.plain {
		name = strings.TrimSpace(name)
		if plain[name] = true; !slices.ContainsFunc(file.Variables, func(v envfile.Variable) bool { return v.Name == name }) {
			return nil, &failure.UsageError{Key: "--plain", Problem: fmt.Sprintf("the file has no variable %.64q", name), Fix: "use the names as they are in the file"}
		}
	}
	for _, v := range file.Variables {
		if _, _, ok := parseReference(v.Value); ok || v.Value == "" || plain[v.Name] {
			continue
		}
		problem := &failure.UsageError{Key: path}
		if invalid := secrets.CheckValue(v.Value); invalid != nil {
			problem.Problem, problem.Fix = fmt.Sprintf("line %d: %s", v.Line, invalid.Detail), "keep it with --plain "+v.Name
			return nil, problem
		}
		if v.Expands {
			problem.Problem, problem.Fix = fmt.Sprintf("line %d: the value refers to a variable, which Weir does not expand", v.Line), "write the final value in single quotes"
			return nil, problem
		}
		variables = append(variables, v)
	}
	return variables, nil
}

// rewrite replaces a file, or the one that its link points to.
func rewrite(path string, content []byte) error {
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	if info, err := os.Stat(target); err != nil || !info.Mode().IsRegular() {
		return cmp.Or(err, errors.New("not a regular file"))
	}
	return atomicfile.Replace(target, content)
}

func importFile(c *cobra.Command, target *remote.Target, f *importFlags, path string) error {
	file, err := readFile(path)
	if err != nil {
		return err
	}
	variables, err := f.selected(path, file)
	if err != nil {
		return err
	}
	m, err := connect(c, target, f)
	if err != nil {
		return err
	}
	items, err := m.plan(c.Context(), variables)
	if err != nil {
		return err
	}
	if len(items) > 0 {
		if err := rewrite(path, file.Replace(nil)); err != nil {
			return &failure.UsageError{Key: path, Problem: "can't be replaced: " + err.Error(), Fix: "import a copy in a folder that you can write to"}
		}
		stored, failed := m.store(c.Context(), items)
		if err := rewrite(path, file.Replace(stored)); err != nil { // also after a failure, so that the next import continues
			failed = errors.Join(failed, fmt.Errorf("the file still contains the values: %w; import it again with --overwrite", err))
		}
		if failed != nil {
			return failed
		}
	}
	if target.Output.ForPeople() && len(items) == 0 {
		c.PrintErrf("%s contains no values to import\n", path)
		return nil
	}
	return output.Print(c.OutOrStdout(), target.Output, op.NewPage(items, ""), "variable", "id", "name", "active_version", "holder_id")
}

func connect(c *cobra.Command, target *remote.Target, f *importFlags) (*importer, error) {
	runner, endpoint, err := target.Connect(false)
	if err != nil {
		return nil, err
	}
	runner = target.Renewing(target.Patient(runner), endpoint)
	me, err := identity.Me.Call(c.Context(), runner, identity.MeInput{})
	if err != nil {
		return nil, &failure.CallError{Err: err}
	}
	holder, err := target.ID(c.Context(), endpoint, names.Reference{Place: "--holder", Text: f.holder, Prefixes: []string{names.Principal}})
	return &importer{runner: runner, owner: me.ID, holder: cmp.Or(holder, me.ID), prefix: f.prefix, overwrite: f.overwrite}, err
}
