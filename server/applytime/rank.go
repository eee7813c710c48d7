package applytime

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// Recent implements growth.WorkMeter.
func (m *Meter) Recent(v state.View, now state.Time, top int) []growth.Work {
	actors, others, start := m.estimate()
	tenants := map[urn.ID]sum{}
	for actor, s := range actors {
		if actor != op.System && actor != "" {
			tenant := m.tenants.find(v, now, actor, start)
			tenants[tenant] = tenants[tenant].plus(s, 1)
		}
	}
	ranked := slices.SortedFunc(maps.Keys(tenants), func(a, b urn.ID) int {
		return cmp.Or(cmp.Compare(tenants[b].took, tenants[a].took), cmp.Compare(a, b))
	})
	var rows []growth.Work
	add := func(row growth.Work, s sum) {
		if s.commands > 0 {
			row.Commands, row.ApplyMs = int64(math.Ceil(s.commands)), s.took.Milliseconds()
			rows = append(rows, row)
		}
	}
	for i, tenant := range ranked {
		if i >= top {
			others = others.plus(tenants[tenant], 1)
			continue
		}
		row := growth.TenantWork(tenant)
		row.Rank = i + 1
		add(row, tenants[tenant])
	}
	add(growth.Work{Source: growth.SourceOthers}, others)
	add(growth.Work{Source: growth.SourceAnonymous}, actors[""])
	add(growth.Work{Source: growth.SourceCluster}, actors[op.System])
	return rows
}

// tenantCache keeps the tenants of actors for one period. The metrics need no key, so a scrape must not read much.
type tenantCache struct {
	mu      sync.Mutex // guards the following fields; it is not held during reads, which may wait for a turn
	start   time.Time
	byActor map[urn.ID]urn.ID
}

// find returns the tenant of an actor in the period that began at start.
func (c *tenantCache) find(v state.View, now state.Time, actor urn.ID, start time.Time) urn.ID {
	c.mu.Lock()
	if !c.start.Equal(start) || len(c.byActor) > 4*maxActors {
		c.start, c.byActor = start, map[urn.ID]urn.ID{}
	}
	tenant, known := c.byActor[actor]
	c.mu.Unlock()
	if known {
		return tenant
	}
	tenant = growth.TenantOf(v, now, actor)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byActor[actor] = tenant
	return tenant
}
