package output

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"sync"
	"unicode"

	"github.com/rivo/uniseg"
	"golang.org/x/term"
)

// widthOf returns the width of a terminal, and 0 for any other writer.
func widthOf(w io.Writer) int {
	file, ok := w.(*os.File)
	if !ok {
		return 0
	}
	width, _, _ := term.GetSize(int(file.Fd())) // 0 after an error
	return width
}

// isTerminal reports whether a writer is a terminal, also one without a size.
func isTerminal(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// gap is the space between two columns.
const gap = len("  ")

// Columns cleans the cells of rows and aligns them.
func Columns(rows [][]string) string {
	var widths []int
	for _, row := range rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], textWidth(Clean(cell)))
		}
	}
	var b strings.Builder
	for _, row := range rows {
		var line strings.Builder
		for i, cell := range row {
			line.WriteString(pad(Clean(cell), widths[i]+gap))
		}
		b.WriteString(strings.TrimRight(line.String(), " ") + "\n")
	}
	return b.String()
}

// textWidth returns the number of terminal columns that a clean text takes.
func textWidth(text string) int {
	if strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII }) {
		return uniseg.StringWidth(text)
	}
	return len(text)
}

// pad appends spaces to a text up to a width.
func pad(text string, width int) string {
	return text + strings.Repeat(" ", max(0, width-textWidth(text)))
}

var generatedID = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`[a-z]{2,6}_[0-9a-f]{32}`) })

// Cut shortens a clean text to a width, and marks the cut. It never splits a character as the reader sees it, or an ID.
func Cut(text string, width int) string {
	end, used, state := 0, 0, -1
	for rest := text; used <= width; {
		if rest == "" {
			return text
		}
		var cells int
		_, rest, cells, state = uniseg.FirstGraphemeClusterInString(rest, state)
		used += cells
		if used < width {
			end = len(text) - len(rest)
		}
	}
	const longestID = 39
	for _, id := range generatedID().FindAllStringIndex(text[:min(len(text), end+longestID)], -1) {
		if id[0] < end && end < id[1] {
			end = id[0]
		}
	}
	return text[:end] + "…"
}

// controlsTerminal reports whether a character moves the cursor, begins a command or reorders the text after it.
func controlsTerminal(r rune) bool {
	return unicode.IsControl(r) || r > unicode.MaxLatin1 && unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
}

// Clean replaces control characters, so that stored text cannot control the terminal.
func Clean(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\n' || r == '\t':
			return ' '
		case controlsTerminal(r):
			return '\uFFFD'
		}
		return r
	}, text)
}

// escapeControls replaces control characters by the escapes of JSON and YAML, which have the same value. Tabs and line ends remain.
func escapeControls(text string) string {
	var b strings.Builder
	for i, r := range text {
		if controlsTerminal(r) && r != '\n' && r != '\t' && !strings.HasPrefix(text[i:], "\r\n") {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}
