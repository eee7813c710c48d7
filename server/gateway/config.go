package gateway

import (
	"context"
	"io"
	"log/slog"
	"time"

	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/ratelimit"
	"github.com/weir-store/weir/server/seal"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/blobfs"
)

// Log is the Raft log as the gateway uses it.
type Log interface {
	// Propose has a command applied and returns its outcome, encoded if another node
	// applied it. Errors are faults; their code shows whether the command may have been
	// applied.
	Propose(ctx context.Context, command []byte) (outcome machine.Reply, err error)
	// Confirm returns when the published state of this node includes every command
	// that any node acknowledged before the call.
	Confirm(ctx context.Context) error
	// WaitRevision returns when the published state has reached a revision.
	WaitRevision(ctx context.Context, revision uint64) error
}

// Leader reaches the gateway of the node that leads.
type Leader interface {
	// LeadingTerm returns the term in which this node leads, or 0.
	LeadingTerm() uint64
	// CallLeader returns the result of Gateway.ServeForwarded on the leader. It fails in the same ways as Log.Propose.
	CallLeader(ctx context.Context, request []byte) ([]byte, error)
}

// Keys is the keyring of the cluster.
type Keys interface {
	// Derive returns the key for a label, from the permanent secret.
	Derive(label string) ([]byte, error)
	seal.Keyring
}

// Local answers an operation about this node or its cluster.
type Local func(ctx context.Context, in any) (out any, err error)

// LocalAction prepares an action of this node. It returns the record for the audit
// trail, and the function that performs the action once that record is committed.
type LocalAction func(ctx context.Context, in any) (record op.Record, perform Local, err error)

// Before runs before a query is answered or a command is proposed, for callers who
// are authorized. It reports whether it may have changed the state.
type Before func(ctx context.Context, in any) (changed bool, err error)

// Stream prepares a reply of unlimited length, or rejects the call. The context applies
// only to the preparation.
type Stream func(ctx context.Context, in any) (*StreamedAnswer, error)

// StreamedAnswer is a reply of unlimited length before its first byte.
type StreamedAnswer struct {
	// Trace is the record for the audit trail.
	Trace op.Record
	// Open opens the reply once Trace is committed.
	Open func() (io.ReadCloser, error)
	// Cancel releases what was reserved for the reply. It is called instead of Open if
	// Trace can't be committed; nil if nothing was reserved.
	Cancel func()
}

// ExternalAction is the effect of a command outside of the state, such as the removal
// of a member from the Raft configuration. The node that received the call performs
// it, at most once. The log entry names its subject exactly (a server rather than a
// node name, a term rather than a leader), and so does the stored result of the
// command. A repeated call therefore completes the first attempt if that was cut off,
// and changes nothing if it was not.
type ExternalAction struct {
	// Check returns the reason why the action is impossible, before anything is
	// proposed, and completes the input with the exact subject. It is not called for a
	// call that is repeated.
	Check func(ctx context.Context, in any) (completed any, err error)
	// Do performs what the result of the committed command describes, unless that has
	// been done, and may complete the result.
	Do func(ctx context.Context, out op.JSON) (op.JSON, error)
}

// Config has the dependencies of a Gateway.
type Config struct {
	Catalog *op.Catalog
	Engine  storage.Engine
	Log     Log
	Keys    Keys
	// Chunks stores the bytes of files; nil if the node has none.
	Chunks blobfs.Store
	// AuditIndex is the node's index of the audit trail; nil if it has none.
	AuditIndex op.AuditIndex
	// Local has the handlers of operations that only read, and LocalActions the handlers of
	// operations that change something on the node; both by name.
	Local        map[string]Local
	LocalActions map[string]LocalAction
	// Streams has the handlers of the streams of bytes.
	Streams map[*op.Operation]Stream
	// Before has functions that run before some queries and commands, by name.
	Before map[string]Before
	// ExternalActions has the effects of some commands outside of the state, by name.
	ExternalActions map[string]ExternalAction
	// Services are the services of the node that operations use. The gateway adds
	// keys.Service, blob.Links, blob.Bodies, auth.GuessLimit and fingerprint.Scanner.
	Services op.Services
	// LeadingTerm returns the term in which this node leads, or 0. It is nil for a store without other nodes.
	LeadingTerm func() uint64
	// Leader is nil for a store without other nodes.
	Leader Leader
	// Members returns the server IDs of the members. It is nil for a store without other nodes.
	Members func() []string
	// Clock is the cluster's clock; Random is the source of secrets.
	Clock  func() time.Time
	Random io.Reader
	// ReadDelay is how long a batch of ordinary reads is collected before it is
	// committed to the audit trail; 250 ms if 0.
	ReadDelay time.Duration
	// Hold is added to the time for which denials, ends of streams and failures of inbound sources are collected. With a long Hold
	// and ReadDelay, the log grows only during calls, and when a batch of reads is full.
	Hold time.Duration
	// CallMemory is the size of Gateway.Memory in bytes; 512 MiB if 0.
	CallMemory int64
	// MaxStreams is stream.Config.MaxFeeds.
	MaxStreams int
	// Meter counts the use of rate limits; the gateway creates one if it is nil.
	Meter  *ratelimit.Meter
	Logger *slog.Logger
}
