package sim

import (
	"fmt"
	"math/rand/v2"
	"time"
)

const (
	// length is the virtual time during which the clients of a schedule work.
	length = 20 * time.Second
	// commands is the number of calls, clients the number of clients.
	commands = 400
	clients  = 8
	// Parts is the number of objects of each kind.
	Parts = 4
	// gap is the mean time between the starts of faults.
	gap = 2 * time.Second
)

// Generate returns the schedule for a seed.
func Generate(seed uint64) *Schedule {
	r := rand.New(rand.NewPCG(seed, 0x77656972))
	s := &Schedule{Seed: seed, Nodes: 5}
	for at := between(r, gap/4, gap); at < length-gap; at += between(r, gap/4, 2*gap-gap/4) {
		s.Faults = append(s.Faults, randomFault(r, at, s.Nodes))
	}
	kinds := []CommandKind{Read, Write, Write, Put, Put, See, See, See, Add, Remove, Share, Unshare}
	for i := range commands {
		s.Commands = append(s.Commands, Command{
			At:     length*time.Duration(i)/commands + between(r, 0, length/commands),
			Client: r.IntN(clients), Node: 1 + r.IntN(s.Nodes), Kind: kinds[r.IntN(len(kinds))], Part: r.IntN(Parts),
		})
	}
	return s
}

// between returns a random time in [a, b), in whole milliseconds.
func between(r *rand.Rand, a, b time.Duration) time.Duration {
	return (a + time.Duration(r.Int64N(int64(b-a)))).Truncate(time.Millisecond)
}

func randomFault(r *rand.Rand, at time.Duration, nodes int) Fault {
	f := Fault{At: at, For: between(r, 300*time.Millisecond, 4*time.Second), Kind: Kinds[r.IntN(len(Kinds))]}
	if r.IntN(4) == 0 { // long enough that the log is truncated meanwhile
		f.For += between(r, 4*time.Second, 10*time.Second)
	}
	count := 1
	switch f.Kind {
	case Crash:
		count = 1 + r.IntN(2)
		if r.IntN(5) == 0 {
			f.Hosts = []string{all}
		}
	case Part, Hold, Mute, Deaf, Slow, Clock:
		count = 1 + r.IntN(nodes/2)
	case Delay:
		f.Amount = between(r, 10*time.Millisecond, 400*time.Millisecond)
		count = 1 + r.IntN(nodes)
	case Lossy:
		f.Percent = 2 + r.IntN(25)
		count = 1 + r.IntN(nodes)
	case Churn:
		count = nodes
	case Late:
		f.For, f.Hosts = between(r, 600*time.Millisecond, 1400*time.Millisecond), []string{leading}
	}
	switch f.Kind {
	case Slow:
		f.Amount = between(r, 5*time.Millisecond, 400*time.Millisecond)
	case Clock:
		offsets := []time.Duration{-time.Hour, -10 * time.Second, -600 * time.Millisecond, -50 * time.Millisecond, 300 * time.Millisecond, 4 * time.Second, time.Hour}
		f.Amount = offsets[r.IntN(len(offsets))]
	}
	if f.Hosts != nil {
		return f
	}
	if r.IntN(2) == 0 && f.Kind != Churn {
		f.Hosts = append(f.Hosts, leading)
		count--
	}
	for _, i := range r.Perm(nodes)[:count] {
		f.Hosts = append(f.Hosts, name(i))
	}
	return f
}

// Hosts of faults that are chosen when the fault starts.
const (
	leading = "leader"
	all     = "all"
)

// name returns the name of the node with an index from 0.
func name(i int) string { return fmt.Sprintf("n%d", i+1) }
