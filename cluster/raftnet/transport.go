// Package raftnet carries Raft's messages between nodes. It wraps the library's transport in
// six ways: heartbeats are handled like every other message; a message commits only entries
// that it verifies; each acknowledgement is recorded with the time at which its request was
// sent, which confirmed reads need; messages that only repeat the previous one are delayed;
// responses that Raft does not read do not block a pipeline; and a vote is not lost to a broken connection.
//
// With Attach, a busy follower also answers heartbeats, a leader that has resigned sends nothing, and the replication
// to a restarted server resumes at once.
package raftnet

import (
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Inner is a transport with all optional features that Raft can use.
type Inner interface {
	raft.Transport
	raft.WithPreVote
	raft.WithClose
}

// Transport is an Inner that records acknowledgements.
type Transport struct {
	Inner
	acks *Acks
	// Filter, if set, decides about the states that Raft wants to send.
	Filter Filter
	// TransferTimeout bounds the wait for the answer of a successor, during which Raft accepts no entries, and the repeats of a
	// request for a vote.
	TransferTimeout time.Duration
	// BeforePreVote, if set, delays the requests for pre-votes.
	BeforePreVote func()

	activity activity
	group    Group  // nil without Attach
	inbox    *inbox // nil without Attach
	closed   chan struct{}
	closing  sync.Once
}

// Filter decides whether a state is sent to a server.
type Filter interface {
	// Send calls send, reports that the server does not need the state, or returns why the server
	// cannot receive one now. fits returns an error if the server has no room for a state of that size.
	Send(id raft.ServerID, send func(fits func(bytes int64) error) error) (needless bool, err error)
}

var errDeposed = errors.New("raftnet: the state has a later term than this leader")

// prepared is a state that is exported only when it is sent.
type prepared interface {
	Prepare() (*raft.SnapshotMeta, error)
}

// Wrap returns a transport that records acknowledgements in acks.
func Wrap(inner Inner, acks *Acks) *Transport {
	return &Transport{Inner: inner, acks: acks, TransferTimeout: messageTimeout, closed: make(chan struct{})}
}

// Close stops the transport.
func (t *Transport) Close() error {
	t.closing.Do(func() { close(t.closed) })
	return t.Inner.Close()
}

// SetHeartbeatHandler ignores the handler. The library would otherwise
// answer heartbeats on the connection's goroutine, beside its main loop, where
// a heartbeat of an older term can overtake a vote: two leaders in one term.
func (t *Transport) SetHeartbeatHandler(func(raft.RPC)) {}

// EncodePeer encodes the address of this node, by which older versions connect to it. The
// library would ask its ServerAddressProvider instead, which returns server ids.
func (t *Transport) EncodePeer(_ raft.ServerID, address raft.ServerAddress) []byte {
	return []byte(address)
}

// limitCommit makes a request commit only entries that it verifies. The library selects the entries before a pause, but
// reads the commit index after it. The server would commit everything up to that index, even entries of an earlier leader
// that the next request removes, and its state would differ from then on.
func limitCommit(req *raft.AppendEntriesRequest) {
	req.LeaderCommitIndex = min(req.LeaderCommitIndex, req.PrevLogEntry+uint64(len(req.Entries)))
}

// AppendEntries sends one request and records its acknowledgement.
func (t *Transport) AppendEntries(id raft.ServerID, target raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	limitCommit(req)

	for pause := firstRetry; !t.resigned(req.Term); pause = min(2*pause, lastRetry) {
		sent := time.Now()
		err := t.Inner.AppendEntries(id, target, req, resp)
		if err == nil {
			t.acks.record(id, sent, req, resp)
			return nil
		}

		if !t.awaitRetry(id, req, pause) {
			return err
		}
	}
	return errResigned
}

// RequestVote asks a server for its vote.
func (t *Transport) RequestVote(id raft.ServerID, target raft.ServerAddress, req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return t.skipBroken(func() error { return t.Inner.RequestVote(id, target, req, resp) })
}

// RequestPreVote asks a server whether it would vote.
func (t *Transport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, req *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if t.BeforePreVote != nil {
		t.BeforePreVote()
	}
	return t.skipBroken(func() error { return t.Inner.RequestPreVote(id, target, req, resp) })
}

// skipBroken repeats a request that fails early. The pool may hold connections to an earlier process of the server, and Raft
// asks only once in each election.
func (t *Transport) skipBroken(request func() error) error {
	start := time.Now()
	err := request()
	for n := 0; err != nil && n < idleConnections && time.Since(start) < t.TransferTimeout; n++ {
		err = request()
	}
	return err
}

var errNoAnswer = errors.New("raftnet: the successor does not answer")

// TimeoutNow asks a server to take over the leadership.
func (t *Transport) TimeoutNow(id raft.ServerID, target raft.ServerAddress, req *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	type answer struct {
		resp raft.TimeoutNowResponse
		err  error
	}
	answered := make(chan answer, 1)
	go func() {
		var a answer
		a.err = t.Inner.TimeoutNow(id, target, req, &a.resp)
		answered <- a
	}()
	timer := time.NewTimer(t.TransferTimeout)
	defer timer.Stop()
	select {
	case a := <-answered:
		*resp = a.resp
		return a.err
	case <-timer.C:
		return errNoAnswer
	}
}

// InstallSnapshot sends a state, unless the server does not need it: Raft only remembers how
// far the server was, not that it has copied a state since.
func (t *Transport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	send := func(fits func(int64) error) error {
		if err := prepare(req, data); err != nil {
			return err
		}
		if err := fits(req.Size); err != nil {
			return err
		}
		return t.Inner.InstallSnapshot(id, target, req, resp, data)
	}
	if t.Filter == nil {
		return send(func(int64) error { return nil })
	}
	needless, err := t.Filter.Send(id, send)
	if needless {
		resp.Term, resp.Success = req.Term, true
	}
	return err
}

// prepare makes a request describe the state that will be read from data.
func prepare(req *raft.InstallSnapshotRequest, data io.Reader) error {
	state, ok := data.(prepared)
	if !ok {
		return nil
	}
	meta, err := state.Prepare()
	if err != nil {
		return err
	}
	// Another node leads now, and still has the old view of the server. A server whose
	// log begins after what that leader would send could never be brought up to date.
	if meta.Term > req.Term {
		return errDeposed
	}
	req.Size, req.LastLogIndex, req.LastLogTerm = meta.Size, meta.Index, meta.Term
	req.Configuration, req.ConfigurationIndex = raft.EncodeConfiguration(meta.Configuration), meta.ConfigurationIndex
	return nil
}

// AppendEntriesPipeline opens a pipeline whose acknowledgements are recorded
// before Raft sees them.
func (t *Transport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := t.Inner.AppendEntriesPipeline(id, target)
	if err != nil {
		return nil, err
	}
	p := &pipeline{
		AppendPipeline: inner, id: id, acks: t.acks, resigned: t.resigned, activity: &t.activity,
		done: make(chan raft.AppendFuture), closed: make(chan struct{}),
	}
	go p.forward()
	return p, nil
}

// pipeline forwards the futures of another pipeline.
type pipeline struct {
	raft.AppendPipeline
	id       raft.ServerID
	acks     *Acks
	resigned func(term uint64) bool
	// activity wakes AppendEntries while it pauses; seen is its count at the previous call.
	activity *activity
	seen     uint64
	done     chan raft.AppendFuture
	closed   chan struct{}
	last     atomic.Pointer[message] // the newest one that the server accepted
}

// message is the content of a request without entries, and the time at which it was sent.
type message struct {
	term, previous, previousTerm, commit uint64
	sent                                 time.Time
}

func messageOf(req *raft.AppendEntriesRequest, sent time.Time) *message {
	return &message{req.Term, req.PrevLogEntry, req.PrevLogTerm, req.LeaderCommitIndex, sent}
}

// repeats is how long a leader does not repeat a message. It has to be repeated from time to time: a server may have lost
// what it accepted.
const repeats = 500 * time.Millisecond

// AppendEntries sends a request, unless it only repeats what the server has just accepted: the library calls it after each
// CommitTimeout, which is short so that followers learn of commits early. Then AppendEntries waits until there may be
// something to send, because an idle leader would otherwise wake up a hundred times a second. The library neither reads the
// future nor waits for it.
func (p *pipeline) AppendEntries(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if p.resigned(req.Term) {
		return nil, errResigned
	}

	limitCommit(req)
	if len(req.Entries) == 0 {
		if last := p.last.Load(); last != nil && time.Since(last.sent) < repeats && *messageOf(req, last.sent) == *last {
			p.seen = p.activity.wait(p.seen, req.PrevLogEntry, repeats-time.Since(last.sent))
			return nil, nil // without a request, there is no result to wait for
		}
	}
	return p.AppendPipeline.AppendEntries(req, resp)
}

// forward passes responses to Raft in order, and queues those that Raft does not read. Raft stops reading after a rejection,
// but may send more requests before it notices. Without the queue they would wait forever for room in the inner pipeline:
// the server would receive only heartbeats, and Raft could not shut down.
func (p *pipeline) forward() {
	var queue []raft.AppendFuture
	for {
		var done chan<- raft.AppendFuture // nil while the queue is empty
		var next raft.AppendFuture
		if len(queue) > 0 {
			done, next = p.done, queue[0]
		}
		select {
		case f := <-p.AppendPipeline.Consumer():
			p.record(f)
			queue = append(queue, f)
		case done <- next:
			queue = slices.Delete(queue, 0, 1)
		case <-p.closed:
			return
		}
	}
}

// record records the response of a completed request.
func (p *pipeline) record(f raft.AppendFuture) {
	if f.Error() != nil {
		return
	}
	p.acks.record(p.id, f.Start(), f.Request(), f.Response())
	if f.Response().Success && len(f.Request().Entries) == 0 {
		p.last.Store(messageOf(f.Request(), f.Start()))
	}
}

func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.done }

// Close is called once, by the goroutine that opened the pipeline.
func (p *pipeline) Close() error {
	close(p.closed)
	return p.AppendPipeline.Close()
}
