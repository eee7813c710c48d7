package verbs

import (
	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/internal/builds"
)

// awaitReferences makes contract set wait until its references and grants apply to the existing objects.
func (v *verb) awaitReferences() {
	noWait := v.command.Flags().Bool("no-wait", false, "return before grants and references have reached existing objects")
	v.check = func(c *cobra.Command, answer op.JSON) error {
		var set contract.Contract
		if op.Unmarshal(answer, &set) != nil || *noWait || !set.IsBuilding() {
			return nil
		}

		return reportBuilds(c, v.target, set.Type)
	}
}

// reportBuilds waits for the builds of a type's contract, and warns of dangling references. The timeout applies to each
// call.
func reportBuilds(c *cobra.Command, target *remote.Target, typ string) error {
	runner, endpoint, err := target.Connect(false)
	if err != nil {
		return err
	}

	runner = target.Renewing(target.Patient(runner), endpoint)
	built, err := builds.AwaitContract(c.Context(), runner, typ, func() {
		c.PrintErrln("applying the contract to the existing objects; this continues if you interrupt the command")
	})
	if err != nil {
		return err
	}

	for _, r := range built.References {
		if x, ok := builds.Dangling(r); ok {
			WarnOf(c, &[]op.GuardFinding{x})
		}
	}

	return builds.Failures(built)
}
