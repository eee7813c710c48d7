package middleware

import (
	"net/http"
	"net/netip"
	"strings"
)

// Proxies are the networks of trusted proxies.
type Proxies []netip.Prefix

// Client returns the client address of a request: the last address in X-Forwarded-For that is
// not a trusted proxy. Headers from other senders are ignored.
func (p Proxies) Client(r *http.Request) string {
	if len(p) == 0 || !p.contains(r.RemoteAddr) {
		return r.RemoteAddr
	}
	client := r.RemoteAddr
	heard := strings.Split(strings.Join(r.Header["X-Forwarded-For"], ","), ",")
	for i := len(heard) - 1; i >= 0; i-- {
		one := strings.TrimSpace(heard[i])
		if _, ok := address(one); !ok {
			break // not an address
		}
		client = one
		if !p.contains(one) {
			break
		}
	}
	return client
}

func (p Proxies) contains(text string) bool {
	ip, ok := address(text)
	for i := 0; ok && i < len(p); i++ {
		if p[i].Contains(ip) {
			return true
		}
	}
	return false
}

// address parses an address with or without a port.
func address(text string) (netip.Addr, bool) {
	ip, err := netip.ParseAddr(text)
	if err != nil {
		with, err := netip.ParseAddrPort(text)
		if err != nil {
			return ip, false
		}
		ip = with.Addr()
	}
	return ip.Unmap().WithZone(""), true
}
