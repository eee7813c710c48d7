package fuzz

import (
	"errors"
	"slices"
)

// maxPlays limits how often a failing script is run to reduce it.
const maxPlays = 600

// shorten removes steps while the rest still fails: first large parts, then smaller ones, down
// to single steps.
func (f *fuzzer) shorten(s script, w *comparedStore, what difference) (*comparedStore, difference) {
	// The steps after the difference did not run.
	s.mutations = s.mutations[:min(len(s.mutations), max(0, len(w.past)+1-len(s.growth)))]
	plays := 0
	fails := func(candidate script) bool {
		plays++
		if plays > maxPlays {
			return false
		}
		tried, err := f.play(candidate)
		var differs difference
		if !errors.As(err, &differs) {
			return false
		}
		s, w, what = candidate, tried, differs
		return true
	}
	for again := true; again && plays <= maxPlays; {
		again = false
		for _, part := range []func(*script) *[]step{
			func(s *script) *[]step { return &s.mutations },
			func(s *script) *[]step { return &s.growth },
		} {
			again = drop(func() []step { return *part(&s) }, func(steps []step) bool {
				candidate := s
				*part(&candidate) = steps
				return fails(candidate)
			}) || again
		}
	}
	return w, what
}

// drop removes parts of a list of steps while the rest still fails, and reports whether it
// removed any.
func drop(steps func() []step, fails func([]step) bool) bool {
	dropped := false
	for size := len(steps()); size > 0; size /= 2 {
		for at := 0; at+size <= len(steps()); {
			rest := slices.Concat(steps()[:at], steps()[at+size:])
			if fails(rest) {
				dropped = true
				continue
			}
			at += size
		}
	}
	return dropped
}
