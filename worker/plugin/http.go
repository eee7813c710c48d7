package plugin

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"html"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/worker/outbound"
)

// HTTPRequest is a request of an after-hook to an external system.
type HTTPRequest struct {
	Method  string            `json:"method" op:"max=16"`
	URL     string            `json:"url" op:"required,min=1,max=8192"`
	Headers map[string]string `json:"headers"`
	Body    string            `json:"body"`
}

// httpResponse is the result of an HTTPRequest.
type httpResponse struct {
	Status  int               `json:"status"`
	Headers map[string]string `json:"headers"`
	Body    string            `json:"body"`
}

// maxResponse is the size of the largest body. A longer one is refused, since a part could end within a secret.
const maxResponse = 1 << 20

var (
	methods = []string{http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete}
	// reservedHeaders belong to the connection, or would let a response hide a secret from redact.
	reservedHeaders = []string{
		"Accept-Encoding", "Connection", "Content-Length", "Host", "Proxy-Authorization", "Range", "Te", "Trailer", "Transfer-Encoding", "Upgrade", events.HeaderHops,
	}
	placeholder = regexp.MustCompile(`\{\{([A-Za-z0-9._-]+)\}\}`)
)

// build returns the request, with the placeholders of secrets still in its headers.
func (h *HTTPRequest) build(ctx context.Context) (*http.Request, *fault.Fault) {
	method := strings.ToUpper(cmp.Or(h.Method, http.MethodGet))
	if !slices.Contains(methods, method) {
		return nil, fault.Invalid("/http/method", "must be one of "+strings.Join(methods, ", "))
	}
	r, err := http.NewRequestWithContext(ctx, method, h.URL, strings.NewReader(h.Body))
	if err != nil || r.URL.Scheme != "https" && r.URL.Scheme != "http" || r.URL.Hostname() == "" || r.URL.User != nil {
		return nil, fault.Invalid("/http/url", "must be an https URL without a user name")
	}
	r.Header.Set("User-Agent", "Weir-Plugins")
	for name, value := range h.Headers {
		if !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) || slices.Contains(reservedHeaders, http.CanonicalHeaderKey(name)) {
			return nil, fault.Invalid("/http/headers", "must have valid names and values, and none of "+strings.Join(reservedHeaders, ", "))
		}
		r.Header.Set(name, value)
	}
	return r, nil
}

// send makes a request if its host and its secrets are granted now.
func (a *afterRun) send(ctx context.Context, h *HTTPRequest) ([]byte, error) {
	r, f := h.build(ctx)
	if f != nil {
		return nil, f
	}
	port := cmp.Or(r.URL.Port(), map[string]string{"https": "443", "http": "80"}[r.URL.Scheme])
	host := strings.ToLower(strings.TrimSuffix(strings.TrimSuffix(r.URL.Host, r.URL.Port()), ":"))
	var p *integrations.Row
	if err := a.leading(ctx, func(v *op.View) error {
		if p, _ = integrations.Find(v, a.plugin.ID); p.Status != integrations.Active || !identity.IsActive(v, p.PrincipalID()) {
			a.interrupted = cmp.Or(a.interrupted, fault.APIKeyInvalid)
			return fault.New(fault.PermissionDenied, "the plugin is not active")
		}
		return nil
	}); err != nil {
		return nil, err
	}
	if !p.MayCall(host, port) {
		return nil, a.refuse(ctx, "host-not-granted", host, "the plugin has no grant http:HOST for this host; add it to the manifest, and grant it")
	}
	if err := a.substitute(ctx, r.Header, func(name string) urn.ID { return p.SecretFor(name, host, port) }, host); err != nil {
		return nil, err
	}
	r.Header.Set(events.HeaderHops, strconv.FormatUint(a.event.Hops+1, 10))
	response, err := a.client.Do(r)
	if err != nil {
		code, detail := outbound.Explain(err)
		if code == outbound.AddressNotAllowed {
			return nil, a.refuse(ctx, code, host, detail)
		}
		return nil, fault.New(fault.DependencyUnavailable, "%s", detail).With("cause", code)
	}
	defer func() { _ = response.Body.Close() }()
	return a.result(response)
}

// refuse records a refused request, and returns its fault.
func (a *afterRun) refuse(ctx context.Context, reason, host, detail string) error {
	if err := a.recordRefusal(ctx, a.plugin.ID, reason, host); err != nil {
		return err
	}
	return fault.New(fault.PermissionDenied, "%s", detail).With("cause", reason)
}

// These limits bound the memory for the headers of a request, and the work to search a response.
const (
	maxPlaceholders = 16 // in a request
	maxSecrets      = 8  // in a run
	maxHeaderBytes  = 128 << 10
)

