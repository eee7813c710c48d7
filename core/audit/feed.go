package audit

import (
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/key"
)

// Position is the last entry that a reader of the trail has processed. Sequences repeat after a restore, so it includes
// the incarnation of the cluster.
type Position struct {
	Incarnation uint64 `cbor:"1,keyasint" json:"incarnation" doc:"the incarnation of the cluster"`
	Sequence    uint64 `cbor:"2,keyasint" json:"sequence" doc:"the last processed entry of the audit trail"`
}

// Before reports whether p is earlier than another position.
func (p Position) Before(other Position) bool {
	return p.Incarnation < other.Incarnation || p.Incarnation == other.Incarnation && p.Sequence < other.Sequence
}

// The reasons why a reader misses entries.
const (
	GapPruned   = "pruned"
	GapRestored = "restored"
)

// Span is a part of the trail: consecutive entries, or a gap.
type Span struct {
	Entries []*chain.Entry
	// Gap is the reason why the entries up to Next are not available; empty if they are.
	Gap  string
	Next Position
}

// End returns the position after the newest entry. The view must be of the newest state.
func End(v state.View) Position {
	s, founded := system.Load(v)
	if !founded {
		return Position{}
	}
	return Position{s.Incarnation, Size(v)}
}

// After returns up to limit entries after a position, or a gap. The view must be of the newest state.
func After(v state.View, p Position, limit int) Span {
	end := End(v)
	if p.Incarnation != end.Incarnation {
		return Span{Gap: GapRestored, Next: Position{end.Incarnation, min(p.Sequence, RestoredSize(v, p.Incarnation))}}
	}
	if pruned := Pruned(v); p.Sequence < pruned {
		return Span{Gap: GapPruned, Next: Position{end.Incarnation, pruned}}
	}
	s := Span{Next: p}
	if p.Sequence >= end.Sequence {
		return s
	}
	rows := entries.Open(v, state.Range{Prefix: state.Key(key.Audit), After: state.Key(key.Audit, p.Sequence)})
	defer rows.Close()
	for r := (row{}); len(s.Entries) < limit && rows.Next(); s.Next.Sequence = r.Sequence {
		r.read(rows.Raw())
		s.Entries = append(s.Entries, parseNamed(&r))
	}
	return s
}
