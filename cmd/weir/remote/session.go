package remote

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
)

// Session contains what a login returned besides the access token.
type Session struct {
	// Refresh is exchanged for new tokens when the access token expires.
	Refresh string    `json:"refresh_token"`
	Expires time.Time `json:"expires_at"`
	// Lifetime is the number of seconds for which the access token was issued, if that is known.
	Lifetime int64 `json:"expires_in,omitempty"`
	// Device is sent with the next login.
	Device string `json:"device_token,omitempty"`
	// context is the name under which the session is saved.
	context string
}

// renewal is the remaining lifetime at which an access token is replaced. It exceeds the time limit
// of most calls.
const renewal = time.Minute

// SetSession stores the tokens of a login, or of its renewal.
func (e *Endpoint) SetSession(t session.Tokens, device string) {
	e.Token = t.AccessToken
	expires := time.Now().Add(time.Duration(t.ExpiresIn) * time.Second).UTC()
	e.Session = &Session{Refresh: t.RefreshToken, Expires: expires, Lifetime: t.ExpiresIn, Device: device}
}

// expires reports whether the access token is due for renewal. A short-lived one is used for half of its lifetime.
func (s *Session) expires() bool {
	if s == nil {
		return false
	}
	margin := renewal
	if s.Lifetime > 0 {
		margin = min(margin, time.Duration(s.Lifetime)*time.Second/2)
	}
	return time.Until(s.Expires) < margin
}

// Device returns the device token of the last login to the servers; empty if there is none.
func (c Contexts) Device(name string, servers []string) string {
	f, err := c.read()
	if e := f.Contexts[name]; err == nil && e.Session != nil && slices.Equal(e.Servers, servers) {
		return e.Session.Device
	}
	return ""
}

// Renew returns an endpoint with a valid access token. If the one in the context expires soon, it
// gets new tokens, once for all processes: a refresh token that is used twice ends the session.
func (t *Target) Renew(e Endpoint) (Endpoint, error) {
	if !e.Session.expires() {
		return e, nil
	}
	err := t.Contexts.update(func(f *contextFile) error {
		name := e.Session.context
		saved := f.Contexts[name]
		if saved.Session == nil || !saved.serves(e.Servers) {
			return &failure.UsageError{Key: name, Problem: "the context was removed or replaced", Fix: "run the command again"}
		}
		if saved.Session.expires() {
			tokens, err := t.refresh(saved)
			if err != nil {
				return &failure.CallError{Err: err}
			}
			saved.SetSession(tokens, saved.Session.Device)
			f.Contexts[name] = saved
		}
		e.Token, e.Session = saved.Token, saved.Session
		e.Session.context = name
		return nil
	})
	return e, err
}

// refresh gets new tokens. The idempotency key depends on the refresh token, so a later run can
// repeat a request whose response was lost.
func (t *Target) refresh(e Endpoint) (session.Tokens, error) {
	var tokens session.Tokens
	input, err := op.Marshal(session.RefreshInput{Token: e.Session.Refresh})
	if err != nil {
		return tokens, err
	}
	runner, err := t.Dial(Endpoint{Servers: e.Servers, CAFile: e.CAFile})
	if err != nil {
		return tokens, err
	}
	ctx, cancel := t.Context(context.Background())
	defer cancel()
	digest := fmt.Sprintf("%x", sha256.Sum256([]byte(e.Session.Refresh)))
	key := digest[:8] + "-" + digest[8:12] + "-8" + digest[13:16] + "-8" + digest[17:20] + "-" + digest[20:32] // a UUID of version 8
	reply, err := runner.Run(ctx, &op.Call{Op: session.Refresh.Name, Operation: session.Refresh.Operation, Input: input, IdempotencyKey: key})
	if err != nil {
		return tokens, err
	}
	err = op.Unmarshal(reply.Output, &tokens)
	return tokens, err
}

// Renewing returns a runner that renews the session of an endpoint, for commands that outlast its access token.
func (t *Target) Renewing(r op.Runner, e Endpoint) op.Runner {
	return &renewing{runner: r, target: t, endpoint: e}
}

type renewing struct {
	runner op.Runner
	target *Target

	mu       sync.Mutex // guards endpoint
	endpoint Endpoint
}

// Run implements op.Runner.
func (r *renewing) Run(ctx context.Context, call *op.Call) (reply *op.Reply, err error) {
	for range 2 { // a concurrent call may replace the token while this one waits
		token, failed := r.token()
		if failed != nil {
			return nil, failed
		}
		if err != nil && token == call.Token {
			break
		}
		call.Token = token
		reply, err = r.runner.Run(ctx, call)
		if f, ok := fault.Of(err); !ok || f.Status() != http.StatusUnauthorized {
			break
		}
	}
	return reply, err
}

func (r *renewing) token() (_ string, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.endpoint, err = r.target.Renew(r.endpoint)
	return r.endpoint.Token, err
}
