package plugin

import (
	"cmp"
	"context"
	"encoding/base64"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
)

// HTTPRequest is a request of an after-hook to an external system.
type HTTPRequest struct {
	Method     string            `json:"method" op:"max=16"`
	URL        string            `json:"url" op:"required,min=1,max=8192"`
	Headers    map[string]string `json:"headers"`
	Body       string            `json:"body"`
	BodyBase64 string            `json:"body_base64"`
	Secrets    []PlacedSecret    `json:"secrets" op:"max=8"`
}

// PlacedSecret names a secret, and the one place outside of the headers that gets it.
type PlacedSecret struct {
	Name  string `json:"name" op:"required,min=1,max=64"`
	Path  string `json:"path"`
	Query string `json:"query"`
	Form  string `json:"form"`
	JSON  string `json:"json"`
}

// These limits bound the memory for the headers of a request.
const (
	maxPlaceholders = 16
	maxHeaderBytes  = 128 << 10
)

var (
	methods = []string{http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete}
	// reservedHeaders belong to the connection, or would let a response hide a secret from redact.
	reservedHeaders = []string{
		"Accept-Encoding", "Connection", "Content-Length", "Host", "Proxy-Authorization", "Range", "Te", "Trailer", "Transfer-Encoding", "Upgrade", events.HeaderHops,
	}
	placeholder = regexp.MustCompile(`\{\{([A-Za-z0-9._-]+)\}\}`)
)

// secretUse is one occurrence of a secret in a request.
type secretUse struct {
	name  string
	place integrations.Place
}

// outgoing is a valid HTTPRequest, without the values of its secrets.
type outgoing struct {
	request    *http.Request
	body       string
	host, port string
	// placed lists HTTPRequest.Secrets in order. inHeaders lists the placeholders.
	placed, inHeaders []secretUse
}

// prepare returns a fault for each mistake that does not depend on the value of a secret.
func (h *HTTPRequest) prepare(ctx context.Context) (*outgoing, *fault.Fault) {
	method := strings.ToUpper(cmp.Or(h.Method, http.MethodGet))
	if !slices.Contains(methods, method) {
		return nil, fault.Invalid("/http/method", "must be one of "+strings.Join(methods, ", "))
	}
	r, err := http.NewRequestWithContext(ctx, method, h.URL, http.NoBody)
	if err != nil || r.URL.Scheme != "https" && r.URL.Scheme != "http" || r.URL.Hostname() == "" || r.URL.User != nil {
		return nil, fault.Invalid("/http/url", "must be an https URL without a user name")
	}
	o := &outgoing{
		request: r, host: strings.ToLower(strings.TrimSuffix(strings.TrimSuffix(r.URL.Host, r.URL.Port()), ":")),
		port: cmp.Or(r.URL.Port(), map[string]string{"https": "443", "http": "80"}[r.URL.Scheme]),
	}
	if f := cmp.Or(o.setBody(h), o.setHeaders(h.Headers), o.setPlaces(h.Secrets)); f != nil {
		return nil, f
	}
	_, f := o.fill(func(string) string { return "x" })
	return o, f
}

func (o *outgoing) setBody(h *HTTPRequest) *fault.Fault {
	decoded, err := base64.StdEncoding.DecodeString(h.BodyBase64)
	switch {
	case err != nil:
		return fault.Invalid("/http/body_base64", "must be base64 with padding (RFC 4648, section 4)")
	case h.Body != "" && h.BodyBase64 != "":
		return fault.Invalid("/http/body_base64", "must not be combined with body; omit one of them")
	}
	o.body = cmp.Or(h.Body, string(decoded))
	return nil
}

func (o *outgoing) setHeaders(headers map[string]string) *fault.Fault {
	header := o.request.Header
	header.Set("User-Agent", "Weir-Plugins")
	for name, value := range headers {
		if !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) || slices.Contains(reservedHeaders, http.CanonicalHeaderKey(name)) {
			return fault.Invalid("/http/headers", "must have valid names and values, and none of "+strings.Join(reservedHeaders, ", "))
		}
		header.Set(name, value)
	}
	for _, values := range header {
		for _, match := range placeholder.FindAllStringSubmatch(values[0], maxPlaceholders+1) {
			o.inHeaders = append(o.inHeaders, secretUse{name: match[1]})
		}
		if len(o.inHeaders) > maxPlaceholders {
			return fault.Invalid("/http/headers", "can have at most 16 placeholders")
		}
	}
	return nil
}

