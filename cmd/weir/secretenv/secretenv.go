// Package secretenv moves the values of an environment file into secrets, and runs programs with them.
package secretenv

import (
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/envfile"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/urn"
)

// Commands returns the verbs of weir secret that are not plain calls.
func Commands(target *remote.Target) []*cobra.Command {
	printValue := func(c *cobra.Command, raw op.JSON) error {
		if !target.Output.ForPeople() {
			return output.Show(c.OutOrStdout(), target.Output, raw)
		}
		var v secrets.Value
		if err := op.Unmarshal(raw, &v); err != nil {
			return err
		}
		_, err := io.WriteString(c.OutOrStdout(), v.Value)
		return err
	}
	return []*cobra.Command{
		newImport(target), newRun(target),
		verbs.Printing(secrets.Resolve.Operation, target, printValue), verbs.Printing(secrets.Reveal.Operation, target, printValue),
	}
}

// The prefixes of values that refer to a secret: to its value, or to the account that the value belongs to.
const (
	valuePrefix = "secret:"
	slotPrefix  = "secret-slot:"
)

// secretName selects a secret among those that the caller has references to.
type secretName struct {
	// owner is empty if any owner is accepted.
	owner urn.ID
	name  string
}

func (n secretName) String() string {
	if n.owner == "" {
		return n.name
	}
	return string(n.owner) + "/" + n.name
}

// parseReference returns the secret that the value of a variable refers to. The first slash always ends an owner, so that
// no principal can pass for another by the name of a secret.
func parseReference(value string) (n secretName, slot, ok bool) {
	text, slot := strings.CutPrefix(value, slotPrefix)
	if !slot {
		if text, ok = strings.CutPrefix(value, valuePrefix); !ok {
			return n, false, false
		}
	}
	if owner, name, ok := strings.Cut(text, "/"); ok {
		return secretName{urn.ID(strings.TrimSpace(owner)), strings.TrimSpace(name)}, slot, true
	}
	return secretName{name: strings.TrimSpace(text)}, slot, true
}

func readFile(path string, earlier ...string) (*envfile.File, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, &failure.UsageError{Problem: err.Error(), Fix: "name a file with lines NAME=value"}
	}
	defer f.Close() //nolint:errcheck // it is only read
	content, err := io.ReadAll(io.LimitReader(f, envfile.MaxSize+1))
	if err != nil {
		return nil, &failure.UsageError{Problem: err.Error(), Fix: "name a file with lines NAME=value"}
	}
	file, err := envfile.Parse(content, earlier...)
	if err != nil {
		return nil, &failure.UsageError{Key: path, Problem: err.Error()}
	}
	return file, nil
}

// warn prints a warning about a variable, unless the text is empty.
func warn(c *cobra.Command, path string, v *envfile.Variable, text string) {
	if text != "" {
		c.PrintErrf("warning: %s: line %d: %s: %s\n", path, v.Line, v.Name, output.Clean(text))
	}
}
