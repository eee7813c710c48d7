package state

import (
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// One command writes the feature level to both the head and the settings of the cluster. A transaction has its head in
// memory. Other views read the settings: the head has no history, and each entry rewrites it, which would invalidate
// all results of Memoize that have read it.

// SettingsKey is the key of the row with the settings of the cluster. It must not be changed.
var SettingsKey = slices.Clip(Key(key.Setting, "cluster"))

// settings is the table of that row.
var settings *table

// SettingsTable declares the table of the row at SettingsKey. It must be called only to initialize a package variable.
func SettingsTable[R any, _ interface {
	*R
	feature.State
}]() *Table[R] {
	t := NewTable(Spec[R]{Space: key.Setting, Key: func(*R) key.Key { return SettingsKey }})
	settings = t.untyped

	return t
}

// FeatureLevel implements feature.State. It reads no row, but a result of OncePerCommand that has called it depends on
// the settings, as the work of logged commands requires.
func (tx *Tx) FeatureLevel() uint64 {
	tx.batch.cache.trackRead(SettingsKey, len(SettingsKey))
	return tx.head.Format
}

// FeatureLevel implements feature.State. Like any read of the settings, it keeps Memoize from caching its result.
func (s snapshot) FeatureLevel() uint64 {
	value, memo, found := s.get(SettingsKey)
	if found && s.tracker != nil {
		s.tracker.MarkUncacheable()
	}

	return levelIn(value, memo, found)
}

// FeatureLevel implements feature.State.
func (p *past) FeatureLevel() uint64 { return levelIn(p.get(SettingsKey)) }

// levelIn returns the feature level in the encoded settings.
func levelIn(value []byte, memo *storage.Memo, found bool) uint64 {
	if !found {
		return FirstFormat
	}

	return settings.sharedRow(SettingsKey, value, memo).(feature.State).FeatureLevel()
}
