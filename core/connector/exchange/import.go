package exchange

import (
	"encoding/hex"
	"iter"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Import maps an object of the partner to its copy.
type Import struct {
	ConnectorID urn.ID `cbor:"1,keyasint"`
	OriginID    urn.ID `cbor:"2,keyasint"`
	ObjectID    urn.ID `cbor:"3,keyasint"`
	// Version and Commitment are those at the partner, as it sent them in Epoch.
	Version    uint64   `cbor:"4,keyasint"`
	Commitment [32]byte `cbor:"5,keyasint"`
	Epoch      uint64   `cbor:"6,keyasint"`
	Redacted   bool     `cbor:"7,keyasint,omitempty"`
	Withdrawn  bool     `cbor:"8,keyasint,omitempty"`
	// Receipt is the entry that confirmed the version.
	Receipt uint64 `cbor:"9,keyasint"`
	// KeyRef names the shared key at the time of the version, unless that is the connector's first one.
	KeyRef string `cbor:"10,keyasint,omitempty"`
	// ParentID is set for a file: the copy that it belongs to.
	ParentID urn.ID `cbor:"11,keyasint,omitempty"`
	// Purged reports that the copy was purged, and is refused for good. It is then Withdrawn too.
	Purged bool `cbor:"12,keyasint,omitempty"`
	// Outdated reports that a later version was not stored.
	Outdated bool `cbor:"13,keyasint,omitempty"`
	// Mask and Share come from the item, and may be empty.
	Mask  wire.Text `cbor:"14,keyasint,omitempty"`
	Share wire.Text `cbor:"15,keyasint,omitempty"`
}

func importKey(id, origin urn.ID) key.Key { return state.Key(key.ConnectorImport, id, origin) }

var imports = state.NewTable(state.Spec[Import]{
	Space: key.ConnectorImport,
	Key:   func(i *Import) key.Key { return importKey(i.ConnectorID, i.OriginID) },
	References: func(i *Import, to func(key.Key)) {
		to(state.Key(key.Connector, i.ConnectorID))
		to(state.Key(key.Object, i.ObjectID))
	},
})

// laterKey returns the value of Import.KeyRef for new content.
func laterKey(c *connector.Row) string {
	if c.KeyRef == string(c.ID) {
		return ""
	}
	return c.KeyRef
}

// exists reports whether the copy is neither withdrawn nor purged. The purge of an import leaves the rows of its files.
func (i *Import) exists(v state.View) bool {
	return !i.Withdrawn && (i.ParentID == "" || objects.CheckErased(v, i.ParentID) == nil)
}

// held reports whether the copy is there and can be decrypted.
func (i *Import) held(v state.View, c *connector.Row) bool {
	switch {
	case i.Withdrawn:
		return false
	case !feature.PartnerRecords.Enabled(v):
		return i.KeyRef == laterKey(c)
	}

	return objects.HasOwnKey(v, i.ObjectID) || (i.KeyRef == laterKey(c) && objects.HasContentKey(v, c.KeyRef))
}

func commitmentOf(item *wire.Item) (commitment [32]byte) {
	_, _ = hex.Decode(commitment[:], []byte(item.Commitment)) // the statement is valid

	return commitment
}

// has reports whether the import has got the version in an item.
func (i *Import) has(item *wire.Item) bool {
	return i.Version == item.Version && i.Commitment == commitmentOf(item)
}

// isNewerThan reports whether the import has got a later version. A later epoch may go back, because the partner was
// restored.
func (i *Import) isNewerThan(item *wire.Item, epoch uint64) bool {
	return i.Epoch == epoch && i.Version > item.Version
}

// supersedes reports whether an item adds nothing to the import.
func (i *Import) supersedes(v state.View, c *connector.Row, item *wire.Item, epoch uint64) bool {
	isNarrowed := feature.PartnerRecords.Enabled(v) && i.isNarrowedBy(item)

	return i.isNewerThan(item, epoch) || (i.has(item) && !i.Outdated && !isNarrowed && i.held(v, c))
}

// isNarrowedBy reports whether an item withdraws the earlier versions. The partner has then begun to hide fields, hides
// other ones, or has made a withdrawal that this side has lost in a restore.
func (i *Import) isNarrowedBy(item *wire.Item) bool {
	differ := func(was, is wire.Text) bool { return was != "" && is != "" && was != is }
	hasOtherContent := i.Version == item.Version && !i.has(item)
	hidesOthers := item.Redacted && (!i.Redacted || hasOtherContent || differ(i.Mask, item.Mask))

	return !i.Withdrawn && (hidesOthers || differ(i.Share, item.Share))
}

// importOf returns the row of an import. The header of a file must come from objects.Find.
func importOf(v state.View, h *objects.Header) (*Import, bool) {
	return imports.Get(v, importKey(h.ConnectorID(), h.Origin.ObjectID))
}

// importsAfter returns the rows of a connector after an origin, which may be empty.
func importsAfter(v state.View, id, origin urn.ID) iter.Seq[*Import] {
	return imports.After(v, origin, id)
}

// IsRedacted is objects.Wiring.IsRedactedImport.
func IsRedacted(v state.View, h *objects.Header) bool { return state.OrZero(importOf(v, h)).Redacted }

// HasReceipt reports whether the entry that confirmed the import is a receipt of its connector, or was pruned.
func (i *Import) HasReceipt(v state.View) bool {
	if i.Receipt <= audit.Pruned(v) {
		return i.Receipt != 0
	}
	e := audit.After(v, audit.Position{Incarnation: audit.End(v).Incarnation, Sequence: i.Receipt - 1}, 1).Entries
	return len(e) == 1 && e[0].Action == wire.ActionReceipt && e[0].TargetID == i.ConnectorID
}

// Limits of one answer to a comparison: intervals, and rows for each, including withdrawn imports.
const (
	maxIntervals = 16
	maxRows      = 4 * wire.IntervalSize
)

// Compare answers which objects of the partner this side holds.
func Compare(v state.View, c *connector.Row, in *wire.CompareRequest) (wire.CompareAnswer, *fault.Fault) {
	if in.Above != "" && !wire.IsObjectID(in.Above) || in.Upto != "" && !wire.IsObjectID(in.Upto) {
		return wire.CompareAnswer{}, fault.New(fault.MalformedRequest, "above and upto must be object IDs")
	}

	r := state.Range{Prefix: state.Key(key.ConnectorImport, c.ID), Reverse: true}
	if in.Upto != "" {
		r.After = append(importKey(c.ID, urn.ID(in.Upto)), 0)
	}

	rows := imports.Open(v, r)
	defer rows.Close()
	more := func() bool { return rows.Next() && string(rows.Row().OriginID) > in.Above }

	most := maxRows
	if in.Items {
		most *= maxIntervals // the interval may have grown since it was reported
	}

	answer, upto := wire.CompareAnswer{}, in.Upto
	for remaining := more(); ; {
		held := []wire.Held{}
		for read := 0; remaining && len(held) < wire.IntervalSize && read < most; read, remaining = read+1, more() {
			if i := rows.Row(); i.exists(v) {
				if i.Outdated || !i.held(v, c) {
					i.Commitment = [32]byte{} // so that the partner sends or withdraws it
				}
				held = append(held, wire.Held{ObjectID: string(i.OriginID), Version: i.Version, Commitment: hex.EncodeToString(i.Commitment[:])})
			}
		}

		if in.Items {
			return wire.CompareAnswer{Items: held}, nil
		}

		interval := wire.Interval{Above: in.Above, Upto: upto, Count: len(held), Digest: wire.HeldDigest(held)}
		if remaining {
			interval.Above = string(rows.Row().OriginID)
			upto, answer.Next = interval.Above, interval.Above
		} else {
			answer.Next = ""
		}

		answer.Intervals = append(answer.Intervals, interval)
		if !remaining || len(answer.Intervals) == maxIntervals {
			return answer, nil
		}
	}
}
