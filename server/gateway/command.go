package gateway

import (
	"context"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/fsm/entry"
)

// write is one call of a command, or of a batch. Its stages fill in its fields.
type write struct {
	gateway *Gateway
	call    *op.Call
	// caller is set by charge. An upload has it from the start, and was charged before its body was read.
	caller  op.Caller
	charged bool
	// leaveWindow frees the room that enterWindow has taken.
	leaveWindow func()
	command     *command
	rehearsals  rehearsals
	// basisChanged reports that the last rehearsal had other questions than the one before it.
	basisChanged bool
	// forwards reports that the leader rehearses and proposes this attempt, and staysHere that it cannot.
	forwards, staysHere bool
	// unknown is the error of an earlier attempt that may have been applied.
	unknown error
	// action is the effect of the command outside of the state, or nil.
	action  *ExternalAction
	outcome *entry.Outcome
	reply   *op.Reply
	// retries counts towards maxAttempts.
	retries int
}

// runCommand runs a command or a batch.
func (g *Gateway) runCommand(ctx context.Context, call *op.Call) (*op.Reply, error) {
	w := write{gateway: g, call: call}
	reply, err := w.run(ctx)
	if err != nil {
		return reply, w.recordFailure(ctx, err)
	}

	if err := w.recordSuccess(ctx); err != nil {
		return nil, err
	}

	return reply, nil
}

// run takes a command through its stages. The first stage that returns an error rejects the call, unless a retry can succeed.
func (w *write) run(ctx context.Context) (*op.Reply, error) {
	defer w.end()
	err := runStages(ctx,
		w.checkCall,   // refuse what only reads may ask for, and batches that are too long
		w.charge,      // authenticate the caller, and charge its rate limits
		w.enterWindow, // let a large command wait for the earlier ones of its tenant
		w.validate,    // refuse secrets, check and prepare the input, and build the log entry
	)
	if err == nil && w.command.waitsForItems() {
		w.leaveWindow()
		setRepeatable(w.call, false)
		return w.gateway.runLongPoll(ctx, w.call, w.caller, w.command)
	}

	for err == nil {
		err = runStages(ctx,
			w.rehearse,    // compute what the state machine must not, such as the verdict of a schema
			w.checkStrict, // refuse a guard that would have findings, if the caller asks for that
			w.authorize,   // reject what must not fill the log
			w.propose,     // have the log apply the command
			w.buildReply,  // turn the outcome into what the caller sees
		)
		if !op.IsOutdatedBasis(err) && !needsValidation(err) {
			break
		}
		err = w.prepareRetry(ctx, err) // catch up with the log; validate again after an outdated key or ID
	}

	if w.unknown != nil && isRetryable(err) { // the later error would claim that nothing has happened
		return nil, w.unknown
	}

	return w.reply, err
}

// isRetryable reports whether err is a fault after which the same request may succeed.
func isRetryable(err error) bool {
	f, ok := fault.Of(err)
	if !ok {
		return false
	}
	info, _ := fault.Lookup(f.Code)
	return info.Retryable
}

// runStages runs stages in order, until one returns an error.
func runStages(ctx context.Context, stages ...func(context.Context) error) error {
	for _, stage := range stages {
		if err := stage(ctx); err != nil {
			return err
		}
	}
	return nil
}

// end releases what the stages have taken.
func (w *write) end() {
	w.rehearsals.end()
	if w.leaveWindow != nil {
		w.leaveWindow()
	}
}

func (w *write) checkCall(context.Context) error {
	if len(w.call.Items) > maxItems {
		return fault.New(fault.LimitExceeded, "a batch has at most %d operations; split it", maxItems)
	}
	if w.call.At != "" || w.call.Stale {
		return fault.New(fault.MalformedRequest, "at and consistency are for reads; omit them in a command")
	}
	return nil
}

func (w *write) charge(ctx context.Context) error {
	if w.charged {
		return nil
	}
	g := w.gateway
	s, caller, err := g.authenticator.sender(ctx, w.call)
	if err != nil {
		return err
	}
	defer s.close()
	w.caller = caller
	if isInbound(g.config.Catalog, w.call) {
		return nil // runInbound charges a message that is refused
	}
	return g.limiter.charge(s, &w.caller, w.call)
}

