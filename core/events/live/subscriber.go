package live

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
)

// subscriberScopes limits the scopes that a subscriber looks up with each part.
const subscriberScopes = 64

// subscriber follows a stream of events. It skips the entries without an event, and the writes and shares of objects
// that its filter omits or that its caller cannot read.
type subscriber struct {
	in events.StreamInput
	// position is the last entry that was read or skipped. skipped reports that it is after the last part.
	position audit.Position
	skipped  bool
	// holders is nil while no entry can be skipped.
	holders tokens
}

// Read implements Follower.
func (s *subscriber) Read(v *op.View, after op.Cursor) (op.Part, error) {
	if s.skipped {
		after = events.Advance(after, s.position)
	}

	part, err := events.Stream.Feed.Read(v, s.in, after)
	*s = subscriber{in: s.in, position: events.Passed(part.Next)}

	// The targets of through have notices of their own, and until ends a stream without an event.
	if err != nil || part.More || s.in.Through != "" || s.in.Until != 0 {
		return part, err
	}

	s.holders = reachOf(v, subscriberScopes).holders
	s.holders.add(s.in.ScopeID)
	if s.in.TargetID != "" || s.in.AllData || v.Caller.Holds(op.ReadAudit) {
		s.holders = append(s.holders, anyObject)
	}

	s.holders = s.holders.sorted()

	return part, nil
}

// Summary implements Follower.
func (s *subscriber) Summary() (Summary, bool) {
	readable := clue{typ: anyType}
	readable.holders.add(s.holders...)

	return Summary{Position: s.position, clues: []clue{readable}, wantsEvents: true}, s.holders != nil
}

// Skip implements Follower.
func (s *subscriber) Skip(b *Batch) bool {
	p := s.position
	ok := b.skip(&p, s.concerns)
	s.SkipTo(p)

	return ok
}

// SkipTo implements Follower.
func (s *subscriber) SkipTo(p audit.Position) {
	s.skipped = s.skipped || p != s.position
	s.position = p
}

func (s *subscriber) concerns(c *change) bool {
	if !c.isWriteOrShare() {
		return true
	}

	// A share can cause a notice whatever the filter is.
	isSelected := s.in.Matches(c.Event) || (c.Entry.Entity == tenancy.EntityProjection && s.in.AccessChanges)

	return isSelected && s.holders.meets(c.objects[0].holders().tokens)
}

// isWriteOrShare reports whether only the readers of an object, before or after the change, learn of it.
func (c *change) isWriteOrShare() bool {
	isWrite := c.Entry.Entity == op.EntityObject && slices.Contains([]string{"create", "update", "delete"}, c.Entry.Action)

	return len(c.objects) > 0 && len(c.subjects) == 0 && (isWrite || c.Entry.Entity == tenancy.EntityProjection)
}
