package oauth

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// maxClientID is in characters. A client ID is a part of URLs, whose length proxies limit.
const maxClientID = 2048

// RegisterInput is the metadata of a client.
type RegisterInput struct {
	Name      string   `json:"client_name,omitempty" op:"max=1024" doc:"the name that users see; by default the host or the private scheme of the redirect"`
	Redirects []string `json:"redirect_uris" doc:"the URIs that may receive codes: https, http on localhost, 127.0.0.1 or [::1] with any port, or the private scheme of an app, such as cursor://"`
	ClientID  string   `json:"sealed,omitempty" op:"prepared" doc:"the sealed metadata"`
}

// Registration is a registered client.
type Registration struct {
	ClientID      string   `json:"client_id" doc:"ID of the client; it does not expire"`
	Name          string   `json:"client_name,omitempty" doc:"the name that users see"`
	Redirects     []string `json:"redirect_uris" doc:"the URIs that may receive codes"`
	AuthMethod    string   `json:"token_endpoint_auth_method" doc:"none: clients have no secret"`
	GrantTypes    []string `json:"grant_types" doc:"authorization_code and refresh_token"`
	ResponseTypes []string `json:"response_types" doc:"code"`
}

var exampleClient = RegisterInput{Name: "Example Chat", Redirects: []string{exampleRedirect}}

const exampleClientID, exampleRedirect = "https://chat.example.com/client.json", "https://chat.example.com/callback"

// Register returns the ID for a client. It is a query, so that callers without a credential cannot fill the log.
var Register = op.NewQuery(Ops, op.Spec[RegisterInput, Registration]{
	Name: "register", Summary: "Register an OAuth client (RFC 7591).", Route: "POST /oauth/register", Status: 201,
	Doc:     "Nothing is stored: the client ID contains the name and the redirect URIs, encrypted. Other metadata is ignored.",
	Access:  op.Open("create"),
	Faults:  []fault.Code{fault.NotFound, fault.ValidationFailed},
	Example: exampleClient,
	Result:  exampleClient.registration("1.c2VhbGVk"),
	Needs:   []op.Service{issuerService},
	Prepare: func(env op.Env, in *RegisterInput) (string, error) { return "", in.prepare(env) },
}, func(_ *op.View, in RegisterInput) (Registration, error) { return in.registration(in.ClientID), nil })

func (in *RegisterInput) prepare(env op.Env) error {
	if _, err := issuerOf(env); err != nil {
		return err
	}
	for i, uri := range in.Redirects {
		if _, ok := parseRedirect(uri); !ok && !isOptional(uri) {
			return invalid("invalid_redirect_uri", "/redirect_uris/"+strconv.Itoa(i), "must be "+redirectForm)
		}
	}
	in.Redirects = slices.DeleteFunc(in.Redirects, func(uri string) bool {
		_, ok := parseRedirect(uri)
		return !ok
	})
	if len(in.Redirects) == 0 {
		return invalid("invalid_redirect_uri", "/redirect_uris", "must contain "+redirectForm)
	}
	err := in.seal(env)
	required := slices.DeleteFunc(slices.Clone(in.Redirects), isOptional)
	if len(in.ClientID) > maxClientID && len(required) > 0 {
		in.Redirects = required
		err = in.seal(env)
	}
	if len(in.ClientID) > maxClientID {
		return invalid("invalid_client_metadata", "/redirect_uris", "and client_name can have about 1,400 bytes in total; shorten them")
	}
	return err
}

func (in *RegisterInput) seal(env op.Env) error {
	id, err := client{Name: in.Name, Redirects: in.Redirects}.seal(env)
	in.ClientID = string(id)
	return err
}

// isOptional reports whether a registration omits a URI that is unusable or does not fit, instead of failing. Earlier releases omit
// all of these URIs, which have a host and a scheme other than http and https.
func isOptional(uri string) bool {
	u, ok := parseURL(uri)
	return ok && u.Scheme != "" && u.Scheme != "http" && u.Scheme != "https"
}

func (in *RegisterInput) registration(id string) Registration {
	return Registration{
		ClientID: id, Name: in.Name, Redirects: in.Redirects, AuthMethod: "none", GrantTypes: []string{grantCode, grantRefresh}, ResponseTypes: []string{"code"},
	}
}
