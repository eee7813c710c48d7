package strength

import (
	"strconv"

	"github.com/trustelem/zxcvbn/match"
)

// The years that zxcvbn regards as recent.
const (
	firstRecentYear = 1900
	lastRecentYear  = 2019
)

// recentYears finds recent years from left to right, without overlaps.
func recentYears(password string) []*match.Match {
	const digits = 4
	var found []*match.Match
	for start := 0; start+digits <= len(password); {
		year, err := strconv.Atoi(password[start : start+digits])
		if err != nil || year < firstRecentYear || year > lastRecentYear {
			start++
			continue
		}
		m := newMatch("regex", password, start, start+digits)
		m.RegexName = "recent_year"
		found = append(found, m)
		start += digits
	}
	return found
}
