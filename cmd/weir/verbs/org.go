package verbs

import (
	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/op"
)

// confineToOrg makes --org and WEIR_ORG the default of --org-id, for a command that creates an API key. The header Weir-Org does not confine one.
func (v *verb) confineToOrg() {
	v.command.PreRunE = func(c *cobra.Command, _ []string) error {
		org, err := v.target.Confinement()
		switch {
		case err != nil || org == "" || c.Flags().Changed("org-id"):
			return err
		case org == op.Personal:
			return &failure.UsageError{Key: "--org", Problem: "is none, but an API key can be confined only to an organization", Fix: "omit it, and unset WEIR_ORG"}
		}
		return c.Flags().Set("org-id", string(org))
	}
}
