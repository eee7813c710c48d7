package raftlog

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// ErrGap reports that entries between the state and the log are missing. Nothing on this node
// can replace them: its data must be removed, and the node must join again as a new server.
var ErrGap = errors.New("raftlog: entries between state and log are missing")

// Reconcile makes the log fit the state before Raft starts. The state ends at index and term, 0
// if it is empty. After a crash the two may not fit, because an install first replaces the
// state and then deletes the log.
func (l *Log) Reconcile(index, term uint64) error {
	if err := l.raiseTerm(term); err != nil {
		return err
	}
	first, err := l.FirstIndex()
	if err != nil {
		return err
	}
	last, err := l.LastIndex()
	if err != nil || last == 0 {
		return err
	}
	if first > index+1 {
		return fmt.Errorf("%w: the state ends at %d, the log begins at %d", ErrGap, index, first)
	}
	if index == 0 {
		return nil
	}
	if last < index {
		return l.bottom.wipe(first, last)
	}
	var entry raft.Log
	switch err := l.GetLog(index, &entry); {
	case errors.Is(err, raft.ErrLogNotFound):
		// The log begins right after the state, or an interrupted deletion left older entries
		// before a gap, which are in the state.
		if first > index {
			return nil
		}
		return l.bottom.wipe(first, index)
	case err != nil:
		return err
	case entry.Term != term:
		return l.bottom.wipe(first, last)
	}
	return nil
}

// raiseTerm raises the stored term to the term of the state: this node must ignore leaders of older
// terms, although it may not have taken part in any later one when it copied the state of
// another node.
func (l *Log) raiseTerm(term uint64) error {
	stored, err := l.Term()
	if err != nil {
		return fmt.Errorf("raftlog: read the term: %w", err)
	}
	if stored >= term {
		return nil
	}
	if err := pointTerm.Hit(); err != nil {
		return err
	}
	if err := l.SetUint64(TermKey, term); err != nil {
		return fmt.Errorf("raftlog: write the term: %w", err)
	}
	return nil
}

// TermKey is the key under which Raft stores the current term.
var TermKey = []byte("CurrentTerm")

// wipe deletes entries without regard to the limits: the state contains all of them.
func (b *bottom) wipe(first, last uint64) error {
	if err := pointWipe.Hit(); err != nil {
		return err
	}
	if err := b.store.DeleteRange(first, last); err != nil {
		return err
	}
	return b.measure()
}
