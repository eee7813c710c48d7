package verbs

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/core/op"
)

const appliesOrgKey = "applies-org"

// ApplyingOrg declares that the command of an operation copies --org to --org-id when it runs, and returns the command.
func ApplyingOrg(c *cobra.Command) *cobra.Command {
	c.Annotations[appliesOrgKey] = "true"
	return c
}

// AppliesOrg reports whether ApplyingOrg has marked a command.
func AppliesOrg(c *cobra.Command) bool { return c.Annotations[appliesOrgKey] != "" }

// confineToOrg makes --org the default of --org-id, for a command that creates an API key. The header Weir-Org does not confine one.
func (v *verb) confineToOrg() {
	v.command.PreRunE = func(c *cobra.Command, _ []string) error {
		if c.Flags().Changed("org-id") {
			return nil
		}
		switch org := v.target.OrgFlag(); {
		case org == op.Personal:
			printWarning(c, "--org none does not confine the key to personal objects")
		case org != "":
			return c.Flags().Set("org-id", string(org))
		case os.Getenv("WEIR_ORG") != "":
			printWarning(c, "WEIR_ORG does not confine the key; to confine it, pass --org-id")
		}
		return nil
	}
}

// warnOfGrant warns if a job has both --org and --grant, because the header Weir-Org does not confine its token.
func (v *verb) warnOfGrant() {
	v.command.PreRun = func(c *cobra.Command, _ []string) {
		if v.target.OrgFlag() != "" && c.Flags().Changed("grant") {
			printWarning(c, "--org does not confine the token of --grant; to confine it, enqueue the job with an API key of the organization")
		}
	}
}
