package catchup

import (
	"maps"
	"sync"
	"time"
)

// backoff delays the next attempt after a failed copy, because each attempt reads a whole state.
// The zero value delays nothing.
type backoff struct {
	err   error
	pause time.Duration
	until time.Time
}

// after returns the backoff that follows an attempt with this result.
func (b backoff) after(err error) backoff {
	if err == nil {
		return backoff{}
	}
	pause := min(max(2*b.pause, time.Second), time.Minute)
	return backoff{err, pause, time.Now().Add(pause)}
}

// check returns the last error until the next attempt is due.
func (b backoff) check() error {
	if time.Now().Before(b.until) {
		return b.err
	}
	return nil
}

// measureEvery is how often a whole state is read only to learn that it still does not fit.
const measureEvery = 10 * time.Minute

// misfit is the size of the last state that did not fit on a disk.
type misfit struct {
	bytes    int64
	measured time.Time
}

// check returns the error of room for that size, unless the size is outdated.
func (m misfit) check(room func(bytes int64) error) error {
	if time.Since(m.measured) >= measureEvery {
		return nil
	}
	return room(m.bytes)
}

const (
	// failureLifetime is how long a failure is listed unless it is noted again. Raft repeats an
	// attempt after ten seconds at the latest.
	failureLifetime = 15 * time.Second
	maxFailureBytes = 1 << 10
)

// Failures lists the nodes that fail to get a state, for the status of a member: a new node is not
// a member before it has one. The zero value is empty. It is safe for concurrent use.
type Failures struct {
	mu sync.Mutex
	by map[string]failure // by node-id
}

type failure struct {
	text string
	at   time.Time
}

// Note records why a node has not received a state. An empty text removes the node.
func (f *Failures) Note(node, text string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.by == nil {
		f.by = map[string]failure{}
	}
	f.by[node] = failure{text[:min(len(text), maxFailureBytes)], time.Now()}
	maps.DeleteFunc(f.by, func(_ string, x failure) bool { return !x.current() })
}

func (x failure) current() bool { return x.text != "" && time.Since(x.at) <= failureLifetime }

// List returns the reasons by node-id.
func (f *Failures) List() map[string]string {
	f.mu.Lock()
	defer f.mu.Unlock()
	list := map[string]string{}
	for node, x := range f.by {
		if x.current() {
			list[node] = x.text
		}
	}
	return list
}
