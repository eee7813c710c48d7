package verbs

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/internal/sleep"
)

// awaitReferences makes contract set wait until its references apply to the existing objects.
func (v *verb) awaitReferences() {
	noWait := v.command.Flags().Bool("no-wait", false, "return before the references with existing are built")
	v.check = func(c *cobra.Command, answer op.JSON) error {
		var set contract.Contract
		if op.Unmarshal(answer, &set) != nil || *noWait || !set.IsBuilding() {
			return nil
		}

		return AwaitReferences(c, v.target, set.Type)
	}
}

// AwaitReferences waits until no reference of a type's contract is being built. It warns of dangling references, and
// returns an error if a build has failed. The timeout applies to each call.
func AwaitReferences(c *cobra.Command, target *remote.Target, typ string) error {
	runner, endpoint, err := target.Connect(false)
	if err != nil {
		return err
	}

	runner = target.Renewing(target.Patient(runner), endpoint)
	for round := 0; ; round++ {
		now, err := contract.Get.Call(c.Context(), runner, contract.GetInput{Type: typ})
		if err != nil {
			return fmt.Errorf("the contract was set, but its builds have an unknown status; see weir contract get: %w", err)
		}

		if !now.IsBuilding() {
			return reportBuilds(c, &now.Contract)
		}

		if round == 8 {
			c.PrintErrln("applying the references to the existing objects; this continues if you interrupt the command")
		}

		sleep.For(c.Context(), min(10*time.Millisecond<<min(round, 7), time.Second))
	}
}

func reportBuilds(c *cobra.Command, built *contract.Contract) (failures error) {
	for _, r := range built.References {
		b := optional.Or(r.Build, contract.ReferenceBuild{})
		if b.Status == contract.BuildFailed {
			const format = "the build of the reference %s failed (%s); to repeat it, set existing to false and then to true"
			failures = errors.Join(failures, fmt.Errorf(format, r.Path, b.Cause))
		}

		if n := optional.Or(b.Dangling, 0); n > 0 {
			text := fmt.Sprintf("objects without a valid target at %s: %d", r.Path, n)
			if shown := b.ObjectIDs[:min(len(b.ObjectIDs), namedObjects)]; len(shown) > 0 {
				text += ", such as " + strings.Join(slicesx.Strings(shown), ", ")
			}

			printWarning(c, text+"; find them with weir contract check")
		}
	}

	return failures
}
