package keys

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on the keyring.
var Ops = &op.Set{Noun: "keyring", Group: "Cluster", Short: "Rotate and recover encryption keys", Doc: "The keyring contains the secrets that all " +
	"nodes share. Its epoch key wraps the data keys, under which secrets and other sealed texts are stored. A rotation replaces the epoch key."}

// Steps are the commands by which the nodes carry out a rotation.
var Steps = &op.Set{Noun: "key", Doc: "The steps of a rotation of the keyring."}

var (
	noUndo       = op.Final("an epoch key that was replaced is destroyed")
	exampleEpoch = Epoch{Number: 2, Check: "5e884898da28047151d0e56f8dc62927"}
)

// record adds the audit entry for a step of a rotation.
func record(tx *op.Tx, step string, epoch uint64) {
	tx.Record(op.Record{
		Action: "update", Entity: system.Entity, TargetID: system.Entity,
		Metadata: []fault.Member{{Name: "keyring", Value: step}, {Name: "epoch", Value: epoch}},
	})
}

// changed returns the fault of a step that another leader has overtaken.
func changed() *fault.Fault {
	return fault.New(fault.PreconditionFailed, "the epochs have changed; read them again")
}

// RotateInput confirms the effect of a rotation on backups.
type RotateInput struct {
	WithoutBackupKeys bool `json:"without_backup_keys,omitempty" doc:"confirms that the new keyring cannot open sealed content in earlier backups; required unless a backup schedule stores the keyring. It also ends the wait of a running rotation for its backup"`
}

// RotateOutput describes a rotation that has started.
type RotateOutput struct {
	State string `json:"state" doc:"distributing, or retiring if the call ended the wait for a backup; keyring.status shows the progress"`
	Epoch uint64 `json:"epoch" doc:"the current epoch, which the rotation retires"`
}

// Rotate requests a rotation, which the leader carries out.
var Rotate = op.NewCommand(Ops, op.Spec[RotateInput, RotateOutput]{
	Name:    "rotate",
	Since:   feature.EpochKeys,
	Summary: "Replace the epoch key while the cluster serves requests.",
	Doc: "The leader sends a new key to all members, wraps the data keys with it, and has each member delete the old key. " +
		"It replaces the data keys of purged objects and destroyed secrets, and the members then rewrite their files. " +
		"All links to files end. A member that is down delays the rotation until it returns or is removed. Afterwards, take a backup and replace your copies of the keyring.",
	Route:   "POST /v1/cluster/keys/rotate",
	Status:  202,
	Access:  op.Holding("update", op.Administer),
	Faults:  []fault.Code{fault.PreconditionFailed, fault.InvalidTransition},
	Example: RotateInput{WithoutBackupKeys: true},
	Result:  RotateOutput{State: Distributing, Epoch: 1},
	Undo:    noUndo,
}, func(tx *op.Tx, in RotateInput) (RotateOutput, error) {
	if !in.WithoutBackupKeys && !Automatic(tx) {
		return RotateOutput{}, fault.New(fault.PreconditionFailed, "after a rotation, the keyring cannot open secrets and other sealed content in earlier backups; "+
			"set without_backup_keys to confirm this, and take a backup afterwards")
	}
	e := Load(tx)
	if in.WithoutBackupKeys && e.Previous.Number != 0 && awaitsBackup(tx) {
		r, retired := RotationOf(tx), e.Previous.Number
		r.Backup = false
		r.put(tx)
		e.LinkKey = "" // an operator's request ends the links, also if the rotation has started by itself
		e.settle(tx)
		return RotateOutput{State: Retiring, Epoch: retired}, nil
	}
	if e.running() {
		return RotateOutput{}, fault.New(fault.InvalidTransition, "a rotation is running; keyring.status shows its progress")
	}
	e.request(tx)
	return RotateOutput{State: Distributing, Epoch: e.Current.Number}, nil
})

// AnnounceInput reserves the number of an epoch for one key.
type AnnounceInput struct {
	Epoch Epoch  `json:"epoch" op:"required" doc:"the next epoch"`
	Last  uint64 `json:"last,omitempty" doc:"the highest number that was announced before"`
}

// Announce precedes the storing of a new key, so a number has one key even if two leaders draw one.
// It replaces an announced epoch whose key the leader does not have.
var Announce = op.NewCommand(Steps, op.Spec[AnnounceInput, op.Nothing]{
	Name:    "announce",
	Since:   feature.EpochKeys,
	Summary: "Reserve the number of the next epoch for a key.",
	Access:  op.Internal("update"),
	Faults:  []fault.Code{fault.PreconditionFailed},
	Example: AnnounceInput{Epoch: exampleEpoch, Last: 1},
	Undo:    noUndo,
}, func(tx *op.Tx, in AnnounceInput) (op.Nothing, error) {
	e := Load(tx)
	if !e.NeedsEpoch() || in.Last != e.Last || in.Epoch.Number <= e.Last {
		return op.Nothing{}, changed()
	}
	e.Next, e.Last = in.Epoch, in.Epoch.Number
	e.put(tx)
	return op.Nothing{}, nil
})

// ActivateInput names the announced epoch.
type ActivateInput struct {
	Epoch   Epoch    `json:"epoch" op:"required" doc:"the announced epoch"`
	Shared  *DataKey `json:"shared,omitempty" doc:"the data key for texts without an owner; only with the first epoch"`
	LinkKey string   `json:"link_key,omitempty" op:"max=128,schema=2,since=12" doc:"the key of file links under the announced epoch; only for an automatic rotation"`
}

