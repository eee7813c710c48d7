package consent

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// A block changes nothing for the giver: its grants are stored and shown to it like offers that the receiver ignores. Only the
// receiver's own calls leave them out.

// MaxBlocks is the number of givers that a principal can block.
const MaxBlocks = 10_000

// block refuses the offers of a giver to a receiver. It is a relationship between principals, and has the prefix of those.
type block struct {
	ID         urn.ID     `cbor:"1,keyasint"`
	ReceiverID urn.ID     `cbor:"2,keyasint"`
	GiverID    urn.ID     `cbor:"3,keyasint"`
	CreatedAt  state.Time `cbor:"4,keyasint"`
	// Lifted rows stay, and the next block of the giver replaces them.
	Lifted bool `cbor:"5,keyasint,omitempty"`
}

// blockCount is the number of blocks of a receiver.
type blockCount struct {
	ReceiverID urn.ID `cbor:"1,keyasint"`
	Count      uint64 `cbor:"2,keyasint"`
}

var (
	blockSpace      = key.Declare(key.Space{ID: 0xE3A0, Layer: "identity", Name: "offer_block", Hot: true})
	blockIDSpace    = key.Declare(key.Space{ID: 0xE3A1, Layer: "identity", Name: "offer_block_id"})
	receiverSpace   = key.Declare(key.Space{ID: 0xE3A2, Layer: "identity", Name: "offer_block_receiver"})
	blockCountSpace = key.Declare(key.Space{ID: 0xE3A3, Layer: "identity", Name: "offer_block_count"})

	blocksByID       = state.IndexOn(blockIDSpace, func(b *block) []any { return state.If(!b.Lifted, b.ID) })
	blocksByReceiver = state.IndexOn(receiverSpace, func(b *block) []any { return state.If(!b.Lifted, string(b.ReceiverID), b.ID) })

	blocks      = state.TableOn(blockSpace, func(b *block) []any { return []any{string(b.ReceiverID), string(b.GiverID)} }, blocksByID, blocksByReceiver)
	blockCounts = state.TableOn(blockCountSpace, func(c *blockCount) []any { return []any{string(c.ReceiverID)} })
)

// Blocks reports whether a receiver has blocked a giver, which may be empty.
func Blocks(v state.View, receiver, giver urn.ID) bool {
	if giver == "" {
		return false
	}
	b, ok := blocks.Find(v, string(receiver), string(giver))
	return ok && !b.Lifted
}

// HasBlocks reports whether a receiver has blocked any giver.
func HasBlocks(v state.View, receiver urn.ID) bool {
	return blockCounts.FindOr(v, &blockCount{ReceiverID: receiver}).Count > 0
}

// Refused reports whether a grant is an offer of a giver that a principal has blocked. If the principal has the grant by a group, a
// block of that group counts too. It reads no row for a grant that was stored as accepted.
func Refused(v state.View, principal urn.ID, g Grant, at state.Time) bool {
	blocked := Blocks(v, principal, g.OfferedBy) || g.ReceiverID != principal && Blocks(v, g.ReceiverID, g.OfferedBy)
	return blocked && !Accepted(v, g, at)
}

// Block makes a receiver refuse the offers of a giver. It adds no audit record: the giver can see the entry of the decline, and would
// notice a further member of it, or a gap in the sequence after it.
func Block(tx *op.Tx, receiver, giver urn.ID) error {
	if Blocks(tx, receiver, giver) {
		return nil
	}
	count := blockCounts.FindOr(tx, &blockCount{ReceiverID: receiver})
	if count.Count >= MaxBlocks {
		return fault.New(fault.LimitExceeded, "a principal can block at most %d givers; lift a block with offer.accept, or decline without block", MaxBlocks).
			With("limit", int64(MaxBlocks))
	}
	count.Count++
	blockCounts.Put(tx.Tx, count)
	blocks.Put(tx.Tx, &block{ID: tx.NewID(urn.PrefixRelation), ReceiverID: receiver, GiverID: giver, CreatedAt: tx.Time()})
	return nil
}

// BlockSource has the blocks in the form of offers. Accepting one lifts it. It is not among Sources.
var BlockSource = Source{
	Prefix:     urn.PrefixRelation,
	Candidates: Indexed(blocksByReceiver, urn.PrefixRelation),
	Find: func(v *op.View, id urn.ID) (Offer, bool) {
		b, ok := blocksByID.Find(v, id)
		if !ok {
			return Offer{}, false
		}
		return Offer{ID: b.ID, Kind: KindBlock, ReceiverID: b.ReceiverID, TargetID: b.GiverID, OfferedBy: b.GiverID, OfferedAt: b.CreatedAt}, true
	},
	Accept: liftBlock,
	Decline: func(*op.Tx, Offer) error {
		return fault.New(fault.PreconditionFailed, "this is a block, and not an offer; lift it with offer.accept")
	},
}

func liftBlock(tx *op.Tx, o Offer) error {
	count := blockCounts.FindOr(tx, &blockCount{ReceiverID: o.ReceiverID})
	count.Count--
	blockCounts.Put(tx.Tx, count)
	b, _ := blocksByID.Find(tx, o.ID)
	b.Lifted = true
	blocks.Put(tx.Tx, b)
	tx.Record(op.Record{Action: "revoke", Entity: Entity, TargetID: o.ID, Metadata: []fault.Member{
		{Name: "receiver_id", Value: string(o.ReceiverID)}, {Name: "giver_id", Value: string(o.OfferedBy)},
	}})
	return nil
}
