package gateway

import (
	"context"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
)

// rehearser computes the basis of commands; see op.Basis.
type rehearser struct {
	environment *environment
	turns       *turns
}

// rehearsals are the rehearsals of one call.
type rehearsals struct {
	*rehearser
	call   *op.Call
	caller op.Caller
	// outdated reports that the log has rejected a basis of the call.
	outdated bool
	// basis is the result of the last rehearsal.
	basis op.Basis
	// needed reports that the command is expected to need a basis, or that the log has asked for one.
	needed bool
	// ticket has the turns of the call; nil unless it takes some. pauses is the argument for its leave.
	ticket *ticket
	pauses bool
	// leaveWindow is called before plugins run, which can be slow and can call the store themselves.
	leaveWindow func()
	// ranHooks reports that plugins have run, which the call must not repeat.
	ranHooks bool
}

// predict sets needed.
func (r *rehearsals) predict(ctx context.Context, c *command) (err error) {
	r.needed = r.outdated || len(c.texts) > 0
	if !r.needed {
		r.needed, err = r.expected(ctx, c)
	}
	return err
}

// setBasis waits for the turns of a command if it takes some, and rehearses it if it needs a basis. It reports whether the basis
// differs from the previous one.
func (r *rehearsals) setBasis(ctx context.Context, c *command) (changed bool, err error) {
	if err := r.takeTurns(ctx, c); err != nil || !r.needed {
		return false, err
	}
	previous := r.basis
	run := fsm.Rehearse
	if !c.forwarded && c.ops[0].Draft != nil && !c.entry.Batch && !r.outdated {
		run = c.draft
	}
	refusal, err := r.rehearse(ctx, c, run)
	if refusal != nil && err == nil { // only a confirmed state may refuse a command
		if err = r.environment.log.Confirm(ctx); err == nil {
			refusal, err = r.rehearse(ctx, c, fsm.Rehearse)
		}
	}
	if err != nil {
		return false, err
	}
	if refusal != nil {
		return false, refusal
	}
	return !slices.EqualFunc(previous, r.basis, func(a, b op.Answer) bool { return a.Question == b.Question }), nil
}

// expectsContention reports whether a command takes turns also if no other call is known to change its objects.
func (r *rehearsals) expectsContention(c *command) bool {
	return r.outdated || c.forwarded || slices.ContainsFunc(c.ops, func(o *op.Operation) bool { return o.TakesTurns })
}

// mayTakeTurns reports whether a command belongs to the queues of its objects.
func (r *rehearsals) mayTakeTurns(c *command) bool {
	expects := r.expectsContention(c)
	if !expects && !r.needed {
		return false
	}
	objects := c.objects()
	return len(objects) > 0 && (expects || r.turns.contended(objects))
}

// takeTurns waits for the turns of the objects that the caller may change. A command without a basis cannot be outdated, so it
// waits only for those that can.
func (r *rehearsals) takeTurns(ctx context.Context, c *command) error {
	if r.ticket != nil || !r.mayTakeTurns(c) || !r.needed && !r.turns.contended(c.objects()) {
		return nil
	}

	var writable []urn.ID
	var tenant string
	err := r.environment.states.read(ctx, func(s *openState) error {
		turn := s.compute(ctx, r.call, &r.caller)
		defer turn.end()
		v := r.environment.view(turn, s, r.call, &r.caller)
		r.pauses = !feature.CommandForwarding.EnabledAt(s.head.Format)
		for i, o := range c.ops {
			v.Caller.AllData = v.Caller.AllData || v.Caller.UsesAllData(o, c.prepared[i])
		}
		writable = slices.DeleteFunc(c.objects(), func(id urn.ID) bool { return !v.Decide("update", op.Write, op.Object(id)).Allowed })
		err := turn.findTenant()
		tenant = turn.tenant
		return err
	})
	if err != nil || len(writable) == 0 {
		return err
	}

	done, err := r.turns.admit(tenant)
	if err != nil {
		return err
	}

	defer done()
	r.ticket = r.turns.join(writable, r.needed)
	return r.ticket.wait(ctx)
}

// end must be called when the call ends.
func (r *rehearsals) end() {
	if r.ticket != nil {
		r.ticket.leave(r.pauses)
		r.ticket = nil
	}
}

// maxPredictionReads is the number of reads after which the rest of a batch is expected to need no basis. The log corrects a wrong
// prediction, within the budget of the command.
const maxPredictionReads = 2000

