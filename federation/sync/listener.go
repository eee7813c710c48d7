// Package sync keeps the two sides of connectors in step. The Listener answers partners on every node, the Sender calls them from the
// leader, and the Announcer keeps the identity of the cluster current.
package sync

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/federation/protocol"
	"github.com/weir-store/weir/worker/runner"
)

// Listener answers the requests of paired partners. It checks each in a confirmed state, so that one without effect never enters the log.
type Listener struct {
	store runner.Store
	keys  connector.Keys
}

// NewListener returns the handlers of a node.
func NewListener(store runner.Store, keys connector.Keys) *Listener {
	return &Listener{store: store, keys: keys}
}

// Handlers returns the handlers by the name of their request.
func (l *Listener) Handlers() map[string]protocol.Handler {
	return map[string]protocol.Handler{
		wire.CallControl: l.control, wire.CallHeartbeat: l.heartbeat, wire.CallData: l.data, wire.CallCompare: l.compare,
		wire.CallChunk: l.chunk,
	}
}

// side is a connector with its progress, in one view.
type side struct {
	*connector.Row
	flow *connector.Flow
}

func sideOf(v state.View, c *connector.Row) side { return side{c, connector.FlowOf(v, c.ID)} }

// system returns the runner for the commands of the connector, which take the turns of its organization.
func (s side) system(store runner.Store) op.Runner { return op.CausedBy(store.System(), s.OrgID) }

// open decodes a request, and calls fn with its connector in a confirmed state.
func (l *Listener) open(ctx context.Context, r *protocol.Request, in any, fn func(v *op.View, s side) error) error {
	var s side
	err := l.store.Confirmed(ctx, func(v *op.View) error {
		c, ok := connector.FindLink(v, r.Link)
		if !ok || c.End.Closed || !slices.Contains(c.Partner.TLSKeys, r.Pin) {
			return fault.New(fault.UnknownLink, "this cluster has no connector with this link and TLS key")
		}
		if _, paused := system.Paused(v); paused {
			return fault.New(fault.Paused, "this cluster is paused")
		}
		if err := r.Decode(in); err != nil {
			return err
		}
		s = sideOf(v, c)
		return fn(v, s)
	})
	return keepFork(ctx, l.store, s, err)
}

// keepFork suspends the connector if an error contains a checkpoint that contradicts the stored one. It returns that error.
func keepFork(ctx context.Context, store runner.Store, s side, err error) error {
	f, ok := fault.Of(err)
	if !ok || s.Row == nil || !s.AcceptsEvidence() {
		return err
	}
	for _, m := range f.Members {
		note, _ := m.Value.(string)
		if m.Name == wire.MemberFork {
			in := connector.ContradictInput{ID: s.ID, LogKey: s.Partner.LogKey, Stored: s.flow.Log.Note, Checkpoint: note}
			if _, failed := connector.Contradict.Call(ctx, s.system(store), in); failed != nil {
				return failed
			}
		}
	}
	return err
}

// checkServed refuses all but control requests after a revocation, and while the partner cannot verify the answer.
func (l *Listener) checkServed(v *op.View, s side) error {
	if s.AwaitsSuccession(v, s.flow) {
		return fault.New(fault.Paused, "this cluster was restored, and its new log key has not been accepted yet")
	}
	if s.State != connector.Revoked {
		return nil
	}
	p, err := l.keys.Prover(v)
	if err != nil {
		return err
	}
	return &protocol.Problem{Code: fault.Revoked, Detail: "the connector is revoked", Statement: s.Revocation(v, p)}
}

func (l *Listener) control(ctx context.Context, r *protocol.Request) (any, error) {
	var in connector.NoticeInput
	var answer wire.ControlAnswer
	var system op.Runner
	fill := func(s side) {
		answer.Handled = s.flow.Handled
		if in.Succession != "" {
			answer.Lost = s.Lost.Remote
		}
	}
	err := l.open(ctx, r, &in.ControlRequest, func(v *op.View, s side) error {
		checked, f := s.CheckControl(v, v.Time, &in.ControlRequest)
		if f != nil {
			return f
		}
		in.ID, r.Repeated = s.ID, checked.Repeated()
		system = s.system(l.store)
		fill(s)
		return nil
	})
	if err != nil || r.Repeated {
		return answer, err
	}
	if _, err := connector.Notice.Call(ctx, system, in); err != nil {
		return nil, err
	}
	err = l.store.Confirmed(ctx, func(v *op.View) error {
		c, _ := connector.Find(v, in.ID)
		fill(sideOf(v, c))
		return nil
	})
	return answer, err
}

