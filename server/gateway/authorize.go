package gateway

import (
	"context"
	"errors"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/server/ratelimit"
)

// authorizer rejects commands before they are proposed. The state machine authorizes
// every command when it applies it, and its decision counts; this stage only keeps
// rejected commands from filling the log, and protects what happens outside of it.
type authorizer struct {
	log             Log
	states          *stateReader
	authenticator   *authenticator
	traces          *traceWriter
	wrongSecrets    *wrongSecrets
	before          map[string]Before
	externalActions map[string]ExternalAction
	clock           func() time.Time
	// denied counts the denied commands of each principal, on this node only.
	denied *ratelimit.Meter
}

// authorize rejects a command, or returns its effect outside of the state; nil if it
// has none.
func (a *authorizer) authorize(ctx context.Context, call *op.Call, caller op.Caller, c *command) (*ExternalAction, error) {
	if c.ops[0].Screen != nil && !c.entry.Batch {
		if err := a.screen(ctx, call, caller, c); err != nil {
			return nil, err
		}
	}
	if caller.ID != "" && (!c.entry.Batch || caller.Public() != "") && a.exceeded(limitedAs(&caller)) {
		if err := a.checkPermissions(ctx, call, c); err != nil {
			return nil, err
		}
	}
	if err := a.runBefore(ctx, call, c); err != nil {
		return nil, err
	}
	return a.externalAction(ctx, call, c)
}

// decide returns the policy decision about one operation.
func decide(s *openState, caller op.Caller, o *op.Operation, in any, trace op.Trace) (d *op.Decision, err error) {
	defer state.Guard(&err)
	return op.Authorize(o, s.viewFor(caller, trace), in), nil
}

// checkPermissions rejects a command that the state machine would reject. It is for
// callers whose commands were denied too often: their denials share audit entries.
func (a *authorizer) checkPermissions(ctx context.Context, call *op.Call, c *command) error {
	s, caller, err := a.authenticator.authenticate(ctx, call, true)
	if err != nil {
		return err
	}
	defer s.close()
	o, in := c.ops[0], c.prepared[0]
	decision, err := decide(s, caller, o, in, call.Trace)
	if err != nil {
		return err
	}
	f := decision.Fault(o.Need)
	if f == nil {
		return nil
	}
	if err := checkAuditBudget(s, &caller); err != nil {
		return err
	}
	a.traces.denied(caller, call, o, op.TargetOf(o, in), decision)
	if c.entry.Batch {
		return f.With("index", int64(0))
	}
	return f
}

// screen rejects every command with a wrong secret. Without a caller, it rejects every
// command that the state machine would reject. Other denials of an
// authenticated caller go on to the log, which records them in the audit trail.
func (a *authorizer) screen(ctx context.Context, call *op.Call, caller op.Caller, c *command) error {
	discloses := op.Discloses(c.ops[0])
	if discloses && a.screenPublished(ctx, call, caller, c) == nil {
		return nil // without a read round, since the handler repeats the checks
	}
	err := a.log.Confirm(ctx)
	if err == nil {
		err = a.screenPublished(ctx, call, caller, c)
	}
	if wrong, ok := errors.AsType[*op.WrongSecret](err); ok {
		return a.wrongSecrets.count(ctx, wrong, call.Address)
	}
	if caller.ID == "" || discloses || isUnauthorized(err) {
		return err
	}
	return nil
}

// screenPublished runs the operation's Screen in the published state. A command that was
// applied before under the same idempotency key passes: the log returns its result.
func (a *authorizer) screenPublished(ctx context.Context, call *op.Call, caller op.Caller, c *command) (err error) {
	defer state.Guard(&err)
	s, err := a.states.open(ctx)
	if err != nil {
		return err
	}
	defer s.close()
	if fsm.Happened(s.view, &c.entry, s.time) && !isNewGuess(s, c) {
		return nil
	}
	in, f := op.Load(c.ops[0], c.logged[0])
	if f != nil {
		return f
	}
	decision, err := decide(s, caller, c.ops[0], in, call.Trace)
	if err != nil || !decision.Allowed {
		return err // a caller without permission must not learn whether the secret is right
	}
	view := s.viewFor(caller, call.Trace)
	return c.ops[0].Screen(op.NewView(view, nil), in)
}

// isNewGuess reports whether a command has a password, and the idempotency key of another input. The time of the check can show
// whether the password is right, so a wrong one must be counted. Without a caller, each input has keys of its own.
func isNewGuess(s *openState, c *command) bool {
	return c.caller.ID != "" && checksPassword(c.ops[0]) && !fsm.Repeats(s.view, c.entry.Idempotency, s.time)
}

