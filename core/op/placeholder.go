package op

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

// A placeholder looks like an ID from the first minutes of 1970, with a number in the middle.
const (
	placeholderStart = "0000000"
	placeholderEnd   = "70008000000000000000"
	idDigits         = 32
)

// IsPlaceholder reports whether CheckReferences has put an id in the place of a reference.
func IsPlaceholder(id urn.ID) bool {
	digits := string(id[max(0, len(id)-idDigits):])

	return len(digits) == idDigits &&
		strings.HasPrefix(digits, placeholderStart) && strings.HasSuffix(digits, placeholderEnd)
}

// placeholders numbers the results that one input refers to. Different results get different IDs, so that the
// validation finds no repeated item.
type placeholders map[result]int

// of returns a well-formed ID that does not exist. A place without a prefix accepts the digits alone.
func (p *placeholders) of(to result, at place) canon.Value {
	if *p == nil {
		*p = placeholders{}
	}

	n, known := (*p)[to]
	if !known {
		n = len(*p)
		(*p)[to] = n
	}

	id := fmt.Sprintf("%s%05x%s", placeholderStart, n, placeholderEnd)
	if at.prefix != "" {
		id = at.prefix + "_" + id
	}

	return canon.Value{Kind: canon.String, Text: id}
}

// targetPrefixes are the prefixes of IDs by the values of target_type.
var targetPrefixes = map[string]string{
	"scope": urn.PrefixScope, "principal": urn.PrefixUser, "environment": urn.PrefixEnvironment,
	"connector": urn.PrefixConnector,
}

// prefixOf returns the prefix of a placeholder for a field of an object.
func prefixOf(f *Field, object canon.Value) string {
	switch {
	case f.TakesID:
		kind, _ := object.Get("target_type")
		return cmp.Or(targetPrefixes[kind.Text], urn.PrefixObject)
	case len(f.Prefixes) == 0:
		return ""
	case f.Prefixes[0] == "principal":
		return urn.PrefixUser
	}

	return f.Prefixes[0]
}

// withReferences returns a normalized input with the references of the given one in place of their placeholders.
func withReferences(o *Operation, given, normalized canon.Value) canon.Value {
	var ids placeholders
	references := map[string]canon.Value{}
	_, _ = substitute(o, given, true, func(to result, at place) (canon.Value, *fault.Fault) { // it returns no fault
		references[ids.of(to, at).Text] = at.value
		return at.value, nil
	})

	if len(references) == 0 {
		return normalized
	}

	w := idWalk{
		nested:  true,
		wants:   func(v canon.Value) bool { return isReference(references[v.Text]) },
		replace: func(at place) (canon.Value, *fault.Fault) { return references[at.value.Text], nil },
	}
	normalized, _ = w.input(o, normalized) // as above

	return normalized
}
