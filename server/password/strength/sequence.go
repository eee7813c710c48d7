package strength

import "github.com/trustelem/zxcvbn/match"

// maxStride is the largest difference between consecutive bytes of a sequence.
const maxStride = 5

// sequences finds runs of bytes with a constant difference, such as "abc" and "9753". Two bytes
// are enough if they differ by one. As in zxcvbn, a run may begin or end within a character.
func sequences(password string) []*match.Match {
	strideAt := func(i int) int { return int(password[i+1]) - int(password[i]) }
	var found []*match.Match
	for first := 0; first+1 < len(password); {
		stride := strideAt(first)
		last := first + 1
		for last+1 < len(password) && strideAt(last) == stride {
			last++
		}
		size, length := abs(stride), last-first+1
		if size == 1 || length > 2 && size > 1 && size <= maxStride {
			m := newMatch("sequence", password, first, last+1)
			m.Ascending = stride > 0
			found = append(found, m)
		}
		first = last
	}
	return found
}

func abs(n int) int { return max(n, -n) }
