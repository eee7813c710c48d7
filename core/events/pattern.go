package events

import (
	"slices"
	"strings"
)

// The first parts of the types that applications name.
const (
	custom  = "custom"
	inbound = "inbound"
)

const (
	wildcard = "*"
	// maxName is the maximum length of the name of a custom type.
	maxName = 64
)

// IsName reports whether a text can follow "custom." in an event type.
func IsName(text string) bool {
	return text != "" && len(text) <= maxName && strings.Trim(text, "abcdefghijklmnopqrstuvwxyz0123456789_.") == ""
}

// InboundName returns the part after "inbound." in the type of a message. It converts the sender's type, which may be empty, to
// a name that patterns can match: orders/create becomes orders.create.
func InboundName(source, messageType string) string {
	words := strings.FieldsFunc(strings.ToLower(messageType), func(r rune) bool { return r == '.' || r == '/' || r == ':' })
	name := strings.Map(func(r rune) rune {
		if IsName(string(r)) {
			return r
		}
		return '_'
	}, source+"."+strings.Join(words, "."))
	return strings.TrimSuffix(name[:min(len(name), maxName)], ".")
}

// CheckType reports whether a pattern can match an event. A pattern is a type, or its first parts and a wildcard:
// object.*, custom.order.* or *.
func CheckType(pattern string) bool {
	entity, word, _ := strings.Cut(pattern, ".")
	if entity == custom || entity == inbound {
		return word == wildcard || IsName(strings.TrimSuffix(word, "."+wildcard))
	}
	words := strings.Fields(sourceOf(entity).words)
	return pattern == wildcard || word == wildcard && len(words) > 0 || slices.Contains(words, word)
}

// MatchType reports whether a type matches one of the patterns. Without patterns, all types match.
func MatchType(patterns []string, name string) bool {
	return len(patterns) == 0 || slices.ContainsFunc(patterns, func(pattern string) bool {
		prefix, open := strings.CutSuffix(pattern, wildcard)
		return pattern == name || open && strings.HasPrefix(name, prefix)
	})
}
