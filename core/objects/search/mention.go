package search

import (
	"slices"
	"strings"
)

// Mistake is a part of a valid query that is likely to give an unintended result.
type Mistake struct {
	Code string
	// Parameter is the name of the parameter that has the mistake.
	Parameter   string
	Detail, Fix string
}

// CodeNeverMatches is the code of a Mistake that Query.Warning reports too.
const CodeNeverMatches = "condition-never-matches"

// Role is the use that a query makes of a value.
type Role uint8

// The roles of a Mention.
const (
	// Read is for all uses that suit any value.
	Read Role = iota
	// Equated and Ordered compare the value with Mention.Values, or with Mention.Other.
	Equated
	Ordered
	// Matched is for LIKE, and Timed for the functions that read a time.
	Matched
	Timed
	// Summed is for sum and avg.
	Summed
	// Followed reads the value as the ID of an object.
	Followed
)

// Mention is a place where a query names a path, so that it can be compared with the contract.
type Mention struct {
	// Parameter is the name of the parameter.
	Parameter string
	// Type is the type of a subquery or of referrers. It is empty for the type of the query.
	Type string
	// Route is nil if only the type is in question.
	Route Route
	Role  Role
	// Values are literals, without null.
	Values []Value
	// Date is a literal in time() that is a mistake if the path has times; see DateAsInstant.
	Date string
	// Other is the path or the selected path of a subquery with which the value is compared.
	Other *Mention
}

// Mentions returns the paths that the query and its subqueries name.
func (q *Query) Mentions() []Mention { return q.mentions }

// mention notes an expression in a parameter other than the filter.
func (q *Query) mention(parameter string, e expression, role Role) {
	q.mentions = append(q.mentions, e.mention(parameter, role))
}

func (e expression) mention(parameter string, role Role) Mention {
	if e.isTime {
		role = Timed
	}

	return Mention{Parameter: parameter, Route: e.route, Role: role}
}

func (q *Query) addMistake(m Mistake) {
	if !slices.Contains(q.mistakes, m) {
		q.mistakes = append(q.mistakes, m)
	}
}

// Mistakes returns the mistakes that need no contract to be found. Some are known only after a run.
func (q *Query) Mistakes() (all []Mistake) {
	if detail, fix, found := strings.Cut(q.warning, "; "); found {
		all = append(all, Mistake{Code: CodeNeverMatches, Parameter: "filter", Detail: detail, Fix: fix})
	}

	all = append(all, q.mistakes...)
	for _, check := range q.allChecks {
		if m, ok := check.result(); ok && !slices.Contains(all, m) {
			all = append(all, m)
		}
	}

	return all
}

// SkippedTimes returns a warning if time() has met a value other than a time or null, or else "".
func (q *Query) SkippedTimes() string {
	for _, d := range q.derived {
		if d != nil && d.skipped {
			return d.String() + " has met values that are not times, which count as missing; " +
				"store times with the year first, such as 2027-03-01T12:00:00Z"
		}
	}

	return q.skippedTimes
}
