// Package notifications stores the notifications of principals and their preferences. worker/notify selects the recipients of
// events; the texts are rendered when a notification is read.
package notifications

import (
	"crypto/sha256"
	"encoding/binary"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on notifications. An impersonating principal gets its own ones, and cannot read the history of
// the user's preferences.
var Ops = &op.Set{
	Noun: Entity, Group: "Events", Short: "Read notifications and set preferences", InOrgs: true, IgnoresImpersonation: true, Credentials: true,
	Doc: "A notification informs one principal of an event: in its inbox, by e-mail or by a webhook.",
}

// Entity is the entity of the audit entries.
const Entity = "notification"

// The statuses of a notification.
const (
	StatusUnread    = "unread"
	StatusRead      = "read"
	StatusDismissed = "dismissed"
)

// Header contains the stored members of a notification that its recipient sees.
type Header struct {
	ID          urn.ID     `cbor:"1,keyasint" json:"id" doc:"ID of the notification"`
	RecipientID urn.ID     `cbor:"2,keyasint" json:"recipient_id" doc:"the principal that is notified"`
	RuleID      *urn.ID    `cbor:"3,keyasint,omitempty" json:"rule_id" doc:"the rule that created it; null for a built-in notification"`
	EventID     urn.ID     `cbor:"4,keyasint" json:"event_id" doc:"the event"`
	Topic       string     `cbor:"5,keyasint" json:"topic" doc:"the topic of the rule"`
	ScopeID     urn.ID     `cbor:"6,keyasint,omitempty" json:"scope_id,omitempty" doc:"the scope of the rule, or else the scope of the event"`
	OrgID       urn.ID     `cbor:"7,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization of the event"`
	CreatedAt   state.Time `cbor:"8,keyasint" json:"created_at" doc:"time of the creation"`
	Status      string     `cbor:"9,keyasint" json:"status" doc:"unread, read or dismissed"`
	ReadAt      state.Time `cbor:"10,keyasint,omitempty" json:"read_at,omitempty" doc:"when it was marked as read"`
	DismissedAt state.Time `cbor:"11,keyasint,omitempty" json:"dismissed_at,omitempty" doc:"when it was dismissed"`
	More        int        `cbor:"12,keyasint,omitempty" json:"more" doc:"the number of further events that were folded into it"`
}

// Row is a stored notification.
type Row struct {
	Header
	// Number increases with each notification of the cluster. IDs follow the order of the events instead.
	Number uint64 `cbor:"20,keyasint"`
	// Sequence is the audit entry of the event.
	Sequence uint64 `cbor:"21,keyasint"`
	// BuiltIn names the declaration of a notification without a rule.
	BuiltIn string `cbor:"22,keyasint,omitempty"`
	// Unlisted rows are not in the inbox. They exist for the other channels.
	Unlisted bool `cbor:"23,keyasint,omitempty"`
	// Daily rows belong in a digest.
	Daily bool `cbor:"24,keyasint,omitempty"`
}

// numberBits is the number of bits that count the notifications of one revision.
const numberBits = 9

// NumberAt returns a number that is not below the numbers of the existing notifications, and below the numbers of later ones.
func NumberAt(v state.View) uint64 { return (v.Revision()+1)<<numberBits - 1 }

var (
	byID   = state.IndexOn(key.NotificationID, func(r *Row) []any { return []any{r.ID} })
	unread = state.IndexOn(key.NotificationUnread, func(r *Row) []any { return state.If(r.counted(), string(r.RecipientID), r.Number) })
	rows   = state.NewTable(state.Spec[Row]{Space: key.Notification, Key: (*Row).key, Indexes: []*state.Index[Row]{byID, unread}})
)

func (r *Row) key() key.Key { return rowKey(r.RecipientID, r.Number) }

func rowKey(recipient urn.ID, number uint64) key.Key {
	return state.Key(key.Notification, string(recipient), number)
}

// after returns the range of a recipient's rows or index keys that follow a number; all of them for 0.
func after(space key.Space, recipient urn.ID, number uint64) state.Range {
	return state.AfterPart(number, space, string(recipient))
}

// counted reports whether the row is stored as an unread one of the inbox.
func (r *Row) counted() bool { return r.Status == StatusUnread && !r.Unlisted }

// source returns the rule or the built-in notification.
func (r *Row) source() string {
	if r.RuleID == nil {
		return r.BuiltIn
	}
	return string(*r.RuleID)
}

// Find returns a notification, without checking access. The view must be of the newest state.
func Find(v state.View, id urn.ID) (found *Row, ok bool) {
	if urn.IsValid(id, urn.PrefixNotification) {
		return byID.Find(v, id)
	}
	return nil, false
}

// idOf derives the ID of a notification. It begins like the ID of the event, so IDs sort by time.
func idOf(event urn.ID, source string, recipient urn.ID) urn.ID {
	plain, _ := event.CutNumber()
	b, _ := plain.Bytes()
	at, sum := binary.BigEndian.Uint64(b[:]), sha256.Sum256([]byte(string(event)+" "+source+" "+string(recipient)))
	return urn.Make(urn.PrefixNotification, at>>16, uint16(at), [8]byte(sum[:]))
}
