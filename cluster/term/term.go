// Package term asks voters for their current term.
//
// The answer proves leadership at the moment it is given: a voter sets its term before it
// grants a vote in it, so a voter that is still in the leader's term, or in an earlier one,
// has not voted for a later leader. If a majority answers so at a time t or later, the next
// leader is elected after t. An empty AppendEntries would prove the same, but it passes
// through Raft's main loop on both sides; a question is answered on the connection's
// goroutine and costs a tenth.
package term

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Protocol is the protocol of the questions. A question is eight bytes, its number; the
// answer is the number and the term, both big endian.
const Protocol = "weir-term/1"

const (
	questionSize = 8
	answerSize   = 16
	// timeout bounds a question and its answer.
	timeout = time.Second
	// pause is how long a voter is not asked after a failure. It doubles with each failure,
	// up to longest: nodes of earlier versions never answer.
	pause   = 100 * time.Millisecond
	longest = 3 * time.Second
)

// Answer answers the questions on a connection with the term that current returns, until the
// connection ends.
func Answer(conn net.Conn, current func() uint64) error {
	var b [answerSize]byte
	for {
		if _, err := io.ReadFull(conn, b[:questionSize]); err != nil {
			return err
		}
		binary.BigEndian.PutUint64(b[questionSize:], current())
		if _, err := conn.Write(b[:]); err != nil {
			return err
		}
	}
}

// Serve answers the questions of other servers with the term that current returns, until
// the listener closes. The function start runs another one in a goroutine.
func Serve(l net.Listener, current func() uint64, start func(func())) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		start(func() {
			_ = Answer(conn, current) // ends with the connection
			_ = conn.Close()
		})
	}
}

// Asker asks the voters, each over a connection of its own that is opened when it is first
// needed.
type Asker struct {
	dial  func(ctx context.Context, server raft.Server) (net.Conn, error)
	heard func(id raft.ServerID, sent time.Time, term uint64)
	ctx   context.Context
	stop  context.CancelFunc

	mu     sync.Mutex // guards voters, and the start of their goroutines
	voters map[raft.Server]*voter
	asking sync.WaitGroup
}

// voter is a server that can be asked.
type voter struct {
	server raft.Server
	wanted chan uint64 // the term to ask for; room for one
	// busy is set while an answer is awaited. Until resting, in nanoseconds since 1970, the
	// voter is not asked.
	busy    atomic.Bool
	resting atomic.Int64
	// gone is closed when the server is no longer a voter.
	gone chan struct{}
}

// New returns an Asker. It calls heard for each voter that is in the requested term or in an
// earlier one, with the time at which the question was sent.
func New(dial func(ctx context.Context, server raft.Server) (net.Conn, error), heard func(id raft.ServerID, sent time.Time, term uint64)) *Asker {
	a := &Asker{dial: dial, heard: heard, voters: map[raft.Server]*voter{}}
	a.ctx, a.stop = context.WithCancel(context.Background())
	return a
}

// Close ends all questions.
func (a *Asker) Close() {
	a.stop()
	a.mu.Lock()
	defer a.mu.Unlock()
	a.asking.Wait()
}

// Ask asks a number of the voters whether they are in a term, at the time of the call or
// later: first those that have answered all earlier questions. The slice contains all voters.
// Ask returns how many it asks.
func (a *Asker) Ask(voters []raft.Server, term uint64, count int) (asked int) {
	a.forget(voters)
	now := time.Now().UnixNano()

	// Each voter is looked at once, since a question can make it busy at any moment.
	owing := make([]*voter, 0, 8)
	for _, s := range voters {
		if asked >= count {
			return asked
		}

		switch v := a.voter(s); {
		case v == nil || v.resting.Load() > now:
		case v.busy.Load():
			owing = append(owing, v)
		default:
			v.want(term)
			asked++
		}
	}

	for _, v := range owing {
		if asked >= count {
			break
		}

		v.want(term)
		asked++
	}

	return asked
}

// want asks a voter, unless a question is waiting to be sent.
func (v *voter) want(term uint64) {
	select {
	case v.wanted <- term:
	default:
	}
}

// voter returns the voter for a server; nil once the Asker is closed.
func (a *Asker) voter(s raft.Server) *voter {
	a.mu.Lock()
	defer a.mu.Unlock()
	v := a.voters[s]
	if v == nil && a.ctx.Err() == nil {
		v = &voter{server: s, wanted: make(chan uint64, 1), gone: make(chan struct{})}
		a.voters[s] = v
		a.asking.Go(func() { a.run(v) })
	}
	return v
}

// forget stops asking servers that are no longer voters.
func (a *Asker) forget(voters []raft.Server) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.voters) <= len(voters) {
		return
	}
	for s, v := range a.voters {
		if !slices.Contains(voters, s) {
			close(v.gone)
			delete(a.voters, s)
		}
	}
}

// run asks one voter each time its term is wanted.
func (a *Asker) run(v *voter) {
	var conn net.Conn
	number := uint64(0)
	unhook := func() bool { return true }
	drop := func() {
		unhook()
		if conn != nil {
			_ = conn.Close() // the connection is of no further use
		}
		conn = nil
	}
	defer drop()
	rest := pause
	for {
		select {
		case <-a.ctx.Done():
			return
		case <-v.gone:
			return
		case term := <-v.wanted:
			v.busy.Store(true)
			var err error
			if conn == nil {
				if conn, err = a.open(v.server); err == nil {
					opened := conn
					unhook = context.AfterFunc(a.ctx, func() { _ = opened.Close() })
				}
			}
			if err == nil {
				number++
				err = a.ask(conn, v.server.ID, number, term)
			}
			if err != nil {
				drop()
				v.resting.Store(time.Now().Add(rest).UnixNano())
				rest = min(2*rest, longest)
			} else {
				rest = pause
			}
			v.busy.Store(false)
		}
	}
}

func (a *Asker) open(s raft.Server) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(a.ctx, timeout)
	defer cancel()
	return a.dial(ctx, s)
}

var errAnswer = errors.New("term: the answer belongs to another question")

// ask sends one question and waits for the answer.
func (a *Asker) ask(conn net.Conn, id raft.ServerID, number, term uint64) error {
	var b [answerSize]byte
	binary.BigEndian.PutUint64(b[:], number)
	sent := time.Now()
	if err := conn.SetDeadline(sent.Add(timeout)); err != nil {
		return err
	}
	if _, err := conn.Write(b[:questionSize]); err != nil {
		return err
	}
	if _, err := io.ReadFull(conn, b[:]); err != nil {
		return err
	}
	if binary.BigEndian.Uint64(b[:]) != number {
		return errAnswer
	}
	if binary.BigEndian.Uint64(b[questionSize:]) <= term {
		a.heard(id, sent, term)
	}
	return nil
}
