package client

import (
	"time"

	"github.com/weir-store/weir/core/state"
)

// Time converts a time for the input of an operation. The zero time stands for an absent one.
func Time(t time.Time) state.Time {
	if t.IsZero() {
		return 0
	}
	return state.Time(max(t.UnixMicro(), 1))
}

// GoTime converts a time in an output. An absent one becomes the zero time.
func GoTime(t state.Time) time.Time {
	if t == 0 {
		return time.Time{}
	}
	return time.UnixMicro(int64(t)).UTC()
}
