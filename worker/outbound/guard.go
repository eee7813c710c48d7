package outbound

import (
	"context"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strconv"

	"code.dny.dev/ssrf"

	"github.com/weir-store/weir/core/fault"
)

// maxURL is the longest URL in bytes.
const maxURL = 2048

// Item codes of rejected destinations.
const (
	URLNotAllowed     = "url-not-allowed"
	AddressNotAllowed = "address-not-allowed"
)

// route is how a call reaches its destination. The transport passes it to the guard
// in the context of the dial.
type route struct {
	// plain reports a URL with http://.
	plain bool
	// proxied reports that the dialled address belongs to the operator's proxy.
	proxied bool
}

type routeKey struct{}

// guard decides which URLs and addresses a client may call.
type guard struct {
	Destination
	allow  []netip.Prefix
	ports  func() []uint16
	public *ssrf.Guardian
}

func newGuard(c Config, d Destination) *guard {
	return &guard{Destination: d, allow: c.Allow, ports: c.MemberPorts, public: ssrf.New(ssrf.WithAnyPort())}
}

// url checks a URL before its host is resolved.
func (g *guard) url(u *url.URL) error {
	port, err := strconv.ParseUint(u.Port(), 10, 16)
	switch {
	case u.Scheme != "https" && u.Scheme != "http":
		return refuse(URLNotAllowed, "the URL must begin with https:// or http://")
	case len(u.String()) > maxURL:
		return refuse(URLNotAllowed, fmt.Sprintf("the URL must have at most %d bytes", maxURL))
	case u.User != nil || u.Fragment != "" || u.Hostname() == "":
		return refuse(URLNotAllowed, "the URL must have a host, and neither user information nor a fragment")
	case u.Port() != "" && (err != nil || port == 0):
		return refuse(URLNotAllowed, "the port must be between 1 and 65535")
	}
	ip, err := netip.ParseAddr(u.Hostname())
	if err != nil {
		return nil // a host name is checked after it is resolved
	}
	return g.address(netip.AddrPortFrom(ip, uint16(port)), u.Scheme == "http")
}

// dial checks the address of a new connection.
func (g *guard) dial(ctx context.Context, address string) error {
	to, _ := ctx.Value(routeKey{}).(route)
	if to.proxied {
		return nil
	}
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return fmt.Errorf("outbound: %w", err)
	}
	return g.address(at, to.plain)
}

func (g *guard) address(at netip.AddrPort, plain bool) error {
	ip := embedded(at.Addr())
	public := g.public.SafeAddr(ip) == nil
	if !g.User {
		if !public && !g.Internal {
			return refuse(AddressNotAllowed, "the address is in an internal network; set allow_internal to call it")
		}
		return nil
	}
	allowed := slices.ContainsFunc(g.allow, func(p netip.Prefix) bool { return p.Contains(ip) })
	switch {
	case ip.IsLinkLocalUnicast() || ip.IsLinkLocalMulticast() || ip.IsInterfaceLocalMulticast():
		return refuse(AddressNotAllowed, "link-local addresses are never called")
	case g.PublicOnly && !public && allowed:
		return refuse(AddressNotAllowed, "the address is in an internal network; set allow_internal to call it")
	case g.PublicOnly && !public:
		return refuse(AddressNotAllowed, "the address is in an internal network; it needs both allow_internal and --outbound-allow on the nodes")
	case !allowed && !public:
		return refuse(AddressNotAllowed, "the address is in an internal network; an operator can allow the network with --outbound-allow")
	case !allowed && plain:
		return refusePlain()
	case allowed && g.ports != nil && slices.Contains(g.ports(), at.Port()):
		return refuse(AddressNotAllowed, "the port is used by the cluster itself and cannot be allowed")
	}
	return nil
}

// nat64 is the well-known prefix of IPv4 addresses behind NAT64 (RFC 6052).
var nat64 = netip.MustParsePrefix("64:ff9b::/96")

// embedded returns the IPv4 address that an IPv6 address stands for, if it does.
func embedded(ip netip.Addr) netip.Addr {
	if ip = ip.Unmap().WithZone(""); nat64.Contains(ip) {
		b := ip.As16()
		return netip.AddrFrom4([4]byte(b[12:]))
	}
	return ip
}

func refusePlain() *fault.Fault {
	return refuse(URLNotAllowed, "http:// is allowed only in networks listed in --outbound-allow; use https://")
}

func refuse(code, detail string) *fault.Fault {
	return fault.New(fault.ValidationFailed, "%s", detail).At(fault.Item{Code: code, Detail: detail})
}
