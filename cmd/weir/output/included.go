package output

import (
	"github.com/weir-store/weir/core/op"
)

// included is the member of a response that maps IDs to related objects.
const included = "included"

// isIncluded reports whether a member of a response has its related objects.
func (v *value) isIncluded(name string) bool {
	m := v.members[name]
	return name == included && m != nil && m.shape != nil && m.shape.Form == op.FormMap
}

// showIncluded prints the related objects of a response as a table, if it has the member.
func (v *value) showIncluded(b *textTable) {
	if !v.isIncluded(included) {
		return
	}
	byID, objects := v.members[included], value{kind: '['}
	for _, id := range byID.names {
		objects.elems = append(objects.elems, byID.members[id])
	}
	b.WriteString("\nincluded:\n")
	b.columns = []string{"id", "type", "referrers.*", "data.*"}
	objects.list(b)
}
