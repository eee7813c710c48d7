// Package lockout determines how long a login is locked after failed attempts, and limits the e-mails to an address.
package lockout

import "github.com/weir-store/weir/core/state"

// Failures counts failed attempts. It is a part of stored rows.
type Failures struct {
	Count uint64 `cbor:"1,keyasint,omitempty"`
	// First is the time of the first attempt that counts, Last the time of the latest.
	First state.Time `cbor:"2,keyasint,omitempty"`
	Last  state.Time `cbor:"3,keyasint,omitempty"`
}

const (
	// free is the number of failures within window that do not lock the login.
	free       = 5
	window     = 15 * state.Minute
	firstPause = 30 * state.Second
	maxPause   = state.Hour
)

// Until returns the time at which the lock ends. Each further failure doubles its duration.
func (f *Failures) Until() state.Time {
	if f.Count < free {
		return 0
	}
	pause := firstPause
	for n := uint64(free); n < f.Count && pause < maxPause; n++ {
		pause *= 2
	}
	return f.Last + min(pause, maxPause)
}

// Expired reports whether the failures no longer count.
func (f *Failures) Expired(t state.Time) bool { return t >= f.ExpiresAt() }

// ExpiresAt returns the time from which the failures no longer count.
func (f *Failures) ExpiresAt() state.Time {
	if f.Count < free {
		return f.First + window
	}
	return f.Until() + window
}

// Add counts n failures.
func (f *Failures) Add(n uint64, t state.Time) {
	if f.Expired(t) {
		*f = Failures{First: t}
	}
	f.Count += n
	f.Last = t
}
