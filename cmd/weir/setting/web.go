package setting

import (
	"net/netip"
	"net/url"
	"strings"

	"github.com/weir-store/weir/cmd/weir/failure"
)

// origins parses a list of origins and checks each with valid.
func origins(at func(*Server) *[]string, valid func(text string) bool) setter {
	return func(s *Server, text string) *failure.UsageError {
		all := at(s)
		*all = nil
		for one := range strings.SplitSeq(text, ",") {
			one = strings.TrimSpace(one)
			if !valid(one) {
				return wrong("contains an invalid origin", "write scheme, host and optional port in lower case, such as https://app.example.org; * can replace the first label of the host")
			}
			*all = append(*all, one)
		}
		return nil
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

// networks parses a list of addresses and networks.
func networks(at func(*Server) *[]netip.Prefix) setter {
	return func(s *Server, text string) *failure.UsageError {
		all := at(s)
		*all = nil
		for one := range strings.SplitSeq(text, ",") {
			one = strings.TrimSpace(one)
			network, err := netip.ParsePrefix(one)
			if ip, bad := netip.ParseAddr(one); bad == nil {
				network, err = ip.Prefix(ip.BitLen())
			}
			if err != nil {
				return wrong("contains an invalid address or network", "write them as 10.0.0.7 or 10.0.0.0/8")
			}
			*all = append(*all, network)
		}
		return nil
	}
}

func endpoint(s *Server, text string) *failure.UsageError {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return wrong("is not the URL of a server", "write http://HOST:PORT, or https://HOST:PORT")
	}
	s.TraceEndpoint = text
	return nil
}
