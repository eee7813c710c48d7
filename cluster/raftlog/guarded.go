package raftlog

import (
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"

	"github.com/weir-store/weir/internal/failpoint"
)

// retryFull is the pause before a vote is written again to a full disk.
const retryFull = 100 * time.Millisecond

// The points at which tests make the disk slow, full or broken.
var (
	pointStore = failpoint.New("log.store")
	pointRead  = failpoint.New("log.read")
	pointVote  = failpoint.New("log.vote")
)

// guarded is a store on a disk that may be full, slow or broken.
//
// Entries without room are rejected: a leader steps down and a follower requests them again, so
// the node continues by itself when there is room. A vote or term without room waits for it,
// because Raft would panic. Every other error stops the node: the content of such a disk is
// unknown, and a write after a failed sync may succeed although the one before is lost.
type guarded struct {
	Store
	options *Options
	term    chan struct{} // full while the term is written
}

func (g *guarded) GetLog(index uint64, out *raft.Log) error {
	if err := pointRead.Hit(); err != nil {
		return err
	}
	return g.Store.GetLog(index, out)
}

func (g *guarded) StoreLog(l *raft.Log) error { return g.StoreLogs([]*raft.Log{l}) }

func (g *guarded) StoreLogs(logs []*raft.Log) error {
	return g.withRoom("entries", func() error { return g.Store.StoreLogs(logs) })
}

// withRoom runs a write unless the disk is too full. The check is timed too, because it can hang with the disk.
func (g *guarded) withRoom(what string, write func() error) error {
	var noRoom error
	err := g.timed(pointStore, func() error {
		if g.options.Room != nil {
			noRoom = g.options.Room()
		}
		if noRoom != nil {
			return nil
		}
		return write()
	})

	if noRoom != nil {
		return fmt.Errorf("raftlog: write %s: %w", what, noRoom)
	}
	return g.broken(what, err)
}

func (g *guarded) DeleteRange(first, last uint64) error {
	return g.broken("the deletion of entries", g.Store.DeleteRange(first, last))
}

func (g *guarded) Set(key, value []byte) error {
	return g.vote(func() error { return g.Store.Set(key, value) })
}

func (g *guarded) SetUint64(key []byte, value uint64) error {
	defer g.lockTerm()()
	return g.vote(func() error { return g.Store.SetUint64(key, value) })
}

// vote writes a term or a vote. Raft panics on some of the errors, so its goroutine ends here
// when the node stops.
func (g *guarded) vote(write func() error) error {
	for {
		err := g.timed(pointVote, write)
		switch {
		case !full(err):
			if err = g.broken("a vote", err); err != nil {
				runtime.Goexit()
			}
			return nil
		case g.options.Room != nil:
			_ = g.options.Room() // which releases a part of the reserve
		}
		select {
		case <-time.After(retryFull):
		case <-g.options.Done:
			runtime.Goexit()
		}
	}
}

// timed runs a write that ends with a sync.
func (g *guarded) timed(point failpoint.Point, write func() error) error {
	if g.options.Timed != nil {
		defer g.options.Timed()()
	}
	if err := point.Hit(); err != nil {
		return err
	}
	return write()
}

// broken reports an error after which the disk cannot be trusted.
func (g *guarded) broken(what string, err error) error {
	if err == nil {
		return nil
	}
	err = fmt.Errorf("raftlog: write %s to %s: %w", what, nameOf(g.Store), err)
	if !full(err) && !closed(err) {
		g.options.Corrupt(err)
	}
	return err
}

func full(err error) bool { return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) }
