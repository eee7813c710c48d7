package cluster

import (
	"context"
	"encoding/json"
	"log/slog"
	"net"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"go.opentelemetry.io/otel/trace"

	"github.com/weir-store/weir/cluster/blobs"
	"github.com/weir-store/weir/cluster/bootstrap"
	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/cluster/lane"
	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/mux"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/cluster/scrub"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/storage"
)

// Config is the configuration of a node. Fields are required unless their comment allows a zero
// value.
type Config struct {
	// Dir is the data directory, Node the node-id that it belongs to.
	Dir, Node string
	Identity  *trust.Identity

	// Listener is the cluster port. Advertise is its address for other nodes; empty for the listener's
	// address.
	Listener  net.Listener
	Advertise string
	// Dial opens plain connections to other nodes; nil for TCP.
	Dial mux.Dialer

	// Gossip finds the other nodes; nil for a node without others.
	Gossip *Gossip
	// Expect is the number of empty nodes that form a new cluster; 0 to join an existing one.
	Expect int
	// HTTP is the address for clients, which other nodes learn.
	HTTP string
	// Level is the newest feature level that this binary knows.
	Level uint64
	// InForce returns the feature level in force as far as this node knows; 0 if it does not.
	// Nil without feature levels.
	InForce func() uint64

	// Engine opens the engine in a directory, Machine the state machine on it. The node closes
	// the engine.
	Engine  func(dir string) (storage.Engine, error)
	Machine func(storage.Engine) (Machine, error)
	Proposals
	Exchange
	Measures
	// Store opens the log and the votes; nil for the kind in Tuning.
	Store func(dir string) (raftlog.Store, error)

	// Wall returns the time with which this node stamps commands; nil for the clock of the machine.
	Wall func() time.Time

	// Keyring is created by the node that forms the cluster; all others fetch it from a member.
	// Nil if keys come from elsewhere.
	Keyring bootstrap.Keyring

	// Scrub are parts besides the state and the log that are scrubbed as well. Their damage is
	// an error but not a Corruption, because they can be derived again.
	Scrub []scrub.Part

	Door

	// Lead is called when this node leads and has applied all entries of earlier terms. Its
	// context ends with the leadership, and before a transfer; if that fails, Lead is called
	// again. Nil if there is nothing to do.
	Lead func(context.Context)
	// Fatal is called at most once, when this process must end. If it is nil, the node panics.
	Fatal func(error)
	Log   *slog.Logger
	// Tuning is zero except for tests and slow machines.
	Tuning Tuning
}

// Measures receive measurements of a node.
type Measures struct {
	// Took is called with the duration of steps that wait for disks; nil for none.
	Took func(step Step, took time.Duration)
	// Tracer traces the calls of other nodes that are part of a trace; nil for none.
	Tracer trace.Tracer
}

// Door connects the membership of nodes with the state, which contains the join tokens.
type Door struct {
	// Redeem uses a join token, or returns the fault that rejects it. Granted reports whether
	// the grant of a token is still valid. Both are nil if nodes join only with the cluster
	// key.
	Redeem  func(ctx context.Context, r membership.Redemption) error
	Granted func(token, node string) bool
	// Admit records, on the leader, that a server is about to become a member, with its join
	// token if it has one, or returns the fault that rejects it. Bars reports whether a
	// certificate with a join token does not belong to the member of its name; server is the id
	// of the member, empty if there is none. Holds reports whether a member joined with a
	// public key. All are nil if nodes join only with the cluster key.
	Admit func(ctx context.Context, server, node, token string) error
	Bars  func(token, node, server string) bool
	Holds func(node string, key []byte) bool
}

// Step is an operation that waits for disks.
type Step string

// The measured steps.
const (
	LogSync     Step = "log_sync"     // entries or a vote, written and synced
	EngineFlush Step = "engine_flush" // memory tables, written to disk
	Propose     Step = "propose"      // a command, from the call of this node to its reply
)

// Gossip configures how a node finds the others.
type Gossip struct {
	// Bind and Advertise are gossip addresses, host:port.
	Bind, Advertise string
	// Keys encrypt it, the active one first. A node that joined by a token uses the keys of its grant.
	Keys [][]byte
	// Seeds are gossip addresses of other nodes.
	Seeds []string
	// Heard receives what other nodes Tell and must not keep the slice.
	Heard func(message []byte)
}

