package raftnet

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/memnet"
)

// stream is a raft.StreamLayer on a network in memory.
type stream struct {
	net.Listener
	dial func(ctx context.Context, to string) (net.Conn, error)
}

func (s *stream) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return s.dial(ctx, string(to))
}

func open(t *testing.T, n *memnet.Network, addr string, acks *Acks) *Transport {
	t.Helper()
	l, err := n.Listen(addr)
	if err != nil {
		t.Fatal(err)
	}
	trans := New(&stream{Listener: l, dial: n.Dialer(addr)}, acks, hclog.NewNullLogger())
	t.Cleanup(func() {
		if err := trans.Close(); err != nil {
			t.Error(err)
		}
	})
	return trans
}

// answer replies to every request that reaches the consumer of a transport.
func answer(t *testing.T, trans raft.Transport, reply func(*raft.AppendEntriesRequest) raft.AppendEntriesResponse) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	t.Cleanup(func() { cancel(); <-done })
	go func() {
		defer close(done)
		for {
			select {
			case rpc := <-trans.Consumer():
				resp := reply(rpc.Command.(*raft.AppendEntriesRequest))
				rpc.Respond(&resp, nil)
			case <-ctx.Done():
				return
			}
		}
	}()
}

func heartbeat(term uint64) *raft.AppendEntriesRequest {
	return &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{Addr: []byte("a")}, Term: term}
}

// A heartbeat must wait for the main loop. The row without the wrapper shows that the library
// handles it elsewhere.
func TestHeartbeatsTakeTheMainLoop(t *testing.T) {
	for _, row := range []struct {
		name     string
		receiver func(*Transport) raft.Transport
		fastPath bool
	}{
		{"wrapped", func(t *Transport) raft.Transport { return t }, false},
		{"fault: the library's own", func(t *Transport) raft.Transport { return t.Inner }, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			n := memnet.New()
			a, b := open(t, n, "a", &Acks{}), open(t, n, "b", &Acks{})
			overtook := make(chan struct{}, 1)
			row.receiver(b).SetHeartbeatHandler(func(rpc raft.RPC) {
				overtook <- struct{}{}
				rpc.Respond(&raft.AppendEntriesResponse{Term: 1, Success: true}, nil)
			})
			answer(t, b, func(*raft.AppendEntriesRequest) raft.AppendEntriesResponse {
				return raft.AppendEntriesResponse{Term: 1, Success: true}
			})
			var resp raft.AppendEntriesResponse
			if err := a.AppendEntries("b", "b", heartbeat(1), &resp); err != nil || !resp.Success {
				t.Fatalf("heartbeat: %+v, %v", resp, err)
			}
			if got := len(overtook) == 1; got != row.fastPath {
				t.Errorf("heartbeat overtook the main loop: %v, want %v", got, row.fastPath)
			}
		})
	}
}

func TestAcknowledgementsCountBySendTimeAndTerm(t *testing.T) {
	for _, row := range []struct {
		name string
		resp raft.AppendEntriesResponse
		term uint64 // asked about
		want bool
	}{
		{"success", raft.AppendEntriesResponse{Term: 4, Success: true}, 4, true},
		{"refusal", raft.AppendEntriesResponse{Term: 4}, 4, false},
		{"newer term in the answer", raft.AppendEntriesResponse{Term: 5, Success: true}, 4, false},
		{"asked about a newer term", raft.AppendEntriesResponse{Term: 4, Success: true}, 5, false},
		{"asked about an older term", raft.AppendEntriesResponse{Term: 4, Success: true}, 3, false},
	} {
		send := map[string]func(*testing.T, *Transport){
			"one by one": func(t *testing.T, a *Transport) {
				if err := a.AppendEntries("b", "b", heartbeat(4), new(raft.AppendEntriesResponse)); err != nil {
					t.Fatal(err)
				}
			},
			"pipelined": func(t *testing.T, a *Transport) {
				p, err := a.AppendEntriesPipeline("b", "b")
				if err != nil {
					t.Fatal(err)
				}
				defer func() {
					if err := p.Close(); err != nil {
						t.Error(err)
					}
				}()
				if _, err := p.AppendEntries(heartbeat(4), new(raft.AppendEntriesResponse)); err != nil {
					t.Fatal(err)
				}
				<-p.Consumer()
			},
		}
		for how, send := range send {
			t.Run(row.name+", "+how, func(t *testing.T) {
				n, acks := memnet.New(), &Acks{}
				a, b := open(t, n, "a", acks), open(t, n, "b", &Acks{})
				answer(t, b, func(*raft.AppendEntriesRequest) raft.AppendEntriesResponse { return row.resp })
				before := time.Now()
				send(t, a)
				if got := acks.Since("b", row.term, before); got != row.want {
					t.Errorf("acknowledged since before the send: %v, want %v", got, row.want)
				}
				if acks.Since("b", row.term, time.Now()) {
					t.Error("counted as acknowledging a request that was never sent")
				}
				if acks.Since("c", row.term, before) {
					t.Error("counted for a server that was never asked")
				}
			})
		}
	}
}