// expected reports whether an operation of the command declares that it needs a basis in the published state. It returns
// keys.Outdated if the command has to be validated again, to keep its content out of the log.
func (r *rehearsals) expected(ctx context.Context, c *command) (needed bool, err error) {
	plain := !c.entry.Concealed && slices.ContainsFunc(c.ops, func(o *op.Operation) bool { return o.TakesContent })
	if !plain && !slices.ContainsFunc(c.ops, func(o *op.Operation) bool { return o.NeedsBasis != nil }) {
		return false, nil
	}
	defer state.Guard(&err)
	s, err := r.environment.states.open(ctx)
	if err != nil {
		return false, err
	}
	defer s.close()
	v := r.environment.view(ctx, s, r.call, &r.caller)
	if plain && objects.SealingOf(v).On {
		r.environment.sealing.Store(true)
		return false, keys.Outdated()
	}
	for i := 0; i < len(c.ops) && !needed && s.request.total() < maxPredictionReads; i++ {
		needed = c.ops[i].NeedsBasis != nil && c.ops[i].NeedsBasis(v, c.prepared[i])
	}
	return needed, nil
}

type rehearseFunc = func(b *state.Batch, c *entry.Command, r *op.Rehearsal) (refusal *fault.Fault, err error)

// draft is fsm.Rehearse for an operation with op.WithDraft.
func (c *command) draft(b *state.Batch, e *entry.Command, r *op.Rehearsal) (refusal *fault.Fault, err error) {
	v := r.View
	tx := op.NewTx(b.Begin(v.Time, nil), v.Caller, v.Trace, 0)
	tx.Catalog, tx.Rehearsal, tx.Concealed = v.Catalog, r, e.Concealed
	in := c.prepared[0]
	if e.Concealed {
		logged, f := canon.Parse(e.Items[0].Input)
		if f == nil {
			in, f = op.Load(c.ops[0], logged)
		}
		if f != nil {
			return nil, f
		}
	}
	if op.Authorize(c.ops[0], *v, in).Allowed {
		_ = c.ops[0].Draft(tx, in) // r has the errors that matter, and the log finds the others again
	}
	e.Basis = tx.Basis
	return r.Refusal, r.Err
}

// maxRounds bounds the rehearsals after refusals of plugins. A refused item of an import can change what the later ones write.
const maxRounds = 8

// rehearse runs a command on the published state, and sets its basis. Plugins run after the state is closed. Until then their
// questions have empty answers, which must reach neither the log nor a later rehearsal unless they prove right.
func (r *rehearsals) rehearse(ctx context.Context, c *command, run rehearseFunc) (refusal *fault.Fault, err error) {
	n, round := r.environment, &op.Rehearsal{Earlier: r.basis, Texts: c.texts}
	for range maxRounds {
		refusal, err = r.rehearseOnce(ctx, c, run, round)
		if len(round.Deferred) == 0 {
			r.basis = c.entry.Basis
			return refusal, err
		}
		if refusal != nil || err != nil {
			return refusal, err
		}
		r.leaveWindow()
		r.ranHooks = true
		setRepeatable(r.call, false)
		answers, err := n.runHooks(ctx, round.Deferred)
		if err != nil {
			return nil, err
		}
		r.basis = c.entry.Basis.With(answers)
		if !slices.ContainsFunc(answers, func(a op.Answer) bool { return len(a.Value) > 0 }) {
			return nil, nil
		}
		round = round.Resume(r.basis)
	}
	return nil, fault.New(fault.LimitExceeded, "plugins refuse too many items that depend on each other; split the call")
}

func (r *rehearsals) rehearseOnce(ctx context.Context, c *command, run rehearseFunc, round *op.Rehearsal) (refusal *fault.Fault, err error) {
	n := r.environment
	s, err := n.states.open(ctx)
	if err != nil {
		return nil, err
	}
	defer s.close()

	b := state.NewBatch(s.snapshot, s.head, n.states.catalog.Wiring()).WithPast(n.states.engine.Snapshot).ForRehearsal()
	defer b.Close()

	round.View = n.view(ctx, s, r.call, &r.caller)
	turn := s.compute(ctx, r.call, &r.caller)
	defer turn.end()
	round.View.Context = turn
	if r.ticket != nil && (r.ticket.waited || r.outdated) {
		turn.active = false // calls of other tenants may wait for the turn of the object
	}
	refusal, err = run(b, &c.entry, round)
	c.written = objects.SealedIn(round)
	if !c.forwarded {
		c.targets = objects.UpdatedIn(round)
	}
	return refusal, err
}

// objects returns a new slice with the objects that the command is known to change, sorted and each once.
func (c *command) objects() []urn.ID {
	all := slices.Clone(c.targets)
	for i, o := range c.ops {
		if t := op.TargetOf(o, c.prepared[i]); t.Entity == op.EntityObject && t.ID != "" && !op.IsPlaceholder(t.ID) {
			all = append(all, t.ID)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
