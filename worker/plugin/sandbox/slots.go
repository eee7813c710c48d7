package sandbox

import (
	"context"
	"slices"
	"time"
)

const (
	// maxCompiling is the number of a tenant's processes that compile at once. Each can hold its slot for much longer than a run.
	maxCompiling = 2
	// unused is the idle time after which a process is the first to make room, whatever its tenant and purpose.
	unused = time.Minute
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

// slot is the place of one process in the pool. It outlasts the process, so that the next one starts quickly.
type slot struct {
	key
	digest    string
	busy      bool
	compiling bool
	dropped   bool
	released  time.Time
	// failure is the error of the last attempt to start a process. Calls get it until retryAt, and during the next attempt.
	// Only the user of the slot changes it.
	failure error
	retryAt time.Time

	// While the slot is busy, only its user accesses these fields.
	process      *process // nil until the module is compiled, and after the process has ended
	module, code []byte
	reported     time.Time // the last call of Module.Report
}

// claim is a call that waits for a slot.
type claim struct {
	key
	party   string
	digest  string
	granted chan *slot // gets nil with a refusal
	refusal error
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

// Plugins returns the plugins that have a slot.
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
	return len(p.filter(func(s *slot) bool { return s.busy || s.process != nil }))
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
		return s, c.refusal
	case <-ctx.Done():
		err = ctx.Err()
	case <-p.ctx.Done():
	}
	p.mu.Lock()
	p.waiting = slices.DeleteFunc(p.waiting, func(other *claim) bool { return other == c })
	p.mu.Unlock()
	if len(c.granted) > 0 && c.refusal == nil {
		p.release(<-c.granted)
	}
	return nil, err
}

func (p *Pool) release(s *slot) {
	defer p.running.Done()
	p.mu.Lock()
	defer p.mu.Unlock()
	s.busy, s.released = false, time.Now()
	p.slots = append(slices.DeleteFunc(p.slots, func(other *slot) bool { return other == s }), s)
	p.dispatch()
}

// dispatch removes the slots that are of no further use, and grants claims in order. So a claim that needs room gets it even from a
// plugin whose queue never empties. After a grant, the like claims of that party go to the end. The caller holds p.mu.
func (p *Pool) dispatch() {
	closed := p.ctx.Err() != nil
	p.evict(func(s *slot) bool {
		return !s.busy && (closed || s.dropped || s.purpose == checking)
	})
	if closed {
		return
	}
	for _, s := range p.slots {
		if !s.busy && s.process != nil && s.process.ctx.Err() != nil {
			s.process = nil
		}
		if s.failure != nil && s.purpose != checking && (s.busy || time.Now().Before(s.retryAt)) {
			p.refuseClaims(s)
		}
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

// refuseClaims gives the failure of s to the calls that wait for its module.
func (p *Pool) refuseClaims(s *slot) {
	p.waiting = slices.DeleteFunc(p.waiting, func(c *claim) bool {
		if c.key != s.key || c.digest != s.digest {
			return false
		}
		c.refusal = s.failure
		c.granted <- nil
		return true
	})
}

// place returns the idle or new slot for c, or nil if c must wait.
func (p *Pool) place(c *claim) *slot {
	if !p.hasShare(c.tenant, MaxProcesses, anySlot) || c.purpose != before && !p.hasShare(c.tenant, MaxProcesses/2, isSlow) {
		return nil
	}
	var replaced *slot
	if i := slices.IndexFunc(p.slots, func(s *slot) bool { return s.key == c.key }); i >= 0 && c.purpose != checking {
		if replaced = p.slots[i]; replaced.busy {
			return nil
		}
		if replaced.digest == c.digest && (replaced.process != nil || replaced.code != nil) {
			return replaced
		}
	}
	if len(p.filter(func(s *slot) bool { return s.compiling && s.tenant == c.tenant })) >= maxCompiling {
		return nil
	}
	if replaced != nil && replaced.digest == c.digest {
		replaced.compiling = true
		return replaced
	}
	if replaced == nil && len(p.slots) >= MaxProcesses {
		replaced = p.victim(c)
	}
	p.evict(func(s *slot) bool { return s == replaced })
	s := &slot{key: c.key, digest: c.digest, compiling: true}
	p.slots = append(p.slots, s)
	return s
}

func anySlot(*slot) bool  { return true }
func isSlow(s *slot) bool { return s.purpose != before }

// hasShare reports whether a tenant has fewer busy slots of a kind than remain of their limit. One tenant thus gets half of
// the limit, and each further one half of the rest.
func (p *Pool) hasShare(tenant string, limit int, kind func(*slot) bool) bool {
	for _, s := range p.slots {
		if s.busy && kind(s) {
			limit--
			if s.tenant == tenant {
				limit--
			}
		}
	}
	return limit > 0
}

// victim returns the idle slot that c replaces in a full pool. Because of hasShare, each group below has one.
func (p *Pool) victim(c *claim) *slot {
	oldest := func(group []*slot) *slot {
		return group[slices.IndexFunc(group, func(s *slot) bool { return !s.busy })]
	}
	own, slow := p.filter(func(s *slot) bool { return s.tenant == c.tenant }), p.filter(isSlow)
	switch s := oldest(p.slots); {
	case time.Since(s.released) > unused:
		return s
	case len(own) >= MaxProcesses/2:
		return oldest(own)
	case c.purpose != before && len(slow) >= MaxProcesses/2:
		return oldest(slow)
	default:
		return s
	}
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
