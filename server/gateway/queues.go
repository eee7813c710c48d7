package gateway

import (
	"hash/maphash"
	"strings"
	"sync"
	"time"

	"github.com/weir-store/weir/cluster/lane"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
)

// networkTenant precedes the network in the tenant of a call without a credential. No ID contains a slash.
const networkTenant = "network/"

const (
	// tenantsFor is how long the leader remembers the tenant of a principal, and maxTenants for how many.
	tenantsFor = 10 * time.Second
	maxTenants = 1 << 16
)

// Classifier assigns commands to the queues of the leader. It needs nothing from the node that received a call, which may run an
// earlier release.
type Classifier struct {
	gateway *Gateway
	seed    maphash.Seed

	mu      sync.Mutex // guards the fields below
	tenants map[sender]string
	expires time.Time
}

// sender is the principal that has caused a command, with the credential that it used.
type sender struct{ principal, credential urn.ID }

// NewClassifier returns a Classifier that reads the published state of a gateway.
func NewClassifier(g *Gateway) *Classifier { return &Classifier{gateway: g, seed: maphash.MakeSeed()} }

// Classify implements cluster.Proposals.Classify.
func (f *Classifier) Classify(command []byte) lane.Class {
	c, err := entry.DecodeCommand(command)
	if err != nil {
		return lane.Class{} // CheckScanned has refused it
	}
	class := lane.Class{Tenant: c.Queue, Lane: f.laneOf(c), Kind: f.kindOf(c), Items: len(c.Items)}
	switch {
	case c.Queue != "" || class.Lane == lane.Cluster:
	case c.Actor == "":
		class.Tenant = networkTenant
	case c.Actor == op.System:
		class.Tenant = f.tenantOf(sender{principal: c.CausedBy})
	default:
		class.Tenant = f.tenantOf(sender{c.Actor, c.Credential})
	}
	return class
}

func (f *Classifier) laneOf(c *entry.Command) lane.Lane {
	if c.Actor == op.System {
		if c.Queue == "" && (c.CausedBy == "" || c.CausedBy == op.System) {
			return lane.Cluster
		}
		return lane.Step
	}
	for i := range c.Items {
		if o, ok := f.gateway.config.Catalog.Lookup(c.Items[i].Op); !ok || !c.Relieves(o) {
			return lane.Ordinary
		}
	}
	if len(c.Items) > 1 {
		return lane.RevocationBatch
	}
	return lane.Revocation
}

// kindOf returns a hash of the operations of a command, in which their repetitions do not count.
func (f *Classifier) kindOf(c *entry.Command) (kind uint64) {
	for i := range c.Items {
		if i == 0 || c.Items[i].Op != c.Items[i-1].Op {
			kind = 31*kind + maphash.String(f.seed, c.Items[i].Op)
		}
	}
	if len(c.Items) > 1 {
		return ^kind
	}
	return kind
}

// tenantOf returns the tenant of a sender.
func (f *Classifier) tenantOf(s sender) string {
	now := time.Now()
	f.mu.Lock()
	if now.After(f.expires) || len(f.tenants) >= maxTenants {
		f.tenants, f.expires = map[sender]string{}, now.Add(tenantsFor)
	}
	tenant, known := f.tenants[s]
	f.mu.Unlock()
	if known {
		return tenant
	}
	s = sender{urn.ID(strings.Clone(string(s.principal))), urn.ID(strings.Clone(string(s.credential)))} // not parts of the command
	tenant = string(s.principal)
	err := f.gateway.Look(func(v state.View) error {
		tenant = s.tenant(v, state.Time(f.gateway.Now().UnixMicro()))
		return nil
	})
	if err != nil {
		return tenant // the principal's own queue serves as well for one command
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.tenants[s] = tenant
	return tenant
}

// tenant returns the name under which a sender takes turns.
func (s sender) tenant(v state.View, now state.Time) string {
	tenant := growth.TenantOf(v, now, s.principal)
	if hasOnlyPublicScopes(v, s.credential) {
		tenant = op.FlagKeys.Of(tenant)
	}
	return string(tenant)
}