// isUnauthorized reports whether err is a fault with the HTTP status 401.
func isUnauthorized(err error) bool {
	f, ok := fault.Of(err)
	if !ok {
		return false
	}
	info, _ := fault.Lookup(f.Code)
	return info.Status == 401
}

// runBefore calls the Before of a command if the caller is authorized. Others go on to
// the log, which records the denial in the audit trail.
func (a *authorizer) runBefore(ctx context.Context, call *op.Call, c *command) error {
	for _, o := range c.ops {
		if a.before[o.Name] != nil && c.entry.Batch {
			return fault.New(fault.ValidationFailed, "%s affects the nodes and can't be part of a batch; call it alone", o.Name)
		}
	}
	before := a.before[call.Op]
	if before == nil {
		return nil
	}
	s, caller, err := a.authenticator.authenticate(ctx, call, true)
	if err != nil {
		return err
	}
	defer s.close()
	in, f := op.Decode(c.ops[0], c.inputs[0])
	if f != nil {
		return f
	}
	decision, err := decide(s, caller, c.ops[0], in, call.Trace)
	if err != nil || !decision.Allowed {
		return err
	}
	_, err = before(ctx, in)
	return err
}

// externalAction returns the effect of a command outside of the state, after checking
// it and adding its exact subject to the log entry. Two kinds of calls skip the check:
// calls by callers without permission, whose denial the log records, and repeated ones,
// which get the stored result.
func (a *authorizer) externalAction(ctx context.Context, call *op.Call, c *command) (action *ExternalAction, err error) {
	defer state.Guard(&err)
	for i, o := range c.ops {
		if _, found := a.externalActions[o.Name]; found && c.entry.Batch {
			return nil, fault.New(fault.ValidationFailed, "%s has effects outside of the state and can't be part of a batch; call it alone", o.Name).With("index", int64(i))
		}
	}
	o, item := c.ops[0], &c.entry.Items[0]
	external, found := a.externalActions[o.Name]
	if !found {
		return nil, nil
	}
	in, f := op.Load(o, c.logged[0])
	if f != nil {
		return nil, f
	}
	s, caller, err := a.authenticator.authenticate(ctx, call, true)
	if err != nil {
		return nil, err
	}
	defer s.close()
	decision, err := decide(s, caller, o, in, call.Trace)
	if err != nil || decision.Fault(o.Need) != nil || fsm.Happened(s.view, &c.entry, s.time) {
		return &external, err
	}
	if in, err = external.Check(ctx, in); err != nil {
		return nil, err
	}
	logged, err := op.Logged(o, c.logged[0], in)
	if err == nil {
		item.Input, item.Schema = logged.Append(nil), op.SchemaOf(o, logged)
	}
	return &external, err
}

// countDenied counts a command that the state machine denied for lack of permission.
// Only the code shows that, because a caller may not learn more.
func (a *authorizer) countDenied(caller op.Caller, f *fault.Fault) {
	if f.Code == fault.PermissionDenied || f.Code == fault.InsufficientScope || f.Code == fault.NotFound {
		a.spendDenials(limitedAs(&caller), 1)
	}
}

// loggedDenials limits the denied commands of one principal that enter the log, each with an
// audit entry of its own. Further ones are denied on this node and share entries, so that no
// principal can fill the log with them.
var loggedDenials = ratelimit.Rate{Units: 10, Window: time.Second}

// unbudgetedLeaks limits the audit records for the secrets in the Relief commands of a principal whose budget for them is used up.
var unbudgetedLeaks = ratelimit.Rate{Units: growth.Ration, Window: time.Minute}

// recordsLeak reports whether a secret in a Relief command leaves an audit record. The command passes either way, without the secret.
func (a *authorizer) recordsLeak(ctx context.Context, caller *op.Caller) bool {
	if !fault.Is(a.traces.checkBudget(ctx, caller), fault.RateLimited) {
		return true
	}
	_, _, ok := a.denied.Spend(ratelimit.Of("leaks", string(limitedAs(caller))), unbudgetedLeaks, 1, a.clock())
	return ok
}

// exceeded reports whether the next denial of a principal must stay out of the log.
func (a *authorizer) exceeded(actor urn.ID) bool { return a.spendDenials(actor, 0) == 0 }

// spendDenials counts denials of a principal, and returns how many more can enter the log. Each ten seconds have their own
// budget: a single one would stay exhausted for as long as the clock was set back.
func (a *authorizer) spendDenials(actor urn.ID, n int64) (left int64) {
	now := a.clock()
	left, _, _ = a.denied.Spend(ratelimit.Of(string(actor))+ratelimit.Key(now.Unix()/10), loggedDenials, n, now)
	return left
}
