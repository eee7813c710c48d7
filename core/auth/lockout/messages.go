package lockout

import (
	"github.com/weir-store/weir/core/state"
)

// An address receives at most maxMessages of a kind per messagePeriod.
const (
	maxMessages   = 10
	messagePeriod = state.Hour
)

// Messages counts the e-mails sent to an address, which anonymous callers can cause. It is a part of stored rows.
type Messages struct {
	Count uint64     `cbor:"1,keyasint,omitempty"`
	Since state.Time `cbor:"2,keyasint,omitempty"`
}

// Allow counts a message. It returns false if the limit is reached.
func (m *Messages) Allow(t state.Time) bool {
	if t >= m.ExpiresAt() {
		*m = Messages{Since: t}
	}
	if m.Count == maxMessages {
		return false
	}
	m.Count++
	return true
}

// ExpiresAt returns the time from which the messages no longer count.
func (m *Messages) ExpiresAt() state.Time { return m.Since + messagePeriod }
