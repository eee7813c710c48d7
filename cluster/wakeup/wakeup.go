// Package wakeup lets goroutines wait for a change in a select, which sync.Cond does not.
package wakeup

// Signal announces the changes of something that a lock guards. Its methods must be called with that lock held. The zero value is
// ready for use.
type Signal struct {
	next chan struct{} // nil unless a caller waits
}

// Next returns a channel that the next Broadcast closes.
func (s *Signal) Next() <-chan struct{} {
	if s.next == nil {
		s.next = make(chan struct{})
	}
	return s.next
}

// Broadcast wakes all callers that wait.
func (s *Signal) Broadcast() {
	if s.next != nil {
		close(s.next)
		s.next = nil
	}
}
