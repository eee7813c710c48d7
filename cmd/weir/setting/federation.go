package setting

import (
	"net"
	"net/netip"
	"strings"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/connector/wire"
)

// federationAddress accepts an address whose port may be left out.
func federationAddress(text string) (string, *failure.UsageError) {
	if strings.Contains(text, "://") {
		return "", wrong("is a URL", "write a host with an optional port, such as weir.example.org:8423")
	}
	bare := strings.TrimSuffix(strings.TrimPrefix(text, "["), "]")
	if _, err := netip.ParseAddr(bare); err == nil || text != "" && !strings.Contains(text, ":") {
		if strings.Trim(bare, "0123456789") == "" {
			return "", wrong("has no host", "write host:port, such as 0.0.0.0:8423")
		}
		text = net.JoinHostPort(bare, "8423")
	}
	return address(strings.ToLower(text))
}

// checkEndpoint returns the reason why partners could not use the advertised address.
func (f Federation) checkEndpoint(advertise string) []error {
	const fix = "set it to the host, and optionally the port, at which partners reach this node, such as weir.example.org:8423"
	host, _, _ := net.SplitHostPort(f.FederationListen) // the setters have checked both addresses
	switch {
	case f.FederationListen == "" && f.FederationAdvertise == "":
		return nil
	case f.FederationListen == "":
		return []error{&failure.UsageError{Key: "--federation-listen", Problem: "is required with --federation-advertise", Fix: "set the address to listen on, such as 0.0.0.0:8423"}}
	case f.FederationAdvertise != "":
		if host, _, _ = net.SplitHostPort(f.FederationAdvertise); isUnspecified(host) || !wire.IsEndpoint(f.FederationAdvertise) {
			return []error{&failure.UsageError{Key: "--federation-advertise", Problem: "is not an address that a partner can connect to", Fix: fix}}
		}
		return nil
	case advertise != "":
		host = advertise
	}
	if isUnspecified(host) || !wire.IsEndpoint(net.JoinHostPort(strings.ToLower(host), "1")) {
		return []error{&failure.UsageError{Key: "--federation-advertise", Problem: "is missing, and the node has no other address that a partner can connect to", Fix: fix}}
	}
	return nil
}

func isUnspecified(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "" || err == nil && ip.Unmap().IsUnspecified()
}
