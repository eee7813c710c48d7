package keys

import (
	"slices"
	"time"

	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/key"
)

// Rotation is the progress of the newest rotation, from feature.DataKeyReplacement on.
type Rotation struct {
	// Began is the revision of its request; 0 once it has ended. Epoch is the epoch that it retires.
	Began uint64 `cbor:"1,keyasint,omitempty"`
	Epoch uint64 `cbor:"2,keyasint,omitempty"`
	// Backup is set if the epoch is retired only after a backup. That must include the revision Rewrapped,
	// from which on no data key needs the epoch.
	Backup    bool   `cbor:"3,keyasint,omitempty"`
	Rewrapped uint64 `cbor:"4,keyasint,omitempty"`
	// Rewrite is set if the members must rewrite their files. Replaced counts the deleted data keys.
	Rewrite  bool   `cbor:"5,keyasint,omitempty"`
	Replaced uint64 `cbor:"6,keyasint,omitempty"`
	// Wanted is the revision of the last call of RequestRotation.
	Wanted uint64 `cbor:"7,keyasint,omitempty"`
	// AutomaticAt is when a rotation last started by itself.
	AutomaticAt state.Time `cbor:"8,keyasint,omitempty"`
	Last        Ended      `cbor:"9,keyasint,omitzero"`
}

// Ended describes a rotation that has ended on all members.
type Ended struct {
	// Began is the revision of its request.
	Began uint64     `cbor:"1,keyasint,omitempty"`
	At    state.Time `cbor:"2,keyasint,omitempty"`
	// Epoch is the epoch that it retired, and Members are the node IDs.
	Epoch   uint64   `cbor:"3,keyasint,omitempty"`
	Members []string `cbor:"4,keyasint,omitempty"`
}

var rotations = state.SingleRow[Rotation](key.KeyRotation)

// RotationOf returns the progress of the newest rotation.
func RotationOf(v state.View) *Rotation {
	return state.OrZero(rotations.Find(v))
}

func (r *Rotation) put(tx *op.Tx) { rotations.Put(tx.Tx, r) }

// RequestRotation notes that everything which was discarded up to this command waits for a rotation.
// That starts by itself if Automatic is true.
func RequestRotation(tx *op.Tx) {
	r := RotationOf(tx)
	r.Wanted = tx.Revision()
	r.put(tx)
}

// RotationAfter returns the last rotation that has ended on all members, if it began after a revision.
// While there is none, Describe lists the members that a running one waits for.
func RotationAfter(v state.View, revision uint64) (Ended, bool) {
	last := RotationOf(v).Last
	return last, last.Began > revision
}

// Automatic reports whether rotations start by themselves, because a backup schedule stores the keyring.
func Automatic(v state.View) bool { return backups.StoresKeyring(v) }

// wanted reports whether a request waits for a rotation.
func (r *Rotation) wanted() bool { return r.Wanted != 0 && r.Wanted >= r.Last.Began }

const (
	automaticEvery = 24 * time.Hour
	markedFor      = 30 * 24 * time.Hour
)

// DueAt returns when a rotation starts by itself, or false if none is needed or one is running.
func DueAt(v state.View) (state.Time, bool) {
	e, r := Load(v), RotationOf(v)
	wanted := r.wanted()
	if !wanted && e.MarkedSince == 0 || e.running() || r.Began != 0 || !Automatic(v) {
		return 0, false
	}
	due := r.AutomaticAt + state.Time(automaticEvery.Microseconds())
	if !wanted {
		due = max(due, e.MarkedSince+state.Time(markedFor.Microseconds()))
	}
	return due, true
}

// Start begins a rotation that no administrator has asked for.
var Start = op.NewCommand(Steps, op.Spec[op.Nothing, op.Nothing]{
	Name:    "start",
	Since:   feature.DataKeyReplacement,
	Summary: "Request a rotation because an erasure or a marked data key waits for one.",
	Access:  op.Internal("update"),
	Faults:  []fault.Code{fault.PreconditionFailed},
	Undo:    noUndo,
}, func(tx *op.Tx, _ op.Nothing) (op.Nothing, error) {
	if due, needed := DueAt(tx); !needed || tx.Time() < due {
		return op.Nothing{}, changed()
	}
	r := RotationOf(tx)
	r.AutomaticAt = tx.Time()
	r.put(tx)
	e := Load(tx)
	e.KeepsLinks = feature.LinkKeys.Enabled(tx)
	e.request(tx)
	return op.Nothing{}, nil
})

