package wire

import (
	"strings"

	"github.com/weir-store/weir/core/op"
)

// The routes for logins through an identity provider. Between the two requests, a cookie links
// the browser to its login.
const (
	// LoginPath redirects to an identity provider. It runs LoginOperation.
	LoginPath      = "/v1/auth/oidc/{provider}/start"
	LoginOperation = "oidc.start"
	// CallbackPath is the redirect URI for identity providers. It runs CallbackOperation.
	CallbackPath      = "/v1/auth/oidc/{provider}/callback"
	CallbackOperation = "oidc.finish"
)

// A web page can have the browser store its session where scripts cannot read it: it logs in
// with ?session=cookie, and the browser sends the session with each call.
const (
	ParamSession = "session"
	InCookies    = "cookie"
	// CookieAccess, CookieRefresh and CookieDevice are the cookies for the tokens.
	CookieAccess  = "__Host-weir-access"
	CookieRefresh = "__Host-weir-refresh"
	CookieDevice  = "__Host-weir-device"
	// LogoutOperation deletes the first two.
	LogoutOperation = "session.logout"
)

// BeforeLogin reports whether an operation is for callers without a session: to log in,
// register, recover an account or unsubscribe. It ignores the session cookie.
func BeforeLogin(o *op.Operation) bool {
	return o.Entry || o.OneClick || o.Open && strings.HasPrefix(o.Name, "auth.")
}

// IssuesSession reports whether the response of an operation may contain session tokens that a browser can store in cookies.
func IssuesSession(o *op.Operation) bool {
	_, enters := o.Output.Field("access_token")
	return enters && !o.OAuth
}
