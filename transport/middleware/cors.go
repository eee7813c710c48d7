package middleware

import (
	"net/http"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/transport/wire"
)

// Origins are the sites whose pages may call this server from a browser:
// https://app.example.org, https://*.example.org for all names with one label in place of *,
// or * for all sites.
type Origins struct {
	Allowed []string
	// Credentials allows browsers to send cookies. It cannot be combined with *.
	Credentials bool
}

// crossOrigin detects requests that a browser makes for a page of another site.
var crossOrigin = http.NewCrossOriginProtection()

// Admit rejects a call with cookies that a browser makes for a page of a site that is not
// allowed. Reads pass, because such a page cannot see the response.
func (o *Origins) Admit(r *http.Request) *fault.Fault {
	if o.Credentials && o.allows(r.Header.Get("Origin")) != "" {
		return nil
	}
	if err := crossOrigin.Check(r); err != nil {
		return fault.New(fault.CSRF, "cross-site request rejected; make the call from a page of this site").Wrap(err)
	}
	return nil
}

// Require rejects a request with an Origin that is not allowed, even the origin of this server: a page can
// resolve its own host name to the address of a node.
func (o *Origins) Require(r *http.Request) *fault.Fault {
	if origins := r.Header["Origin"]; len(origins) > 0 && o.allows(origins[0]) == "" {
		return fault.New(fault.CSRF, "requests from this origin are not allowed; add it to --cors-origins")
	}
	return nil
}

// allows returns the value of Access-Control-Allow-Origin for an origin; "" means none.
func (o *Origins) allows(origin string) string {
	if origin != "" && slices.ContainsFunc(o.Allowed, func(allowed string) bool { return matches(allowed, origin) }) {
		return origin
	}
	if slices.Contains(o.Allowed, "*") {
		return "*"
	}
	return ""
}

func matches(allowed, origin string) bool {
	before, after, pattern := strings.Cut(allowed, "*")
	if !pattern || before == "" {
		return allowed == origin
	}
	label, begins := strings.CutPrefix(origin, before)
	label, ends := strings.CutSuffix(label, after)
	return begins && ends && label != "" && !strings.ContainsAny(label, "./:@")
}

// Headers that browsers may send and read in addition to the safelisted ones. All responses
// share the slices.
var (
	corsMethods = []string{strings.Join(wire.Methods(), ", ")}
	corsHeaders = []string{strings.Join([]string{
		"Authorization", wire.HeaderAPIKey, "Content-Type", "If-Match", "If-None-Match", wire.HeaderRequestID, wire.HeaderTraceparent, wire.HeaderActAs, wire.HeaderImpersonation, wire.HeaderIdempotencyKey,
		wire.HeaderMinRevision, wire.HeaderIncarnation, wire.HeaderParentTrace, wire.HeaderTraceScope, wire.HeaderEnvironment, wire.HeaderOrg, wire.HeaderLastEventID,
		wire.HeaderMCPVersion, wire.HeaderMCPMethod, wire.HeaderMCPName,
		"Weir-Admit", "Range", "If-Range", "Content-Digest", "Weir-Metadata", wire.HeaderTus, "Upload-Length", "Upload-Offset", wire.HeaderUploadMetadata, wire.HeaderMethodOverride,
	}, ", ")}
	corsExposed = []string{strings.Join([]string{
		"ETag", "Location", "Link", wire.HeaderLimit, wire.HeaderLimitPolicy, "X-Ratelimit-Limit", "X-Ratelimit-Remaining", "X-Ratelimit-Reset", "Retry-After", wire.HeaderRequestID, wire.HeaderRevision, wire.HeaderIncarnation, wire.HeaderReplayed,
		wire.HeaderConsistency, wire.HeaderImpersonation, wire.HeaderNext, wire.HeaderQuotaWarning, "Deprecation", "Sunset", "WWW-Authenticate",
		"Content-Disposition", "Content-Range", "Accept-Ranges", wire.HeaderReprDigest, wire.HeaderTus, "Upload-Length", "Upload-Offset", "Upload-Expires", "Weir-File",
		wire.HeaderUploadMetadata, "Tus-Version", "Tus-Extension", wire.HeaderFindings, wire.HeaderOutdated,
	}, ", ")}
	corsAge = []string{"600"}
	yes     = []string{"true"}
)

// Cross sets CORS headers and responds to preflight requests, before authentication. Errors
// have these headers too, so that pages can read them.
func Cross(o Origins, next http.Handler) http.Handler {
	if len(o.Allowed) == 0 {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Add("Vary", "Origin")
		origin := o.allows(r.Header.Get("Origin"))
		if origin == "" || r.Header.Get("Origin") == "" {
			next.ServeHTTP(w, r)
			return
		}
		h["Access-Control-Allow-Origin"] = []string{origin}
		if o.Credentials {
			h["Access-Control-Allow-Credentials"] = yes
		}
		if r.Method == http.MethodOptions && r.Header.Get("Access-Control-Request-Method") != "" {
			h["Access-Control-Allow-Methods"], h["Access-Control-Allow-Headers"], h["Access-Control-Max-Age"] = corsMethods, corsHeaders, corsAge
			w.WriteHeader(http.StatusNoContent)
			return
		}
		h["Access-Control-Expose-Headers"] = corsExposed
		next.ServeHTTP(w, r)
	})
}
