package gateway

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

const (
	// revisionTimeout is how long a call waits for the revision that it asks for.
	revisionTimeout = 5 * time.Second
	// localTimeout is how long an operation about the node waits for a confirmed state.
	// After that it uses the state that the node has: an operator must be able to find
	// the cause while there is no quorum.
	localTimeout = time.Second
)

// authenticator finds the caller of a call by its credentials. Each method returns the
// state in which it found the caller, and the caller of the method closes that.
type authenticator struct {
	catalog *op.Catalog
	log     Log
	states  *stateReader
	traces  *traceWriter
}

// authenticate returns the caller, or rejects the call. Only a confirmed state may
// reject it. The state that authenticate returns is confirmed if that is asked for, and
// may be older otherwise.
func (a *authenticator) authenticate(ctx context.Context, call *op.Call, confirmed bool) (opened *openState, found op.Caller, err error) {
	defer state.Guard(&err)
	known := false
	if !confirmed {
		s, caller, err := a.inNewest(ctx, call)
		if known = err == nil; known {
			if !call.Stale || call.MinRevision <= s.head.Revision {
				return s, caller, nil
			}
			s.close()
		}
	}
	if !known {
		if err := a.log.Confirm(ctx); err != nil {
			return nil, op.Caller{}, err
		}
	}
	s, caller, err := a.inNewestTraced(ctx, call)
	if err != nil || call.MinRevision <= s.head.Revision {
		return s, caller, err
	}
	// Only authenticated callers may wait: others must not be able to hold connections.
	s.close()
	waiting, cancel := context.WithTimeout(ctx, revisionTimeout)
	defer cancel()
	if err := a.log.WaitRevision(waiting, call.MinRevision); err != nil {
		return nil, op.Caller{}, err
	}
	return a.inNewestTraced(ctx, call)
}

// sender authenticates the caller of a command. A single open command needs no
// credentials; its caller is empty then.
func (a *authenticator) sender(ctx context.Context, call *op.Call) (*openState, op.Caller, error) {
	if o, ok := a.catalog.Lookup(call.Op); ok && o.Open && len(call.Items) == 0 && call.Token == "" && call.ActAs == "" {
		s, err := a.states.open(ctx)
		return s, op.Caller{}, err
	}
	return a.authenticate(ctx, call, false)
}

// reader authenticates the caller of a query. An open query ignores credentials, and a public read needs none.
func (a *authenticator) reader(ctx context.Context, call *op.Call, o *op.Operation) (*openState, op.Caller, error) {
	var caller op.Caller
	switch {
	case isVisitor(call, o):
		caller = op.Caller{ID: op.Visitor, Kind: identity.KindUser}
	case !o.Open:
		return a.authenticate(ctx, call, !call.Stale)
	}
	if err := a.log.Confirm(ctx); err != nil {
		return nil, op.Caller{}, err
	}
	s, err := a.states.open(ctx)
	return s, caller, err
}

// operator authenticates the caller of an operation about the node.
func (a *authenticator) operator(ctx context.Context, call *op.Call) (*openState, op.Caller, error) {
	confirming, cancel := context.WithTimeout(ctx, localTimeout)
	defer cancel()
	s, caller, err := a.authenticate(confirming, call, true)
	if err == nil {
		s.request.ctx = ctx // the state stays open longer than the confirmation may take
	}
	if f, ok := fault.Of(err); err == nil || ok && !retryable(f) {
		return s, caller, err
	}
	return a.authenticate(ctx, call, false)
}

// inNewestTraced is inNewest that also records a principal who may not act for others.
func (a *authenticator) inNewestTraced(ctx context.Context, call *op.Call) (*openState, op.Caller, error) {
	s, caller, err := a.inNewest(ctx, call)
	if err != nil {
		if caller.ID != "" {
			if limited := a.traces.checkBudget(ctx, &caller); limited != nil {
				return nil, op.Caller{}, limited
			}
			a.traces.deniedActing(caller, call)
		}
		return nil, op.Caller{}, err
	}
	return s, caller, nil
}

// inNewest checks the credentials in the newest published state. With an error there
// may be a caller; see apikey.Authenticate.
func (a *authenticator) inNewest(ctx context.Context, call *op.Call) (opened *openState, caller op.Caller, err error) {
	s, err := a.states.open(ctx)
	if err != nil {
		return nil, op.Caller{}, err
	}
	defer func() {
		if opened == nil { // also if a read has panicked
			s.close()
		}
	}()
	caller, f := a.callerIn(s.view, s.time, call)
	if f != nil {
		return nil, caller, f
	}
	return s, caller, nil
}

// verify checks the token of a call.
func (a *authenticator) verify(v state.View, now state.Time, call *op.Call) (impersonation.Claim, *fault.Fault) {
	if call.Proof != nil {
		return impersonation.Claim{Claim: apikey.Claim(*call.Proof), Impersonation: call.Impersonation}, nil
	}
	token, _ := urn.ParseToken(call.Token) // a malformed token is rejected like an unknown one
	claim, f := apikey.VerifyToken(v, token, now)
	return claimOf(a.catalog, call, claim), f
}

// callerIn returns the caller of a call in a state.
func (a *authenticator) callerIn(v state.View, now state.Time, call *op.Call) (caller op.Caller, f *fault.Fault) {
	claim, f := a.verify(v, now, call)
	if f != nil {
		return op.Caller{}, f
	}
	if caller, f = impersonation.Authenticate(v, claim, now); f == nil {
		call.Principal, caller.ByFileLink = caller.Actor(), call.Link != "" && call.Proof != nil
		if caller.OnBehalfOf() != "" {
			call.Under = caller.Impersonation
		}
	}
	return caller, f
}

// claimOf adds to the principal of a key the user for whom the call asks to act.
func claimOf(catalog *op.Catalog, call *op.Call, key apikey.Claim) impersonation.Claim {
	if call.ActAs != "" {
		key.Principal, key.Host = call.ActAs, key.Principal
	}
	o, ok := catalog.Lookup(call.Op)
	return impersonation.Claim{Claim: key, Impersonation: call.Impersonation, Apart: ok && o.IgnoresImpersonation}
}

// isAuthFailure reports whether err is an authentication failure.
func isAuthFailure(err error) bool {
	return fault.Is(err, fault.Unauthenticated) || fault.Is(err, fault.APIKeyInvalid) ||
		fault.Is(err, fault.SessionRevoked) || fault.Is(err, fault.TokenExpired)
}
