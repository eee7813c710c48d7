package branches

import (
	"fmt"

	"github.com/weir-store/weir/core/op"
)

// The lengths in characters of a value whose changes are hard to find, and of the text that is shown around a change. So much equal text also ends a change.
const (
	longValue   = 200
	surrounding = 24
)

// places returns a text for each place in which two long values differ. It returns none if they have little in common.
func places(before, after op.JSON) (texts []string) {
	was, is := []rune(string(before)), []rune(string(after))
	if min(len(was), len(is)) < longValue {
		return nil
	}
	a, b := was, is
	for len(a) > 0 && len(b) > 0 && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	kept := len(was) - len(a)
	for i, j := 0, 0; i < len(a) || j < len(b); {
		if i < len(a) && j < len(b) && a[i] == b[j] {
			i, j, kept = i+1, j+1, kept+1
			continue
		}
		removed, added := untilEqual(a[i:], b[j:])
		end := i + removed
		texts = append(texts, fmt.Sprintf("at character %d: %s%s%s%s", i, string(was[max(0, i-surrounding):i]),
			marked("[-", a[i:end], "-]"), marked("{+", b[j:j+added], "+}"), string(was[end:min(len(was), end+surrounding)])))
		i, j = end, j+added
	}
	if kept < min(len(was), len(is))/2 {
		return nil
	}
	return texts
}

// untilEqual returns the nearest positions from which two texts are equal again, or else their lengths.
func untilEqual(a, b []rune) (int, int) {
	inA, inB := map[string]int{}, map[string]int{}
	for n := 0; n+surrounding <= max(len(a), len(b)); n++ {
		if j, ok := inB[notePiece(inA, a, n)]; ok {
			return n, j
		}
		if i, ok := inA[notePiece(inB, b, n)]; ok {
			return i, n
		}
	}
	return len(a), len(b)
}

// notePiece returns the piece of a text at a position, and records its first position. It is empty near the end of the text.
func notePiece(positions map[string]int, text []rune, at int) string {
	if at+surrounding > len(text) {
		return ""
	}
	piece := string(text[at : at+surrounding])
	if _, known := positions[piece]; !known {
		positions[piece] = at
	}
	return piece
}

func marked(open string, text []rune, end string) string {
	if len(text) == 0 {
		return ""
	}
	return open + string(text) + end
}
