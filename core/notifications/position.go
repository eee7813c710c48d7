package notifications

import (
	"slices"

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
	Source    string `cbor:"4,keyasint,omitempty" json:"source,omitempty" doc:"the rule or the built-in notification, or from feature level 11 the next owner and organization; absent if the next entry is not begun"`
	Recipient string `cbor:"5,keyasint,omitempty" json:"recipient,omitempty" doc:"its last recipient, with the membership and the groups that lead to it"`
}

var position = state.SingleRow[Position](key.NotificationPosition)

// lastBuiltIn is the end of the trail after the last command that caused a built-in notification.
var lastBuiltIn = state.SingleRow[audit.Position](key.NotificationBuiltIn)

// PositionOf returns the position, and whether the trail must be read: for a rule, or up to the event of a built-in
// notification. The view must be of the newest state.
func PositionOf(v state.View) (p Position, reading bool) {
	totals := rule.TotalsOf(v)
	last, builtIn := lastBuiltIn.Find(v)
	if totals.Active == 0 && !builtIn {
		return p, false
	}
	switch stored, ok := position.Find(v); {
	case builtIn && stored.Before(*last):
		return *stored, true
	case totals.Active == 0:
		return p, false
	case !ok || stored.Before(totals.From):
		return Position{Position: totals.From}, true
	default:
		return *stored, true
	}
}

// NoteBuiltIns makes the leader read the audit entries of a command, if one of them causes a built-in notification. The entries
// must have been appended.
func NoteBuiltIns(tx *op.Tx) error {
	causes := func(r op.Record) bool {
		return slices.ContainsFunc(builtIns, func(b *BuiltIn) bool { return r.Entity == b.Entity && r.Action == b.Action && b.inEffect(tx) })
	}
	if !slices.ContainsFunc(tx.Records(), causes) {
		return nil
	}
	end := audit.End(tx)
	p, reading := PositionOf(tx)
	if !reading {
		p.Position = audit.Position{Incarnation: end.Incarnation, Sequence: end.Sequence - uint64(len(tx.Records()))}
	}
	position.Put(tx.Tx, &p)
	lastBuiltIn.Put(tx.Tx, &end)
	return nil
}

var _ = op.NewConsumer(Ops, func(v state.View) (uint64, bool) {
	p, reading := PositionOf(v)
	return p.Sequence, reading
})

// SkipPending moves the position to the end of the audit trail, if the command skips the pending work.
func SkipPending(tx *op.Tx, _ system.PauseInput) error {
	if _, reading := PositionOf(tx); reading && system.Skips(tx) {
		position.Put(tx.Tx, &Position{Position: audit.End(tx)})
	}
	return nil
}
