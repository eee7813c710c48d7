package oauth

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"unicode"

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

// displayName returns the name of the client as one line of visible characters, or else the host of a redirect.
func (c client) displayName(redirect *url.URL) string {
	words := strings.FieldsFunc(c.Name, func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) })
	name := []rune(cmp.Or(strings.Join(words, " "), redirect.Hostname()))
	return strings.TrimSpace(string(name[:min(len(name), maxName)]))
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

// redirectForm describes the URIs that parseRedirect accepts.
const redirectForm = "an https URL, or an http URL on localhost, 127.0.0.1 or [::1], in ASCII and without a user or a fragment"

func parseRedirect(uri string) (*url.URL, bool) {
	u, ok := parseURL(uri)
	return u, ok && (u.Scheme == "https" || u.Scheme == "http" && slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, u.Hostname()))
}

// parseURL accepts only URLs in which a browser finds the same host, since the user decides by that host.
func parseURL(text string) (*url.URL, bool) {
	u, err := url.Parse(text)
	if err != nil || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' || r == '#' || r == '\\' }) {
		return nil, false
	}
	return u, u.User == nil && u.Hostname() != "" && consistsOf(u.Host, "-._:[]")
}

// consistsOf reports whether a text has only ASCII letters, digits and some other characters.
func consistsOf(text, others string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool {
		return r > unicode.MaxASCII || !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune(others, r)
	})
}