// The time of sending counts: an answer that was delayed proves nothing about the time of its
// arrival.
func TestLateAnswerCountsFromItsSendTime(t *testing.T) {
	n, acks := memnet.New(), &Acks{}
	a, b := open(t, n, "a", acks), open(t, n, "b", &Acks{})
	answer(t, b, func(*raft.AppendEntriesRequest) raft.AppendEntriesResponse {
		return raft.AppendEntriesResponse{Term: 1, Success: true}
	})
	path := n.Path("a", "b")
	path.HoldReplies()
	done := make(chan error, 1)
	go func() { done <- a.AppendEntries("b", "b", heartbeat(1), new(raft.AppendEntriesResponse)) }()
	if err := path.AwaitHeldReplies(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	asked := time.Now() // a read that arrives while the answer is on its way
	changed := acks.Changed()
	path.ReleaseReplies()
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	<-changed
	if acks.Since("b", 1, asked) {
		t.Error("an answer to an earlier request confirms a later read")
	}
}

func TestOlderAcknowledgementNeverReplacesNewer(t *testing.T) {
	var a Acks
	base := time.Now()
	ok := func(term uint64) *raft.AppendEntriesResponse {
		return &raft.AppendEntriesResponse{Term: term, Success: true}
	}
	a.record("b", base.Add(2), heartbeat(2), ok(2))
	a.record("b", base.Add(1), heartbeat(2), ok(2))
	a.record("b", base.Add(9), heartbeat(1), ok(1))
	if !a.Since("b", 2, base.Add(2)) {
		t.Error("the newest acknowledgement was replaced")
	}
	if a.Since("b", 1, base) {
		t.Error("an older term is still counted")
	}
}

// state is a state whose preparation is counted.
type state struct {
	io.Reader
	prepared int
}

func (s *state) Prepare() (*raft.SnapshotMeta, error) {
	s.prepared++
	return &raft.SnapshotMeta{Index: 9, Term: 2, Size: 5}, nil
}

// receiver is a transport that records what it should send.
type receiver struct {
	Inner
	sent raft.InstallSnapshotRequest
}

func (r *receiver) InstallSnapshot(_ raft.ServerID, _ raft.ServerAddress, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, _ io.Reader) error {
	r.sent = *req
	resp.Success = true
	return nil
}

// filter gives fixed answers.
type filter struct {
	needless    bool
	err, noRoom error
}

func (f filter) Send(_ raft.ServerID, send func(func(int64) error) error) (bool, error) {
	if f.needless || f.err != nil {
		return f.needless, f.err
	}
	return false, send(func(int64) error { return f.noRoom })
}

func TestStateIsSentToThoseWhoNeedIt(t *testing.T) {
	gone, full := errors.New("unreachable"), errors.New("no room")
	for _, row := range []struct {
		name     string
		term     uint64
		filter   filter
		want     error
		prepared int
		sent     uint64
	}{
		{"needed", 3, filter{}, nil, 1, 9},
		{"of this leader's term", 2, filter{}, nil, 1, 9},
		{"of a later leader", 1, filter{}, errDeposed, 1, 0},
		{"not needed", 3, filter{needless: true}, nil, 0, 0},
		{"not reached", 3, filter{err: gone}, gone, 0, 0},
		{"no room", 3, filter{noRoom: full}, full, 1, 0},
	} {
		inner, from := &receiver{}, &state{}
		trans := Wrap(inner, &Acks{})
		trans.Filter = row.filter
		var resp raft.InstallSnapshotResponse
		err := trans.InstallSnapshot("b", "b", &raft.InstallSnapshotRequest{Term: row.term, LastLogIndex: 7}, &resp, from)
		if !errors.Is(err, row.want) || resp.Success != (row.want == nil) {
			t.Errorf("%s: %v, success %v", row.name, err, resp.Success)
		}
		if from.prepared != row.prepared || inner.sent.LastLogIndex != row.sent {
			t.Errorf("%s: prepared %d times, sent the state at %d", row.name, from.prepared, inner.sent.LastLogIndex)
		}
		if row.sent != 0 && inner.sent.Size != 5 {
			t.Errorf("%s: announced %d bytes", row.name, inner.sent.Size)
		}
	}
}

// A message that the server accepted is repeated only after a while.
func TestWhatIsSaidAgain(t *testing.T) {
	base := raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{Addr: []byte("a")}, Term: 2, PrevLogEntry: 7, PrevLogTerm: 2, LeaderCommitIndex: 6}
	commit, entry, refused := base, base, base
	commit.LeaderCommitIndex, refused.PrevLogEntry = 7, 9
	entry.Entries = []*raft.Log{{Index: 8, Term: 2}}
	for _, row := range []struct {
		name          string
		first, second raft.AppendEntriesRequest
		after         time.Duration
		want          int
	}{
		{"the same", base, base, repeats / 2, 1},
		{"the same, later", base, base, repeats, 2},
		{"a new commit", base, commit, 0, 2},
		{"an entry", base, entry, 0, 2},
		{"an entry twice", entry, entry, 0, 2},
		{"what was refused", refused, refused, 0, 2},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := memnet.New()
				a, b := open(t, n, "a", &Acks{}), open(t, n, "b", &Acks{})
				var got atomic.Int64
				answer(t, b, func(req *raft.AppendEntriesRequest) raft.AppendEntriesResponse {
					got.Add(1)
					return raft.AppendEntriesResponse{Term: 2, Success: req.PrevLogEntry == 7}
				})
				p, err := a.AppendEntriesPipeline("b", "b")
				if err != nil {
					t.Fatal(err)
				}
				for _, req := range []raft.AppendEntriesRequest{row.first, row.second} {
					f, err := p.AppendEntries(&req, new(raft.AppendEntriesResponse))
					if err != nil {
						t.Fatal(err)
					}
					if f != nil {
						<-p.Consumer()
					}
					time.Sleep(row.after)
				}
				if got.Load() != int64(row.want) {
					t.Errorf("the server heard %d of 2, want %d", got.Load(), row.want)
				}
				if err := p.Close(); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

// An idle leader waits until there is something to send, so that it does not wake up after each CommitTimeout.
func TestIdlePipelinePauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		a, b := open(t, n, "a", &Acks{}), open(t, n, "b", &Acks{})
		answer(t, b, func(*raft.AppendEntriesRequest) raft.AppendEntriesResponse {
			return raft.AppendEntriesResponse{Term: 2, Success: true}
		})
		p, err := a.AppendEntriesPipeline("b", "b")
		if err != nil {
			t.Fatal(err)
		}
		req := raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{Addr: []byte("a")}, Term: 2, PrevLogEntry: 7, PrevLogTerm: 2}
		if _, err := p.AppendEntries(&req, new(raft.AppendEntriesResponse)); err != nil {
			t.Fatal(err)
		}
		<-p.Consumer()
		// idle returns how long a message that is not needed takes.
		idle := func() time.Duration {
			begin := time.Now()
			if f, err := p.AppendEntries(&req, new(raft.AppendEntriesResponse)); f != nil || err != nil {
				t.Errorf("sent %v, %v", f, err)
			}
			return time.Since(begin)
		}
		time.AfterFunc(repeats/10, a.Wake)
		if took := idle(); took != repeats/10 {
			t.Errorf("it paused for %v, although an entry was stored after %v", took, repeats/10)
		}
		a.Wake()
		if took := idle(); took != 0 {
			t.Errorf("it paused for %v, although an entry was stored before", took)
		}
		if took := idle(); took != repeats-repeats/10 {
			t.Errorf("it paused for %v, want until the message is repeated", took)
		}
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
}

