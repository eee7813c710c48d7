// Package system manages the cluster itself: its settings, feature level, members, join tokens and
// maintenance mode.
package system

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Level is the highest feature level that this binary supports. The active level is changed by
// RaiseLevel only.
const Level = state.Format

// Settings is the single row with the settings of the cluster.
type Settings struct {
	// ClusterID consists of 32 random hexadecimal digits.
	ClusterID string `cbor:"1,keyasint" json:"cluster_id"`
	// Incarnation starts at 1 and increases with every restore from a backup.
	Incarnation uint64     `cbor:"2,keyasint" json:"incarnation"`
	Level       uint64     `cbor:"3,keyasint" json:"level"`
	FoundedAt   state.Time `cbor:"4,keyasint" json:"founded_at"`
	// Limits contains the configured limits; 0 means the default.
	Limits  Limits `cbor:"5,keyasint,omitzero" json:"limits,omitzero"`
	Version uint64 `cbor:"6,keyasint,omitempty" json:"version,omitempty"`
	// Paused disables external side effects. RestoredAt is the first revision of this incarnation;
	// 0 for the first one.
	Paused     bool   `cbor:"7,keyasint,omitempty" json:"paused,omitempty"`
	RestoredAt uint64 `cbor:"8,keyasint,omitempty" json:"restored_at,omitempty"`
	// Maintenance is the last setting, even if it has expired; nil means off.
	Maintenance *Maintenance `cbor:"9,keyasint,omitempty" json:"maintenance,omitempty"`
	// Circuits are the manually set circuit breakers, ordered by destination.
	Circuits []Forced `cbor:"10,keyasint,omitempty" json:"circuits,omitempty"`
	// ResumedAt is the end of the last pause. SkippedAt is the last revision at which pending messages were skipped.
	ResumedAt state.Time `cbor:"11,keyasint,omitempty" json:"resumed_at,omitempty"`
	SkippedAt uint64     `cbor:"12,keyasint,omitempty" json:"skipped_at,omitempty"`
	// OffersSince is the time at which the cluster reached feature.Offers.
	OffersSince state.Time `cbor:"13,keyasint,omitempty" json:"offers_since,omitempty"`
	// OffersOrder is the order of the state.Moment at OffersSince; 0 if the cluster was founded then.
	OffersOrder uint64 `cbor:"14,keyasint,omitempty" json:"-"`
	// Copy is zero unless the cluster was restored as a copy. Later restores keep it.
	Copy Copy `cbor:"15,keyasint,omitzero" json:"copy,omitzero"`
}

// FeatureLevel implements feature.State.
func (s *Settings) FeatureLevel() uint64 { return s.Level }

var settings = state.SettingsTable[Settings]()

// Load returns the settings, or false if the cluster is not founded yet.
func Load(v state.View) (*Settings, bool) { return settings.Get(v, state.SettingsKey) }

// peek is Load for settings that are only read.
func peek(v state.View) (*Settings, bool) { return settings.Peek(v, state.SettingsKey) }

// Initialize writes the settings of a new cluster. It starts at the highest feature level that all
// founding nodes support. An error that is not a fault means that this node does not support the
// level.
func Initialize(tx *op.Tx, clusterID string, level uint64) (*Settings, error) {
	if _, founded := Load(tx); founded {
		return nil, fault.New(fault.AlreadyExists, "the cluster already exists")
	}
	s := &Settings{ClusterID: clusterID, Incarnation: 1, FoundedAt: tx.Time()}
	if err := s.setLevel(tx, max(level, 1)); err != nil {
		return nil, err
	}
	settings.Insert(tx.Tx, s)
	return s, nil
}

// SealFromStart sets Limits.SealContent in the command that has called Initialize.
func (s *Settings) SealFromStart(tx *op.Tx) {
	s.Limits.SealContent = true
	settings.Put(tx.Tx, s)
}

// IncarnationOf returns the number that each restore of the cluster raises, or 0 before the cluster is founded.
func IncarnationOf(v state.View) uint64 {
	return state.OrZero(Load(v)).Incarnation
}
