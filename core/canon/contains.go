package canon

import (
	"bytes"
	"slices"
)

// Contains reports whether a merge patch would leave canonical content unchanged. It reads the content once and does not parse it.
func Contains(content []byte, patch Value) bool { return nextContains(NewCursor(content), patch) }

// nextContains is Contains for the next value of a cursor. If the result is true, it moves past that value.
func nextContains(c *Cursor, patch Value) bool {
	if patch.Kind != Object {
		return bytes.Equal(c.Skip(), patch.Append(nil))
	}
	if !c.Enter('{') {
		return false
	}
	rest := patch.Members // both objects have their members in canonical order
	for c.More() {
		_, name := c.Name()
		for len(rest) > 0 && compare(rest[0].Name, name) < 0 && rest[0].Value.Kind == Null {
			rest = rest[1:]
		}
		if len(rest) == 0 || rest[0].Name != string(name) {
			c.Skip()
			continue
		}
		if rest[0].Value.Kind == Null || !nextContains(c, rest[0].Value) {
			return false
		}
		rest = rest[1:]
	}
	return !slices.ContainsFunc(rest, func(m Member) bool { return m.Value.Kind != Null })
}
