package term

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// ack is an answer that an Asker reported.
type ack struct {
	id   raft.ServerID
	sent time.Time
	term uint64
}

// answering dials voters that are in the term of their name's place in terms.
func answering(t *testing.T, terms map[raft.ServerID]*atomic.Uint64) func(context.Context, raft.Server) (net.Conn, error) {
	t.Helper()
	return func(_ context.Context, s raft.Server) (net.Conn, error) {
		term := terms[s.ID]
		if term == nil {
			return nil, errors.New("nobody is there")
		}
		here, there := net.Pipe()
		go func() {
			_ = Answer(there, term.Load) // ends with the connection
			_ = there.Close()
		}()
		return here, nil
	}
}

var voters = []raft.Server{{ID: "a"}, {ID: "b"}, {ID: "c"}}

func TestAsker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := &atomic.Uint64{}, &atomic.Uint64{}
		a.Store(7)
		b.Store(3)
		heard := make(chan ack, 10)
		asker := New(answering(t, map[raft.ServerID]*atomic.Uint64{"a": a, "b": b}), func(id raft.ServerID, sent time.Time, term uint64) { heard <- ack{id, sent, term} })
		defer asker.Close()
		ask := func(term uint64, count, asked int, ids ...raft.ServerID) {
			t.Helper()
			start := time.Now()
			if n := asker.Ask(voters, term, count); n != asked {
				t.Errorf("%d were asked, want %d", n, asked)
			}
			synctest.Wait()
			got := map[raft.ServerID]bool{}
			for len(heard) > 0 {
				h := <-heard
				got[h.id] = true
				if h.term != term || h.sent.Before(start) {
					t.Errorf("heard %+v of term %d asked at %v", h, term, start)
				}
			}
			for _, id := range ids {
				if !got[id] {
					t.Errorf("%s was not heard", id)
				}
			}
			if len(got) != len(ids) {
				t.Errorf("heard %v, want %v", got, ids)
			}
		}
		ask(7, 1, 1, "a")
		ask(7, 3, 3, "a", "b") // who is behind has voted for nobody later
		ask(7, 3, 2, "a", "b") // nobody was there a moment ago
		ask(6, 2, 2, "b")      // a has left the term
		a.Store(8)
		ask(7, 1, 1)
		ask(8, 1, 1, "a")
		time.Sleep(pause)
		ask(8, 3, 3, "a", "b")
	})
}

// A voter that does not answer is skipped and finally disconnected.
func TestSilentVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &atomic.Uint64{}
		dial := answering(t, map[raft.ServerID]*atomic.Uint64{"b": b})
		var dials atomic.Int64
		var heard atomic.Int64
		asker := New(func(ctx context.Context, s raft.Server) (net.Conn, error) {
			if s.ID != "a" {
				return dial(ctx, s)
			}
			dials.Add(1)
			here, there := net.Pipe()
			go func() { // takes questions and keeps quiet
				var q [questionSize]byte
				for err := error(nil); err == nil; {
					_, err = there.Read(q[:])
				}
				_ = there.Close()
			}()
			return here, nil
		}, func(id raft.ServerID, _ time.Time, _ uint64) {
			if id == "a" {
				t.Error("a was heard")
			}
			heard.Add(1)
		})
		defer asker.Close()
		asker.Ask(voters[:2], 1, 1)
		synctest.Wait()
		for range 3 {
			asker.Ask(voters[:2], 1, 1)
			synctest.Wait()
		}
		if heard.Load() != 3 {
			t.Errorf("b was heard %d times, want 3", heard.Load())
		}
		time.Sleep(timeout + pause)
		asker.Ask(voters[:1], 1, 1)
		synctest.Wait()
		if dials.Load() != 2 {
			t.Errorf("a was dialled %d times, want 2", dials.Load())
		}
	})
}

// The answer to an earlier question proves nothing about the current one.
func TestLateAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		asker := New(func(context.Context, raft.Server) (net.Conn, error) {
			here, there := net.Pipe()
			go func() {
				var b [answerSize]byte
				_, err := there.Read(b[:questionSize])
				binary.BigEndian.PutUint64(b[:], 99)
				if err == nil {
					_, err = there.Write(b[:])
				}
				if err := errors.Join(err, there.Close()); err != nil {
					t.Error(err)
				}
			}()
			return here, nil
		}, func(raft.ServerID, time.Time, uint64) { t.Error("it was heard") })
		defer asker.Close()
		asker.Ask(voters[:1], 5, 1)
		synctest.Wait()
	})
}
