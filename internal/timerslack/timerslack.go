// Package timerslack lets Linux end the sleeps of this process a little late. Go's monitor thread sleeps for 20 µs at a time
// while any goroutine runs, and on a node with few calls these wake-ups take a large part of the CPU time.
package timerslack

import "errors"

// ErrUnsupported is returned by Set on systems other than Linux.
var ErrUnsupported = errors.New("the system has no timer slack")
