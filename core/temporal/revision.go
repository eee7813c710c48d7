package temporal

import (
	"strconv"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// NormalizeAt returns the member at of an input in the form in which it is logged.
func NormalizeAt(at string) string {
	if t, f := state.ParseTime(at); f == nil {
		return t.String()
	}
	return at
}

// ParseAt returns the revision that the member at of a logged input names.
func ParseAt(v *op.View, at string) (uint64, *fault.Fault) {
	revision, f := parseRevision(v, at, "/at", state.ParseLoggedTime)
	return max(revision, 1), f
}

// parseRevision parses a revision or a time and returns the revision that it refers to; 0 is the
// state before the first change.
func parseRevision(v *op.View, text, pointer string, parse func(string) (state.Time, *fault.Fault)) (uint64, *fault.Fault) {
	bad := func(why string) (uint64, *fault.Fault) {
		return 0, fault.InvalidInput(pointer, "bad-at", why)
	}
	if n, err := strconv.ParseUint(text, 10, 64); err == nil {
		if n == 0 || n > v.Now.Revision() {
			return bad("the newest revision is " + strconv.FormatUint(v.Now.Revision(), 10))
		}
		return n, nil
	}
	t, f := parse(text)
	switch {
	case f != nil:
		return bad("must be a revision, or a time such as 2026-01-31T12:00:00Z")
	case t > v.Time:
		return bad("must not be in the future")
	}
	return audit.RevisionAt(v.Now, t), nil
}
