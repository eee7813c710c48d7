package stored

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Progress is the position of the recount, which adds the objects and versions from before feature.StoredBytes.
type Progress struct {
	Complete bool `cbor:"1,keyasint,omitempty"`
	// ObjectID is the last object that counts, and Left the number of its versions that do not count yet.
	ObjectID urn.ID `cbor:"2,keyasint,omitempty"`
	Left     uint64 `cbor:"3,keyasint,omitempty"`
	// Objects is the number of objects that the recount has reached.
	Objects uint64 `cbor:"4,keyasint,omitempty"`
}

var progress = state.SingleRow[Progress](key.Declare(key.Space{ID: 0xE303, Layer: "billing", Name: "stored_recount", Volatile: true, Hot: true}))

// ProgressOf returns the progress in the newest state.
func ProgressOf(v state.View) Progress {
	v, _ = state.Newest(v)
	return *state.OrZero(progress.Find(v))
}

func (p Progress) reached(object urn.ID) bool { return p.Complete || object <= p.ObjectID }

// The limits of one step: objects, and the cost of the versions that it reads.
const (
	stepObjects = 500
	stepCost    = 4 << 20
	versionCost = 2 << 10
)

// Recount adds the next objects. It depends only on the state, so any leader can propose it.
func Recount(tx *op.Tx) Progress {
	p := ProgressOf(tx)
	if p.Complete {
		return p
	}
	l, budget := ledger{tx: tx}, uint64(0)
	addVersions := func(h *objects.Header) bool {
		var bytes uint64
		for ; p.Left > 0 && budget+bytes < stepCost; p.Left-- {
			x, _ := objects.FindVersion(tx, h.ID, p.Left)
			state.Charge(tx, state.RecordWork)
			bytes, budget = bytes+x.Size, budget+versionCost
		}
		budget += bytes
		l.addExtra(h, int64(bytes))
		return p.Left == 0
	}
	if h, ok := objects.Find(tx, p.ObjectID); !ok || addVersions(h) {
		next := state.Take(objects.After(tx, p.ObjectID), stepObjects)
		state.Charge(tx, len(next)*state.RecordWork)
		p.Complete = len(next) < stepObjects
		for _, h := range next {
			if h.Unsummed() == 0 { // this and all later objects have counted from the start
				p.Complete = true
				break
			}
			p.ObjectID, p.Objects = h.ID, p.Objects+1
			if h.IsImport() || h.IsFile() {
				continue
			}
			l.addObject(h, nil, 1)
			p.Left = h.Unsummed()
			if !addVersions(h) {
				p.Complete = false
				break
			}
		}
	}
	l.save()
	progress.Put(tx.Tx, &p)
	return p
}
