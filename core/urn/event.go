package urn

import (
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
)

// PrefixEvent is the prefix of events. If one audit entry has several events, their IDs end with a
// dot and a number.
const PrefixEvent = "evt"

// WithNumber returns the ID of one of the events of an audit entry; for 0, the ID itself.
func (id ID) WithNumber(n uint64) ID {
	if n == 0 {
		return id
	}
	return id + "." + ID(strconv.FormatUint(n, 10))
}

// CutNumber is the inverse of WithNumber. An ID without a valid number is returned unchanged.
func (id ID) CutNumber() (ID, uint64) {
	plain, digits, found := strings.Cut(string(id), ".")
	if !found {
		return id, 0
	}
	n, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || digits[0] == '0' {
		return id, 0
	}
	return ID(plain), n
}

// ParseEvent is Normalize for the ID of an event.
func ParseEvent(text string) (ID, *fault.Fault) {
	plain, n := ID(text).CutNumber()
	id, f := Normalize(PrefixEvent, string(plain))
	if f != nil {
		return "", f
	}
	return id.WithNumber(n), nil
}
