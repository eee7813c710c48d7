package oauth

import (
	"net/url"
	"slices"
	"strings"
	"unicode"
)

// redirectForm describes the URIs that parseRedirect accepts.
const redirectForm = "an https URL, an http URL on localhost, 127.0.0.1 or [::1], or a URI such as app://callback with a private scheme " +
	"that browsers do not handle themselves; in ASCII and without a user or a fragment"

func parseRedirect(uri string) (*url.URL, bool) {
	u, ok := parseURL(uri)
	switch {
	case u == nil:
		return nil, false
	case u.Scheme == "https":
		return u, ok
	case u.Scheme == "http":
		return u, ok && slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, u.Hostname())
	}
	// The slash excludes a host with a port, and schemes that wrap another URI.
	return u, isPrivate(u.Scheme) && strings.HasPrefix(uri[len(u.Scheme):], ":/") && u.User == nil && consistsOf(uri, uriCharacters)
}

// uriCharacters lists the punctuation that RFC 3986 allows, without #.
const uriCharacters = "-._~:/?[]@!$&'()*+,;=%"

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

// publicSchemes belong to no single app. They would run a script, open local content, or send the code to a host that the user has not seen.
var publicSchemes = strings.Fields(`
	about blob cid content data file filesystem jar javascript livescript mhtml mocha res resource vbscript view-source wyciwyg
	android-app arc brave chrome devtools edge firefox googlechrome googlechromes intent isolated-app opera safari vivaldi
	afp dav davs feed ftp ftps git gopher ldap ldaps nfs rtsp sftp smb ssh telnet tftp vnc webcal webcals ws wss
	bitcoin geo im irc ircs magnet mailto matrix mms news nntp openpgp4fpr sip sips sms smsto tel urn wtai xmpp
	applescript hcp its mk search search-ms shell`)

// publicPrefixes begin the schemes of browsers and operating systems, and those for which a web site can register.
var publicPrefixes = strings.Fields("chrome- edge- ext+ firefox- itms- microsoft-edge moz- ms- opera- safari- web+ webkit- x-safari-")

// isPrivate reports whether a scheme in lower case can be the private-use scheme of an app (RFC 8252, section 7.1). A single letter is a drive.
func isPrivate(scheme string) bool {
	parts := strings.FieldsFunc(scheme, func(r rune) bool { return r == '+' || r == '-' })
	return len(scheme) > 1 && !slices.Contains(publicSchemes, scheme) && !slices.Contains(parts, "http") && !slices.Contains(parts, "https") &&
		!slices.ContainsFunc(publicPrefixes, func(prefix string) bool { return strings.HasPrefix(scheme, prefix) })
}

// privateScheme returns the scheme of a redirect to an app; empty for https and http.
func privateScheme(redirect *url.URL) string {
	if isPrivate(redirect.Scheme) {
		return redirect.Scheme
	}
	return ""
}

// receiverOf returns the part of a redirect that decides where the code goes. After a private scheme, the host is arbitrary text.
func receiverOf(redirect *url.URL) string {
	if scheme := privateScheme(redirect); scheme != "" {
		return scheme + "://"
	}
	return redirect.Hostname()
}

// withQuery adds parameters to a redirect, given as text and parsed.
func withQuery(uri string, redirect *url.URL, query url.Values) string {
	if privateScheme(redirect) == "" { // String would drop the slashes of app://
		uri = redirect.String()
	}
	if redirect.RawQuery == "" {
		return strings.TrimSuffix(uri, "?") + "?" + query.Encode()
	}
	return uri + "&" + query.Encode()
}
