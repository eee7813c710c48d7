package integrity

import (
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/internal/failpoint"
	"github.com/weir-store/weir/storage"
)

// recoverBatch is the number of entries that are applied at once.
const recoverBatch = 64

// skippedTerms is how far the term is raised: the lost members may have held elections
// that this node never heard of.
const skippedTerms = 1 << 20

// The steps by which a node becomes the only member.
var (
	pointRecovering = failpoint.New("recover.noted")
	pointAlone      = failpoint.New("recover.configured")
	pointLogGone    = failpoint.New("recover.log-deleted")
)

// Recoverer makes a stopped node the only member of its cluster.
type Recoverer struct {
	// Path is the data directory, which is open as Dir.
	Path    string
	Dir     *datadir.Dir
	Machine machine.Machine
	Engine  storage.Engine
	Log     *raftlog.Log
}

// Recover applies the log of the node to its state, writes a configuration that contains
// this node alone, and deletes the log. It continues a recovery that was interrupted. If
// dry is set, it changes nothing.
func (r *Recoverer) Recover(dry bool) (found datadir.Recovery, err error) {
	if r.Dir.ClusterID() == "" {
		return found, errors.New("cluster: the data directory belongs to no cluster yet; there is nothing to recover")
	}
	found = datadir.Recovery{Cluster: r.Dir.Cluster, Node: raftgroup.NodeOf(r.Dir.Server)}
	at := r.Machine.Position()
	last, err := r.Log.LastIndex()
	if err != nil {
		return found, err
	}
	entries, configuration, err := r.unapplied(at, last)
	if err != nil {
		return found, err
	}
	self := slices.IndexFunc(configuration.Servers, func(s raft.Server) bool { return s.ID == r.Dir.Server })
	if self < 0 {
		return found, errors.New("cluster: the node is not a member according to its own data: it was removed or never joined")
	}
	for i, s := range configuration.Servers {
		if i != self {
			found.Others = append(found.Others, raftgroup.NodeOf(s.ID))
		}
	}
	found.Index, found.Unsure = max(at.Index, last), max(at.Index, last)-at.Index
	end := found.Index
	begun, err := datadir.Interrupted(r.Path)
	if err != nil {
		return found, err
	}
	if begun != nil {
		found = *begun // the data may no longer contain what there was before
	}
	if dry {
		return found, nil
	}
	if begun == nil {
		if err := r.Dir.BeginRecovery(found); err != nil {
			return found, err
		}
	}
	if err := pointRecovering.Hit(); err != nil {
		return found, err
	}
	if err := r.configureAlone(entries, end, configuration.Servers[self].Address); err != nil {
		return found, err
	}
	return found, r.Dir.EndRecovery()
}

// unapplied returns the entries of the log that are not in the state yet, and the newest
// configuration.
func (r *Recoverer) unapplied(
	at machine.Position, last uint64,
) (entries []machine.Entry, c raft.Configuration, err error) {
	if c, err = apply.DecodeConfiguration(at.Configuration); err != nil {
		return nil, c, err
	}

	for index := at.Index + 1; index <= last; index++ {
		var l raft.Log
		if err := r.Log.GetLog(index, &l); err != nil {
			return nil, c, fmt.Errorf("cluster: read entry %d: %w", index, err)
		}
		switch l.Type {
		case raft.LogCommand:
			entries = append(entries, machine.Entry{Index: l.Index, Term: l.Term, Data: l.Data})
		case raft.LogConfiguration:
			if c, err = apply.DecodeConfiguration(l.Data); err != nil {
				return nil, c, err
			}
			entries = append(entries, machine.Entry{Index: l.Index, Term: l.Term, Configuration: l.Data})
		}
	}

	return entries, c, nil
}

// configureAlone applies the entries and then a configuration that contains this node
// alone. A crash before the flush leaves some of the entries in the state, and the log as
// it was; after the flush, the log ends before the state and is deleted when the
// directory is opened again. In both cases configureAlone can be repeated.
func (r *Recoverer) configureAlone(entries []machine.Entry, end uint64, address raft.ServerAddress) error {
	for batch := range slices.Chunk(entries, recoverBatch) {
		if _, err := r.Machine.Apply(batch); err != nil {
			return fmt.Errorf("cluster: apply the log: %w", err)
		}
	}

	term, err := r.Log.GetUint64(raftlog.TermKey)
	if err != nil {
		return fmt.Errorf("cluster: read the term: %w", err)
	}

	// In an unused term, no entry of the lost members has the index and term of a new one.
	term += skippedTerms
	if err := r.Log.SetUint64(raftlog.TermKey, term); err != nil {
		return fmt.Errorf("cluster: write the term: %w", err)
	}

	alone := raft.Configuration{Servers: []raft.Server{{ID: r.Dir.Server, Address: address}}}
	change := machine.Entry{Index: end + 1, Term: term, Configuration: raft.EncodeConfiguration(alone)}
	if _, err := r.Machine.Apply([]machine.Entry{change}); err != nil {
		return fmt.Errorf("cluster: write the configuration: %w", err)
	}

	if err := r.Engine.Flush(); err != nil {
		return fmt.Errorf("cluster: flush the state: %w", err)
	}

	if err := pointAlone.Hit(); err != nil {
		return err
	}

	first, err := r.Log.FirstIndex()
	if err == nil && first > 0 {
		err = r.Log.DeleteRange(first, end)
	}

	if err != nil {
		return fmt.Errorf("cluster: delete the log: %w", err)
	}

	return pointLogGone.Hit()
}
