package gossip

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/internal/atomicfile"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// soonest is the pause after the first search for other nodes. It doubles each time, up to
	// lonely while no other node is found or one of them cannot reach this node, and up to
	// settled otherwise, so that the two halves of a split cluster find each other again.
	soonest = 500 * time.Millisecond
	lonely  = 2 * time.Second
	settled = 30 * time.Second
	// forgiven is how long a node may be alone before it logs that, because nodes are started
	// one after the other; again is the time between two such lines.
	forgiven, again = 5 * time.Second, time.Minute
)

// seeker finds the other nodes, and the address of this one. It resolves names each time,
// because they may be published late and change.
type seeker struct {
	*Gossip
	seeds    []string
	resolver *net.Resolver
	// host is announced to the other nodes if it is set.
	host string
	// unresolved is true once it was logged that host has no address.
	unresolved bool
	memory     string
	remembered []string
}

func newSeeker(g *Gossip, c Config) (*seeker, error) {
	s := &seeker{Gossip: g, seeds: c.Seeds, resolver: c.Resolver, memory: c.Memory}
	if c.Advertise != "" {
		var err error
		if s.host, s.transport.port, err = split(c.Advertise); err != nil {
			return nil, err
		}
	}
	if s.memory == "" {
		return s, nil
	}
	b, err := os.ReadFile(s.memory)
	if err == nil {
		err = json.Unmarshal(b, &s.remembered)
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		s.log.Warn("failed to read the remembered gossip addresses", "file", s.memory, "error", err)
	}
	return s, nil
}

// run searches until the context ends.
func (s *seeker) run(ctx context.Context) {
	var told aloneReminder
	for pause := soonest; ; pause *= 2 {
		seeds, err := s.join(ctx)
		list := s.members()
		alone := list.NumMembers() == 1
		if told.tell(time.Now(), alone && (err != nil || len(seeds) > 1)) { // a single seed that answers is the node itself
			s.log.Warn("no other node is found; check that the addresses to join can be reached, and that all nodes have the same cluster key", "join", seeds, "error", err)
		}
		s.remember()
		limit := settled
		if alone || list.GetHealthScore() > 0 { // the score is 0 while all nodes reach each other
			limit = lonely
		}
		pause = min(pause, limit)
		if !sleep.For(ctx, pause) {
			return
		}
		if !s.locate(ctx) {
			continue
		}
		if err := s.move(); err != nil {
			s.log.Error("failed to announce another address", "error", err)
		}
		pause = soonest
	}
}

// locate resolves the host to announce, and reports whether its address has changed.
func (s *seeker) locate(ctx context.Context) bool {
	if s.host == "" {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	ips, err := lookup(ctx, s.resolver, s.host)
	if err != nil {
		if !s.unresolved && ctx.Err() != context.Canceled {
			s.log.Warn("failed to resolve the advertised host; will retry", "host", s.host, "announced", s.transport.ip.String(), "error", err)
		}
		s.unresolved = true
		return false
	}
	s.unresolved = false
	if slices.ContainsFunc(ips, s.transport.ip.Equal) {
		return false
	}
	s.log.Info("the advertised host has another address", "host", s.host, "from", s.transport.ip.String(), "to", ips[0].String())
	s.mu.Lock()
	defer s.mu.Unlock()
	s.transport.ip = ips[0]
	return true
}

// join exchanges addresses with all seeds at once, because one that is gone takes seconds to
// fail. It returns the seeds, and an error if none answers.
func (s *seeker) join(ctx context.Context) ([]string, error) {
	seeds := slices.Concat(s.seeds, s.remembered)
	seeds = slicesx.SortUnique(seeds)
	errs := make([]error, len(seeds))
	var asked sync.WaitGroup
	for i, seed := range seeds {
		asked.Go(func() { errs[i] = s.joinOne(ctx, seed) })
	}
	asked.Wait()
	if slices.Contains(errs, nil) {
		return seeds, nil
	}
	return seeds, errors.Join(errs...)
}

func (s *seeker) joinOne(ctx context.Context, seed string) error {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	host, port, err := split(seed)
	if err != nil {
		return err
	}
	ips, err := lookup(ctx, s.resolver, host)
	if err != nil {
		return err
	}
	addresses := make([]string, len(ips))
	for i, ip := range ips {
		addresses[i] = net.JoinHostPort(ip.String(), strconv.Itoa(port))
	}
	_, err = s.members().Join(addresses)
	return err
}

// remember stores the addresses of the other nodes, in case the configured seeds fail later.
func (s *seeker) remember() {
	if s.memory == "" {
		return
	}
	var seeds []string
	s.mu.Lock()
	for id, path := range s.paths {
		seeds = append(seeds, path.Addr)
		// The name in a node's cluster address remains valid when its IP address changes.
		host, _, err := net.SplitHostPort(s.peers[id].Address)
		_, port, _ := net.SplitHostPort(path.Addr)
		if err == nil && net.ParseIP(host) == nil {
			seeds = append(seeds, net.JoinHostPort(host, port))
		}
	}
	s.mu.Unlock()
	slices.Sort(seeds)
	if len(seeds) == 0 || slices.Equal(seeds, s.remembered) {
		return
	}
	b, err := json.Marshal(seeds)
	if err == nil {
		err = atomicfile.Write(s.memory, b, 0o600)
	}
	if err != nil {
		s.log.Warn("failed to remember the gossip addresses of the other nodes", "error", err)
		return
	}
	s.remembered = seeds
}

// aloneReminder is when a node that is alone logs that next; zero while it is not alone.
type aloneReminder struct{ next time.Time }

func (s *aloneReminder) tell(now time.Time, alone bool) bool {
	switch {
	case !alone:
		s.next = time.Time{}
	case s.next.IsZero():
		s.next = now.Add(forgiven)
	case !now.Before(s.next):
		s.next = now.Add(again)
		return true
	}
	return false
}