func (w *write) enterWindow(ctx context.Context) (err error) {
	g := w.gateway
	g.states.noteShort(w.caller.Accountable(), w.call.Address)
	w.leaveWindow, err = g.states.enterWindow(ctx, w.call, &w.caller)
	w.rehearsals = rehearsals{rehearser: g.rehearser, call: w.call, caller: w.caller, leaveWindow: w.leaveWindow}
	return err
}

func (w *write) validate(ctx context.Context) error {
	c, err := w.gateway.validator.command(ctx, w.call, w.caller, w.retries > 0)
	if err != nil {
		return err
	}
	if w.retries == 0 && !c.waitsForItems() { // a retry follows a read round, so its scan knows all secrets
		c.entry.Unscanned = c.unscanned
	}
	w.command = c
	return nil
}

func (w *write) rehearse(ctx context.Context) (err error) {
	if err := w.rehearsals.predict(ctx, w.command); err != nil {
		return err
	}
	w.forwards = w.shouldForward(ctx)
	if !w.forwards {
		w.basisChanged, err = w.rehearsals.setBasis(ctx, w.command)
	}
	return err
}

func (w *write) authorize(ctx context.Context) (err error) {
	w.action, err = w.gateway.authorizer.authorize(ctx, w.call, w.caller, w.command)
	return err
}

func (w *write) propose(ctx context.Context) error {
	g, c := w.gateway, w.command
	setRepeatable(w.call, false)
	outcome, rejected, err := w.send(ctx)
	if keys.IsOutdated(err) { // the leader knows a secret that the leak scan did not
		if err = g.validator.leaks.catchUp(ctx, c); err == nil {
			outcome, rejected, err = w.send(ctx)
		}
	}
	if err != nil {
		return err
	}
	if rejected != nil {
		g.authorizer.countDenied(w.caller, rejected)
		c.rejectedAt = outcome.Revision
		return rejected
	}
	w.outcome = outcome
	return nil
}

// send has the command applied; see proposer.propose.
func (w *write) send(ctx context.Context) (*entry.Outcome, *fault.Fault, error) {
	if w.forwards {
		return w.forward(ctx, &w.command.entry)
	}
	return w.gateway.proposer.propose(ctx, &w.command.entry)
}

// buildReply also opens the value of a secret, and performs the external action of the command.
func (w *write) buildReply(ctx context.Context) (err error) {
	g, o := w.gateway, w.command.ops[0]
	w.reply, err = g.replies.reply(ctx, w.call, w.command, w.outcome)
	if err == nil && op.Discloses(o) {
		err = g.discloser.open(ctx, w.call, w.caller, o, w.reply)
	}
	if err == nil && w.action != nil {
		w.reply.Output, err = w.action.Do(ctx, w.reply.Output)
	}
	return err
}

// maxAttempts bounds how often a command is prepared, if another node stored a data key or a secret first, and how often the
// same basis is proposed.
const maxAttempts = 8

// needsValidation reports whether a command was rejected for a value that the stage validate has put into it.
func needsValidation(err error) bool { return keys.IsOutdated(err) || op.IsOutdatedID(err) }

// prepareRetry readies an outdated command for its next attempt. After the last attempt it returns the rejection.
func (w *write) prepareRetry(ctx context.Context, rejection error) error {
	log := w.gateway.config.Log
	validates := needsValidation(rejection)
	if !validates && w.forwards {
		return rejection // the leader has made all attempts
	}
	if !validates && w.basisChanged {
		w.retries = 0 // another command has made progress, so only the deadline ends the attempts
	}

	setRepeatable(w.call, w.unknown == nil && w.call.Body == nil && !w.rehearsals.ranHooks) // nothing was applied
	w.retries++
	w.reply = nil
	if w.retries == maxAttempts {
		return rejection
	}

	if validates {
		w.rehearsals.outdated, w.rehearsals.basis = false, nil
		return runStages(ctx, log.Confirm, w.validate)
	}

	w.rehearsals.outdated, w.rehearsals.needed = true, true
	revision := w.command.rejectedAt
	if revision == 0 {
		return log.Confirm(ctx)
	}
	// A read round would also wait for the rejected entry itself, of whose commit an idle follower learns only after Raft's CommitTimeout.
	w.command.rejectedAt = 0
	return log.WaitRevision(ctx, revision)
}