// substitute replaces the placeholders in headers by the values of secrets. It reads none unless all are granted.
func (a *afterRun) substitute(ctx context.Context, header http.Header, secretOf func(name string) urn.ID, host string) error {
	var found [][]string
	for _, values := range header {
		found = append(found, placeholder.FindAllStringSubmatch(values[0], maxPlaceholders+1)...)
		if len(found) > maxPlaceholders {
			return fault.Invalid("/http/headers", "can have at most 16 placeholders")
		}
	}
	if slices.ContainsFunc(found, func(match []string) bool { return secretOf(match[1]) == "" }) {
		return a.refuse(ctx, "secret-not-granted", host, "the plugin has no grant secret:NAME@HOST for this name and host, or secrets lacks the name; see plugin.update")
	}
	resolved := map[string]string{}
	for _, match := range found {
		if _, done := resolved[match[0]]; done {
			continue
		}
		value, err := a.resolve(ctx, secretOf(match[1]))
		if err != nil {
			return err
		}
		if a.sent[value] == nil && len(a.sent) == maxSecrets {
			return fault.New(fault.LimitExceeded, "a run can use at most %d secrets", maxSecrets)
		}
		resolved[match[0]], a.sent[value] = value, formsOf(value)
	}
	size := 0
	for name, values := range header {
		values[0] = placeholder.ReplaceAllStringFunc(values[0], func(match string) string { return resolved[match] })
		size += len(name) + len(values[0])
		if size > maxHeaderBytes || !httpguts.ValidHeaderFieldValue(values[0]) {
			return fault.Invalid("/http/headers", "can have at most 128 KiB with the values of the secrets, and no line breaks")
		}
	}
	return nil
}

// resolve reads a secret in the name of the plugin, which records the use.
func (a *afterRun) resolve(ctx context.Context, id urn.ID) (string, error) {
	input, err := op.Marshal(secrets.ResolveInput{SecretID: id})
	if err != nil {
		return "", err
	}
	reply, err := a.do(ctx, a.newCall(secrets.Resolve.Name, input, apikey.BySubstitution))
	if err != nil {
		return "", err
	}
	var v secrets.Value
	err = op.Unmarshal(reply.Output, &v)
	return strings.TrimSpace(v.Value), err
}

// formsOf returns the spellings in which a response may repeat a value.
func formsOf(value string) []string {
	quoted, _ := json.Marshal(value) // a string always encodes
	escaped, digits := string(quoted[1:len(quoted)-1]), hex.EncodeToString([]byte(value))
	forms := []string{
		value, escaped, strings.ReplaceAll(escaped, "/", `\/`), strings.Trim(string(canon.AppendString(nil, value)), `"`),
		html.EscapeString(value), url.QueryEscape(value), url.PathEscape(value), digits, strings.ToUpper(digits),
	}
	for shift := range 3 { // base64 within a longer text: the characters that depend on the value alone
		text := base64.RawStdEncoding.EncodeToString([]byte(strings.Repeat(" ", shift) + value))
		text = text[(4*shift+2)/3 : max(4*(shift+len(value))/3, (4*shift+2)/3)]
		forms = append(forms, text, strings.NewReplacer("+", "-", "/", "_").Replace(text))
	}
	slices.Sort(forms)
	return slices.DeleteFunc(slices.Compact(forms), func(form string) bool { return form == "" })
}

// redact replaces each stretch of a text that consists of forms of secrets. It searches only the original, so its work and its
// result are linear in that.
func redact(text string, sent map[string][]string) string {
	hidden := make([]bool, len(text))
	for _, forms := range sent {
		for _, form := range forms {
			for at, i := 0, strings.Index(text, form); i >= 0; i = strings.Index(text[at:], form) {
				at += i + len(form)
				for j := at - len(form); j < at; j++ {
					hidden[j] = true
				}
			}
		}
	}
	var b strings.Builder
	for i := range len(text) {
		if !hidden[i] {
			b.WriteByte(text[i])
		} else if i == 0 || !hidden[i-1] {
			b.WriteString("[hidden]")
		}
	}
	return b.String()
}

// result returns the line for a response.
func (a *afterRun) result(r *http.Response) ([]byte, error) {
	body, err := io.ReadAll(r.Body)
	switch {
	case err != nil:
		code, detail := outbound.Explain(err)
		return nil, fault.New(fault.DependencyUnavailable, "%s", detail).With("cause", code)
	case len(body) > maxResponse:
		return nil, fault.New(fault.PayloadTooLarge, "the body of the response is larger than 1 MiB; request less")
	case len(a.sent) > 0 && cmp.Or(r.Header.Get("Content-Encoding"), "identity") != "identity":
		return nil, fault.New(fault.UnsupportedMediaType, "the response has an encoding other than gzip, in which secrets cannot be found")
	}
	out := httpResponse{Status: r.StatusCode, Headers: map[string]string{}, Body: redact(string(body), a.sent)}
	for name, values := range r.Header {
		out.Headers[redact(name, a.sent)] = redact(strings.Join(values, ", "), a.sent)
	}
	return op.Marshal(out)
}
