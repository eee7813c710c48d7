package op

import "github.com/weir-store/weir/core/fault"

var outdatedBasis = fault.Kind{
	Name: "outdated-basis", Code: fault.DependencyUnavailable,
	Detail: "an object or the rules for its data changed while the request was processed; nothing was changed, try again",
}

// OutdatedBasis returns the fault of a command whose basis lacks an answer.
func OutdatedBasis() *fault.Fault { return outdatedBasis.New().With("retry_after", int64(1)) }

// IsOutdatedBasis reports whether err is OutdatedBasis.
func IsOutdatedBasis(err error) bool { return outdatedBasis.Matches(err) }

var outdatedID = fault.Kind{
	Name: "outdated-id", Code: fault.DependencyUnavailable,
	Detail: "the IDs that the node has chosen for the batch cannot be used; nothing was changed, try again",
}

// OutdatedID returns the fault of a command whose Tx.ChosenID exists, or does not fit the time of the command.
func OutdatedID() *fault.Fault { return outdatedID.New().With("retry_after", int64(1)) }

// IsOutdatedID reports whether err is OutdatedID.
func IsOutdatedID(err error) bool { return outdatedID.Matches(err) }
