package notifications

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/key"
)

// Position is the point up to which the events are processed: whole entries, and a part of the next one.
type Position struct {
	audit.Position
	Event     uint64 `cbor:"3,keyasint,omitempty" json:"event,omitempty" doc:"the number of the event in the next entry"`
	Source    string `cbor:"4,keyasint,omitempty" json:"source,omitempty" doc:"the rule or the built-in notification; absent if the next entry is not begun"`
	Recipient string `cbor:"5,keyasint,omitempty" json:"recipient,omitempty" doc:"its last recipient, with the membership and the groups that lead to it"`
}

var position = state.NewTable(state.Spec[Position]{
	Space: key.NotificationPosition,
	Key:   func(*Position) key.Key { return state.Key(key.NotificationPosition) },
})

// PositionOf returns the position, and whether anything reads the trail. The position is zero if only built-in notifications
// read it and none is stored yet. The view must be of the newest state.
func PositionOf(v state.View) (p Position, reading bool) {
	totals, builtIn := rule.TotalsOf(v), len(BuiltIns(v)) > 0
	if totals.Active == 0 && !builtIn {
		return p, false
	}
	stored, ok := position.Get(v, state.Key(key.NotificationPosition))
	if !ok || !builtIn && stored.Before(totals.From) {
		return Position{Position: totals.From}, true
	}
	return *stored, true
}

var _ = op.NewConsumer(Ops, func(v state.View) (uint64, bool) {
	p, reading := PositionOf(v)
	return p.Sequence, reading && p != Position{}
})

var _ = op.NewGuard(Ops, system.Resume, func(tx *op.Tx, _ system.PauseInput) error {
	if _, reading := PositionOf(tx); reading && system.Skips(tx) {
		position.Put(tx.Tx, &Position{Position: audit.End(tx)})
	}
	return nil
})
