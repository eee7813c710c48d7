package keys

import "github.com/weir-store/weir/core/fault"

var (
	lost = fault.Kind{
		Name: "lost-key", Code: fault.DependencyUnavailable,
		Detail: "the keyring cannot open the value; it was sealed under a key that is lost",
	}
	outdated = fault.Kind{
		Name: "outdated-key", Code: fault.DependencyUnavailable,
		Detail: "a key or a secret changed while the request was processed; nothing was changed, try again",
	}
)

// Lost returns the fault for a value that no later attempt will open.
func Lost() *fault.Fault { return lost.New() }

// IsLost reports whether err is Lost.
func IsLost(err error) bool { return lost.Matches(err) }

// Outdated returns the fault of a command that was prepared for another data key or owner than it needs now.
func Outdated() *fault.Fault { return outdated.New() }

// IsOutdated reports whether a command was rejected with Outdated, and may succeed if it is prepared again.
func IsOutdated(err error) bool { return outdated.Matches(err) }
