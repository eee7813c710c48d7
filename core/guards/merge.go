package guards

import (
	"fmt"

	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/op"
)

// ofSplitCommands returns a finding for each atomic command of which a merge takes only a part.
func ofSplitCommands(v *op.View, in branch.MergeInput, out branch.Merged) (found []finding) {
	for _, s := range branch.Splits(v, in, out) {
		id := in.Items[s.Index].ID
		detail := fmt.Sprintf("one command has changed %s together with %s, whose change the merge leaves out",
			id, s.LeftOut)
		if s.LeftOut == id {
			detail = fmt.Sprintf("one command has changed several fields of %s, and the merge leaves out some", id)
		}

		found = append(found, finding{
			Code:    branch.CodeSplit,
			Pointer: fmt.Sprintf("/items/%d", s.Index),
			Detail:  detail,
			Fix:     "if they belong together, merge both changes or neither",
		})
	}

	return found
}
