package keyrings

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/server/keyring"
)

// checked describes a keyring file.
type checked struct {
	File        string           `json:"file"`
	ClusterID   string           `json:"cluster_id"`
	Fingerprint string           `json:"fingerprint"`
	Outdated    bool             `json:"outdated"`
	Wrappers    []checkedWrapper `json:"wrappers"`
	// failed is the error of the first wrapper that could not be checked.
	failed error
}

type checkedWrapper struct {
	Name string `json:"name"`
	// State is current, outdated, failed, or unchecked if --keyring-wrap lacks the wrapper.
	State      string    `json:"state"`
	KeyVersion string    `json:"key_version,omitempty"`
	WrappedAt  time.Time `json:"wrapped_at,omitzero"`
}

// Check returns the command weir keyring check.
func Check(format *output.Format) *cobra.Command {
	var data string
	var source Copies
	c := &cobra.Command{
		Use: "check", Short: "Check that a copy of the keyring is wrapped under the newest key versions",
		Long: "Check opens a keyring with each wrapper, and asks it for a newer key: a new version in Transit, or a new target of\n" +
			"an alias in AWS KMS. It calls no store and changes nothing.\n\n" +
			"The exit status is 1 if the keyring is outdated, or if a wrapper fails.",
		Example: "  weir keyring check --keyring /safe/keyring --keyring-wrap transit:https://bao.example.org:8200/transit/weir",
	}
	c.Flags().StringVar(&data, "data", "", "data directory of a node (WEIR_DATA)")
	source.Register(c, "copy of a keyring, instead of --data", "the wrappers to check")
	c.RunE = func(c *cobra.Command, _ []string) error {
		flag, path, err := locate(data, source.Paths)
		if err != nil {
			return err
		}
		file, wrappers, err := source.readWrapped(flag, path)
		if err != nil {
			return err
		}
		return check(c.Context(), path, file, wrappers).report(c, *format)
	}
	return c
}

// readWrapped is read for commands that need a wrapped keyring and a wrapper.
func (k *Copies) readWrapped(flag, path string) (*keyring.File, []keyring.Wrapper, error) {
	file, wrappers, err := k.read(flag, path)
	switch {
	case err != nil:
	case !file.Wrapped():
		err = &failure.UsageError{Key: flag, Problem: "names a keyring that is not wrapped", Fix: "name the keyring of a node that runs with --keyring-wrap"}
	case len(wrappers) == 0:
		_, err = file.Unlock(context.Background(), nil)
	}
	return file, wrappers, Explain(err)
}

func check(ctx context.Context, path string, file *keyring.File, wrappers []keyring.Wrapper) checked {
	r, rest := checked{File: path, ClusterID: file.ClusterID, Fingerprint: file.Fingerprint}, slices.Clone(file.Wrappers)
	for _, w := range wrappers {
		c, superseded, err := file.Check(ctx, w)
		state := "current"
		if err != nil {
			state = "failed"
			if r.failed == nil {
				r.failed = fmt.Errorf("%s: %w", w.Name(), err)
			}
		} else if superseded {
			state, r.Outdated = "outdated", true
		}
		r.Wrappers = append(r.Wrappers, checkedWrapper{w.Name(), state, c.KeyVersion, c.WrappedAt})
		rest = slices.DeleteFunc(rest, func(other keyring.Copy) bool { return other.Name == c.Name })
	}
	for _, c := range rest {
		r.Wrappers = append(r.Wrappers, checkedWrapper{c.Name, "unchecked", c.KeyVersion, c.WrappedAt})
	}
	return r
}

// report prints the result and returns its problem.
func (r checked) report(c *cobra.Command, format output.Format) error {
	for _, w := range r.Wrappers {
		if w.State == "unchecked" {
			c.PrintErrf("warning: %s was not asked and may be outdated; name it with --keyring-wrap\n", output.Clean(w.Name))
		}
	}
	return cmp.Or(output.Print(c.OutOrStdout(), format, r), r.problem())
}

func (r checked) problem() error {
	if r.Outdated {
		return fmt.Errorf("%s is outdated: it is wrapped under an older key version, and cannot be opened once that is retired; "+
			"renew a copy with weir keyring rewrap, or start the node", r.File)
	}
	return r.failed
}