func (o *outgoing) setPlaces(secrets []PlacedSecret) *fault.Fault {
	for i, s := range secrets {
		named := slices.DeleteFunc([]integrations.Place{
			{Kind: integrations.InPath, At: s.Path},
			{Kind: integrations.InQuery, At: s.Query},
			{Kind: integrations.InForm, At: s.Form},
			{Kind: integrations.InJSON, At: s.JSON},
		}, func(p integrations.Place) bool { return p.At == "" })
		if len(named) != 1 {
			return fault.Invalid(secretPointer(i), "must have exactly one of path, query, form and json")
		}
		place := named[0]
		if problem := place.Problem(); problem != "" {
			return fault.Invalid(secretPointer(i)+"/"+place.Kind, problem)
		}
		taken := func(u secretUse) bool {
			return u.place == place || u.place.Kind == integrations.InPath && place.Kind == integrations.InPath
		}
		if slices.ContainsFunc(o.placed, taken) {
			return fault.Invalid(secretPointer(i)+"/"+place.Kind, "has a secret already; each place takes one, and so does the path")
		}
		o.placed = append(o.placed, secretUse{s.Name, place})
	}
	return nil
}

func secretPointer(i int) string { return "/http/secrets/" + strconv.Itoa(i) }

func (o *outgoing) uses() []secretUse { return slices.Concat(o.placed, o.inHeaders) }

// fill returns the request with the values of its secrets. No error may quote it.
func (o *outgoing) fill(valueOf func(name string) string) (*http.Request, *fault.Fault) {
	r, body := o.request.Clone(o.request.Context()), o.body
	for i, u := range o.placed {
		var err error
		if body, err = place(r, body, u.place, valueOf(u.name)); err != nil {
			return nil, fault.Invalid(secretPointer(i)+"/"+u.place.Kind, err.Error())
		}
	}
	size := 0
	for name, values := range r.Header {
		values[0] = placeholder.ReplaceAllStringFunc(values[0], func(match string) string { return valueOf(strings.Trim(match, "{}")) })
		size += len(name) + len(values[0])
		if size > maxHeaderBytes || !httpguts.ValidHeaderFieldValue(values[0]) {
			return nil, fault.Invalid("/http/headers", "can have at most 128 KiB with the values of the secrets, and no line breaks")
		}
	}
	r.Close = len(o.uses()) > 0 // net/http logs the bytes that arrive on an idle connection, and they could repeat the request
	if body != "" {
		r.ContentLength, r.Body = int64(len(body)), io.NopCloser(strings.NewReader(body))
		r.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(body)), nil }
	}
	return r, nil
}

// missingGrant returns the first permission that a plugin lacks for the request, and the cause for its refusal. Both are empty if it has all.
func (o *outgoing) missingGrant(p *integrations.Row) (permission, cause string) {
	if !p.MayCall(o.host, o.port) {
		return "http:" + o.host, "host-not-granted"
	}
	for _, u := range o.uses() {
		if !p.MaySend(u.name, o.host, o.port, u.place) {
			return u.place.Permission(u.name, o.host), secretNotGranted
		}
	}
	return "", ""
}

// Check returns the fault that a node would return for the request, if the plugin has all grants that its manifest asks for.
func (h *HTTPRequest) Check(ctx context.Context, m *integrations.Manifest) *fault.Fault {
	o, f := h.prepare(ctx)
	if f != nil {
		return f
	}
	granted := &integrations.Row{Settings: integrations.Settings{Status: integrations.Active, Grants: m.Requested()}}
	if permission, cause := o.missingGrant(granted); permission != "" {
		return fault.New(fault.PermissionDenied, "the manifest lacks the permission %s; add it", permission).With("cause", cause)
	}
	return nil
}
