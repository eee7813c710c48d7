package nemesis

import (
	"context"
	"errors"
	"slices"

	"github.com/weir-store/weir/jepsen/lan"
)

// pair is the direction from one node to another.
type pair struct{ from, to int }

var (
	whole = lan.Path{}
	cut   = lan.Path{Cut: true}
)

// every returns all pairs for which of returns true.
func (s *injector) every(of func(from, to int) bool) (ways []pair) {
	n := len(s.Nodes())
	for from := range n {
		for to := range n {
			if from != to && of(from, to) {
				ways = append(ways, pair{from, to})
			}
		}
	}
	return ways
}

// set changes paths with the available means.
func (s *injector) set(ways []pair, p lan.Path) error {
	set := s.Means().Cut
	if p.Delay > 0 {
		set = s.Means().Slow
	}
	for _, w := range ways {
		if err := set(w.from, w.to, p); err != nil {
			return err
		}
	}
	return nil
}

// withPaths changes paths for the duration of the fault.
func (s *injector) withPaths(ctx context.Context, ways []pair, p lan.Path, nodes ...int) error {
	if err := s.set(ways, p); err != nil {
		return err
	}
	s.started(ctx, nodes...)
	s.last(ctx)
	return s.Means().Heal()
}

// linksOf returns all paths to and from a node.
func (s *injector) linksOf(node int) []pair {
	return s.every(func(from, to int) bool { return from == node || to == node })
}

func isolateLeader(ctx context.Context, s *injector) error {
	i, err := s.leader(ctx)
	if err != nil {
		return err
	}
	return s.withPaths(ctx, s.linksOf(i), cut, i)
}

func halves(ctx context.Context, s *injector) error {
	n := len(s.Nodes())
	nodes := s.random.Perm(n)
	minority := nodes[:(n-1)/2]
	few := func(i int) bool { return slices.Contains(minority, i) }
	return s.withPaths(ctx, s.every(func(from, to int) bool { return few(from) != few(to) }), cut, minority...)
}

func bridge(ctx context.Context, s *injector) error {
	n := len(s.Nodes())
	nodes := s.random.Perm(n)
	middle := nodes[0]
	left := func(i int) bool { return slices.Contains(nodes[1:1+(n-1)/2], i) }
	return s.withPaths(ctx, s.every(func(from, to int) bool {
		return from != middle && to != middle && left(from) != left(to)
	}), cut, middle)
}

func ring(ctx context.Context, s *injector) error {
	n := len(s.Nodes())
	place := s.random.Perm(n)
	hears := (n + 1) / 2 / 2 // on each side of the node
	return s.withPaths(ctx, s.every(func(from, to int) bool {
		ahead := (place[to] - place[from] + n) % n
		if n <= 3 {
			return ahead != 1
		}
		return min(ahead, n-ahead) > hears
	}), cut)
}

func oneWay(ctx context.Context, s *injector) error {
	i, err := s.leader(ctx)
	if err != nil {
		return err
	}
	deaf := s.random.IntN(2) == 0
	return s.withPaths(ctx, s.every(func(from, to int) bool {
		return deaf && to == i || !deaf && from == i
	}), cut, i)
}

func flapping(ctx context.Context, s *injector) error {
	i, err := s.leader(ctx)
	if err != nil {
		return err
	}
	ways, paths := s.linksOf(i), [2]lan.Path{cut, whole}
	err = s.alternate(ctx, i, func(phase int) error { return s.set(ways, paths[phase]) })
	return errors.Join(err, s.Means().Heal())
}

func lossyLinks(ctx context.Context, s *injector) error {
	p := lan.Path{Loss: 0.05 + s.random.Float64()*0.25}
	return s.withPaths(ctx, s.every(func(int, int) bool { return true }), p)
}

func slowLinks(ctx context.Context, s *injector) error {
	d := s.randomDuration(10*ms, 300*ms)
	p := lan.Path{Delay: d, Jitter: d / 2}
	return s.withPaths(ctx, s.every(func(int, int) bool { return true }), p)
}
