package sim

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/cluster/memnet"
)

// activeFaults contains the current faults. Together they determine the state of each network
// path, disk and clock.
type activeFaults struct {
	simulation *simulation
	mu         sync.Mutex // guards what follows
	now        []*activeFault
	cut        map[[2]string]bool
}

// activeFault is a fault with the hosts that it affects.
type activeFault struct {
	Fault
	hosts []*host
	grown bool // a third of its time has passed
}

// The range of the network latency without faults. It varies between messages, so that each
// run is different.
const (
	travel = 100 * time.Microsecond
	jitter = 900 * time.Microsecond
)

// runFault applies a fault for its duration.
func (w *simulation) runFault(f Fault) {
	s := &activeFault{Fault: f, hosts: w.named(f.Hosts)}
	for wait := 0; len(s.hosts) == 0 && wait < 100; wait++ {
		time.Sleep(20 * time.Millisecond) // until there is a leader
		s.hosts = w.named(f.Hosts)
	}
	if len(s.hosts) == 0 {
		w.note("%s: no leader", f)
		return
	}
	names := make([]string, len(s.hosts))
	for i, h := range s.hosts {
		names[i] = h.name
	}
	w.note("%s %v begins", f.Kind, names)
	switch f.Kind {
	case Crash, Stop:
		w.powerOff(s)
	case Churn:
		w.churn(s)
	default:
		w.faults.change(func() { w.faults.now = append(w.faults.now, s) })
		time.Sleep(f.For / 3)
		w.faults.change(func() { s.grown = true })
		time.Sleep(f.For - f.For/3)
		w.faults.change(func() {
			w.faults.now = slices.DeleteFunc(w.faults.now, func(o *activeFault) bool { return o == s })
		})
	}
	w.note("%s %v ends", f.Kind, names)
}

// powerOff switches hosts off and on again.
func (w *simulation) powerOff(s *activeFault) {
	for _, h := range s.hosts {
		h.mu.Lock()
		h.wanted++
		h.mu.Unlock()
	}
	var err error
	if s.Kind == Crash {
		err = crash(s.hosts)
	} else {
		for _, h := range s.hosts {
			err = errors.Join(err, h.stop())
		}
	}
	if err != nil {
		w.addViolation("%s: %v", s.Kind, err)
	}
	time.Sleep(s.For)
	for _, h := range s.hosts {
		h.mu.Lock()
		h.wanted--
		h.mu.Unlock()
		h.restart()
	}
}

// churn transfers the leadership to the hosts in turn.
func (w *simulation) churn(s *activeFault) {
	pause := s.For / time.Duration(len(s.hosts))
	for _, to := range s.hosts {
		next := time.NewTimer(pause)
		if from := w.leader(); from != nil && from != to {
			if l := from.current(); l != nil {
				ctx, cancel := within(pause)
				_, err := l.node.HandOver(ctx, to.name, 0)
				cancel()
				w.note("%s transfers leadership to %s: %v", from.name, to.name, err)
			}
		}
		<-next.C
	}
}

func (s *activeFaults) change(do func()) {
	s.mu.Lock()
	do()
	s.mu.Unlock()
	s.apply()
}

// apply updates all network paths, disks and clocks to the current faults.
func (s *activeFaults) apply() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cut == nil {
		s.cut = map[[2]string]bool{}
	}
	for _, h := range s.simulation.hosts {
		var lag, offset time.Duration
		for _, f := range s.now {
			if !slices.Contains(f.hosts, h) {
				continue
			}
			switch f.Kind {
			case Slow:
				lag = max(lag, f.Amount)
			case Clock:
				offset = f.Amount
			}
		}
		h.lag.Store(int64(lag))
		h.offset.Store(int64(offset))
	}
	s.pairs(s.setConnected) // first, since reconnecting resets the delays
	s.pairs(s.setDelays)
}

func (s *activeFaults) pairs(do func(from, to *host)) {
	for _, from := range s.simulation.hosts {
		for _, to := range s.simulation.hosts {
			if from != to {
				do(from, to)
			}
		}
	}
}

// setConnected disconnects or reconnects the path from one host to another.
func (s *activeFaults) setConnected(from, to *host) {
	cut := false
	for _, f := range s.now {
		a, b := slices.Contains(f.hosts, from), slices.Contains(f.hosts, to)
		switch f.Kind {
		case Part:
			cut = cut || a != b
		case Bridge:
			cut = cut || !a && !b && s.sideOfBridge(f, from) != s.sideOfBridge(f, to)
		}
	}
	path := s.simulation.net.Path(from.name, to.name)
	switch key := [2]string{from.name, to.name}; {
	case cut && !s.cut[key]:
		s.cut[key] = true
		path.Cut()
	case !cut && s.cut[key]:
		delete(s.cut, key)
		path.Heal()
	}
}

// setDelays sets delays and losses on the path from one host to another.
func (s *activeFaults) setDelays(from, to *host) {
	shape := memnet.Shape{Delay: travel, Jitter: jitter, Random: s.simulation.float}
	for _, f := range s.now {
		a, b := slices.Contains(f.hosts, from), slices.Contains(f.hosts, to)
		switch f.Kind {
		case Mute:
			shape.Held = shape.Held || a
		case Deaf:
			shape.Held = shape.Held || b
		case Late:
			shape.Held = shape.Held || b || a && f.grown
		case Hold:
			shape.Held = shape.Held || a || b
		case Delay:
			if a || b {
				shape.Jitter += f.Amount
			}
		case Lossy:
			if a || b {
				shape.Loss = max(shape.Loss, float64(f.Percent)/100)
			}
		}
	}
	s.simulation.net.Shape(from.name, to.name, shape)
}

// sideOfBridge returns on which side of a bridge a host is.
func (s *activeFaults) sideOfBridge(f *activeFault, h *host) bool {
	side := false
	for _, other := range s.simulation.hosts {
		if slices.Contains(f.hosts, other) {
			continue
		}
		if other == h {
			return side
		}
		side = !side
	}
	return side
}
