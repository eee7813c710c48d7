package exchange

import (
	"encoding/hex"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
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
	// KeyRef names the key of the content, unless that is the connector's first one.
	KeyRef string `cbor:"10,keyasint,omitempty"`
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

// held reports whether the copy is there and can be decrypted.
func (i *Import) held(c *connector.Row) bool { return !i.Withdrawn && i.KeyRef == laterKey(c) }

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
			if i := rows.Row(); !i.Withdrawn {
				if !i.held(c) {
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
