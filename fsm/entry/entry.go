// Package entry defines the encoding of log entries: the commands of an entry with all data
// that applying them may depend on.
package entry

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Format is the version of the encoding that this version writes.
const Format = 1

// EntropySize is the number of random bytes that the leader adds to each command.
const EntropySize = 32

// Entry is the content of a Raft log entry. Members are numbered. A node stops at an unknown
// number, unless it is 128 or higher.
type Entry struct {
	Format   uint64    `cbor:"1,keyasint"`
	Commands []Command `cbor:"2,keyasint"`
}

// Command is one call, authenticated and prepared by the node that received it.
type Command struct {
	// Items are the operations; several are applied atomically.
	Items []Item `cbor:"1,keyasint"`
	// Actor is the acting principal and Credential the key that was used. The key belongs to
	// the actor, or to Impersonator, a host application that acts for the actor. All are
	// authenticated again when the entry is applied.
	Actor        urn.ID `cbor:"2,keyasint"`
	Credential   urn.ID `cbor:"3,keyasint,omitempty"`
	Impersonator urn.ID `cbor:"4,keyasint,omitempty"`
	OnBehalfOf   urn.ID `cbor:"5,keyasint,omitempty"`
	RequestID    string `cbor:"6,keyasint,omitempty"`
	// Idempotency is set if the caller sent a key.
	Idempotency *Idempotency `cbor:"7,keyasint,omitempty"`
	// Time and Entropy are set by the leader.
	Time    state.Time `cbor:"8,keyasint,omitempty"`
	Entropy []byte     `cbor:"9,keyasint,omitempty"`
	// IfMatch is the version in the caller's precondition; 0 means none, and op.MustNotExist that
	// the target must not exist.
	IfMatch uint64   `cbor:"10,keyasint,omitempty"`
	Trace   op.Trace `cbor:"11,keyasint"`
	// Batch is true for a batch request, even with a single item.
	Batch bool `cbor:"12,keyasint,omitempty"`
	// Rotation identifies which of the key's secrets was used.
	Rotation uint64 `cbor:"13,keyasint,omitempty"`
	// Impersonation is the id of the impersonation under which the actor sends the command.
	// The state contains its user.
	Impersonation urn.ID `cbor:"14,keyasint,omitempty"`
	// Unscanned is the number of the first fingerprint of a secret that the receiving node did not look for. The leader does
	// not propose the command if that fingerprint exists. It is 0 if no check is needed, and does not affect the state.
	Unscanned uint64 `cbor:"15,keyasint,omitempty"`
	// Basis has the results that the receiving node computed for the command. It needs feature level 11.
	Basis op.Basis `cbor:"16,keyasint,omitempty"`
	// Concealed reports that op.Conceal has removed the content from the inputs. It needs feature level 11.
	Concealed bool `cbor:"17,keyasint,omitempty"`
	// ByFileLink reports that the bearer of the actor's file link sent the command. It needs feature level 12.
	ByFileLink bool `cbor:"18,keyasint,omitempty"`
	// Views are the views in which IfMatch is accepted; empty for any. They need feature.ViewTags.
	Views []op.TagView `cbor:"19,keyasint,omitempty"`
	// Queue and CausedBy select the tenant of the command in place of Actor. Queue names a queue, such as the one of
	// a network. CausedBy is the principal for which the cluster acts. Neither enters the log, and earlier releases skip them.
	Queue    string `cbor:"129,keyasint,omitempty"`
	CausedBy urn.ID `cbor:"130,keyasint,omitempty"`
}

// Relieves reports whether an operation of the command has the exemptions of op.Spec.Relief. In a branch none has, since a deletion
// there stores a draft.
func (c *Command) Relieves(o *op.Operation) bool {
	return o.Relief && !c.Trace.EnvironmentID.IsBranch()
}

// Operation returns the name of the operation.
func (c *Command) Operation() string {
	if c.Batch || len(c.Items) != 1 {
		return op.Batch
	}
	return c.Items[0].Op
}

// HasChosenIDs reports whether the receiving node has chosen the ID of a new object.
func (c *Command) HasChosenIDs() bool {
	return slices.ContainsFunc(c.Items, func(item Item) bool { return item.ChosenID != "" })
}

// Item is one operation with its prepared input.
type Item struct {
	Op     string `cbor:"1,keyasint"`
	Schema uint64 `cbor:"2,keyasint"`
	// Input is canonical JSON.
	Input []byte `cbor:"3,keyasint"`
	// ChosenID is the ID for the object that the item creates. It needs feature.ChosenIDs.
	ChosenID urn.ID `cbor:"4,keyasint,omitempty"`
}

// Idempotency identifies a command that must be applied only once.
type Idempotency struct {
	// Key is SHA-256("weir/idem" ‖ principal ‖ operation ‖ path ‖ key). The caller's key
	// itself never leaves the node that received the call.
	Key [32]byte `cbor:"1,keyasint"`
	// Digest is an HMAC of the caller's input, with a key derived from the caller's key.
	Digest [32]byte `cbor:"2,keyasint"`
	// Sealed is the one-time secret of the reply, encrypted with the caller's key, for
	// repeated calls.
	Sealed []byte `cbor:"3,keyasint,omitempty"`
}

// Encode returns the deterministic encoding of an entry.
func Encode(e *Entry) ([]byte, error) {
	if e.Commands == nil {
		return state.Marshal(e)
	}
	size := 16
	for i := range e.Commands {
		size += e.Commands[i].size()
	}
	w := state.NewMemberWriter(make([]byte, 0, size))
	w.Uint(1, e.Format)
	w.Array(2, len(e.Commands))
	for i := range e.Commands {
		w.Encoded = e.Commands[i].append(w.Encoded)
	}
	return w.Encoded, nil
}

// Decode parses an entry. Unknown members are an error, since replicas that ignored them could
// diverge. Members with numbers from 128 on, of the entry and of its commands, are skipped. The
// entry refers to b, which must not change.
func Decode(b []byte) (*Entry, error) {
	e, err := decode(b, (*Entry).read, knownEntry)
	if err != nil {
		return nil, err
	}
	if e.Format != Format {
		return nil, fmt.Errorf("entry: format %d is not supported; this version supports format %d", e.Format, Format)
	}
	return e, nil
}

// EncodeCommand returns the encoding of a command, as nodes forward it.
func EncodeCommand(c *Command) ([]byte, error) { return c.append(make([]byte, 0, c.size())), nil }

// DecodeCommand parses a command, and skips members like Decode. The command refers to b, which
// must not change.
func DecodeCommand(b []byte) (*Command, error) { return decode(b, (*Command).read, known) }
