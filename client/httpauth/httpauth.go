// Package httpauth gives each request of a net/http application a client with the rights of the request's principal:
//
//	auth, err := httpauth.New(c, httpauth.OpenPaths("/health"))
//	mux.Handle("PUT /notes/{id}", auth.Require("write", "id")(update))
//	err = http.ListenAndServe(address, auth.Middleware(mux))
//
// Handlers call the store with Client(r.Context()). The principal is the owner of the bearer token, or in host mode the user
// that the application has logged in. No other header and no cookie is read, except by the function of TokenFunc.
package httpauth

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/netip"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/transport/wire"
)

// Auth authenticates requests with a store. It is safe for concurrent use.
type Auth struct {
	client         *client.Client
	open, optional paths
	// token replaces the header Authorization, unless it is nil.
	token func(*http.Request) string
	// user is set in host mode.
	user       func(*http.Request) (urn.ID, error)
	hasHostKey bool
	logger     *slog.Logger
}

// New returns an Auth that derives the clients of requests from c. In token mode, the default, the token of c is never used.
// These clients do not wait for rate limits, and send the peer address of their request as X-Forwarded-For.
func New(c *client.Client, options ...Option) (*Auth, error) {
	if c == nil {
		return nil, errors.New("httpauth: the client is nil; create one with client.New")
	}
	a := &Auth{client: c.WithoutLimitWaits(), logger: slog.Default()}
	for _, option := range options {
		if err := option(a); err != nil {
			return nil, err
		}
	}
	if a.hasHostKey && a.user == nil {
		return nil, errors.New("httpauth: a host key needs the user of each request; add the option PrincipalFunc")
	}
	if a.token != nil && a.user != nil {
		return nil, errors.New("httpauth: host mode reads no tokens; use either TokenFunc or PrincipalFunc")
	}
	return a, nil
}

// caller is the value in the context of a request. An anonymous visitor has no principal.
type caller struct {
	client    *client.Client
	principal *identity.Principal
}

type contextKey struct{}

// Client returns the client of the request's principal, or of an anonymous visitor. It returns nil on open paths and outside of Middleware.
func Client(ctx context.Context) *client.Client {
	c, _ := ctx.Value(contextKey{}).(caller)
	return c.client
}

// Principal returns the principal of the request, or nil for an anonymous visitor and where Client returns nil.
func Principal(ctx context.Context) *identity.Principal {
	c, _ := ctx.Value(contextKey{}).(caller)
	return c.principal
}

// Middleware asks the store for the principal of each request, and calls next with its client in the context. It responds
// with 401 if the request has no valid principal, and with 503 if the store is unreachable.
//
// It answers a CORS preflight for a path that is not open with 204 and does not call next, so a CORS middleware must wrap it.
func (a *Auth) Middleware(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		open, optional := a.open.longestMatch(r.URL), a.optional.longestMatch(r.URL)
		if open > 0 && open >= optional {
			next.ServeHTTP(w, r)
			return
		}
		if isPreflight(r) {
			w.WriteHeader(http.StatusNoContent)
			return
		}
		found, err := a.authenticate(r, optional > 0)
		if err != nil {
			a.refuse(w, r, err)
			return
		}
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), contextKey{}, found)))
	})
}

func isPreflight(r *http.Request) bool {
	return r.Method == http.MethodOptions && r.Header.Get("Origin") != "" && r.Header.Get("Access-Control-Request-Method") != ""
}

// authenticate returns the caller of a request for a path that is not open.
func (a *Auth) authenticate(r *http.Request, optional bool) (caller, error) {
	base := a.client
	if address, ok := visitorAddress(r); ok {
		base = base.ForwardedFor(address)
	}
	c, err := a.clientOf(r, base)
	switch {
	case err != nil:
		return caller{}, err
	case c == nil && optional:
		return caller{client: base.WithToken("")}, nil
	case c == nil:
		return caller{}, unauthenticated()
	}
	principal, err := identity.Me.Call(r.Context(), c, identity.MeInput{Admit: identity.AdmitObjects})
	if err != nil {
		return caller{}, refusal(err, a.user != nil)
	}
	return caller{c, &principal}, nil
}

// clientOf derives the client for the credential of a request from base. It returns nil if the request has no credential.
func (a *Auth) clientOf(r *http.Request, base *client.Client) (*client.Client, error) {
	if a.user == nil {
		token, err := a.tokenOf(r)
		if err != nil || token == "" {
			return nil, err
		}
		return base.WithToken(token), nil
	}
	user, err := a.user(r)
	if err != nil {
		return nil, errors.New("failed to find the user: " + err.Error()) // a fault in err is not meant for the caller
	}
	if user == "" { // ActingAs would have the rights of the host
		return nil, nil
	}
	if _, f := urn.ParsePrincipal(string(user)); f != nil {
		return nil, unauthenticated()
	}
	return base.ActingAs(user), nil
}

func (a *Auth) tokenOf(r *http.Request) (string, error) {
	if a.token != nil {
		return a.token(r), nil
	}
	values := r.Header["Authorization"]
	if len(values) == 1 && values[0] == "" {
		return "", nil
	}
	token, f := wire.Bearer(values)
	if f != nil {
		return "", unauthenticated()
	}
	return token, nil
}

// visitorAddress returns the peer address of a request, if it has one. Middlewares for reverse proxies set it without a port.
func visitorAddress(r *http.Request) (netip.Addr, bool) {
	if withPort, err := netip.ParseAddrPort(r.RemoteAddr); err == nil {
		return withPort.Addr(), true
	}
	address, err := netip.ParseAddr(r.RemoteAddr)
	return address, err == nil
}

// Require returns a middleware that admits a request only if its principal may perform the action on the object whose ID is
// the path value with the given name. Otherwise it responds with 404 or 403, as the store does, and to an anonymous visitor
// with 401. It belongs inside Middleware.
func (a *Auth) Require(action, name string) func(http.Handler) http.Handler {
	return func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if err := a.check(r, action, name); err != nil {
				a.refuse(w, r, err)
				return
			}
			next.ServeHTTP(w, r)
		})
	}
}

func (a *Auth) check(r *http.Request, action, name string) error {
	c, id := Client(r.Context()), urn.ID(r.PathValue(name))
	anonymous, valid := Principal(r.Context()) == nil, urn.IsValid(id, urn.PrefixObject)
	switch {
	case id == "":
		return errors.New("the route has no path value " + name)
	case c == nil, anonymous && !valid:
		return unauthenticated()
	case !valid:
		return op.NotFound()
	}
	asHost := a.user != nil && !anonymous
	verdict, err := access.Check.Call(r.Context(), c, access.Question{Action: action, ObjectID: id, Admit: identity.AdmitObjects})
	switch {
	case err != nil:
		return refusal(err, asHost)
	case verdict.Allowed:
		return nil
	case anonymous:
		return unauthenticated()
	}
	// Only a principal that can read the object may learn that it exists.
	if _, err := objects.Get.Call(r.Context(), c, objects.GetInput{ID: id}); err != nil {
		return refusal(err, asHost)
	}
	return fault.New(fault.PermissionDenied, "you may not do this with the object; ask its owner")
}
