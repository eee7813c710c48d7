package strength

import (
	"strings"

	"github.com/trustelem/zxcvbn/adjacency"
	"github.com/trustelem/zxcvbn/match"
)

// minWalk is the number of keys in the shortest walk.
const minWalk = 3

var keyboards = []struct {
	name     string
	hasShift bool
}{
	{"qwerty", true},
	{"dvorak", true},
	{"keypad", false},
	{"mac_keypad", false},
}

// walks finds runs of adjacent keys, such as "zxcvfr".
func walks(password string) []*match.Match {
	var found []*match.Match
	for _, keyboard := range keyboards {
		for start := 0; start < len(password); {
			m := longestWalk(adjacency.Graphs[keyboard.name], password, start)
			if keyboard.hasShift && needsShift(password[start]) {
				m.ShiftedCount++
			}
			if len(m.Token) >= minWalk {
				found = append(found, m)
			}
			start += len(m.Token)
		}
	}
	return found
}

// longestWalk returns the walk that begins at start, which may be a single key. The first step
// counts as a turn. ShiftedCount does not include the first key.
func longestWalk(graph *adjacency.Graph, password string, start int) *match.Match {
	turns, shifts, heading := 0, 0, -1
	end := start + 1
	for ; end < len(password); end++ {
		direction, shifted := step(graph, password[end-1], password[end])
		if direction < 0 {
			break
		}
		if direction != heading {
			heading = direction
			turns++
		}
		if shifted {
			shifts++
		}
	}
	m := newMatch("spatial", password, start, end)
	m.Graph, m.Turns, m.ShiftedCount = graph.Name, turns, shifts
	return m
}

// step returns the direction from one key to another, or -1 if they are not adjacent. It also
// reports whether the second is typed with Shift.
func step(graph *adjacency.Graph, from, to byte) (int, bool) {
	for direction, key := range graph.Graph[string(from)] {
		// A key lists its plain character and then its shifted one.
		if i := strings.IndexByte(key, to); i >= 0 {
			return direction, i == 1
		}
	}
	return -1, false
}

func needsShift(char byte) bool {
	return 'A' <= char && char <= 'Z' || strings.IndexByte(`!"#$%&()*+:<>?@^_{|}~`, char) >= 0
}
