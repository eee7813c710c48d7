package importplan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
)

// Placeholder returns a text that stands for the ID of the object of a record. It contains a part of the digest of the
// file, so the file cannot contain it.
func (p *Plan) Placeholder(index int) canon.Value {
	return canon.Value{Kind: canon.String, Text: fmt.Sprintf("%s%d", p.placeholderPrefix(), index)}
}

func (p *Plan) placeholderPrefix() string { return fmt.Sprintf("row:%x:", p.file.Digest[:12]) }

// SplitAtPlaceholders divides the data of a row in a cycle into those that can be written first, and a merge patch with
// the fields that have placeholders. A list goes to the patch as a whole. linked is data with IDs in their places.
func (p *Plan) SplitAtPlaceholders(data, linked canon.Value) (first, patch canon.Value) {
	first = canon.Value{Kind: canon.Object}
	patch = canon.Value{Kind: canon.Object}
	for i, m := range data.Members {
		switch {
		case !hasPlaceholder(m.Value, p.placeholderPrefix()):
			first.Members = append(first.Members, linked.Members[i])
		case m.Value.Kind == canon.Object:
			innerFirst, innerPatch := p.SplitAtPlaceholders(m.Value, linked.Members[i].Value)
			first.Members = append(first.Members, canon.Member{Name: m.Name, Value: innerFirst})
			patch.Members = append(patch.Members, canon.Member{Name: m.Name, Value: innerPatch})
		default:
			patch.Members = append(patch.Members, linked.Members[i])
		}
	}

	return first, patch
}

func hasPlaceholder(v canon.Value, prefix string) bool {
	return strings.HasPrefix(v.Text, prefix) ||
		slices.ContainsFunc(v.Elems, func(item canon.Value) bool { return hasPlaceholder(item, prefix) }) ||
		slices.ContainsFunc(v.Members, func(m canon.Member) bool { return hasPlaceholder(m.Value, prefix) })
}