// Activate makes the announced epoch the current one.
var Activate = op.NewCommand(Steps, op.Spec[ActivateInput, op.Nothing]{
	Name:    "activate",
	Schema:  2,
	Since:   feature.EpochKeys,
	Summary: "Make the announced epoch current, after the members have stored its key.",
	Access:  op.Internal("update"),
	Faults:  []fault.Code{fault.PreconditionFailed, fault.DependencyUnavailable},
	Example: ActivateInput{Epoch: exampleEpoch},
	Undo:    noUndo,
}, func(tx *op.Tx, in ActivateInput) (op.Nothing, error) {
	e := Load(tx)
	first := e.Current.Number == 0
	if in.Epoch != e.Next || first != (in.Shared != nil) || first && in.Shared.Slot != SharedSlot() {
		return op.Nothing{}, changed()
	}
	e.Previous, e.Current, e.Next = e.Current, e.Next, Epoch{}
	e.Requested, e.ActivatedAt, e.Remaining, e.MarkedSince = false, tx.Time(), e.DataKeys, 0
	e.LinkKey = ""
	if e.KeepsLinks {
		e.LinkKey, e.KeepsLinks = in.LinkKey, false
	}
	e.put(tx)
	if first { // part of founding, raising the level or restoring, which have their own audit entries
		return op.Nothing{}, add(tx, in.Shared)
	}
	record(tx, "activated", e.Current.Number)
	return op.Nothing{}, nil
})

// RewrapBatch is the maximum number of data keys in one Rewrap.
const RewrapBatch = 500

// Rewrapped is a data key under the current epoch key.
type Rewrapped struct {
	ID      string `json:"id" op:"required,min=32,max=32" doc:"the data key"`
	Wrapped string `json:"wrapped" op:"required,max=128" doc:"the key, encrypted"`
}

// RewrapInput contains data keys of the previous epoch.
type RewrapInput struct {
	Epoch uint64      `json:"epoch" op:"required,min=1" doc:"the current epoch"`
	Keys  []Rewrapped `json:"keys" op:"required,max=500" doc:"the data keys"`
}

// Rewrap skips closed keys and those that have the current epoch, so a repeated command has no effect. With the last
// key it retires the previous epoch, unless that waits for a backup.
var Rewrap = op.NewCommand(Steps, op.Spec[RewrapInput, op.Nothing]{
	Name:    "rewrap",
	Since:   feature.EpochKeys,
	Summary: "Replace data keys of the previous epoch by their form under the current one.",
	Access:  op.Internal("update"),
	Faults:  []fault.Code{fault.PreconditionFailed},
	Example: RewrapInput{Epoch: 2, Keys: []Rewrapped{{ID: "01890a5d0c1e4000a000000000000000", Wrapped: "c2VhbGVk"}}},
	Undo:    noUndo,
}, func(tx *op.Tx, in RewrapInput) (op.Nothing, error) {
	e := Load(tx)
	if in.Epoch != e.Current.Number || e.Previous.Number == 0 {
		return op.Nothing{}, changed()
	}
	for _, r := range in.Keys {
		if k, ok := Find(tx, r.ID); ok && !k.Closed && k.Epoch == e.Previous.Number {
			k.Epoch, k.Wrapped = in.Epoch, r.Wrapped
			dataKeys.Put(tx.Tx, k)
			e.Remaining--
		}
	}
	e.settle(tx)
	return op.Nothing{}, nil
})

// OfEpoch returns up to RewrapBatch data keys of an epoch whose IDs follow after.
func OfEpoch(v state.View, epoch uint64, after string) []*DataKey {
	r := state.Range{Prefix: state.Key(key.DataKeyEpoch, epoch), After: state.Key(key.DataKeyEpoch, epoch, after)}
	return state.Take(byEpoch.Scan(v, r), RewrapBatch)
}

// Acknowledge stores what a member reports about its keyring.
var Acknowledge = op.NewCommand(Steps, op.Spec[Copy, op.Nothing]{
	Name:    "acknowledge",
	Schema:  3,
	Since:   feature.EpochKeys,
	Summary: "Record the epoch keys and wrappers of a member, after it has stored or deleted a key or rewritten its files.",
	Access:  op.Internal("update"),
	Example: Copy{ServerID: "n1.01890a5d", Epochs: []Epoch{exampleEpoch}},
	Undo:    noUndo,
}, func(tx *op.Tx, in Copy) (op.Nothing, error) {
	in.Rewritten = max(in.Rewritten, CopyOf(tx, in.ServerID).Rewritten) // a member that has just started may have read an old state
	copies.Put(tx.Tx, &in)
	return op.Nothing{}, nil
})

// Abandon is a part of a restore without the epoch keys of the backup. The data keys stay as rows
// that cannot be opened, and the leader starts again with a first epoch.
var Abandon = op.NewCommand(Steps, op.Spec[op.Nothing, op.Nothing]{
	Name:    "abandon",
	Since:   feature.EpochKeys,
	Summary: "Give up the data keys of a restored state whose epoch keys are lost.",
	Access:  op.Internal("update"),
	Undo:    op.Final("restore the backup again, with its keyring"),
}, func(tx *op.Tx, _ op.Nothing) (op.Nothing, error) {
	e := Load(tx)
	record(tx, "abandoned", e.Current.Number)
	(&Epochs{Last: e.Last}).put(tx)
	if r, ok := rotations.Find(tx); ok {
		(&Rotation{Wanted: r.Wanted, Last: r.Last}).put(tx)
	}
	return op.Nothing{}, nil
})
