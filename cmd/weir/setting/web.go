package setting

import (
	"net/netip"
	"net/url"
	"strings"

	"github.com/weir-store/weir/cmd/weir/failure"
)

// origin parses an origin that valid accepts.
func origin(valid func(text string) bool) parser[string] {
	return func(text string) (string, *failure.UsageError) {
		if !valid(text) {
			return "", wrong("contains an invalid origin", "write scheme, host and optional port in lower case, such as https://app.example.org; * can replace the first label of the host")
		}
		return text, nil
	}
}

// isOrigin reports whether a text is an origin as browsers send it. The first label of the host may
// be *.
func isOrigin(text string) bool {
	if text == "*" {
		return true
	}
	u, err := url.Parse(strings.Replace(text, "://*.", "://any.", 1))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || strings.ContainsAny(u.Host, "* ") {
		return false
	}
	pattern := strings.Contains(text, "*")
	return u.Hostname() != "" && strings.ToLower(text) == text && u.Scheme+"://"+u.Host == strings.Replace(text, "://*.", "://any.", 1) &&
		(!pattern || strings.Count(u.Hostname(), ".") > 1) // https://*.org is too broad
}

// isAppOrigin reports whether a text is a web origin, or the origin of an Android app, which has no host.
func isAppOrigin(text string) bool {
	return strings.HasPrefix(text, "android:apk-key-hash:") || isOrigin(text)
}

// network parses an address or a network.
func network(text string) (netip.Prefix, *failure.UsageError) {
	prefix, err := netip.ParsePrefix(text)
	if ip, bad := netip.ParseAddr(text); bad == nil {
		prefix, err = ip.Prefix(ip.BitLen())
	}
	if err != nil {
		return prefix, wrong("contains an invalid address or network", "write them as 10.0.0.7 or 10.0.0.0/8")
	}
	return prefix, nil
}

func endpoint(text string) (string, *failure.UsageError) {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return "", wrong("is not the URL of a server", "write http://HOST:PORT, or https://HOST:PORT")
	}
	return text, nil
}
