package blobs

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/storage/blobfs"
)

const (
	// checkTimeout is how long a node tries to count its chunks up to a revision, statusTimeout how long its answer is awaited.
	checkTimeout  = time.Second
	statusTimeout = 2 * checkTimeout
	checkPause    = 20 * time.Millisecond
)

// Status counts the referenced chunks that a node lacks.
type Status struct {
	Missing int `json:"missing"`
	Damaged int `json:"damaged"`
	// Counting reports that more chunks may be missing, because the node is behind or has not looked up all of them.
	Counting bool `json:"counting,omitempty"`
}

// Complete reports whether the node has all chunks.
func (s Status) Complete() bool { return s == Status{} }

// Known returns what this node has found so far, without waiting.
func (s *Store) Known() Status {
	missing, damaged, _ := s.lacking.count()
	return Status{Missing: missing, Damaged: damaged}
}

// Fetched returns the number of chunks that this node has repaired with the copy of another member.
func (s *Store) Fetched() uint64 { return s.fetched.Load() }

// statusAt returns the status of this node after it has looked up the chunks of all entries up to a revision.
func (s *Store) statusAt(ctx context.Context, revision uint64) Status {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	for {
		reply := make(chan checked, 1)
		select {
		case s.checks <- reply:
		case <-ctx.Done():
		}
		select {
		case c := <-reply:
			if !c.Counting && c.revision >= revision {
				return c.Status
			}
		case <-ctx.Done():
			status := s.Known()
			status.Counting = true
			return status
		}
		sleep.For(ctx, checkPause)
	}
}

// checked is the result of a step of the scanner.
type checked struct {
	Status
	revision uint64
}

// StatusOf returns the status of a member, as of a revision or later.
func (s *Store) StatusOf(ctx context.Context, server string, revision uint64) (status Status, err error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	if server == s.Self {
		return s.statusAt(ctx, revision), nil
	}
	answers := make(chan answer, 1)
	go func() { // a call can wait longer than ctx, behind chunks for a member that has stopped reading
		reply, err := s.Call(ctx, server, methodStatus, strconv.AppendUint(nil, revision, 10))
		answers <- answer{reply, err}
	}()
	select {
	case a := <-answers:
		if err = a.err; err == nil {
			err = json.Unmarshal(a.body, &status)
		}
		return status, err
	case <-ctx.Done():
		return status, ctx.Err()
	}
}

// CanSpare reports whether a majority of the voters besides a server has all chunks of the entries up to a revision.
func (s *Store) CanSpare(ctx context.Context, server string, revision uint64) bool {
	rest := slices.DeleteFunc(slices.Clone(s.Members()), func(m Member) bool { return !m.Voter || m.Server == server })
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan error, len(rest))
	for _, m := range rest {
		go func() {
			status, err := s.StatusOf(ctx, m.Server, revision)
			if err == nil && !status.Complete() {
				err = blobfs.ErrMissing
			}
			results <- err
		}()
	}
	return len(rest) > 0 && await(ctx, results, quorum(rest), len(rest)-quorum(rest)) == nil
}
