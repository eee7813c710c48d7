package audit

import (
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// DueCheckpoint returns the checkpoint to sign next: the root of all entries in a view of
// the newest state. None is due before the cluster is initialized, or if the only new entry
// records the last checkpoint.
func DueCheckpoint(v state.View) (c *chain.Checkpoint, due bool) {
	if c = Current(v); c == nil || c.Size <= LastSigned(v) {
		return nil, false
	}
	return c, true
}

// Current returns the unsigned checkpoint of all entries in a view, or nil before the cluster is initialized.
func Current(v state.View) *chain.Checkpoint {
	settings, founded := system.Load(v)
	if !founded {
		return nil
	}
	newest, past := state.Newest(v)
	size := Size(newest)
	if past { // the head has no history
		size = SizeAt(newest, v.Revision())
	}
	return &chain.Checkpoint{Origin: origin(settings), Size: size, Root: Root(newest, size)}
}

// NewestCheckpoint returns the newest stored checkpoint without its cosignatures. After a restore
// it can be one of an earlier incarnation.
func NewestCheckpoint(v state.View) (size uint64, note []byte, ok bool) {
	c, ok := newest(v, head(v).Sequence)
	if !ok {
		return 0, nil, false
	}
	return c.Size, c.Note, true
}

// LastSigned returns the last entry that needs no new checkpoint.
func LastSigned(v state.View) uint64 {
	c := state.OrZero(newest(v, head(v).Sequence))
	return max(c.Size, c.Sequence)
}

func origin(s *system.Settings) string { return chain.Origin(s.ClusterID, s.Incarnation) }

// newest returns the checkpoint with the largest size up to a limit.
func newest(v state.View, size uint64) (*checkpoint, bool) {
	return state.First(checkpoints.Scan(v, state.Range{
		Prefix: state.Key(key.AuditCheckpoint), After: state.Key(key.AuditCheckpoint, size+1), Reverse: true,
	}))
}

// currentKey returns the key of the current log.
func currentKey(v state.View) (*Key, bool) {
	settings, founded := system.Load(v)
	if !founded {
		return nil, false
	}
	return KeyOf(v, origin(settings))
}

// KeyOf returns the registered key of a log.
func KeyOf(v state.View, origin string) (*Key, bool) {
	return keys.Find(v, origin)
}

// KeyRegistered reports whether the key of the current log is registered.
func KeyRegistered(v state.View) bool {
	_, ok := currentKey(v)
	return ok
}

// RegisterKeyInput is the public key of the log.
type RegisterKeyInput struct {
	VerifierKey string `json:"verifier_key" op:"required,max=512" doc:"public key in the format of signed notes"`
}

// RegisterKey registers the key that signs the checkpoints of this incarnation of the
// cluster. The key of a log cannot be changed; registering the same key again has no
// effect.
var RegisterKey = op.NewCommand(Ops, op.Spec[RegisterKeyInput, Key]{
	Name:    "register_key",
	Summary: "Register the key that signs checkpoints.",
	Access:  op.Internal("register"),
	Faults:  []fault.Code{fault.AlreadyExists, fault.ValidationFailed, fault.PreconditionFailed},
	Example: RegisterKeyInput{VerifierKey: exampleKey.VerifierKey},
	Result:  exampleKey,
	Undo:    op.Final(fault.Reason("a verifier knows one key for each log", "the key of a log cannot change, since verifiers rely on it")),
}, func(tx *op.Tx, in RegisterKeyInput) (Key, error) {
	settings, founded := system.Load(tx)
	if !founded {
		return Key{}, fault.New(fault.PreconditionFailed, "the cluster is not initialized yet; try again later")
	}
	if known, ok := currentKey(tx); ok {
		if known.VerifierKey != in.VerifierKey {
			return Key{}, fault.New(fault.AlreadyExists, "another key is already registered for this log, and it cannot be changed")
		}
		return *known, nil
	}
	name, err := chain.NameOf(in.VerifierKey)
	if err != nil || name != origin(settings) {
		return Key{}, fault.New(fault.ValidationFailed, "the verifier key must have the name %s", origin(settings)).Wrap(err)
	}
	k := Key{Origin: name, VerifierKey: in.VerifierKey, RegisteredAt: tx.Time(), Sequence: tx.Head().Sequence + 1}
	keys.Insert(tx.Tx, &k)
	r := op.Record{Action: "register", Entity: EntityAudit, TargetID: urn.ID(name), After: &k}
	if before, ok := newest(tx, tx.Head().Sequence); ok {
		r.Metadata = []fault.Member{{Name: "last_checkpoint", Value: before.Size}}
	}
	tx.Record(r)
	return k, nil
})

// CheckpointStoreInput is a signed checkpoint.
type CheckpointStoreInput struct {
	Note string `json:"note" op:"required,max=4096" doc:"the signed note"`
}

// CheckpointStored describes a stored checkpoint.
type CheckpointStored struct {
	Size     uint64 `json:"size" doc:"number of entries that it covers"`
	Sequence uint64 `json:"sequence" doc:"the audit entry of the checkpoint"`
}

// SignatureUndo is the Undo of commands that publish a signature.
var SignatureUndo = op.Final(fault.Reason("what was signed is out", "a published signature cannot be withdrawn"))

// CheckpointStore stores a signed checkpoint. Every node rejects a checkpoint that is not
// signed by the registered key or differs from its own root, so a leader cannot get a false
// history signed.
var CheckpointStore = op.NewCommand(Ops, op.Spec[CheckpointStoreInput, CheckpointStored]{
	Name:    "checkpoint_store",
	Summary: "Store a signed checkpoint.",
	Access:  op.Internal("audit_checkpoint"),
	Faults:  []fault.Code{fault.TraceIntegrity, fault.PreconditionFailed},
	Example: CheckpointStoreInput{Note: exampleNote},
	Result:  CheckpointStored{Size: 41, Sequence: 42},
	Undo:    SignatureUndo,
}, storeCheckpoint)

// StoreCheckpoint stores a signed checkpoint as CheckpointStore does, as a part of another command.
func StoreCheckpoint(tx *op.Tx, note string) error {
	_, err := storeCheckpoint(tx, CheckpointStoreInput{Note: note})
	return err
}

func storeCheckpoint(tx *op.Tx, in CheckpointStoreInput) (CheckpointStored, error) {
	h := tx.Head()
	k, ok := currentKey(tx)
	if !ok {
		return CheckpointStored{}, fault.New(fault.PreconditionFailed, "no key is registered for this log yet; try again later")
	}
	c, err := chain.Open([]byte(in.Note), k.VerifierKey)
	if err != nil {
		return CheckpointStored{}, fault.New(fault.TraceIntegrity, "the note is not a checkpoint signed by the key of this log").Wrap(err)
	}
	if c.Size == 0 || c.Size > h.Sequence || c.Root != Root(tx, c.Size) {
		return CheckpointStored{}, fault.New(fault.TraceIntegrity, "the checkpoint does not contain the root of this trail")
	}
	if before, ok := newest(tx, h.Sequence); ok && c.Size <= max(before.Size, before.Sequence) {
		return CheckpointStored{}, fault.New(fault.PreconditionFailed, "there are no entries since the last checkpoint")
	}
	sequence := h.Sequence + uint64(len(tx.Records())) + 1
	stored := &checkpoint{Size: c.Size, Note: []byte(in.Note), Sequence: sequence, Revision: tx.Revision(), StoredAt: tx.Time()}
	checkpoints.Insert(tx.Tx, stored)
	tx.Record(op.Record{
		Action: "audit_checkpoint", Entity: EntityAudit, TargetID: urn.ID(c.Origin), After: stored,
		Metadata: []fault.Member{
			{Name: "size", Value: c.Size},
			{Name: "root", Value: chain.HexBytes(c.Root[:])},
			{Name: "size_revision", Value: load(tx, c.Size).Revision},
		},
	})
	return CheckpointStored{Size: c.Size, Sequence: stored.Sequence}, nil
}
