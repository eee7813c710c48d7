package guards

import (
	"regexp"
	"slices"
	"strings"
)

// alternative is a part of a pattern between the bars outside of all groups.
type alternative struct {
	// body is the text without the anchors.
	body           string
	atStart, atEnd bool
}

var (
	leadingFlags = regexp.MustCompile(`^\(\?[imsU]+\)`)
	startAnchor  = regexp.MustCompile(`^(\^|\\A)`)
	// endAnchor has the text before the anchor as its first group. An odd number of backslashes would escape it.
	endAnchor = regexp.MustCompile(`(?s)^((?:[^\\]|\\.)*)(\$|\\z)$`)

	leadingClass = regexp.MustCompile(`^(\[|\\d|\\w)`)
	// A final .* and the braces of \p{L} show nothing about the intent.
	finalRepetition = regexp.MustCompile(`([^.\\][+*]|\{[0-9,]+\})$`)
	// finalLimit matches a class with a greatest count, which limits nothing without an anchor after it.
	finalLimit = regexp.MustCompile(`((\]|\\d|\\w)\{[0-9]+\}|(\]|\\d|\\w|\.)\{[0-9]+,[0-9]+\})$`)
	plainWords = regexp.MustCompile(`^[\pL\pN]([\pL\pN_ -]*[\pL\pN])?$`)
)

// alternativesOf splits a valid pattern. The result has at least one item.
func alternativesOf(pattern string) (all []alternative) {
	pattern = leadingFlags.ReplaceAllString(pattern, "")

	var start, depth int
	inClass := false
	for i := 0; i < len(pattern); i++ {
		switch c := pattern[i]; {
		case c == '\\':
			i++
		case inClass || c == '[':
			inClass = c != ']'
		case c == '(':
			depth++
		case c == ')':
			depth--
		case c == '|' && depth == 0:
			all = append(all, newAlternative(pattern[start:i]))
			start = i + 1
		}
	}

	return append(all, newAlternative(pattern[start:]))
}

func newAlternative(text string) alternative {
	a := alternative{body: startAnchor.ReplaceAllString(text, "")}
	a.atStart = len(a.body) < len(text)

	if match := endAnchor.FindStringSubmatch(a.body); match != nil {
		a.body = match[1]
		a.atEnd = true
	}

	return a
}

// lacksAnchor reports whether the alternative seems to describe a whole text, but can match a part. A literal prefix or
// suffix, such as ^https:// or \.pdf$, does not.
func (a alternative) lacksAnchor() bool {
	switch {
	case a.atStart && a.atEnd:
		return false
	case a.atStart && finalLimit.MatchString(a.body):
		return true
	}

	return leadingClass.MatchString(a.body) && finalRepetition.MatchString(a.body)
}

// hasSplitAnchors reports whether a pattern is a list of words with one pair of anchors, such as ^open|closed$.
func hasSplitAnchors(all []alternative) bool {
	first := all[0]
	last := all[len(all)-1]
	if !first.atStart || first.atEnd || last.atStart || !last.atEnd {
		return false
	}

	return !slices.ContainsFunc(all, func(a alternative) bool {
		return !plainWords.MatchString(strings.ReplaceAll(a.body, `\.`, "_"))
	})
}
