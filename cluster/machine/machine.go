// Package machine defines the state machine that a node drives, and the values that the two exchange. It does not
// import Raft, so neither does code that only implements or calls a machine.
package machine

import (
	"context"
	"io"
	"time"
)

// Machine is the state that the log drives. The node calls Apply, Restore and Pack; users of the
// node read from the machine's own store, after the node confirmed that the required index is
// published.
//
// Apply and Restore are called one at a time. Every other method may be called from any
// goroutine, also while Apply or Restore runs.
type Machine interface {
	// Apply applies committed entries in order. Entries at or below Position().Index were
	// applied before and are skipped, with a nil reply. Effects, index, term and configuration
	// go into one atomic commit; when entries are split over several commits, each contains the
	// position of its last entry. When Apply returns, the entries are visible to readers.
	//
	// There is exactly one Replies per entry. An error means that the state may differ from the state
	// of the other nodes: the node stops. The outcome of an operation, also a rejection, is a
	// reply and not an error.
	Apply(entries []Entry) ([]Replies, error)

	// Progress returns the progress of Apply.
	Progress() Progress

	// Position describes the published state.
	Position() Position

	// PositionAt describes the state as of a published revision: the position of the last entry
	// whose effects are in it. Revision 0 has the zero Position. With the revision that the
	// engine has flushed, it determines how far the log may be cut.
	PositionAt(revision uint64) (Position, error)

	// PositionOf describes the state after the newest entry at or below an index; false if that
	// is too long ago, or before the start of this process or the last Restore.
	PositionOf(index uint64) (Position, bool)

	// Export writes the whole state as of a revision that the engine has published, every kept
	// version of it, and returns its position. While a snapshot of the engine is open at that
	// revision, it writes the same bytes each time.
	Export(ctx context.Context, w io.Writer, revision uint64) (Position, error)

	// Restore replaces the whole state by an exported one. The position at takes precedence over
	// that in the stream. A crash at any moment leaves the old state or the new one. An error
	// leaves the old one. Restore reads the whole stream before it replaces anything.
	Restore(r io.Reader, at Position) error

	// Pack encodes stamped commands as the data of one entry. The replies of that entry have the
	// order of the commands.
	Pack(commands []Stamped) ([]byte, error)
}

// Entry is a committed log entry for the machine. No-ops and barriers are left out, so there are
// gaps between the indexes.
type Entry struct {
	Index uint64
	Term  uint64
	// Data is what Pack returned; nil in a configuration entry.
	Data []byte
	// Configuration is the cluster's membership from this entry on, in Raft's encoding, which the
	// machine stores and does not read; nil in an entry of commands.
	Configuration []byte
}

// Replies are the outcomes of the commands in one entry, in order. The node returns them to the
// callers of Propose.
type Replies []Reply

// Reply is the outcome of a command. The machine defines its type and its encoding. Only a reply
// to another node is encoded: most replicas have no caller that waits for one.
type Reply interface{ Encode() ([]byte, error) }

// Measured is a Reply that also describes how its command was applied.
type Measured interface {
	Reply
	// Took returns the time that the command took in Apply, with its share of the entry's write.
	Took() time.Duration
	// Again reports that the command had no effect because its entry had no room, and should be proposed again.
	Again() bool
}

// Progress lets a node distinguish a slow machine from a stuck one.
type Progress struct {
	// Rows increases with each row that Apply reads or writes.
	Rows uint64
	// Operation is the name of the command that runs; empty while the machine writes an entry to the engine.
	Operation string
}

// Encoded is a reply in encoded form, as the leader sends it to another node.
type Encoded []byte

// Encode implements Reply.
func (e Encoded) Encode() ([]byte, error) { return e, nil }

// Position describes which part of the log a state contains.
type Position struct {
	// Index and Term identify the newest entry in the state; 0 if it is empty.
	Index uint64
	Term  uint64
	// Configuration and ConfigurationIndex come from the newest membership entry at or below
	// Index, in Raft's encoding.
	Configuration      []byte
	ConfigurationIndex uint64
	// Digest covers everything that was ever applied. It is equal for equal histories only.
	Digest [32]byte
	// Revision is the newest revision of the state.
	Revision uint64
	// Time is the newest time stamp in the state; it never decreases.
	Time time.Time
}

// Stamped is a command with the values that only the leader may add.
type Stamped struct {
	Command []byte
	// Time is the leader's clock, in UTC.
	Time time.Time
	// Entropy is the only source of randomness when the command is applied.
	Entropy [32]byte
}
