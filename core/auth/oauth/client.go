package oauth

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
)

// maxName is the length of an agent's name, in characters.
const maxName = 128

// client is the part of a client's metadata (RFC 7591) that Weir uses.
type client struct {
	ID        string   `json:"client_id,omitempty"`
	Name      string   `json:"client_name"`
	Redirects []string `json:"redirect_uris"`
}

// sealedPrefix distinguishes a client from other sealed texts, which must not be opened for a caller.
const sealedPrefix = "oauth client "

// seal returns the ID of a registered client, which contains the client.
func (c client) seal(env op.Env) (op.Sealed, error) {
	text, err := op.Marshal(c)
	if err != nil {
		return "", err
	}
	return env.Seal(sealedPrefix + string(text))
}

// findClient returns the client with an ID: a sealed registration, or the URL of a metadata document.
func findClient(env op.Env, id string) (c client, err error) {
	if strings.HasPrefix(id, "https://") {
		return fetchClient(env, id)
	}
	text, _ := env.Unseal(op.Sealed(id))
	text, ok := strings.CutPrefix(text, sealedPrefix)
	if !ok || json.Unmarshal([]byte(text), &c) != nil {
		return c, invalidClient("is unknown; remove the connection in the client, and add it again")
	}
	return c, nil
}

func fetchClient(env op.Env, id string) (c client, err error) {
	u, ok := parseURL(id)
	isDots := func(segment string) bool { return segment == "." || segment == ".." }
	if !ok || len(u.Path) < 2 || slices.ContainsFunc(strings.Split(u.Path, "/"), isDots) {
		return c, invalidClient("must be an https URL with a path, without a user, a fragment or dot segments")
	}
	body, err := op.Use[Documents](env).Fetch(env.Context(), id)
	switch {
	case err != nil:
		return c, invalidClient("names a metadata document that could not be fetched: " + err.Error())
	case json.Unmarshal(body, &c) != nil || c.ID != id || c.Name == "":
		return c, invalidClient("must name a JSON document with the same client_id, a client_name and redirect_uris")
	}
	return c, nil
}

func invalidClient(detail string) error { return invalid("invalid_client", "/client_id", detail) }

// displayName returns the name of the client as one line of visible characters, or else the host or the private scheme of a redirect.
func (c client) displayName(redirect *url.URL) string {
	words := strings.FieldsFunc(c.Name, func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) })
	name := cmp.Or(strings.Join(words, " "), privateScheme(redirect), redirect.Hostname())
	return shorten(canon.Compose(name), maxName)
}

// shorten returns the first characters of a name.
func shorten(name string, characters int) string {
	all := []rune(name)
	return strings.TrimSpace(string(all[:min(len(all), characters)]))
}

// fingerprint recognizes a client at a later approval. Most clients register again for each connection, and then have another ID
// and other ports, so a registered client is known by its name and by the receivers of its codes.
func (c client) fingerprint() string {
	if c.ID != "" {
		return digest(c.ID)
	}
	var receivers []string
	for _, uri := range c.Redirects {
		if u, ok := parseRedirect(uri); ok {
			receivers = append(receivers, receiverOf(u))
		}
	}
	slices.Sort(receivers)
	return digest(strings.Join(slices.Compact(receivers), " ") + "\n" + c.Name)
}

// redirect returns a redirect URI if the client has registered it. Programs on the user's computer listen on any free port.
func (c client) redirect(uri string) (*url.URL, error) {
	u, ok := parseRedirect(uri)
	if !ok {
		return nil, invalid("invalid_request", "/redirect_uri", "must be "+redirectForm)
	}
	for _, registered := range c.Redirects {
		if r, ok := parseRedirect(registered); ok && r.Scheme == "http" && r.Hostname() == u.Hostname() {
			registered = strings.Replace(registered, r.Host, u.Host, 1)
		}
		if registered == uri {
			return u, nil
		}
	}
	return nil, invalid("invalid_request", "/redirect_uri", "must be one that the client has registered")
}
