package blob

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
)

// maxKey is the length of the longest key, in bytes.
const maxKey = 900

// normalizeKey converts a key to its stored form, or returns a fault at /key. It must not run when the log is applied.
func normalizeKey(key *string) *fault.Fault {
	if !utf8.ValidString(*key) {
		return fault.Invalid("/key", "must be UTF-8")
	}
	*key = canon.Compose(*key)
	if *key == "" || len(*key) > maxKey {
		return fault.Invalid("/key", "must have 1 to 900 bytes")
	}
	if strings.ContainsFunc(*key, func(r rune) bool { return r == '\\' || unicode.IsControl(r) }) {
		return fault.Invalid("/key", "must not contain control characters or backslashes")
	}
	for segment := range strings.SplitSeq(*key, "/") {
		if segment == "" || segment == "." || segment == ".." {
			return fault.Invalid("/key", "must not begin or end with a slash, or have an empty segment or the segments . and ..")
		}
	}
	return nil
}