// Tuning contains settings with defaults; zero selects the default, which the comments name.
type Tuning struct {
	// Election is the heartbeat, election and lease time. 1 s; 2 s on slow disks.
	Election time.Duration
	// Seek is how long a call looks for a leader. Two election times.
	Seek time.Duration
	// TrailingLogs, SnapshotThreshold and SnapshotInterval control when the log is cut. At
	// least 64 entries remain.
	TrailingLogs      uint64
	SnapshotThreshold uint64
	SnapshotInterval  time.Duration
	// LogStore is the kind of the log. The existing kind, and bbolt in a new directory.
	LogStore raftlog.Kind
	// LogBytes is the size of the log at which it is cut, if necessary after a flush of
	// the engine. 256 MiB.
	LogBytes int64
	// MinFreeBytes and MinFreeShare are the free disk space below which growth is rejected. 2
	// GiB, but at most a quarter of the disk, and 0.1; a negative value disables one.
	MinFreeBytes int64
	MinFreeShare float64
	// ReserveBytes is reserved for revocations on a full disk. 256 MiB, but at most a sixteenth
	// of the disk; negative for none.
	ReserveBytes int64
	// SlowSync is the mean time to sync the log above which the disk is slow.
	// 500 ms.
	SlowSync time.Duration
	// ClockBound is how far the clock may differ from the clocks of most nodes. 500 ms.
	ClockBound time.Duration
	// Stall is how long the machine may read and write no row of an entry before the process stops. 30 s.
	Stall time.Duration
	// Replay is the time of executing entries after which the engine flushes them. It bounds the replay after a
	// crash. 4 s.
	Replay time.Duration
	// Settled is how long a new node must keep up before it gets a vote. 10 s.
	Settled time.Duration
	// CompareEvery is the time between two comparisons of the stored states, CompareRate the
	// bytes a second that they read; 10 min and 64 MiB. Negative: never.
	CompareEvery time.Duration
	CompareRate  int64
	// ScrubEvery is the time between two scrubs, ScrubRate the bytes a second that they read;
	// 24 h and 32 MiB. Negative: only on request.
	ScrubEvery time.Duration
	ScrubRate  int64
	// Renew is how often a node with a granted certificate asks for a newer one: a change of
	// the cluster keys reaches it within that time. 5 s.
	Renew time.Duration
}

// DiskLimits returns the limits for the free space, with their defaults.
func (t Tuning) DiskLimits() disk.Limits {
	t = t.withDefaults()
	return disk.Limits{MinBytes: t.MinFreeBytes, MinShare: t.MinFreeShare, Reserve: t.ReserveBytes}
}

func (t Tuning) withDefaults() Tuning {
	orElse(&t.Election, time.Second)
	orElse(&t.Seek, 2*t.Election)
	orElse(&t.TrailingLogs, 10_240)
	orElse(&t.SnapshotThreshold, 8_192)
	orElse(&t.SnapshotInterval, 30*time.Second)
	orElse(&t.LogBytes, 256<<20)
	orElse(&t.MinFreeBytes, 2<<30)
	orElse(&t.MinFreeShare, 0.1)
	orElse(&t.ReserveBytes, 256<<20)
	orElse(&t.SlowSync, 500*time.Millisecond)
	orElse(&t.ClockBound, 500*time.Millisecond)
	orElse(&t.Stall, 30*time.Second)
	orElse(&t.Replay, 4*time.Second)
	orElse(&t.Settled, 10*time.Second)
	orElse(&t.CompareEvery, 10*time.Minute)
	orElse(&t.CompareRate, 64<<20)
	orElse(&t.ScrubEvery, 24*time.Hour)
	orElse(&t.ScrubRate, 32<<20)
	orElse(&t.Renew, 5*time.Second)
	t.TrailingLogs = max(t.TrailingLogs, 64)
	return t
}

// overdue returns the duration of one log write at which a leader tries to resign.
func (t Tuning) overdue() time.Duration { return max(2*t.Election, 4*t.SlowSync) }

// hanging returns the duration of one log write at which a node counts as failed.
func (t Tuning) hanging() time.Duration { return t.overdue() + 3*t.Election }

func orElse[T comparable](value *T, standard T) {
	var zero T
	if *value == zero {
		*value = standard
	}
}

// raftConfig returns the configuration of Raft, with the reasons that are not obvious.
func (t Tuning) raftConfig(id raft.ServerID, notify chan<- bool, log hclog.Logger) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID, c.NotifyCh, c.Logger = id, notify, log
	c.ProtocolVersion = raft.ProtocolVersionMax
	// Nothing depends on the lease: a round confirms each read.
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = t.Election, t.Election, t.Election
	c.CommitTimeout = 10 * time.Millisecond // the delay after which idle followers learn of a commit
	c.MaxAppendEntries = 64                 // times 256 KiB is the largest message
	c.BatchApplyCh = true
	c.TrailingLogs, c.SnapshotThreshold, c.SnapshotInterval = t.TrailingLogs, t.SnapshotThreshold, t.SnapshotInterval
	c.NoSnapshotRestoreOnStart = true // the state is on disk already
	c.NoLegacyTelemetry = true
	return c
}

// Proposals are the functions by which the leader decides whether it proposes a command.
type Proposals struct {
	// Weigh returns the space that a command needs; nil if all of them add data.
	Weigh func(command []byte) disk.Weight
	// Check returns the fault that rejects a command; nil accepts all. The published state includes every acknowledged command.
	Check func(command []byte) error
	// Classify returns the queue and the kind of a command; nil for a single queue.
	Classify func(command []byte) lane.Class
}

// Exchange is how the layers above talk to those on other nodes.
type Exchange struct {
	// Tell returns what the layers above report to other nodes, as JSON; nil for nothing.
	Tell func() json.RawMessage
	// Answer answers a question that the layers above on another member pass to Ask; nil for none.
	Answer func(ctx context.Context, question []byte) ([]byte, error)
	// OnLeader answers a request that the layers above on any member pass to CallLeader; nil for none.
	OnLeader func(ctx context.Context, request []byte) ([]byte, error)
	// Files lists the chunks of files that each member must have; nil if the members keep none.
	Files blobs.State
}
