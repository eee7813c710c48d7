package state

import (
	"encoding/binary"
	"math"

	"github.com/weir-store/weir/core/urn"
)

// Moment is a position in the log. Unlike a Time, it orders the changes of commands that have the same time.
type Moment struct {
	Time Time `cbor:"1,keyasint"`
	// Order is the time and the ordinal of an ID that was created at the moment.
	Order uint64 `cbor:"2,keyasint,omitempty"`
}

// MomentOf returns the moment at which a command with a time created an ID.
func MomentOf(at Time, id urn.ID) Moment {
	b, _ := id.Bytes()
	return Moment{at, binary.BigEndian.Uint64(b[:8])}
}

// EndOf returns a moment after all commands with a time.
func EndOf(at Time) Moment { return Moment{at, math.MaxUint64} }

// NewMoment returns a moment after all earlier ones. It uses up an ID.
func (tx *Tx) NewMoment() Moment { return MomentOf(tx.Time(), tx.NewID(urn.PrefixObject)) }

// Before reports whether m is earlier than another moment.
func (m Moment) Before(other Moment) bool {
	return m.Time < other.Time || m.Time == other.Time && m.Order < other.Order
}

// Min returns the earlier of two moments.
func (m Moment) Min(other Moment) Moment {
	if m.Before(other) {
		return m
	}
	return other
}

// Max returns the later of two moments.
func (m Moment) Max(other Moment) Moment {
	if m.Before(other) {
		return other
	}
	return m
}
