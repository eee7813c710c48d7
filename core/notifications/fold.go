package notifications

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// maxPerHour is the number of notifications that one rule creates for one recipient in any hour.
const maxPerHour = 60

// recent describes the last notifications of one rule for one recipient. It is deleted with the newest of them.
type recent struct {
	RecipientID urn.ID `cbor:"1,keyasint"`
	Source      string `cbor:"2,keyasint"`
	// EventID is the last event, including folded ones. A recipient with several roles is selected once for each.
	EventID urn.ID       `cbor:"3,keyasint"`
	Newest  uint64       `cbor:"4,keyasint"`
	Times   []state.Time `cbor:"5,keyasint"`
}

var recents = state.NewTable(state.Spec[recent]{Space: key.NotificationRecent, Key: (*recent).key})

func (w *recent) key() key.Key {
	return state.Key(key.NotificationRecent, string(w.RecipientID), w.Source)
}

func recentOf(v state.View, recipient urn.ID, source string) *recent {
	return recents.FindOr(v, &recent{RecipientID: recipient, Source: source})
}

// admit reports whether a new row must be stored. Otherwise it is a repetition, or was folded into the newest one.
func admit(tx *op.Tx, r *Row) (admitted, folded bool) {
	w := recentOf(tx, r.RecipientID, r.source())
	if _, exists := Find(tx, r.ID); exists || w.EventID == r.EventID {
		return false, false
	}
	w.EventID, w.Times = r.EventID, slices.DeleteFunc(slices.Clone(w.Times), func(t state.Time) bool { return t+state.Hour <= tx.Time() })
	if folded = len(w.Times) >= maxPerHour; folded {
		newest, _ := rows.Get(tx, rowKey(r.RecipientID, w.Newest))
		newest.More++
		rows.Put(tx.Tx, newest)
	} else {
		w.Newest, w.Times = r.Number, append(w.Times, tx.Time())
	}
	recents.Put(tx.Tx, w)
	return !folded, folded
}
