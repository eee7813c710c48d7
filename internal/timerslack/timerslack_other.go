//go:build !linux

package timerslack

import "time"

// Set returns ErrUnsupported.
func Set(time.Duration) error { return ErrUnsupported }

// Without calls fn.
func Without(fn func() error) error { return fn() }
