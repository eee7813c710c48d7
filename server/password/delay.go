package password

import (
	"sync"
	"time"
)

const (
	// maxDelay limits the delay, since a busy machine can make one check very slow.
	maxDelay = 3 * time.Second
	// delayAge is the age from which a faster check replaces the slowest one.
	delayAge = time.Hour
)

// delay is the time of the slowest recent check of a hash with another algorithm or cost than the node's own. Each refused login takes
// that long in addition, so that its time does not show which addresses have imported accounts. The zero value adds no time.
// The delay does not expire, since the next check of an imported hash would then stand out.
type delay struct {
	mutex   sync.Mutex
	slowest time.Duration
	since   time.Time
}

// observe records the time of a check that has just ended.
func (d *delay) observe(took time.Duration, now time.Time) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if took >= d.slowest || now.Sub(d.since) > delayAge {
		d.slowest, d.since = min(took, maxDelay), now
	}
}

// after returns the part of the delay that is left after a check.
func (d *delay) after(took time.Duration) time.Duration {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	return max(d.slowest-took, 0)
}
