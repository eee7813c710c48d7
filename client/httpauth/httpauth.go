// Package httpauth gives each request of a net/http application a client with the rights of the request's principal:
//
//	auth, err := httpauth.New(c, httpauth.OpenPaths("/health"))
//	mux.Handle("PUT /notes/{id}", auth.Require("write", "id")(update))
//	err = http.ListenAndServe(address, auth.Middleware(mux))
//
// Handlers call the store with Client(r.Context()). The principal is the owner of the bearer token, or in host mode the user
// that the application has logged in. No other header and no cookie is read.
package httpauth

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"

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
	client *client.Client
	open   []string // escaped like the paths of requests
	// user is set in host mode.
	user       func(*http.Request) (urn.ID, error)
	hasHostKey bool
	logger     *slog.Logger
}

// New returns an Auth that derives the clients of requests from c. In token mode, the default, the token of c is never used.
func New(c *client.Client, options ...Option) (*Auth, error) {
	if c == nil {
		return nil, errors.New("httpauth: the client is nil; create one with client.New")
	}
	a := &Auth{client: c, logger: slog.Default()}
	for _, option := range options {
		if err := option(a); err != nil {
			return nil, err
		}
	}
	if a.hasHostKey && a.user == nil {
		return nil, errors.New("httpauth: a host key needs the user of each request; add the option PrincipalFunc")
	}
	return a, nil
}

// caller is the value in the context of an authenticated request.
type caller struct {
	client    *client.Client
	principal *identity.Principal
}

type contextKey struct{}

// Client returns the client of the request's principal. It returns nil on open paths and outside of Middleware.
func Client(ctx context.Context) *client.Client {
	c, _ := ctx.Value(contextKey{}).(caller)
	return c.client
}

// Principal returns the principal of the request, or nil where Client does.
func Principal(ctx context.Context) *identity.Principal {
	c, _ := ctx.Value(contextKey{}).(caller)
	return c.principal
}

// Middleware asks the store for the principal of each request, and calls next with its client in the context. It responds
// with 401 if the request has no valid principal, and with 503 if the store is unreachable.
func (a *Auth) Middleware(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if a.isOpen(r.URL) {
			next.ServeHTTP(w, r)
			return
		}
		c, err := a.clientOf(r)
		if err != nil {
			a.refuse(w, r, err)
			return
		}
		principal, err := identity.Me.Call(r.Context(), c, identity.MeInput{})
		if err != nil {
			a.refuse(w, r, a.refusal(err))
			return
		}
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), contextKey{}, caller{c, &principal})))
	})
}

// Require returns a middleware that admits a request only if its principal may perform the action on the object whose ID is
// the path value with the given name. Otherwise it responds with 404 or 403, as the store does. It belongs inside Middleware.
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
	switch {
	case id == "":
		return errors.New("the route has no path value " + name)
	case c == nil:
		return unauthenticated()
	case !urn.IsValid(id, urn.PrefixObject):
		return op.NotFound()
	}
	verdict, err := access.Check.Call(r.Context(), c, access.Question{Action: action, ObjectID: id})
	if err == nil && !verdict.Allowed {
		// Only a principal that can read the object may learn that it exists.
		if _, err = objects.Get.Call(r.Context(), c, objects.GetInput{ID: id}); err == nil {
			return fault.New(fault.PermissionDenied, "you may not do this with the object; ask its owner")
		}
	}
	if err != nil {
		return a.refusal(err)
	}
	return nil
}

// clientOf returns the client for the credentials of a request.
func (a *Auth) clientOf(r *http.Request) (*client.Client, error) {
	if a.user == nil {
		token, f := wire.Bearer(r.Header["Authorization"])
		if f != nil || token == "" {
			return nil, unauthenticated()
		}
		return a.client.WithToken(token), nil
	}
	user, err := a.user(r)
	if err != nil {
		return nil, errors.New("failed to find the user: " + err.Error()) // a fault in err is not meant for the caller
	}
	// ActingAs with an empty ID would have the rights of the host.
	if _, f := urn.ParsePrincipal(string(user)); f != nil {
		return nil, unauthenticated()
	}
	return a.client.ActingAs(user), nil
}

// isOpen reports whether the path of a URL is open. A path that a router or a proxy could resolve to another one never is.
func (a *Auth) isOpen(u *url.URL) bool {
	for segment := range strings.SplitSeq(u.Path, "/") {
		if name, _, _ := strings.Cut(segment, ";"); name == "." || name == ".." || strings.Contains(segment, `\`) {
			return false
		}
	}
	path := u.EscapedPath()
	return slices.ContainsFunc(a.open, func(entry string) bool {
		return path == entry || strings.HasSuffix(entry, "/") && strings.HasPrefix(path, entry)
	})
}

func unauthenticated() *fault.Fault {
	return fault.New(fault.Unauthenticated, "the request has no valid credentials; log in, or send a bearer token")
}

// refusal converts the error of a call to the store: to a fault if the caller may see it, and otherwise to a plain error.
func (a *Auth) refusal(err error) error {
	f, ok := fault.Of(err)
	if !ok || f.Status() >= http.StatusInternalServerError {
		return fault.New(fault.DependencyUnavailable, "the store is unavailable; retry later").Wrap(err)
	}
	aboutUser := slices.ContainsFunc(f.Items, func(i fault.Item) bool { return i.Header == wire.HeaderActAs })
	switch status := f.Status(); {
	case aboutUser && f.Code != fault.PermissionDenied:
		return unauthenticated()
	case aboutUser, a.user != nil && status == http.StatusUnauthorized:
		return errors.New("the store rejects the host key: " + f.Error())
	case status == http.StatusBadRequest, status == http.StatusUnprocessableEntity:
		return errors.New("the store rejects the check: " + f.Error())
	}
	return f
}

// refuse responds with a fault, or with 500 for another error. It logs the causes that the response omits.
func (a *Auth) refuse(w http.ResponseWriter, r *http.Request, err error) {
	f, ok := fault.Of(err)
	if !ok {
		f = fault.New(fault.Internal, "the application failed to check the request; its log has the details").Wrap(err)
	}
	if f.Status() >= http.StatusInternalServerError && r.Context().Err() == nil {
		a.logger.ErrorContext(r.Context(), "failed to check a request with the store", "error", errors.Unwrap(f))
	}
	_ = wire.WriteProblem(w, f, "") // it fails only if the caller is gone
}
