package raftlog

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

// dying is a store whose process is killed after a number of writes.
type dying struct {
	Store
	writes int
}

func (d *dying) Set(key, value []byte) error {
	if d.writes == 0 {
		return nil
	}
	d.writes--
	return d.Store.Set(key, value)
}

func (d *dying) SetUint64(key []byte, value uint64) error { return d.Set(key, indexKey(value)) }

// castVote writes a vote in the order of Raft.
func castVote(l *Log, term uint64, candidate string) error {
	return errors.Join(
		l.SetUint64(TermKey, term),
		l.SetUint64([]byte("LastVoteTerm"), term),
		l.Set([]byte("LastVoteCand"), []byte(candidate)),
	)
}

func TestInterruptedVoteDoesNotGoToThePreviousCandidate(t *testing.T) {
	const perVote = 3
	for writes := range perVote + 1 {
		dir := t.TempDir()
		log, err := New(&dying{openStore(t, dir, Bolt), perVote + writes}, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(castVote(log, 2, "a"), castVote(log, 3, "b"), log.Close()); err != nil {
			t.Fatal(err)
		}

		f := openLog(t, dir, Bolt)
		current, _ := f.GetUint64(TermKey)
		term, _ := f.GetUint64([]byte("LastVoteTerm"))
		candidate, _ := f.Get([]byte("LastVoteCand"))
		if want := map[uint64]string{2: "a", 3: "b"}[term]; term == current && string(candidate) != want {
			t.Errorf("crash after %d writes: the vote of term %d is for %s, want %s", writes, term, candidate, want)
		}
		if writes == perVote && term != 3 {
			t.Errorf("a complete vote has the term %d, want 3", term)
		}
	}
}

func TestOnlyTheTermOfAnInterruptedBootstrapIsIgnored(t *testing.T) {
	for name, c := range map[string]struct {
		write func(*Log) error
		want  uint64
	}{
		"nothing":      {func(*Log) error { return nil }, 0},
		"an entry":     {func(l *Log) error { return l.StoreLog(&raft.Log{Index: 1, Term: 1}) }, 1},
		"a vote":       {func(l *Log) error { return castVote(l, 1, "a") }, 1},
		"a later term": {func(l *Log) error { return l.SetUint64(TermKey, 2) }, 2},
	} {
		f := openLog(t, t.TempDir(), Bolt)
		if err := errors.Join(f.SetUint64(TermKey, 1), c.write(f.Log)); err != nil {
			t.Fatal(err)
		}

		if got, err := f.GetUint64(TermKey); err != nil || got != c.want {
			t.Errorf("term 1 and then %s: got the term %d and error %v, want %d", name, got, err, c.want)
		}
	}
}
