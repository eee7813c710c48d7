package blob

import (
	"encoding/hex"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// KeepPack makes the state refer to a body of one part that has some cold versions, so that backups contain it and the collectors
// keep it. position must differ among the packs of one command.
func KeepPack(tx *op.Tx, body op.Stored, versions int, position int64, payer urn.ID) error {
	id := body.Parts[0].ID
	ref := "cold/" + hex.EncodeToString(id[:])
	body.Offset = position
	if err := addParts(tx, ref, &body, payer); err != nil {
		return err
	}
	p, _ := state.First(parts.Under(tx, ref))
	p.Versions = versions
	parts.Put(tx.Tx, p)
	return nil
}

// ReleasePack notes that a version has left a pack. The last one leaves its chunks to the collectors.
func ReleasePack(tx *op.Tx, id op.PartID) {
	p, ok := partsByID.Find(tx, string(id[:]))
	if !ok {
		return
	}
	p.Versions--
	if p.Versions > 0 {
		parts.Put(tx.Tx, p)
	} else {
		parts.Delete(tx.Tx, parts.Key(p.Ref, p.Offset))
	}
}
