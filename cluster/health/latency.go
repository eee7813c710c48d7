package health

import (
	"slices"
	"sync"
	"time"
)

const (
	// window is the time in which measurements count.
	window = 10 * time.Second
	// enough is the number of measurements that a result needs.
	enough = 3
	// stuck is the multiple of the limit from which on a single measurement is enough.
	stuck = 4
	// forgiven is how long a slow disk without writes counts as slow.
	forgiven = time.Minute
)

// Latency measures how long a repeated operation on a disk takes. It is safe for concurrent use.
type Latency struct {
	// Limit is the mean time above which the disk is slow. It remains slow until the mean is
	// below half of that.
	Limit time.Duration
	// Observe is called with each time; nil for none.
	Observe func(time.Duration)

	mu    sync.Mutex
	took  []sample
	begun map[uint64]time.Time // operations in progress
	next  uint64
	slow  bool
	last  [enough]time.Duration // the newest measurements
}

// sample contains the measurements of about a second.
type sample struct {
	begin, at time.Time
	took      time.Duration
	n         int
}

// Start begins a measurement. The returned function ends it.
func (l *Latency) Start() (end func()) {
	begin := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.begun == nil {
		l.begun = map[uint64]time.Time{}
	}
	id := l.next
	l.next++
	l.begun[id] = begin
	return func() {
		now := time.Now()
		l.mu.Lock()
		delete(l.begun, id)
		l.add(now, now.Sub(begin))
		l.last[id%enough] = now.Sub(begin)
		l.mu.Unlock()
		if l.Observe != nil {
			l.Observe(now.Sub(begin))
		}
	}
}

// add records a time. The lock is held.
func (l *Latency) add(now time.Time, took time.Duration) {
	l.forget(now)
	if n := len(l.took); n == 0 || now.Sub(l.took[n-1].begin) >= time.Second {
		l.took = append(l.took, sample{begin: now})
	}
	s := &l.took[len(l.took)-1]
	s.at, s.took, s.n = now, s.took+took, s.n+1
}

// forget removes samples that are too old, except for the newest one. The lock is held.
func (l *Latency) forget(now time.Time) {
	n := 0
	for n < len(l.took)-1 && now.Sub(l.took[n].at) > window {
		n++
	}
	l.took = append(l.took[:0], l.took[n:]...)
}

// Slow reports whether the disk is slow, and returns the mean time.
func (l *Latency) Slow() (mean time.Duration, slow bool) {
	now := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.forget(now)
	var sum time.Duration
	n := 0
	var newest time.Time
	for _, s := range l.took {
		newest = s.at
		if now.Sub(s.at) <= window {
			sum, n = sum+s.took, n+s.n
		}
	}
	longest := l.pending(now)
	if longest > l.Limit {
		sum, n, newest = sum+longest, n+1, now
	}
	if n > 0 {
		mean = sum / time.Duration(n)
	}
	switch {
	case longest > stuck*l.Limit, n >= enough && mean > l.Limit:
		l.slow = true
	case n > 0 && mean < l.Limit/2, now.Sub(newest) > forgiven:
		l.slow = false
	}
	return mean, l.slow
}

// Pending returns the age of the oldest operation in progress; 0 if there is none.
func (l *Latency) Pending() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.pending(time.Now())
}

// pending is Pending while the lock is held.
func (l *Latency) pending(now time.Time) (longest time.Duration) {
	for _, begin := range l.begun {
		longest = max(longest, now.Sub(begin))
	}
	return longest
}

// Floor returns the shortest of the last few measurements. Unlike the mean, it ignores a single long operation.
func (l *Latency) Floor() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Min(l.last[:])
}
