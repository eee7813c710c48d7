package bulk

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
)

// pageWarnings collects the warnings of the pages of a query. Most are on each page, but some depend on its objects.
type pageWarnings struct {
	// warning is the first one that repeats no finding.
	warning  string
	findings []op.GuardFinding
	denied   uint64
	// offersOmitted reports that a page has left out offered objects.
	offersOmitted bool
}

// add takes the members of a page.
func (w *pageWarnings) add(warning string, findings *[]op.GuardFinding, denied uint64) {
	found := optional.Or(findings, nil)
	w.findings = verbs.MergeFindings(w.findings, found)
	w.denied += denied

	if denied == 0 { // otherwise, the warning has the number of one page
		w.warning = cmp.Or(w.warning, verbs.OwnWarning(warning, found))
	}
}

// print prints each warning once.
func (w *pageWarnings) print(c *cobra.Command) {
	verbs.WarnOf(c, &w.findings)
	printWarning(c, w.warning)
	printWarning(c, objects.DeniedWarning(w.denied))

	if w.offersOmitted {
		printWarning(c, "offered objects were omitted; name their scope or organization, or accept the offer")
	}
}
