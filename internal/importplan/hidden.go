package importplan

import (
	"slices"

	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/internal/datafile"
)

// HiddenPaths are the members that redaction rules hide. A list with hidden parts counts as hidden, since a patch replaces it as a whole.
type HiddenPaths [][]string

// ParseHidden parses the member redacted of an object.
func ParseHidden(redacted []string) (hidden HiddenPaths) {
	for _, path := range redacted {
		for _, reading := range datapath.Readings(path) {
			if list := slices.IndexFunc(reading, func(s datapath.Step) bool { return s.Lists > 0 }); list >= 0 {
				reading = reading[:list+1]
			}

			hidden = append(hidden, reading.Names())
		}
	}

	return hidden
}

// Covers reports whether the value at a path is hidden.
func (h HiddenPaths) Covers(path []string) bool {
	return slices.ContainsFunc(h, func(hidden []string) bool { return datafile.HasPrefix(path, hidden) })
}

// Below returns the hidden paths inside the value at a path, relative to it.
func (h HiddenPaths) Below(path []string) (inside HiddenPaths) {
	for _, hidden := range h {
		if datafile.HasPrefix(hidden, path) {
			inside = append(inside, hidden[len(path):])
		}
	}
	return inside
}
