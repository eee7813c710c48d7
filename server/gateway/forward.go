package gateway

import (
	"context"
	"encoding/json"
	"fmt"
	"runtime/debug"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/internal/memory"
)

// A follower forwards a command that takes turns to the leader, which rehearses and proposes it. A follower applies each entry later
// than the leader, so its rehearsals of a contended object would be outdated.

// forwardRequest is a validated command without its basis.
type forwardRequest struct {
	Command []byte   `cbor:"1,keyasint"`
	Texts   [][]byte `cbor:"2,keyasint,omitempty"`
	Objects []urn.ID `cbor:"3,keyasint,omitempty"`
	// NeedsBasis is the prediction of the follower.
	NeedsBasis bool `cbor:"4,keyasint,omitempty"`
}

// forwardReply has the outcome of a forwarded command, or the fault of a stage in JSON.
type forwardReply struct {
	Outcome *entry.Outcome `cbor:"1,keyasint,omitempty"`
	Fault   []byte         `cbor:"2,keyasint,omitempty"`
	// Written is command.written, so that the follower can reply before it has applied the command.
	Written []writtenData `cbor:"3,keyasint,omitempty"`
}

type writtenData struct {
	Commitment [32]byte `cbor:"1,keyasint"`
	Data       []byte   `cbor:"2,keyasint"`
}

// NotForwardable returns the error of a leader that cannot rehearse a command. The follower then does that itself. It has the code
// with which an earlier release refuses an unknown call.
func NotForwardable() error {
	return fault.New(fault.FeatureLevel, "the leader cannot rehearse the command")
}

// shouldForward reports whether the command takes turns, and another node leads.
func (w *write) shouldForward(ctx context.Context) bool {
	g := w.gateway
	if g.config.Leader == nil || w.staysHere || w.rehearsals.ticket != nil || !w.rehearsals.mayTakeTurns(w.command) {
		return false
	}
	return g.config.Leader.LeadingTerm() == 0 && g.states.enabled(ctx, feature.CommandForwarding)
}

// forward is proposer.propose for a command that the leader has to rehearse.
func (w *write) forward(ctx context.Context, c *entry.Command) (out *entry.Outcome, rejected *fault.Fault, err error) {
	c.Basis = nil
	request := forwardRequest{Texts: w.command.texts, Objects: w.command.objects(), NeedsBasis: w.rehearsals.needed}
	if request.Command, err = entry.EncodeCommand(c); err != nil {
		return nil, nil, fmt.Errorf("gateway: encode a command: %w", err)
	}
	encoded, err := state.Marshal(&request)
	if err != nil {
		return nil, nil, fmt.Errorf("gateway: encode a forwarded command: %w", err)
	}
	// The ticket only marks the objects as contended, so that this node also forwards their other changes.
	defer w.gateway.rehearser.turns.join(request.Objects, request.NeedsBasis).leave(false)
	answer, err := w.gateway.config.Leader.CallLeader(ctx, encoded)
	if fault.Is(err, fault.OutcomeUnknown) && c.Idempotency != nil && ctx.Err() == nil {
		w.unknown = err // the leader has ended, probably while the command was waiting for its turn
		answer, err = w.gateway.config.Leader.CallLeader(ctx, encoded)
	}
	if fault.Is(err, fault.FeatureLevel) {
		w.forwards, w.staysHere = false, true
		return nil, nil, op.OutdatedBasis()
	}
	if err != nil {
		return nil, nil, err
	}
	return w.command.readForwardReply(answer)
}

