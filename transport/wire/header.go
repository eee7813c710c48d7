package wire

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Header names in canonical form.
const (
	HeaderRequestID      = "X-Request-Id"
	HeaderTraceparent    = "Traceparent"
	HeaderActAs          = "X-Act-As"
	HeaderImpersonation  = "Impersonation"
	HeaderAPIKey         = "X-Api-Key"
	HeaderIdempotencyKey = "Idempotency-Key"
	HeaderReplayed       = "Idempotent-Replayed"
	HeaderRevision       = "Weir-Revision"
	HeaderMinRevision    = "Weir-Min-Revision"
	HeaderIncarnation    = "Weir-Incarnation"
	HeaderConsistency    = "Weir-Consistency"
	HeaderNext           = "Weir-Next"
	HeaderParentTrace    = "Weir-Parent-Trace"
	HeaderTraceScope     = "Weir-Trace-Scope"
	HeaderEnvironment    = "Weir-Environment"
	HeaderOrg            = "Weir-Org"
	HeaderLimit          = "Ratelimit"
	HeaderLimitPolicy    = "Ratelimit-Policy"
	HeaderQuotaWarning   = "Quota-Warning"
)

// CookieImpersonation is the cookie for the user's current impersonation.
const CookieImpersonation = "__Host-impersonation"

// Query parameters of all reads, in addition to the parameters of the operation.
const (
	ParamAt          = "at"
	ParamConsistency = "consistency"
	// ParamCount applies to lists: with the value exact, the response contains the length of
	// the whole list.
	ParamCount = "count"
	Exact      = "exact"
	// Stale is the value of consistency for a read without confirmation by a quorum.
	Stale = "stale"
	// Linearizable is the default value of consistency.
	Linearizable = "linearizable"
)

// The length limits of an idempotency key in characters. Keys for operations that return a
// one-time secret must be longer.
const (
	MinKey       = 16
	MaxKey       = 255
	MinSecretKey = 32
)

func badHeader(code fault.Code, name, why string) *fault.Fault {
	return fault.New(code, "%s %s", name, why).At(fault.Item{Header: name, Code: string(code), Detail: why})
}

// IdempotencyKey parses the values of Idempotency-Key: an RFC 9651 string or the plain
// characters. It returns "" if there is no key. A key that encrypts a one-time secret must be
// long.
func IdempotencyKey(values []string, secret bool) (string, *fault.Fault) {
	if len(values) == 0 {
		return "", nil
	}
	bad := func(why string) (string, *fault.Fault) {
		return "", badHeader(fault.IdempotencyInvalid, HeaderIdempotencyKey, why)
	}
	if len(values) > 1 {
		return bad("must not be repeated")
	}
	key, ok := unquote(strings.TrimSpace(values[0]))
	if !ok || strings.ContainsFunc(key, func(r rune) bool { return r < 0x21 || r > 0x7E }) {
		return bad("must contain only visible ASCII characters")
	}
	if len(key) < MinKey || len(key) > MaxKey {
		return bad("must have 16 to 255 characters")
	}
	if secret && len(key) < MinSecretKey {
		return bad("must have at least 32 characters if the response contains a one-time secret; use a UUID")
	}
	return key, nil
}

// unquote parses an RFC 9651 string. Text without quotes is returned unchanged.
func unquote(text string) (string, bool) {
	if !strings.HasPrefix(text, `"`) {
		return text, true
	}
	var b strings.Builder
	for i := 1; i < len(text); i++ {
		switch c := text[i]; c {
		case '"':
			return b.String(), i == len(text)-1
		case '\\':
			i++
			if i == len(text) || (text[i] != '"' && text[i] != '\\') {
				return "", false
			}
			b.WriteByte(text[i])
		default:
			b.WriteByte(c)
		}
	}
	return "", false
}

// QuoteKey formats an idempotency key as an RFC 9651 string.
func QuoteKey(key string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(key) + `"`
}

// MinRevision parses the values of Weir-Min-Revision; 0 means none.
func MinRevision(values []string) (uint64, *fault.Fault) {
	return number(values, HeaderMinRevision, "must be one decimal number, as returned in Weir-Revision")
}

// Incarnation parses the values of Weir-Incarnation; 0 means none.
func Incarnation(values []string) (uint64, *fault.Fault) {
	return number(values, HeaderIncarnation, "must be one decimal number, as returned in a response")
}

func number(values []string, name, form string) (uint64, *fault.Fault) {
	if len(values) == 0 {
		return 0, nil
	}
	n, err := strconv.ParseUint(values[0], 10, 64)
	if err != nil || len(values) > 1 {
		return 0, badHeader(fault.MalformedRequest, name, form)
	}
	return n, nil
}

// ActAs parses the values of X-Act-As: the user for whom a host application acts; "" means
// none.
func ActAs(values []string) (urn.ID, *fault.Fault) {
	if len(values) == 0 {
		return "", nil
	}
	if len(values) > 1 {
		return "", badHeader(fault.MalformedRequest, HeaderActAs, "must not be repeated")
	}
	id, f := urn.ParsePrincipal(values[0])
	if f == nil {
		f = urn.CheckPrincipalKind(id, "user")
	}
	if f != nil {
		return "", badHeader(f.Code, HeaderActAs, "must be the id of one user")
	}
	return id, nil
}

