package plugin

import (
	"cmp"
	"context"
	"encoding/base64"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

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

// httpResponse is the result of an HTTPRequest; see encodeBytes.
type httpResponse struct {
	Status        int               `json:"status"`
	Headers       map[string]string `json:"headers"`
	HeadersBase64 map[string]string `json:"headers_base64,omitempty"`
	Body          string            `json:"body"`
	BodyBase64    string            `json:"body_base64,omitempty"`
}

const (
	// maxResponse is the size of the largest body. A longer one is refused, since a part could end within a secret.
	maxResponse = 1 << 20
	// maxSecrets limits the secrets of a run, and so the work to search a response.
	maxSecrets = 8

	secretNotGranted = "secret-not-granted"
)

// send makes a request if its host and its secrets are granted now.
func (a *afterRun) send(ctx context.Context, h *HTTPRequest) ([]byte, error) {
	o, f := h.prepare(ctx)
	if f != nil {
		return nil, f
	}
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
	if permission, cause := o.missingGrant(p); permission != "" {
		return nil, a.refuse(ctx, cause, o.host, "the plugin has no grant "+permission+"; add it to the manifest, and grant it")
	}
	values, err := a.valuesFor(ctx, o, p)
	if err != nil {
		return nil, err
	}
	r, f := o.fill(func(name string) string { return values[name] })
	if f != nil {
		return nil, f
	}
	r.Header.Set(events.HeaderHops, strconv.FormatUint(a.event.Hops+1, 10))
	response, err := a.client.Do(r)
	if err != nil { // it quotes the URL, so only its explanation may leave this function
		code, detail := outbound.Explain(err)
		if code == outbound.AddressNotAllowed {
			return nil, a.refuse(ctx, code, o.host, detail)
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

// valuesFor returns the values of the secrets of a granted request, by their names. It reads none unless all are set.
func (a *afterRun) valuesFor(ctx context.Context, o *outgoing, p *integrations.Row) (map[string]string, error) {
	uses := o.uses()
	if i := slices.IndexFunc(uses, func(u secretUse) bool { return p.Secrets[u.name] == "" }); i >= 0 {
		return nil, a.refuse(ctx, secretNotGranted, o.host, "the secrets of the plugin lack the name "+uses[i].name+"; set it with plugin.update")
	}
	values := map[string]string{}
	for _, u := range uses {
		if _, done := values[u.name]; done {
			continue
		}
		value, err := a.resolve(ctx, p.Secrets[u.name])
		if err != nil {
			return nil, err
		}
		if _, known := a.sent[value]; !known {
			if len(a.sent) == maxSecrets {
				return nil, fault.New(fault.LimitExceeded, "a run can use at most %d secrets", maxSecrets)
			}
			a.sent[value] = formsOf(value)
		}
		values[u.name] = value
	}
	return values, nil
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

// result returns the line for a response. It removes the secrets from the bytes, before it encodes them.
func (a *afterRun) result(r *http.Response) ([]byte, error) {
	body, err := io.ReadAll(r.Body)
	switch {
	case err != nil:
		code, detail := outbound.Explain(err)
		return nil, fault.New(fault.DependencyUnavailable, "%s", detail).With("cause", code)
	case len(body) > maxResponse:
		return nil, fault.New(fault.PayloadTooLarge, "the body of the response is larger than 1 MiB; request less")
	case len(a.sent) > 0 && cmp.Or(strings.Join(r.Header.Values("Content-Encoding"), ""), "identity") != "identity":
		return nil, fault.New(fault.UnsupportedMediaType, "the response has an encoding other than gzip, in which secrets cannot be found")
	}
	out := httpResponse{Status: r.StatusCode, Headers: map[string]string{}, HeadersBase64: map[string]string{}}
	out.Body, out.BodyBase64 = encodeBytes(a.sent.redact(string(body)))
	for name, values := range r.Header {
		name = a.sent.redactName(name)
		text, encoded := encodeBytes(a.sent.redact(strings.Join(values, ", ")))
		out.Headers[name] = text
		if encoded != "" {
			out.HeadersBase64[name] = encoded
		}
	}
	return op.Marshal(out)
}

// encodeBytes returns bytes as a text, with U+FFFD for each one that is not UTF-8. If there is one, it also returns them in base64.
func encodeBytes(raw string) (text, encoded string) {
	if utf8.ValidString(raw) {
		return raw, ""
	}
	return string([]rune(raw)), base64.StdEncoding.EncodeToString([]byte(raw))
}
