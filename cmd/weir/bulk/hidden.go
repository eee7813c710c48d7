package bulk

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
)

// hiddenPaths are the members that redaction rules hide. A list with hidden parts counts as hidden, since a patch replaces it as a whole.
type hiddenPaths [][]string

// parseHidden parses the member redacted of an object.
func parseHidden(redacted []string) (hidden hiddenPaths) {
	for _, path := range redacted {
		path, _, _ = strings.Cut(path, "[")
		hidden = append(hidden, strings.Split(path, "."))
	}
	return hidden
}

// hasPrefix reports whether a path is another one, or leads into it.
func hasPrefix(path, prefix []string) bool {
	return len(path) >= len(prefix) && slices.Equal(path[:len(prefix)], prefix)
}

// covers reports whether the value at a path is hidden.
func (h hiddenPaths) covers(path []string) bool {
	return slices.ContainsFunc(h, func(hidden []string) bool { return hasPrefix(path, hidden) })
}

// below returns the hidden paths inside the value at a path, relative to it.
func (h hiddenPaths) below(path []string) (inside hiddenPaths) {
	for _, hidden := range h {
		if hasPrefix(hidden, path) {
			inside = append(inside, hidden[len(path):])
		}
	}
	return inside
}

// looksRedacted reports whether a cell is a stored value as a redaction rule with the default texts shows it. The file may come from
// another reader, or from before the rule was removed.
func looksRedacted(cell string, stored canon.Value) bool {
	const replacement = "[REDACTED]"
	if strings.Contains(cell, replacement) {
		return !strings.Contains(string(stored.Append(nil)), replacement)
	}
	visible := strings.TrimLeft(cell, "*")
	return stored.Kind == canon.String && visible != cell && strings.HasSuffix(stored.Text, visible) &&
		utf8.RuneCountInString(cell) == utf8.RuneCountInString(stored.Text)
}