func (l *Listener) heartbeat(ctx context.Context, r *protocol.Request) (any, error) {
	var in wire.HeartbeatRequest
	var answer wire.HeartbeatAnswer
	var cosigned *connector.WitnessInput
	var system op.Runner
	err := l.open(ctx, r, &in, func(v *op.View, s side) error {
		if err := l.checkServed(v, s); err != nil {
			return err
		}
		size, note, ok := audit.NewestCheckpoint(v)
		if !ok || size < in.Seen || !bytes.HasPrefix(note, []byte(audit.Current(v).Origin+"\n")) {
			p, err := l.keys.Prover(v)
			if err != nil {
				return err
			}
			size, note = p.Head.Size, []byte(p.Head.Note)
		}
		answer = wire.HeartbeatAnswer{
			State: s.State, LeaseSeconds: s.Grant(v, s.flow), Received: s.flow.In.Last,
			Checkpoint: string(note), Growth: connector.GrowthOf(v, in.Seen, size), AgreementDigest: cmp.Or(s.InForce, s.Offered, s.Proposed),
		}
		cosigned, system = newCosignature(v, s, &in), s.system(l.store)
		return nil
	})
	if err == nil && cosigned != nil {
		_, _ = connector.Witness.Call(ctx, system, *cosigned) // the lease does not depend on it, and the next heartbeat repeats it
	}
	return answer, err
}

// newCosignature returns the cosignature in a heartbeat, if it covers a stored checkpoint that lacks it.
func newCosignature(v *op.View, s side, in *wire.HeartbeatRequest) *connector.WitnessInput {
	if s.State != connector.Active || len(in.Cosignatures) == 0 || audit.HasCosignature(v, in.Seen, s.Partner.WitnessKey) {
		return nil
	}
	stored, err := audit.CheckpointOf.Answer(v, audit.SignedInput{Size: in.Seen})
	if err != nil {
		return nil
	}
	line, ok := cosignature(s, string(stored.(op.Raw).Body), in.Cosignatures[len(in.Cosignatures)-1])
	if !ok {
		return nil
	}
	return &connector.WitnessInput{ID: s.ID, Size: in.Seen, Line: line}
}

// cosignature returns the line if it is the partner's cosignature of a checkpoint.
func cosignature(s side, note, line string) (string, bool) {
	w, err := chain.ParseWitness(s.Partner.WitnessKey)
	if err != nil || line == "" {
		return "", false
	}
	if line[len(line)-1] != '\n' {
		line += "\n"
	}
	c, err := w.Cosigned([]byte(note), line)
	return c.Line, err == nil
}

func (l *Listener) compare(ctx context.Context, r *protocol.Request) (any, error) {
	var in wire.CompareRequest
	var answer wire.CompareAnswer
	err := l.open(ctx, r, &in, func(v *op.View, s side) error {
		if err := l.checkServed(v, s); err != nil {
			return err
		}
		f := s.CheckActive()
		if f == nil {
			answer, f = exchange.Compare(v, s.Row, &in)
		}
		if f != nil {
			return f
		}
		return nil
	})
	return answer, err
}

func (l *Listener) data(ctx context.Context, r *protocol.Request) (any, error) {
	var in wire.DataRequest
	var answer *wire.DataAnswer
	var command *exchange.ReceiveInput
	var system op.Runner
	var head wire.Head
	awaitTurn(ctx, l.store, r)
	err := l.open(ctx, r, &in, func(v *op.View, s side) (err error) {
		if err := l.checkServed(v, s); err != nil {
			return err
		}
		a, f := exchange.CheckBatch(v, s.Row, s.flow, in.Growth, &in.Statement)
		switch {
		case f != nil:
			return f
		case a.Receipt != 0:
			r.Repeated = true
			answer, err = l.receipt(v, a.Receipt, in.Seen)
		default:
			head, system = a.Statement.Head, s.system(l.store)
			command, err = seal(v, s, a, &in)
		}
		return err
	})
	if err != nil || answer != nil {
		return answer, err
	}
	out, err := exchange.Receive.Call(ctx, system, *command)
	if err != nil {
		return nil, err
	}
	if out.Receipt == 0 {
		return nil, fault.New(fault.NotActive, "the batch contradicts an earlier one").With("state", connector.Suspended)
	}
	if err := l.store.WaitChange(ctx, out.Revision-1); err != nil {
		return nil, err
	}
	err = l.store.Look(func(v state.View) (err error) {
		answer, err = l.receipt(v, out.Receipt, in.Seen)
		if c, _ := connector.Find(v, command.ID); err == nil && connector.FlowOf(v, c.ID).Log.Root == head.Root {
			answer.Cosignature, err = l.keys.Cosign(v, c, &head, timeOf(l.store.Now()))
		}
		return err
	})
	return answer, err
}

// seal verifies and encrypts the contents of a batch, if the rates allow it.
func seal(v *op.View, s side, a *exchange.Arrival, in *wire.DataRequest) (*exchange.ReceiveInput, error) {
	command, err := a.Seal(v, s.Row, in)
	if err != nil {
		return nil, err
	}

	terms := s.Terms(v)
	overBudget := exchange.CheckBudget(v, v.Time, s.OrgID)

	return command, cmp.Or(overBudget, exchange.Charge(&s.flow.In, &terms.Receive, v.Time, command.Contents)).ErrorOrNil()
}

// receipt proves a receipt under a fresh checkpoint.
func (l *Listener) receipt(v state.View, sequence, seen uint64) (*wire.DataAnswer, error) {
	p, err := l.keys.Prover(v)
	if err != nil {
		return nil, err
	}
	s, ok := p.Statement(sequence)
	if !ok {
		return nil, fault.New(fault.NoLeader, "the receipt was removed during the request")
	}
	return &wire.DataAnswer{Growth: p.Growth(seen), Statement: *s}, nil
}
