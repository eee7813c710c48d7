package backups

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// A former keyring opens the backups of its time, including all that was purged or erased since. This file records where one may remain.

// Sweep is a deletion of the former keyrings in the place. It begins after a rotation has ended on all members, so none of them can store one again.
type Sweep struct {
	Epoch uint64 `cbor:"1,keyasint" json:"epoch" op:"required,min=1" doc:"the epoch that the rotation has retired"`
	Kept  bool   `cbor:"2,keyasint,omitempty" json:"kept,omitempty" doc:"whether the place has keyrings of other incarnations, or keeps versions of deleted files"`
}

// sweepPatience is how long after a rotation a sweep is awaited. A place may refuse deletions for years.
const sweepPatience = state.Day

// AwaitsSweep reports whether the schedule has yet to delete the keyrings with an epoch that was retired at a time. It is false
// after an attempt that is sweepPatience later.
func AwaitsSweep(v state.View, epoch uint64, retiredAt state.Time) bool {
	if !feature.KeyringSweep.Enabled(v) || !StoresKeyring(v) {
		return false
	}
	s := Load(v)
	return s.Sweep.Epoch < epoch && max(s.Last.At, s.FailedAt) < retiredAt+sweepPatience
}

// PlaceMayHave reports whether the place may have a keyring with a retired epoch.
func PlaceMayHave(v state.View, epoch uint64) bool {
	if !feature.KeyringSweep.Enabled(v) {
		return false
	}
	s := Load(v)
	if s.Sweep.Epoch >= epoch {
		return s.Sweep.Kept
	}
	return s.Keyring.Fingerprint != "" || StoresKeyring(v)
}

// InOtherPlaces reports whether backups may lie where the schedule does not replace their keyring. A restored cluster does not
// know the backups that its original wrote later.
func InOtherPlaces(v state.View) bool {
	if !feature.KeyringSweep.Enabled(v) {
		return false
	}
	s := Load(v)
	return s.OtherPlaces || s.Incarnation > 1
}

// NoteOtherPlace records that a backup may lie outside of the place of the schedule.
func NoteOtherPlace(tx *op.Tx) {
	if !feature.KeyringSweep.Enabled(tx) {
		return
	}
	if s := Load(tx); !s.OtherPlaces {
		s.OtherPlaces = true
		schedules.Put(tx.Tx, s)
	}
}

// NoteEarlierLevels runs when the feature level is raised. Earlier levels have not recorded manual backups.
func NoteEarlierLevels(tx *op.Tx, in system.RaiseLevelInput) error {
	if raised := len(tx.Records()) > 0; raised && in.Level == feature.KeyringSweep.Level() {
		NoteOtherPlace(tx)
	}
	return nil
}
