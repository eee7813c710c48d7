package notifications

import (
	"cmp"
	"math"

	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// group is the part of an inbox that preferences, read_all and a restriction to an organization treat alike.
type group struct {
	// OrgID is op.Personal for notifications without an organization.
	OrgID urn.ID `cbor:"1,keyasint,omitempty"`
	Topic string `cbor:"2,keyasint,omitempty"`
}

func (r *Row) group() group { return group{cmp.Or(r.OrgID, op.Personal), r.Topic} }

// includes reports whether a group matches g as a filter, whose empty members match all.
func (g group) includes(other group) bool {
	return (g.OrgID == "" || g.OrgID == other.OrgID) && (g.Topic == "" || g.Topic == other.Topic)
}

// count is the number of unread notifications in a group. It is void if a mark covers Newest.
type count struct {
	group
	RecipientID urn.ID `cbor:"3,keyasint"`
	Unread      int    `cbor:"4,keyasint"`
	Newest      uint64 `cbor:"5,keyasint"`
}

func (c *count) key() key.Key {
	return state.Key(key.NotificationCount, string(c.RecipientID), string(c.OrgID), c.Topic)
}

// mark is a call of read_all whose rows are not all changed yet.
type mark struct {
	group
	UpTo uint64     `cbor:"3,keyasint"`
	At   state.Time `cbor:"4,keyasint"`
	// Done is the number up to which the rows are changed.
	Done uint64 `cbor:"5,keyasint,omitempty"`
}

// inbox determines the statuses and the unread count of a recipient. It is stored only while it has marks.
type inbox struct {
	RecipientID urn.ID `cbor:"1,keyasint"`
	// Marks are ordered from the oldest.
	Marks []mark `cbor:"2,keyasint"`
}

var (
	counts  = state.NewTable(state.Spec[count]{Space: key.NotificationCount, Key: (*count).key})
	inboxes = state.NewTable(state.Spec[inbox]{Space: key.NotificationReadAll, Key: (*inbox).key})
)

func (b *inbox) key() key.Key { return state.Key(key.NotificationReadAll, string(b.RecipientID)) }

func inboxOf(v state.View, recipient urn.ID) *inbox {
	empty := &inbox{RecipientID: recipient}
	if b, ok := inboxes.Get(v, empty.key()); ok {
		state.Charge(v, len(b.Marks)*4*state.StepWork)
		return b
	}
	return empty
}

// readAt returns the time of the first mark that covers a number in a group; 0 if none does.
func (b *inbox) readAt(g group, number uint64) state.Time {
	m, _ := slicesx.Find(b.Marks, func(m mark) bool { return number <= m.UpTo && m.includes(g) })
	return m.At
}

// current returns the header of a row, with the status that the marks give it.
func (b *inbox) current(r *Row) Header {
	h := r.Header
	if at := b.readAt(r.group(), r.Number); at != 0 && r.counted() {
		h.Status, h.ReadAt = StatusRead, at
	}
	return h
}

// countOf returns the count of a group, which is 0 if it is void.
func (b *inbox) countOf(v state.View, g group) *count {
	empty := &count{group: g, RecipientID: b.RecipientID}
	if c, ok := counts.Get(v, empty.key()); ok && b.readAt(g, c.Newest) == 0 {
		return c
	}
	return empty
}

// add stores a new row.
func (b *inbox) add(tx *op.Tx, r *Row) {
	rows.Insert(tx.Tx, r)
	if r.counted() {
		c := b.countOf(tx, r.group())
		c.Unread, c.Newest = c.Unread+1, r.Number
		counts.Put(tx.Tx, c)
	}
}

// uncount removes a row from its count. The caller must then change its status or delete it.
func (b *inbox) uncount(tx *op.Tx, r *Row) {
	if !r.counted() {
		return
	}
	c := b.countOf(tx, r.group())
	r.Header = b.current(r)
	if r.Status == StatusUnread {
		c.Unread--
	}
	if c.Unread > 0 {
		counts.Put(tx.Tx, c)
	} else {
		counts.Delete(tx.Tx, c.key())
	}
}

// reader is the inbox of the caller of a view.
type reader struct {
	*inbox
	view        *op.View
	preferences *Preferences
	// dataRead counts the bytes of event data that its texts have needed.
	dataRead int
}

func newReader(v *op.View) *reader {
	return &reader{inbox: inboxOf(v.Now, v.Caller.ID), view: v, preferences: PreferencesOf(v.Now, v.Caller.ID)}
}

// shows reports whether the caller sees a group.
func (r *reader) shows(g group) bool {
	return group{OrgID: r.view.OrgID()}.includes(g) && r.preferences.Setting(g.Topic, rule.InApp) != Off
}

// owns reports whether a row is the caller's, and within the organization of the call.
func (r *reader) owns(row *Row) bool {
	return row.RecipientID == r.RecipientID && group{OrgID: r.view.OrgID()}.includes(row.group())
}

// lists reports whether a row is in the caller's inbox.
func (r *reader) lists(row *Row) bool {
	return row.RecipientID == r.RecipientID && !row.Unlisted && r.shows(row.group())
}

// unread returns the number of unread notifications that the caller sees. An empty topic counts all topics.
func (r *reader) unread(topic string) int { return r.tally(topic, math.MaxInt).inTopic }

// tally is the number of unread notifications that a caller sees in one topic, and in all.
type tally struct {
	inTopic, total int
	// partial reports that there are groups that were not counted.
	partial bool
}

// tally counts at most a number of groups. An empty topic matches all topics.
func (r *reader) tally(topic string, groups int) (t tally) {
	for c := range counts.Scan(r.view.Now, after(key.NotificationCount, r.RecipientID, 0)) {
		if groups == 0 {
			t.partial = true
			break
		}
		groups--
		state.Charge(r.view, state.RecordWork/2+len(r.Marks))
		if !r.shows(c.group) || r.readAt(c.group, c.Newest) != 0 {
			continue
		}
		t.total += c.Unread
		if topic == "" || topic == c.Topic {
			t.inTopic += c.Unread
		}
	}
	return t
}
