package objects

import (
	"bytes"
	"cmp"
	"iter"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ActionPurge is the action of the audit entry with which an object loses its content.
const ActionPurge = "purge"

// Delete deletes an active object as a cleanup, which cannot be refused. The reason is not sealed, so it must be a constant. facts are
// added to the audit entry.
func (h *Header) Delete(tx *op.Tx, reason string, facts ...fault.Member) {
	c := changeOf(h, change.Cleanup, change.Delete)
	c.reason = op.PlainText([]byte(reason))
	mustCommit(tx, c)
	addFacts(tx, facts)
}

// Erase deletes an object if it is active, and destroys its content key. Call lifecycle.Erase instead, which also removes the rest.
func (h *Header) Erase(tx *op.Tx, facts ...fault.Member) {
	switch {
	case h.IsImport() && !feature.ImportDeletion.Enabled(tx):
		*h = *WithdrawImport(tx, h.ID)
	case h.Lifecycle == Active:
		h.Delete(tx, "", facts...)
	}
	c := changeOf(h, change.Cleanup, change.Purge)
	h.ErasedAt = cmp.Or(h.purgedAt(tx), tx.Time())
	mustCommit(tx, c)
	addFacts(tx, facts)

	if feature.PartnerRecords.Enabled(tx) {
		state.Wired[Wiring](tx).Purged(tx, h)
	}
}

// WithdrawnByErase returns the audit state of an import between its unrecorded withdrawal and its purge. The entry of
// the purge begins with that state, which no revision has. past is the state before the command. It returns false
// unless Erase has withdrawn the object.
func WithdrawnByErase(past, newest state.View, id urn.ID) (audited any, ok bool) {
	h, ok := Find(past, id)
	if !ok || !h.IsImport() || h.Lifecycle != Active || feature.ImportDeletion.Enabled(past) {
		return nil, false
	}

	erasedAt := state.OrZero(Find(newest, id)).ErasedAt
	if erasedAt == 0 || erasedAt != DeletedAt(newest, id) {
		return nil, false
	}

	withdrawn := h.storedAuditState(current(past, h))
	withdrawn.Lifecycle = Tombstoned
	return withdrawn, true
}

// purgedAt is ErasedAt, which a draft also has from its original until the leader has purged it too.
func (h *Header) purgedAt(v state.View) state.Time {
	if h.ErasedAt != 0 || !h.IsDraft() {
		return h.ErasedAt
	}
	return state.OrZero(Find(v, h.OriginalID)).ErasedAt
}

// addFacts adds metadata to the last audit record.
func addFacts(tx *op.Tx, facts []fault.Member) {
	r := &tx.Records()[len(tx.Records())-1]
	r.Metadata = append(r.Metadata, facts...)
}

// DeletedAt returns the time at which an object was deleted; 0 if it is active.
func DeletedAt(v state.View, object urn.ID) state.Time {
	if t, ok := openTombstone(v, object); ok {
		return t.TombstonedAt
	}
	return 0
}

// Budget is the work that a command may still do, in rows that it reads.
type Budget int

// RowWrite is the cost of writing a row.
const RowWrite = 10

// Spend reports whether work is left, and then subtracts a cost.
func (b *Budget) Spend(cost int) bool {
	if *b <= 0 {
		return false
	}
	*b -= Budget(cost)
	return true
}

// RemoveContent removes the ciphertext from the tombstones and versions of an erased object, after the row with the key *after.
// It advances that key, and reports whether it has reached the end. removing is called with each version while it still has its content.
func RemoveContent(tx *op.Tx, id urn.ID, after *key.Key, b *Budget, removing func(*Version)) bool {
	return removeEach(tx, versions, id, after, b, func(x *Version) {
		*b -= Budget(len(x.Body.Bytes) >> 10)
		removing(x)
		x.Reason, x.SealedReason, x.Body = "", nil, Body{Alg: algSealed, KeyRef: x.Body.KeyRef, Bytes: []byte{}}
		x.Edit = nil
		ReplaceVersion(tx, x)
	}) && removeEach(tx, tombstones, id, after, b, func(t *Tombstone) {
		// Without sealing, only imports are purged. Their reason is a constant, and lastTombstone needs their history.
		if (t.Reason != "" || t.SealedReason != nil) && SealingOf(tx).On {
			t.Reason, t.SealedReason = "", nil
			ReplaceTombstone(tx, t)
		}
	})
}

// removeEach calls remove with the rows of an object in one table. The tables must be visited in the order of their key spaces.
func removeEach[R any](tx *op.Tx, t *state.Table[R], id urn.ID, after *key.Key, b *Budget, remove func(*R)) bool {
	for {
		r := state.Range{Prefix: t.Key(id)}
		if bytes.Compare(*after, r.Prefix) > 0 {
			r.After = *after
		}
		rows := t.Open(tx, r)
		if !rows.Next() {
			rows.Close()
			return true
		}
		k, row := rows.Key(), rows.Row()
		rows.Close()
		if !b.Spend(RowWrite) {
			return false
		}
		*after = k
		remove(row)
	}
}

// FilesAfter returns the files of an object after one of them, which may be empty.
func FilesAfter(v state.View, parent, after urn.ID) iter.Seq[*Header] {
	return byParent.After(v, after, parent)
}

// AllVersions returns the versions of all objects. Commands must not call it.
func AllVersions(v state.View) iter.Seq[*Version] { return versions.Under(v) }

// VersionsOf returns the versions of an object, oldest first.
func VersionsOf(v state.View, id urn.ID) iter.Seq[*Version] { return versions.Under(v, id) }

// OfOrg is OfType for all objects of an organization, including those in its environments. A walk can continue at a later revision,
// but then misses an object that a transfer or a promotion has moved behind the position.
func OfOrg(v state.View, org urn.ID, after key.Key) iter.Seq2[key.Key, *Header] {
	return func(yield func(key.Key, *Header) bool) {
		homes := append(state.Key(byOwner.Space), urn.PrefixScope+"_"...)
		_ = walkOrg(v, byOwner, homes, org, after, yield) && walkOrg(v, byOrg, state.Key(byOrg.Space), org, after, yield)
	}
}

// walkOrg yields the objects of an organization in a part of an index, and skips each other holding with one seek.
func walkOrg(v state.View, index *state.Index[Header], prefix key.Key, org urn.ID, after key.Key, yield func(key.Key, *Header) bool) bool {
	r := state.Range{Prefix: prefix}
	if bytes.Compare(after, prefix) > 0 {
		r.After = after
	}
	for more := true; ; {
		rows, seek := index.Open(v, r), false
		for more && !seek && rows.Next() {
			k, h := rows.Key(), rows.Row()
			if seek = h.OrgID != org; seek {
				k, h = append(holdingOf(k).key(), 0xFF), nil // after all types
			}
			r.After, more = k, yield(k, h)
		}
		rows.Close()
		if !more || !seek {
			return more
		}
	}
}
