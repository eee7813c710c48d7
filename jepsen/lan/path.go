package lan

import (
	"math/rand/v2"
	"time"
)

// Path describes how packets from one host to another are treated. The zero value forwards them
// immediately.
type Path struct {
	// Cut drops all packets.
	Cut bool
	// Loss is the fraction of dropped packets, from 0 to 1.
	Loss float64
	// Delay delays all packets, by up to Jitter more. Packets can be reordered.
	Delay, Jitter time.Duration
	// Duplicate is the fraction of packets that arrive twice.
	Duplicate float64
	// Truncate is the fraction of packets in the middle of which their TCP connection ends.
	Truncate float64
}

// Link describes the TCP connections that one side opens to another. Connections in the opposite
// direction have their own link.
type Link struct {
	// Requests is the path from the client to the server, and Answers the path back.
	Requests, Answers Path
}

// fate is the treatment of one packet.
type fate struct {
	// delays has an element for each copy that arrives.
	delays    []time.Duration
	truncated bool
}

// decide draws the fate of a packet.
func (p Path) decide(random *rand.Rand) fate {
	happens := func(fraction float64) bool { return fraction > 0 && random.Float64() < fraction }
	delay := func() time.Duration {
		if p.Jitter == 0 {
			return p.Delay
		}
		return p.Delay + time.Duration(random.Int64N(int64(p.Jitter)))
	}
	if p.Cut || happens(p.Loss) {
		return fate{}
	}
	f := fate{delays: []time.Duration{delay()}, truncated: happens(p.Truncate)}
	if happens(p.Duplicate) {
		f.delays = append(f.delays, delay())
	}
	return f
}
