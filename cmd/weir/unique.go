package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/internal/sleep"
)

// newCreateUnique returns the command that creates a unique constraint and waits for its build.
func newCreateUnique(target *remote.Target) *cobra.Command {
	var noWait bool
	create := verbs.Printing(unique.Create.Operation, target, func(c *cobra.Command, raw op.JSON) (err error) {
		var info unique.Info
		if err := op.Unmarshal(raw, &info); err != nil {
			return fmt.Errorf("read the response: %w", err)
		}

		created := info
		if !noWait {
			if info, err = awaitBuild(c, target, info); err != nil {
				return fmt.Errorf("the constraint was created, but its status is unknown; see weir unique list: %w", err)
			}
		}

		// The findings were printed as warnings, and they include the field warning.
		info.Warning = created.Warning
		info.Examined = created.Examined
		if target.Output.ForPeople() && created.Findings != nil {
			info.Warning = ""
			info.Findings = nil
		}

		if info.Status != unique.Failed || !target.Output.ForPeople() {
			err = target.Print(c, info)
		}
		return errors.Join(err, buildFailure(&info))
	})
	create.Flags().BoolVar(&noWait, "no-wait", false, "return before the existing objects are added")
	return create
}

// awaitBuild returns a constraint when it is active or has failed. The timeout applies to each call.
func awaitBuild(c *cobra.Command, target *remote.Target, info unique.Info) (unique.Info, error) {
	runner, endpoint, err := target.Connect(false)
	if err != nil {
		return info, err
	}
	runner = target.Renewing(target.Patient(runner), endpoint)
	for round := 0; info.Status == unique.Building; round++ {
		if round == 8 {
			c.PrintErrln("adding the existing objects; this continues if you interrupt the command")
		}
		sleep.For(c.Context(), min(10*time.Millisecond<<min(round, 7), time.Second))
		page, err := unique.List.Call(c.Context(), runner, unique.TypeInput{Type: info.Type})
		if err != nil {
			return info, err
		}
		i := slices.IndexFunc(page.Items, func(x unique.Info) bool { return x.ID() == info.ID() && x.CreatedAt == info.CreatedAt })
		if i < 0 {
			return info, errors.New("it was deleted or replaced meanwhile")
		}
		info = page.Items[i]
	}
	return info, nil
}

// buildFailure returns the cause of a failed build with its fix, or nil.
func buildFailure(info *unique.Info) error {
	paths := strings.Join(info.Paths, ", ")
	switch {
	case info.Status != unique.Failed:
		return nil
	case info.Cause == unique.Unreadable:
		return fmt.Errorf("the constraint %q failed: you cannot read %s in every existing object of the organization; "+
			"have these objects shared with you and repeat the command, or ask a cluster administrator for a constraint of the cluster", info.Name, paths)
	case len(info.ObjectIDs) == 0:
		return fmt.Errorf("the constraint %q failed: objects that you cannot read have equal values at %s; "+
			"have their owners change or delete them, and repeat the command. weir unique list shows each user their own", info.Name, paths)
	}
	return fmt.Errorf("the constraint %q failed: objects have equal values at %s; change or delete the duplicates, and repeat the command. You can read:\n  %s",
		info.Name, paths, strings.Join(slicesx.Strings(info.ObjectIDs), "\n  "))
}
