package rest

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/auth/oauth"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// addOAuth adds the documents by which clients find the authorization server (RFC 8414 and RFC 9728), and the consent screen.
func (s *server) addOAuth() {
	get := func(path string, h handler) {
		s.handle("GET "+path, middleware.ClassPublic, handler(func(w http.ResponseWriter, r *http.Request) error {
			if err := oauth.Issuer(s.APIURL).Check(); err != nil {
				return err
			}
			return h(w, r)
		}))
	}
	serve := func(path string, document map[string]any) {
		document["scopes_supported"] = []string{"read", "write"}
		get(path, func(w http.ResponseWriter, r *http.Request) error {
			body, err := op.Marshal(document)
			if err == nil {
				s.write(w, r, http.StatusOK, wire.JSONType, body)
			}
			return err
		})
	}
	serve(wire.ServerMetadataPath, map[string]any{
		"issuer":                                s.APIURL,
		"authorization_endpoint":                s.APIURL + wire.AuthorizePath,
		"token_endpoint":                        s.APIURL + "/oauth/token",
		"registration_endpoint":                 s.APIURL + "/oauth/register",
		"revocation_endpoint":                   s.APIURL + "/oauth/revoke",
		"response_types_supported":              []string{"code"},
		"response_modes_supported":              []string{"query"},
		"grant_types_supported":                 []string{"authorization_code", "refresh_token"},
		"token_endpoint_auth_methods_supported": []string{"none"},
		"code_challenge_methods_supported":      []string{"S256"},
		"client_id_metadata_document_supported": true,

		"revocation_endpoint_auth_methods_supported":     []string{"none"},
		"authorization_response_iss_parameter_supported": true,
	})
	for _, path := range []string{"", wire.MCPPath} {
		serve(wire.ResourceMetadataPath+path, map[string]any{
			"resource": s.APIURL + path, "resource_name": "Weir", "authorization_servers": []string{s.APIURL}, "bearer_methods_supported": []string{"header"},
		})
	}
	get(wire.AuthorizePath, func(w http.ResponseWriter, r *http.Request) error {
		if s.Console == nil {
			return fault.New(fault.NotFound, "the consent screen is a part of the console; start the node with the console")
		}
		w.Header().Set("Cross-Origin-Opener-Policy", "unsafe-none") // a client that opens a popup waits for its message
		return s.Console.Serve(w, r)
	})
}

// answerOAuth answers an operation of OAuth. The errors of open ones are problem documents with the members of RFC 6749, section 5.2.
func (e *endpoint) answerOAuth(w http.ResponseWriter, r *http.Request, call *op.Call) error {
	if err := oauth.Issuer(e.server.APIURL).Check(); err != nil {
		return err
	}
	if !e.operation.Open {
		return e.answerCall(w, r, call)
	}
	call.RequestID = middleware.ExchangeOf(r.Context()).RequestID
	reply, err := e.runOAuth(w, r, call)
	if oauth.IsUnknownToken(err) {
		e.server.write(w, r, http.StatusOK, wire.JSONType, []byte("{}"))
		return nil
	}
	if err == nil {
		w.Header().Set("Pragma", "no-cache")
		return e.reply(w, r, reply)
	}
	f, ok := fault.Of(timeoutFault(r.Context(), err, e.operation.Kind == op.KindCommand))
	if !ok {
		return err
	}
	code := "invalid_request"
	switch {
	case f.Status() >= http.StatusInternalServerError || f.Status() == http.StatusTooManyRequests:
		code = "temporarily_unavailable"
	case !e.operation.Form:
		code = "invalid_client_metadata"
	}
	if !slices.ContainsFunc(f.Members, func(m fault.Member) bool { return m.Name == "error" }) {
		f = f.With("error", code)
	}
	if f = f.With("error_description", f.Detail); f.Status() == http.StatusUnprocessableEntity {
		f.Code = fault.MalformedRequest
	}
	if f.Status() != http.StatusBadRequest {
		return f
	}
	body, err := wire.Problem(f, call.RequestID)
	if err == nil {
		e.server.write(w, r, http.StatusBadRequest, wire.JSONType, body)
	}
	return err
}

// runOAuth runs the call without credentials. It ignores unknown parameters, as the RFCs require.
func (e *endpoint) runOAuth(w http.ResponseWriter, r *http.Request, call *op.Call) (*op.Reply, error) {
	read := middleware.ReadBody
	if e.operation.Form && middleware.IsForm(r) {
		read = middleware.ReadForm
	}
	body, f := read(w, r, e.server.BodyTimeout)
	if f != nil {
		return nil, f
	}
	input, f := e.route.Decode(wire.Parts{Body: body})
	if f != nil {
		return nil, f
	}
	call.Parsed = input.Value
	call.Parsed.Members = slices.DeleteFunc(call.Parsed.Members, func(m canon.Member) bool {
		field, known := e.operation.Input.Field(m.Name)
		return !known || field.Prepared || m.Value.Kind == canon.Null
	})
	// Some libraries send the ID of a public client with an empty password.
	if user, _, ok := r.BasicAuth(); ok && e.operation.Form {
		given, _ := call.Parsed.Get("client_id")
		id, _ := url.QueryUnescape(user) // an invalid ID is treated like a missing one
		call.Parsed = call.Parsed.With("client_id", canon.Value{Kind: canon.String, Text: cmp.Or(given.Text, strings.ToValidUTF8(id, "?"))})
	}
	if e.operation.Kind == op.KindCommand {
		if call.IdempotencyKey, f = wire.IdempotencyKey(r.Header[wire.HeaderIdempotencyKey], true); f != nil {
			return nil, f
		}
	}
	return e.server.run(w, r, call)
}
