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

// included prints the related objects of a response as a table, if it has the member.
func (p *printer) included(v *value) {
	if !v.isIncluded(included) {
		return
	}
	byID, objects := v.members[included], &value{kind: '['}
	for _, id := range byID.names {
		objects.elems = append(objects.elems, byID.members[id])
	}
	p.WriteString("\nincluded:\n")
	p.list(objects, v.hints(included).Show)
}
