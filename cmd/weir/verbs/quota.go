package verbs

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/billing"
)

// warnOfQuotas prints a warning for each quota that a call exceeded.
func warnOfQuotas(c *cobra.Command, exceeded []op.Excess) {
	for _, e := range exceeded {
		kind := "soft quota"
		if !slices.Contains(billing.BuiltIn, e.Metric) { // usage also passes a hard limit
			kind = "quota"
		}
		c.PrintErrf("warning: the organization uses more %s than its %s of %d; reduce them, or request a higher quota\n", e.Metric, kind, e.Limit)
	}
}