// request begins a rotation. It takes over the rewrite of one that has not ended.
func (e *Epochs) request(tx *op.Tx) {
	e.Requested = true
	e.put(tx)
	record(tx, "requested", e.Current.Number)
	if !feature.DataKeyReplacement.Enabled(tx) {
		return
	}
	r := RotationOf(tx)
	r.Began, r.Epoch, r.Backup, r.Rewrapped, r.Replaced = tx.Revision(), e.Current.Number, Automatic(tx), 0, 0
	r.Rewrite = r.Rewrite || r.wanted() || system.LimitsOf(tx).SealContent
	r.put(tx)
}

// awaitsBackup reports whether a rotation waits for a backup. A restore from that backup ends the wait too.
func awaitsBackup(v state.View) bool {
	r := RotationOf(v)
	if r.Rewrapped == 0 || !r.Backup {
		return false
	}
	s, _ := system.Load(v)
	return s.RestoredAt < r.Rewrapped && !backups.Covers(v, r.Rewrapped)
}

// settle stores the epochs. It retires the previous one if no data key and no backup needs it any more.
func (e *Epochs) settle(tx *op.Tx) {
	defer e.put(tx)
	if e.Remaining > 0 {
		return
	}
	if r := RotationOf(tx); r.Backup && r.Rewrapped == 0 {
		r.Rewrapped = tx.Revision()
		r.put(tx)
		backups.Request(tx)
	}
	if !awaitsBackup(tx) {
		record(tx, "retired", e.Previous.Number)
		e.Previous = Epoch{}
	}
}

// Rewriters returns the members that have yet to rewrite their files, in the order of their turns. It returns
// none until all have deleted the retired key, because then none needs earlier entries of another's log.
func Rewriters(v state.View, members []string) []string {
	e, r := Load(v), RotationOf(v)
	if !r.Rewrite || e.running() || e.kept(v, members) {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(slices.Values(members)), func(server string) bool { return CopyOf(v, server).Rewritten >= e.Current.Number })
}

// kept reports whether a member still has a retired key.
func (e *Epochs) kept(v state.View, members []string) bool {
	return slices.ContainsFunc(members, func(server string) bool {
		return slices.ContainsFunc(CopyOf(v, server).Epochs, func(x Epoch) bool { return e.Retired(x.Number) })
	})
}

// MayFinish reports whether Finish has something to do.
func MayFinish(v state.View, members []string) bool {
	e, r := Load(v), RotationOf(v)
	if e.Previous.Number != 0 {
		return e.Remaining == 0 && !awaitsBackup(v)
	}
	return (r.Began != 0 || r.Rewrite) && !e.running() && !e.kept(v, members) && len(Rewriters(v, members)) == 0
}

// FinishInput lists the members, which apply does not know.
type FinishInput struct {
	Members []string `json:"members,omitempty" op:"max=256" doc:"the server IDs of all members"`
}

// Finish takes the steps of a rotation that follow from reports of other nodes.
var Finish = op.NewCommand(Steps, op.Spec[FinishInput, op.Nothing]{
	Name:    "finish",
	Since:   feature.DataKeyReplacement,
	Summary: "Retire the previous epoch after a backup, or record that a rotation has ended on all members.",
	Access:  op.Internal("update"),
	Faults:  []fault.Code{fault.PreconditionFailed},
	Example: FinishInput{Members: []string{"n1.01890a5d"}},
	Undo:    noUndo,
}, func(tx *op.Tx, in FinishInput) (op.Nothing, error) {
	e, r := Load(tx), RotationOf(tx)
	switch {
	case !MayFinish(tx, in.Members):
		return op.Nothing{}, changed()
	case e.Previous.Number != 0:
		e.settle(tx)
		return op.Nothing{}, nil
	case r.Began != 0 && r.Rewrite:
		r.Last = Ended{Began: r.Began, At: tx.Time(), Epoch: r.Epoch}
		for _, server := range slices.Sorted(slices.Values(in.Members)) {
			r.Last.Members = append(r.Last.Members, nodeOf(server))
		}
		record(tx, "rewritten", r.Epoch)
	}
	r.Began, r.Backup, r.Rewrapped, r.Rewrite = 0, false, 0, false
	r.put(tx)
	return op.Nothing{}, nil
})
