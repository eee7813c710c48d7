package noninterference_test

import "strings"

// line is a line of a script.
type line struct{ mark, op, input string }

func parse(script string) (lines []line) {
	for text := range strings.Lines(script) {
		var l line
		if text = strings.TrimSpace(text); text == "" {
			continue
		}
		if strings.ContainsAny(text[:1], "!?@#+") {
			l.mark, text = text[:1], text[2:]
		}
		l.op, l.input, _ = strings.Cut(text, " ")
		lines = append(lines, l)
	}
	return lines
}