// Impersonation returns the impersonation of a request, from the header or else the cookie; ""
// means none. Host applications use X-Act-As instead.
func Impersonation(r *http.Request) (urn.ID, *fault.Fault) {
	values := r.Header[HeaderImpersonation]
	if len(values) == 0 {
		c, err := r.Cookie(CookieImpersonation)
		if err != nil || !urn.IsValid(urn.ID(c.Value), urn.PrefixImpersonation) {
			return "", nil // no cookie, or one that this server did not set
		}
		return urn.ID(c.Value), nil
	}
	switch id := urn.ID(values[0]); {
	case len(values) > 1 || !urn.IsValid(id, urn.PrefixImpersonation):
		return "", badHeader(fault.MalformedRequest, HeaderImpersonation, "must be the id of an impersonation that you started")
	case len(r.Header[HeaderActAs]) > 0:
		return "", badHeader(fault.AmbiguousCredentials, HeaderImpersonation, "cannot be combined with "+HeaderActAs)
	default:
		return id, nil
	}
}

// FormatImpersonation returns the value of the response header that names the call's
// impersonation.
func FormatImpersonation(i *op.Impersonation) string {
	return string(i.ID) + "; target=" + string(i.UserID) + "; expires=" + i.ExpiresAt.String()
}

// Trace parses the headers that link a call to its cause.
func Trace(h http.Header) (op.Trace, *fault.Fault) {
	for i := range traceHeaders {
		if len(h[traceHeaders[i].name]) > 0 {
			return parseTrace(h)
		}
	}
	return op.Trace{}, nil
}

func parseTrace(h http.Header) (t op.Trace, f *fault.Fault) {
	for i := range traceHeaders {
		part := &traceHeaders[i]
		values := h[part.name]
		if len(values) == 0 {
			continue
		}
		if len(values) > 1 || !urn.IsValid(urn.ID(values[0]), part.prefixes...) && (part.word == "" || urn.ID(values[0]) != part.word) {
			return op.Trace{}, badHeader(fault.MalformedRequest, part.name, "must be the id of "+part.of)
		}
		*part.id(&t) = urn.ID(values[0])
	}
	return t, nil
}

// SetTrace sets the headers that Trace parses.
func SetTrace(h http.Header, t op.Trace) {
	for i := range traceHeaders {
		part := &traceHeaders[i]
		if id := *part.id(&t); id != "" {
			h.Set(part.name, string(id))
		}
	}
}

// traceHeaders maps each header to its field in a trace. A header can accept a word in place of an id.
var traceHeaders = [...]struct {
	name, of string
	prefixes []string
	word     urn.ID
	id       func(*op.Trace) *urn.ID
}{
	{HeaderParentTrace, "an entry of the audit trail", []string{urn.PrefixAudit}, "", func(t *op.Trace) *urn.ID { return &t.ParentID }},
	{HeaderTraceScope, "a scope", []string{"scp", "org"}, "", func(t *op.Trace) *urn.ID { return &t.ScopeID }},
	{HeaderEnvironment, "an environment", []string{"env"}, "", func(t *op.Trace) *urn.ID { return &t.EnvironmentID }},
	{HeaderOrg, "an organization, or none", []string{urn.PrefixOrg}, op.Personal, func(t *op.Trace) *urn.ID { return &t.OrgID }},
}

// Bearer returns the token in the values of Authorization; "" means none.
func Bearer(values []string) (string, *fault.Fault) {
	switch len(values) {
	case 0:
		return "", nil
	case 1:
	default:
		return "", badHeader(fault.AmbiguousCredentials, "Authorization", "must not be repeated")
	}
	scheme, token, ok := strings.Cut(values[0], " ")
	token = strings.TrimSpace(token)
	if !ok || !strings.EqualFold(scheme, "Bearer") || token == "" {
		return "", badHeader(fault.Unauthenticated, "Authorization", "must have the form Bearer <key>")
	}
	return token, nil
}

// Credentials returns the token of a request, from Authorization or X-API-Key.
func Credentials(h http.Header) (string, *fault.Fault) {
	token, f := Bearer(h["Authorization"])
	keys := h[HeaderAPIKey]
	switch {
	case f != nil || len(keys) == 0:
		return token, f
	case token != "" || len(keys) > 1:
		return "", badHeader(fault.AmbiguousCredentials, HeaderAPIKey, "cannot be combined with another token")
	}
	return strings.TrimSpace(keys[0]), nil
}

// Accepts reports whether the values of Accept allow a media type. Without a value, all types
// are allowed.
func Accepts(values []string, mediaType string) bool {
	if len(values) == 0 {
		return true
	}
	mediaType, _, _ = strings.Cut(mediaType, ";")
	family, _, _ := strings.Cut(mediaType, "/")
	for _, value := range values {
		for one := range strings.SplitSeq(value, ",") {
			parts := strings.Split(one, ";")
			name := strings.ToLower(strings.TrimSpace(parts[0]))
			if (name == "*/*" || name == family+"/*" || name == mediaType) && !slices.ContainsFunc(parts[1:], zeroWeight) {
				return true
			}
		}
	}
	return false
}

// AcceptsGzip reports whether the values of Accept-Encoding allow gzip.
func AcceptsGzip(values []string) bool {
	for one := range strings.SplitSeq(strings.Join(values, ","), ",") {
		parts := strings.Split(one, ";")
		if strings.EqualFold(strings.TrimSpace(parts[0]), "gzip") {
			return !slices.ContainsFunc(parts[1:], zeroWeight)
		}
	}
	return false
}

// zeroWeight reports whether a parameter is q=0.
func zeroWeight(parameter string) bool {
	q, ok := strings.CutPrefix(strings.ReplaceAll(strings.ToLower(parameter), " ", ""), "q=")
	return ok && strings.Trim(q, "0.") == "" && q != ""
}
