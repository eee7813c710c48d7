package secretenv

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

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
		Long: "Import stores each value of the file as a secret that you own, and gives the holder a reference to it. After it has read\n" +
			"the value back, it replaces it in the file by secret:OWNER/NAME. Start the application with weir secret run.\n\n" +
			"Comments, empty values, references and values with ${NAME} remain, so you can add lines and import the file again.\n" +
			"With --holder, that principal also gets the references that are already in the file.\n\n" +
			"The store refuses commands that contain the value of a secret, so name the variables that are not secret with --plain.\n" +
			"A comment in the file lists them for later imports.",
		Example: "  weir secret import app.env --holder api --plain PORT,PUBLIC_URL\n  weir secret import staging.env --prefix staging/",
	}
	c.Flags().StringVar(&f.holder, "holder", "", "principal that runs the application (default: you)")
	c.Flags().StringVar(&f.prefix, "prefix", "", "text before the name of each variable in the name of its secret")
	c.Flags().StringSliceVar(&f.plain, "plain", nil, "variables that stay in the file, separated by commas")
	c.Flags().BoolVar(&f.overwrite, "overwrite", false, "store a value as a new version if you have a secret with its name")
	c.RunE = func(c *cobra.Command, args []string) error { return importFile(c, target, &f, args[0]) }
	return c
}

// newPlain returns the names of --plain that the file does not list yet.
func (f *importFlags) newPlain(file *envfile.File) (plain []string, err error) {
	for _, name := range f.plain {
		name = strings.TrimSpace(name)
		if !slices.ContainsFunc(file.Variables, func(v envfile.Variable) bool { return v.Name == name }) {
			return nil, &failure.UsageError{Key: "--plain", Problem: fmt.Sprintf("the file has no variable %.64q", name), Fix: "use the names as they are in the file"}
		}
		if !slices.Contains(file.Plain, name) && !slices.Contains(plain, name) {
			plain = append(plain, name)
		}
	}
	return plain, nil
}

// selected returns the variables to import.
func selected(c *cobra.Command, path string, all []envfile.Variable, plain []string) (variables []envfile.Variable, err error) {
	for _, v := range all {
		_, _, isReference := parseReference(v.Value)
		invalid := secrets.CheckValue(v.Value)
		switch {
		case isReference || v.Value == "" || slices.Contains(plain, v.Name):
		case v.Unexpanded:
			return nil, &failure.UsageError{
				Key: path, Problem: fmt.Sprintf("line %d: the value refers to a variable, but Weir expands only the ${NAME} of an earlier line", v.Line),
				Fix: "write it in that form, write the final value in single quotes, or keep it with --plain " + v.Name,
			}
		case len(v.Uses) > 0:
			warn(c, path, &v, "the value stays in the file, because it uses "+v.Uses[0].Name+"; check that its other parts are not secret")
		case invalid != nil:
			return nil, &failure.UsageError{Key: path, Problem: fmt.Sprintf("line %d: %s", v.Line, invalid.Detail), Fix: "keep it with --plain " + v.Name}
		default:
			if difference, _, ok := strings.Cut(v.Warning, "; "); ok { // the line is replaced, so its own fix comes too late
				warn(c, path, &v, difference+"; check the value with weir secret reveal, and correct it with weir secret rotate")
			}
			variables = append(variables, v)
		}
	}
	return variables, nil
}

// replaceable returns the file that a path or its link names, or an error if its folder is not writable.
func replaceable(path string) (string, error) {
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return "", err
	}
	if info, err := os.Stat(target); err != nil || !info.Mode().IsRegular() {
		return "", cmp.Or(err, errors.New("not a regular file"))
	}
	return target, unix.Access(filepath.Dir(target), unix.W_OK)
}

// rewrite replaces the content of a file, unless another program has changed it.
func rewrite(path string, before, after []byte) error {
	if bytes.Equal(before, after) {
		return nil
	}
	target, err := replaceable(path)
	if err != nil {
		return err
	}
	if now, err := os.ReadFile(target); err != nil || !bytes.Equal(now, before) {
		return cmp.Or(err, errors.New("it was changed during the import"))
	}
	return atomicfile.Replace(target, after)
}

func importFile(c *cobra.Command, target *remote.Target, f *importFlags, path string) error {
	file, err := readFile(path)
	if err != nil {
		return err
	}
	plain, err := f.newPlain(file)
	if err != nil {
		return err
	}
	variables, err := selected(c, path, file.Variables, slices.Concat(file.Plain, plain))
	if err != nil {
		return err
	}
	if _, err := replaceable(path); err != nil && len(variables) > 0 {
		return &failure.UsageError{Key: path, Problem: "can't be replaced: " + err.Error(), Fix: "import a copy in a folder that you can write to"}
	} else if err != nil {
		plain = nil // a read-only file without values needs no comment
	}
	m, err := connect(c, target, f)
	if err != nil {
		return err
	}
	items, err := m.plan(c.Context(), variables)
	if err != nil {
		return err
	}
	stored, failed := m.store(c.Context(), items)
	if len(stored) > 0 || failed == nil { // also after a failure, so that the next import continues
		if err := rewrite(path, file.Content(), file.Replace(stored, plain...)); err != nil {
			failed = errors.Join(failed, fmt.Errorf("the file still contains the values: %w; import it again with --overwrite", err))
		}
	}
	if failed != nil {
		return failed
	}
	if f.holder != "" {
		granted, err := m.share(c.Context(), file.Variables, func(v *envfile.Variable, text string) { warn(c, path, v, text) })
		if err != nil {
			return err
		}
		items = append(items, granted...)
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
