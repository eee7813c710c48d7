package guards

import (
	"fmt"

	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/op"
)

// ofSplitCommands returns a finding for each atomic command of which a merge takes only a part.
func ofSplitCommands(v *op.View, in branch.MergeInput, out branch.Merged) (found []finding) {
	for _, s := range branch.Splits(v, in, out) {
		found = append(found, finding{
			Code:    branch.CodeSplit,
			Pointer: fmt.Sprintf("/items/%d", s.Index),
			Detail: fmt.Sprintf("one command has changed %s together with %s, whose change the merge leaves out",
				in.Items[s.Index].ID, s.LeftOut),
			Fix: "if they belong together, merge both changes or neither",
		})
	}

	return found
}
