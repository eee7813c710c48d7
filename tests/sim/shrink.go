package sim

import "slices"

// Shrink removes faults and commands from a failing schedule while it still fails. The
// function fails runs a candidate several times, since a schedule does not determine the order
// of goroutines. done is called for each smaller schedule.
func Shrink(s *Schedule, fails func(*Schedule) bool, done func(*Schedule)) *Schedule {
	best := *s
	for {
		before := len(best.Faults) + len(best.Commands)
		best.Faults = without(best.Faults, func(fewer []Fault) bool {
			candidate := best
			candidate.Faults = fewer
			return fails(&candidate)
		}, func(kept []Fault) { best.Faults = kept; done(&best) })
		best.Commands = without(best.Commands, func(fewer []Command) bool {
			candidate := best
			candidate.Commands = fewer
			return fails(&candidate)
		}, func(kept []Command) { best.Commands = kept; done(&best) })
		// Without the removed commands, fewer faults may be necessary.
		if len(best.Faults)+len(best.Commands) == before {
			break
		}
	}
	for i, f := range best.Faults {
		candidate := best
		candidate.Faults = slices.Clone(best.Faults)
		for _, host := range f.Hosts {
			rest := slices.DeleteFunc(slices.Clone(candidate.Faults[i].Hosts), func(h string) bool { return h == host })
			if len(rest) == 0 {
				break
			}
			smaller := candidate
			smaller.Faults = slices.Clone(candidate.Faults)
			smaller.Faults[i].Hosts = rest
			if fails(&smaller) {
				candidate = smaller
				best = smaller
				done(&best)
			}
		}
	}
	return &best
}

// without removes parts of a list, first large and then small ones, while the rest still
// fails.
func without[T any](list []T, fails func([]T) bool, kept func([]T)) []T {
	for size := (len(list) + 1) / 2; size > 0; size /= 2 {
		for at := 0; at < len(list); {
			fewer := slices.Delete(slices.Clone(list), at, min(at+size, len(list)))
			if fails(fewer) {
				list = fewer
				kept(list)
				continue
			}
			at += size
		}
	}
	return list
}
