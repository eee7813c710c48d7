package audit

import (
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/key"
)

// BeginInput describes the backup that a state was restored from.
type BeginInput struct {
	Incarnation uint64 `json:"incarnation" op:"required,min=2" doc:"number of the new incarnation: higher than the old one"`
	Backup      string `json:"backup" op:"required,max=128" doc:"the restored backup"`
	Digest      string `json:"digest" op:"required,min=64,max=64" doc:"digest of the backup's manifest, in hex"`
	Revision    uint64 `json:"revision" op:"required,min=1" doc:"revision of the backup"`
	FileBackend string `json:"file_backend,omitempty" op:"max=1024,schema=2,since=11" doc:"where the chunks of files were restored to; absent if the state has never had a file"`
}

// Began names the old and the new log.
type Began struct {
	Origin         string `json:"origin" doc:"the new log"`
	OldOrigin      string `json:"old_origin" doc:"the log that it continues"`
	LastCheckpoint uint64 `json:"last_checkpoint,omitempty" doc:"size of the newest signed checkpoint in the restored part of the old log"`
}

var restoreUndo = op.Final(fault.Reason("what was restored goes on", "the cluster continues from the restored backup"))

// Begin writes the first entry of a new incarnation. It names the old log and its newest
// checkpoint in the backup. A later checkpoint of the old log therefore proves that the
// restore lost entries.
var Begin = op.NewCommand(Ops, op.Spec[BeginInput, Began]{
	Name:    "begin",
	Schema:  2,
	Summary: "Begin a new incarnation of the cluster after a restore.",
	Access:  op.Internal("restore"),
	Faults:  []fault.Code{fault.PreconditionFailed},
	Example: exampleBegin,
	Result:  Began{Origin: chain.Origin(exampleCluster, 2), OldOrigin: chain.Origin(exampleCluster, 1), LastCheckpoint: 41},
	Undo:    restoreUndo,
}, func(tx *op.Tx, in BeginInput) (Began, error) {
	before, after, f := system.BeginIncarnation(tx, in.Incarnation)
	if f != nil {
		return Began{}, f
	}
	return recordRestore(tx, &in, before, after), nil
})

// BeginCopyInput describes the backup that a copy was restored from.
type BeginCopyInput struct {
	BeginInput
	ClusterID string `json:"cluster_id" op:"required,min=32,max=32" doc:"ID of the copy: 32 random hex digits"`
}

// BeginCopy is Begin for a copy of the cluster, whose log has the name of another cluster.
var BeginCopy = op.NewCommand(Ops, op.Spec[BeginCopyInput, Began]{
	Name:    "begin_copy",
	Schema:  2,
	Summary: "Begin a copy of the cluster, with another ID, after a restore.",
	Access:  op.Internal("restore"),
	Faults:  []fault.Code{fault.PreconditionFailed},
	Example: BeginCopyInput{BeginInput: exampleBegin, ClusterID: exampleCopy},
	Result:  Began{Origin: chain.Origin(exampleCopy, 2), OldOrigin: chain.Origin(exampleCluster, 1), LastCheckpoint: 41},
	Undo:    restoreUndo,
}, func(tx *op.Tx, in BeginCopyInput) (Began, error) {
	before, after, f := system.BeginCopy(tx, in.Incarnation, in.ClusterID)
	if f != nil {
		return Began{}, f
	}
	out := recordRestore(tx, &in.BeginInput, before, after)
	return out, tx.RunCallbacks(system.Resume.Operation, system.PauseInput{}) // they skip the pending work
})

func recordRestore(tx *op.Tx, in *BeginInput, before, after *system.Settings) Began {
	if feature.RestorePositions.Enabled(after) {
		restores.Insert(tx.Tx, &restore{Incarnation: before.Incarnation, Size: tx.Head().Sequence})
	}
	out := Began{Origin: origin(after), OldOrigin: origin(before)}
	r := op.Record{
		Action: "restore", Entity: system.Entity, TargetID: system.Entity, Before: before, After: after,
		Metadata: []fault.Member{
			{Name: "backup", Value: in.Backup},
			{Name: "backup_digest", Value: in.Digest},
			{Name: "backup_revision", Value: in.Revision},
			{Name: "old_origin", Value: out.OldOrigin},
		},
	}
	if last, ok := newest(tx, tx.Head().Sequence); ok {
		root := Root(tx, last.Size)
		out.LastCheckpoint = last.Size
		r.Metadata = append(r.Metadata,
			fault.Member{Name: "last_checkpoint", Value: last.Size},
			fault.Member{Name: "last_root", Value: chain.HexBytes(root[:])})
	}
	tx.Record(r)
	return out
}

// restore is the number of entries in the backup with which an incarnation ended.
type restore struct {
	Incarnation uint64 `cbor:"1,keyasint"`
	Size        uint64 `cbor:"2,keyasint"`
}

var restores = state.NewTable(state.Spec[restore]{
	Space: key.AuditRestore,
	Parts: func(r *restore) []any { return []any{r.Incarnation} },
	Trail: true,
})

// RestoredSize returns the number of entries that the trail has in common with an earlier incarnation.
func RestoredSize(v state.View, incarnation uint64) uint64 {
	if r, ok := restores.Find(v, incarnation); ok {
		return r.Size
	}
	restoredAt, _ := system.Paused(v) // the backup was below feature.RestorePositions
	return SizeAt(v, max(restoredAt, 1)-1)
}

// Branch returns a hash that tells apart clusters which were restored from the same backup: the root of the tree up to the entry
// of the last restore. It is zero in the first incarnation.
func Branch(v state.View) (root [32]byte) {
	if last, ok := state.First(restores.Before(v, "")); ok {
		return Root(v, last.Size+1)
	}
	return root
}

const (
	exampleCluster = "01890a5d0c1e4000a000000000000000"
	exampleCopy    = "01890a5d0c1e4000a0000000000000c0"
)

var exampleBegin = BeginInput{
	Incarnation: 2, Backup: "20260101T000000Z-r97-5e8848", Revision: 97,
	Digest: "5e884898da28047151d0e56f8dc6292773603d0d6aabbdd62a11ef721d1542d8",
}