// readForwardReply returns the results of proposer.propose on the leader, and keeps the data that it has sealed.
func (c *command) readForwardReply(encoded []byte) (out *entry.Outcome, rejected *fault.Fault, err error) {
	var reply forwardReply
	if err := state.Unmarshal(encoded, &reply); err != nil {
		return nil, nil, fmt.Errorf("gateway: decode the reply to a forwarded command: %w", err)
	}
	if reply.Outcome == nil {
		f := &fault.Fault{}
		if err := json.Unmarshal(reply.Fault, f); err != nil {
			return nil, nil, fmt.Errorf("gateway: decode the fault of a forwarded command: %w", err)
		}
		return nil, nil, f
	}
	c.written = make(map[[32]byte][]byte, len(reply.Written))
	for _, written := range reply.Written {
		c.written[written.Commitment] = written.Data
	}
	if rejected, err = reply.Outcome.Fault(); err != nil {
		return nil, nil, fmt.Errorf("gateway: decode a rejection: %w", err)
	}
	return reply.Outcome, rejected, nil
}

// ServeForwarded rehearses and proposes a command of another member, on the leader. It implements cluster.Exchange.OnLeader.
func (g *Gateway) ServeForwarded(ctx context.Context, request []byte) (_ []byte, err error) {
	defer func() {
		if p := recover(); p != nil { // the HTTP server does this for the calls of clients
			err = fmt.Errorf("gateway: a forwarded command panicked: %v\n%s", p, debug.Stack())
		}
	}()
	if g.config.Leader.LeadingTerm() == 0 {
		return nil, fault.New(fault.NoLeader, "this node does not lead; nothing happened")
	}
	w, err := g.forwardedWrite(ctx, request)
	if err != nil {
		return nil, NotForwardable()
	}

	var lease memory.Lease
	lease.Open(g.Memory)
	lease.Attach(w.call)
	defer lease.Close()

	var reply forwardReply
	if reply.Outcome, err = runWithRoom(ctx, w.call, w.runForwarded); err != nil {
		f, ok := fault.Of(withoutEngineError(err))
		if !ok {
			return nil, err
		}
		if reply.Fault, err = json.Marshal(f); err != nil {
			return nil, fmt.Errorf("gateway: encode the fault of a forwarded command: %w", err)
		}
		return state.Marshal(&reply)
	}
	for commitment, data := range w.command.written {
		reply.Written = append(reply.Written, writtenData{commitment, data})
	}
	return state.Marshal(&reply)
}

// forwardedWrite returns the write for a request, as it is after the stage validate.
func (g *Gateway) forwardedWrite(ctx context.Context, encoded []byte) (*write, error) {
	var request forwardRequest
	if err := state.Unmarshal(encoded, &request); err != nil {
		return nil, err
	}
	e, err := entry.DecodeCommand(request.Command)
	if err != nil {
		return nil, err
	}
	w := &write{
		gateway: g, call: &op.Call{RequestID: e.RequestID, Trace: e.Trace, Queue: e.Queue},
		command: &command{entry: *e, texts: request.Texts, forwarded: true, targets: request.Objects},
	}
	err = g.states.read(ctx, func(s *openState) error {
		var f *fault.Fault
		w.caller, f = fsm.CallerOf(s.view, g.config.Catalog, e, s.time)
		return f.ErrorOrNil()
	})
	w.call.Principal = w.caller.Accountable()
	w.rehearsals = rehearsals{rehearser: g.rehearser, call: w.call, caller: w.caller, needed: request.NeedsBasis, leaveWindow: func() {}}
	return w, err
}

// runForwarded runs the stages rehearse and propose, with their retries. The follower runs all others.
func (w *write) runForwarded(ctx context.Context, _ *op.Call) (_ *entry.Outcome, err error) {
	defer state.Guard(&err)
	defer w.end()
	for {
		if w.basisChanged, err = w.rehearsals.setBasis(ctx, w.command); err != nil {
			return nil, err
		}
		outcome, rejected, err := w.gateway.proposer.propose(ctx, &w.command.entry)
		if err != nil || !op.IsOutdatedBasis(rejected.ErrorOrNil()) {
			return outcome, err
		}
		w.command.rejectedAt = outcome.Revision
		if err := w.prepareRetry(ctx, rejected); err != nil {
			return nil, err
		}
	}
}
