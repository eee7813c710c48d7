package guards

import (
	"slices"
	"strings"
	"unicode"
)

// alternative is a part of a pattern between the bars outside of all groups.
type alternative struct {
	// body is the text without the anchors.
	body           string
	atStart, atEnd bool
}

// alternativesOf splits a valid pattern. The result has at least one item.
func alternativesOf(pattern string) (all []alternative) {
	pattern = withoutFlags(pattern)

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

// withoutFlags removes leading flags, such as (?i).
func withoutFlags(pattern string) string {
	inside, isGroup := strings.CutPrefix(pattern, "(?")
	if rest, isFlags := strings.CutPrefix(strings.TrimLeft(inside, "imsU"), ")"); isGroup && isFlags {
		return rest
	}

	return pattern
}

func newAlternative(text string) alternative {
	a := alternative{body: text}
	for _, anchor := range []string{"^", `\A`} {
		if body, ok := strings.CutPrefix(text, anchor); ok {
			a.body = body
			a.atStart = true
		}
	}

	for _, anchor := range []string{"$", `\z`} {
		if body, ok := strings.CutSuffix(a.body, anchor); ok && !endsInEscape(body) {
			a.body = body
			a.atEnd = true
			break
		}
	}

	return a
}

// endsInEscape reports whether the text ends in an odd number of backslashes.
func endsInEscape(text string) bool {
	return (len(text)-len(strings.TrimRight(text, `\`)))%2 == 1
}

// lacksAnchor reports whether the alternative seems to describe a whole text, but can match a part. A literal prefix or
// suffix, such as ^https:// or \.pdf$, does not.
func (a alternative) lacksAnchor() bool {
	switch {
	case a.atStart && a.atEnd:
		return false
	case a.atStart && a.endsInLimit():
		return true
	}

	return a.startsWithClass() && a.endsInRepetition()
}

func (a alternative) startsWithClass() bool {
	return strings.HasPrefix(a.body, "[") || strings.HasPrefix(a.body, `\d`) || strings.HasPrefix(a.body, `\w`)
}

// endsInRepetition ignores a final .* or .+, which shows nothing about the intent.
func (a alternative) endsInRepetition() bool {
	if _, count := cutCount(a.body); count != "" {
		return true
	}

	if !strings.HasSuffix(a.body, "+") && !strings.HasSuffix(a.body, "*") {
		return false
	}

	repeated := a.body[:len(a.body)-1]

	return !strings.HasSuffix(repeated, ".") && !endsInEscape(repeated)
}

// endsInLimit reports whether the alternative ends in a class with a greatest count, which limits nothing without an
// anchor after it.
func (a alternative) endsInLimit() bool {
	repeated, count := cutCount(a.body)
	if count == "" || strings.HasSuffix(count, ",") {
		return false
	}

	if strings.HasSuffix(repeated, ".") {
		return strings.Contains(count, ",")
	}

	return strings.HasSuffix(repeated, "]") || strings.HasSuffix(repeated, `\d`) || strings.HasSuffix(repeated, `\w`)
}

// cutCount splits off a final count, such as {5} or {1,8}. Without one, count is empty.
func cutCount(body string) (repeated, count string) {
	open, isClosed := strings.CutSuffix(body, "}")
	beforeCount := strings.TrimRight(open, "0123456789,")

	repeated, isOpened := strings.CutSuffix(beforeCount, "{")
	if !isClosed || !isOpened {
		return body, ""
	}

	return repeated, open[len(beforeCount):]
}

// hasSplitAnchors reports whether a pattern is a list of words with one pair of anchors, such as ^open|closed$.
func hasSplitAnchors(all []alternative) bool {
	first := all[0]
	last := all[len(all)-1]
	if !first.atStart || first.atEnd || last.atStart || !last.atEnd {
		return false
	}

	return !slices.ContainsFunc(all, func(a alternative) bool { return !a.isPlainWords() })
}

// isPlainWords reports whether the alternative is literal text that starts and ends with a letter or digit.
func (a alternative) isPlainWords() bool {
	const joiners = "_ -"

	text := strings.ReplaceAll(a.body, `\.`, "_")
	if text == "" || strings.Trim(text, joiners) != text {
		return false
	}

	return !strings.ContainsFunc(text, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsNumber(r) && !strings.ContainsRune(joiners, r)
	})
}
