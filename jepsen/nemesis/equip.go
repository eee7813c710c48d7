package nemesis

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"

	"github.com/weir-store/weir/jepsen/lan"
)

// equip sets the available means.
func (p *Processes) equip() error {
	p.site.equip()
	m := &p.means
	m.Readdress = p.readdress
	if p.network != nil {
		set := func(from, to int, path lan.Path) error {
			p.network.Set(p.firstHost+from, p.firstHost+to, path)
			return nil
		}
		m.Cut, m.Slow = set, set
		m.Heal = func() error {
			for from := range p.nodes {
				for to := range p.nodes {
					p.network.Set(p.firstHost+from, p.firstHost+to, whole)
				}
			}
			return nil
		}
		m.Transport = p.transport()
		for _, n := range p.nodes {
			n.Transport = m.Transport
		}
	}
	if p.options.Previous != "" {
		for _, n := range p.nodes {
			n.previous = true
		}
		m.Version = func(i int, previous bool) {
			n := p.nodes[i]
			n.mu.Lock()
			defer n.mu.Unlock()
			n.previous = previous
		}
	}
	if !p.options.Hosts {
		return nil
	}
	m.Resolve = p.resolve
	return p.resolve(0, "")
}

// transport connects to nodes through the loopback interface of their host.
func (p *Processes) transport() http.RoundTripper {
	return &http.Transport{
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			i := slices.Index(p.urls, "http://"+address)
			if i < 0 {
				return nil, fmt.Errorf("nemesis: no node is at %s", address)
			}
			return p.host(i).Dial(ctx, network, p.nodes[i].at.http)
		},
		MaxIdleConnsPerHost: 256,
	}
}
