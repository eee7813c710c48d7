// Package backups records the scheduled backups of a cluster: which nodes take them, which one is
// running, and how the last ones ended. The place of the backups is a setting of the nodes, and is not in the state.
package backups

import (
	"slices"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/key"
)

// Node is a member that has a place for backups.
type Node struct {
	ServerID string `cbor:"1,keyasint" json:"server_id" op:"required,max=128" doc:"the member"`
	Seconds  int64  `cbor:"2,keyasint,omitempty" json:"every_seconds,omitempty" op:"min=1" doc:"its time between two backups; absent if it has no schedule"`
	Keyring  bool   `cbor:"3,keyasint,omitempty" json:"keyring,omitempty" doc:"whether it can store its keyring encrypted"`
}

// Backup is a finished backup.
type Backup struct {
	ID       string     `cbor:"1,keyasint" json:"id" op:"required,max=128" doc:"the name of its folder"`
	Revision uint64     `cbor:"2,keyasint" json:"revision" op:"required" doc:"the revision of its state"`
	At       state.Time `cbor:"3,keyasint,omitempty" json:"-"`
	Epoch    uint64     `cbor:"4,keyasint,omitempty" json:"epoch,omitempty" doc:"the oldest epoch of the keyring that it needs"`
}

// Keyring describes the encrypted keyring in the place.
type Keyring struct {
	Fingerprint string `cbor:"1,keyasint" json:"fingerprint" op:"required,max=128" doc:"the fingerprint of the keyring"`
	ServerID    string `cbor:"2,keyasint" json:"server_id" op:"required,max=128" doc:"the member whose file it is"`
	Digest      string `cbor:"3,keyasint" json:"digest" op:"required,max=64" doc:"identifies the wrappers and the recipient of the file"`
}

// Schedule is the single row of this package.
type Schedule struct {
	Nodes []Node `cbor:"1,keyasint,omitempty"`
	// Claimant is the only member that may write to the place, until ClaimedUntil.
	Claimant     string     `cbor:"2,keyasint,omitempty"`
	ClaimedUntil state.Time `cbor:"3,keyasint,omitempty"`
	// Requested is the revision of the last Request.
	Requested uint64 `cbor:"4,keyasint,omitempty"`
	// Last is the newest successful backup, and Verified the newest one that was also restored and checked.
	Last     Backup  `cbor:"5,keyasint,omitzero"`
	Verified Backup  `cbor:"6,keyasint,omitzero"`
	Keyring  Keyring `cbor:"7,keyasint,omitzero"`
	// Damaged is set from a failed verification until the next successful one.
	Damaged bool `cbor:"8,keyasint,omitempty"`
	// Failures counts the attempts since the last one that stored something. FailedAt is the end of the last of them.
	Failures uint64     `cbor:"9,keyasint,omitempty"`
	FailedAt state.Time `cbor:"10,keyasint,omitempty"`
	Error    string     `cbor:"11,keyasint,omitempty"`
	// Incarnation is the incarnation that wrote the row.
	Incarnation uint64 `cbor:"12,keyasint,omitempty"`
	// Sweep is the last complete deletion of former keyrings.
	Sweep Sweep `cbor:"13,keyasint,omitzero"`
	// OtherPlaces is set once a backup may lie outside of the place.
	OtherPlaces bool `cbor:"14,keyasint,omitempty"`
	// MissingChunks counts the chunks of files that Last lacks.
	MissingChunks int64 `cbor:"15,keyasint,omitempty"`
	// Gaps has an entry for each member whose last inspection did not find the last backup.
	Gaps []Gap `cbor:"16,keyasint,omitempty"`
	// Fork is set while the place has backups that another cluster with this ID wrote beside this one.
	Fork *Fork `cbor:"17,keyasint,omitempty"`
}

var schedules = state.SingleRow[Schedule](key.BackupSchedule)

// Load returns the schedule. A restored cluster starts without one, because its nodes and its place may be others.
func Load(v state.View) *Schedule {
	s := state.OrZero(schedules.Find(v))
	if cluster, founded := system.Load(v); founded && cluster.Incarnation != s.Incarnation {
		return &Schedule{Incarnation: cluster.Incarnation, Requested: s.Requested}
	}
	return s
}

// StoresKeyring reports whether backups are scheduled, and each node that takes them keeps the encrypted keyring in the place.
func StoresKeyring(v state.View) bool {
	nodes := Load(v).Nodes
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, func(n Node) bool { return !n.Keyring })
}

// Request asks for a full, verified backup now. Covers reports for the revision of the transaction when it exists.
func Request(tx *op.Tx) {
	s := Load(tx)
	s.Requested = tx.Revision()
	schedules.Put(tx.Tx, s)
}

// Covers reports whether the place has a verified backup that includes a revision, and a keyring that opens it.
func Covers(v state.View, revision uint64) bool {
	s := Load(v)
	return s.Verified.Revision >= max(revision, 1) && s.Keyring.Fingerprint != "" && !s.Damaged
}

// Every returns the shortest interval of all nodes; 0 without a schedule.
func (s *Schedule) Every() (every time.Duration) {
	for _, n := range s.Nodes {
		if d := time.Duration(n.Seconds) * time.Second; every == 0 || d < every {
			every = d
		}
	}
	return every
}
