package outbound

import (
	"context"
	"errors"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
)

// CheckURL returns a fault for an input field if a user's URL can never be called. The addresses of a host name may
// change, so the guard checks them again for each connection.
func (c Config) CheckURL(ctx context.Context, field, text string) error {
	err := c.checkURL(ctx, text)
	if f := (*fault.Fault)(nil); errors.As(err, &f) {
		f.Items[0].Pointer = "/" + field
	}
	return err
}

func (c Config) checkURL(ctx context.Context, text string) error {
	u, err := url.Parse(text)
	if err != nil || strings.ContainsAny(text, "# ") { // err quotes the URL, which may contain a password
		return refuse(URLNotAllowed, "must be a URL such as https://example.com/hooks, without spaces or a fragment")
	}
	g := newGuard(c, Destination{User: true})
	if err := g.url(u); err != nil || u.Scheme == "https" {
		return err
	}
	if len(c.Allow) == 0 {
		return refusePlain()
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	// A name that does not exist gets the same answer as one in a closed network.
	addresses, _ := c.Dialer.Resolver.LookupNetIP(ctx, "ip", u.Hostname())
	if !slices.ContainsFunc(addresses, func(ip netip.Addr) bool { return g.address(netip.AddrPortFrom(ip, 0), true) == nil }) {
		return refusePlain()
	}
	return nil
}