// A server may have entries of an earlier leader after those that a message verifies. It must not commit them.
func TestCommitOfUnverifiedEntries(t *testing.T) {
	for _, row := range []struct {
		name         string
		entries      int
		commit, want uint64
	}{
		{"no entries", 0, 9, 7},
		{"one entry", 1, 9, 8},
		{"all entries", 2, 9, 9},
		{"entries that are not committed", 2, 8, 8},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := memnet.New()
				a, b := open(t, n, "a", &Acks{}), open(t, n, "b", &Acks{})
				var got []uint64
				answer(t, b, func(req *raft.AppendEntriesRequest) raft.AppendEntriesResponse {
					got = append(got, req.LeaderCommitIndex)
					return raft.AppendEntriesResponse{Term: 2, Success: true}
				})
				message := func() *raft.AppendEntriesRequest {
					req := &raft.AppendEntriesRequest{RPCHeader: raft.RPCHeader{Addr: []byte("a")}, Term: 2, PrevLogEntry: 7, PrevLogTerm: 1, LeaderCommitIndex: row.commit}
					for i := range row.entries {
						req.Entries = append(req.Entries, &raft.Log{Index: uint64(8 + i), Term: 2})
					}
					return req
				}
				if err := a.AppendEntries("b", "b", message(), new(raft.AppendEntriesResponse)); err != nil {
					t.Fatal(err)
				}
				p, err := a.AppendEntriesPipeline("b", "b")
				if err != nil {
					t.Fatal(err)
				}
				if _, err := p.AppendEntries(message(), new(raft.AppendEntriesResponse)); err != nil {
					t.Fatal(err)
				}
				<-p.Consumer()
				if want := []uint64{row.want, row.want}; !slices.Equal(got, want) {
					t.Errorf("committed up to %v, want %v", got, want)
				}
				if err := p.Close(); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

// Raft learns of a stored entry a moment later, and must then be able to send it.
func TestPipelineDoesNotPauseWithNewEntries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		trans := Wrap(nil, &Acks{})
		if err := trans.Log(raft.NewInmemStore()).StoreLogs([]*raft.Log{{Index: 7}, {Index: 8}}); err != nil {
			t.Fatal(err)
		}
		for last, want := range map[uint64]time.Duration{7: 0, 8: repeats} {
			begin := time.Now()
			trans.activity.wait(1, last, repeats)
			if time.Since(begin) != want {
				t.Errorf("after entry %d it paused for %v, want %v", last, time.Since(begin), want)
			}
		}
	})
}

func TestSuccessorThatDoesNotAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		a := open(t, n, "a", &Acks{})
		open(t, n, "b", &Acks{}) // nothing reads its requests
		a.TransferTimeout = time.Second
		begin := time.Now()
		err := a.TimeoutNow("b", "b", &raft.TimeoutNowRequest{}, &raft.TimeoutNowResponse{})
		if !errors.Is(err, errNoAnswer) || time.Since(begin) != a.TransferTimeout {
			t.Errorf("%v after %v", err, time.Since(begin))
		}
		time.Sleep(2 * messageTimeout) // until the request ends
	})
}

// Raft stops reading responses after a rejection, but may send more requests before it notices. A request that blocks then
// would stop the replication to the server, and Raft's shutdown would wait for it forever.
func TestUnreadResponsesDoNotBlockPipeline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const requests = 10
		n := memnet.New()
		a, b := open(t, n, "a", &Acks{}), open(t, n, "b", &Acks{})
		answer(t, b, func(*raft.AppendEntriesRequest) raft.AppendEntriesResponse {
			return raft.AppendEntriesResponse{Term: 3}
		})
		p, err := a.AppendEntriesPipeline("b", "b")
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := p.Close(); err != nil {
				t.Error(err)
			}
		}()
		var sent atomic.Int64
		go func() {
			for i := range uint64(requests) {
				req := heartbeat(2)
				req.PrevLogEntry = i
				if _, err := p.AppendEntries(req, new(raft.AppendEntriesResponse)); err != nil {
					return
				}
				sent.Add(1)
			}
		}()
		time.Sleep(2 * messageTimeout)
		if sent.Load() != requests {
			t.Fatalf("sent %d of %d requests", sent.Load(), requests)
		}
		for i := range uint64(requests) {
			if got := (<-p.Consumer()).Request().PrevLogEntry; got != i {
				t.Errorf("response %d belongs to request %d", i, got)
			}
		}
	})
}
