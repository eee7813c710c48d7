package bulk

import (
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
)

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
