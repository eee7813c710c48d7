package sandbox

import (
	"context"
	"slices"
)

// purpose separates the processes of a plugin. An after-hook can trigger a before-hook, and must never share memory with one.
type purpose int

const (
	before purpose = iota
	after
	checking
)

type key struct {
	tenant, plugin string
	purpose        purpose
}

// slot is the place of one process in the pool.
type slot struct {
	key
	digest  string
	busy    bool
	dropped bool
	process *process // nil until the module is compiled; while the slot is busy, only its user accesses it
}

// claim is a call that waits for a slot.
type claim struct {
	key
	party   string
	digest  string
	granted chan *slot
}

// Drop ends the processes of a plugin once they are idle.
func (p *Pool) Drop(plugin string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.slots {
		s.dropped = s.dropped || s.plugin == plugin
	}
	p.dispatch()
}

// Plugins returns the plugins that have a process.
func (p *Pool) Plugins() (plugins []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.slots {
		plugins = append(plugins, s.plugin)
	}
	return plugins
}

// Processes returns the number of processes, including those that are starting.
func (p *Pool) Processes() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.dispatch()
	return len(p.slots)
}

// acquire waits for a slot, which the caller must release.
func (p *Pool) acquire(ctx context.Context, c *claim) (*slot, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	p.mu.Lock()
	p.waiting = append(p.waiting, c)
	p.dispatch()
	p.mu.Unlock()

	err := ErrClosed
	select {
	case s := <-c.granted:
		return s, nil
	case <-ctx.Done():
		err = ctx.Err()
	case <-p.ctx.Done():
	}
	p.mu.Lock()
	p.waiting = slices.DeleteFunc(p.waiting, func(other *claim) bool { return other == c })
	p.mu.Unlock()
	if len(c.granted) > 0 {
		p.release(<-c.granted)
	}
	return nil, err
}

func (p *Pool) release(s *slot) {
	defer p.running.Done()
	p.mu.Lock()
	defer p.mu.Unlock()
	s.busy = false
	p.slots = append(slices.DeleteFunc(p.slots, func(other *slot) bool { return other == s }), s)
	p.dispatch()
}

// dispatch removes the slots that are of no further use, and grants claims in order. So a claim that needs room gets it even from a
// plugin whose queue never empties. After a grant, the like claims of that party go to the end. The caller holds p.mu.
func (p *Pool) dispatch() {
	closed := p.ctx.Err() != nil
	p.evict(func(s *slot) bool {
		return !s.busy && (closed || s.dropped || s.purpose == checking || s.process == nil || s.process.ctx.Err() != nil)
	})
	if closed {
		return
	}
	blocked := map[key]bool{}
	for i := 0; i < len(p.waiting); {
		c := p.waiting[i]
		var s *slot
		if !blocked[c.key] {
			s = p.place(c)
		}
		if s == nil {
			blocked[c.key] = true
			i++
			continue
		}
		s.busy = true
		p.running.Add(1)
		c.granted <- s
		p.waiting = slices.Delete(p.waiting, i, i+1)
		rank := func(other *claim) int {
			if other.party == c.party && other.purpose == c.purpose {
				return 1
			}
			return 0
		}
		slices.SortStableFunc(p.waiting[i:], func(a, b *claim) int { return rank(a) - rank(b) })
	}
}

// place returns the idle or new slot for c, or nil if c must wait.
func (p *Pool) place(c *claim) *slot {
	own := func(s *slot) bool { return s.tenant == c.tenant }
	slow := func(s *slot) bool { return s.purpose != before }
	// Waiting after-hooks of a tenant leave room for its before-hooks, and for the after-hooks of others.
	if c.purpose != before && len(p.filter(func(s *slot) bool { return s.busy && own(s) && slow(s) })) >= MaxProcesses/4 {
		return nil
	}
	if len(p.filter(func(s *slot) bool { return s.busy && own(s) })) >= MaxProcesses/2 {
		return nil
	}
	var evicted []*slot
	if i := slices.IndexFunc(p.slots, func(s *slot) bool { return s.key == c.key }); i >= 0 && c.purpose != checking {
		switch s := p.slots[i]; {
		case s.busy:
			return nil
		case s.digest == c.digest:
			return s
		default:
			evicted = append(evicted, s)
		}
	}
	makeRoom := func(limit int, among func(*slot) bool) bool {
		group := p.filter(func(s *slot) bool { return among(s) && !slices.Contains(evicted, s) })
		if len(group) < limit {
			return true
		}
		i := slices.IndexFunc(group, func(s *slot) bool { return !s.busy })
		if i >= 0 {
			evicted = append(evicted, group[i])
		}
		return i >= 0
	}
	// A tenant can use free places. In a full pool, one that has half of them replaces its own.
	full := len(p.slots)-len(evicted) >= MaxProcesses
	room := (!full || makeRoom(MaxProcesses/2, own)) &&
		(c.purpose == before || makeRoom(MaxProcesses/2, slow)) &&
		makeRoom(MaxProcesses, func(*slot) bool { return true })
	if !room {
		return nil
	}
	p.evict(func(s *slot) bool { return slices.Contains(evicted, s) })
	s := &slot{key: c.key, digest: c.digest}
	p.slots = append(p.slots, s)
	return s
}

func (p *Pool) filter(match func(*slot) bool) []*slot {
	return slices.DeleteFunc(slices.Clone(p.slots), func(s *slot) bool { return !match(s) })
}

func (p *Pool) evict(match func(*slot) bool) {
	p.slots = slices.DeleteFunc(p.slots, func(s *slot) bool {
		if !match(s) {
			return false
		}
		if s.process != nil {
			s.process.kill()
		}
		return true
	})
}
