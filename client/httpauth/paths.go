package httpauth

import (
	"fmt"
	"net/url"
	"strings"
)

// paths are the entries of OpenPaths or OptionalPaths, escaped like the paths of requests.
type paths []string

func (p *paths) add(kind string, entries []string) error {
	for _, entry := range entries {
		if !strings.HasPrefix(entry, "/") {
			return fmt.Errorf("httpauth: the %s path %q must start with /", kind, entry)
		}
		*p = append(*p, (&url.URL{Path: entry}).EscapedPath())
	}
	return nil
}

// longestMatch returns the length of the longest entry that matches the path of a URL, or 0. None matches a path that a router or a
// proxy could resolve to another one.
func (p paths) longestMatch(u *url.URL) (length int) {
	for segment := range strings.SplitSeq(u.Path, "/") {
		if name, _, _ := strings.Cut(segment, ";"); name == "." || name == ".." || strings.Contains(segment, `\`) {
			return 0
		}
	}
	path := u.EscapedPath()
	for _, entry := range p {
		if path == entry || strings.HasSuffix(entry, "/") && strings.HasPrefix(path, entry) {
			length = max(length, len(entry))
		}
	}
	return length
}
