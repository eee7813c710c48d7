// Package scrub reads all stored data of a node in the background, to find damage before an
// answer depends on it.
package scrub

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"time"
)

// Part is data that is read as a whole.
type Part struct {
	Name string
	// Read verifies the data and calls read with the bytes that it reads. It returns an error
	// for damage.
	Read func(ctx context.Context, read func(bytes int) error) error
}

// Result is the result of a scrub.
type Result struct {
	Began time.Time `json:"began"`
	Ended time.Time `json:"ended"`
	Bytes int64     `json:"bytes"`
	// Problem is the damage; empty if there is none.
	Problem string `json:"problem,omitempty"`
}

// Status is the progress of the scrubs.
type Status struct {
	Running bool `json:"running"`
	// Part is the part that is being read, Read the bytes so far, and Expected the bytes of the
	// last scrub; 0 the first time.
	Part     string `json:"part,omitempty"`
	Read     int64  `json:"read"`
	Expected int64  `json:"expected"`
	// Next is when the next scrub begins; zero if there is none.
	Next time.Time `json:"next,omitzero"`
	Last *Result   `json:"last,omitempty"`
}

// Scrubber scrubs at intervals.
type Scrubber struct {
	// Every is the time between two scrubs, plus or minus a tenth, so that the nodes of a
	// cluster do not all scrub at once. If it is negative, only Start begins one.
	Every time.Duration
	// Rate is the maximum number of bytes a second; 0 for no limit.
	Rate  int64
	Parts []Part
	// Load and Save keep the last result across restarts. If it cannot be stored, as on a full
	// disk, scrubbing continues.
	Load func() ([]byte, error)
	Save func([]byte)
	// Found is called once, with the damage.
	Found func(error)

	mu     sync.Mutex
	status Status
	now    chan struct{}
	once   sync.Once
}

// wake returns the channel that Start sends on.
func (s *Scrubber) wake() chan struct{} {
	s.once.Do(func() { s.now = make(chan struct{}, 1) })
	return s.now
}

// Start begins a scrub now, unless one is running.
func (s *Scrubber) Start() {
	s.mu.Lock()
	s.status.Running = true
	s.mu.Unlock()
	select {
	case s.wake() <- struct{}{}:
	default:
	}
}

// Status returns the progress.
func (s *Scrubber) Status() Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.status
}

// Run scrubs until the context ends or damage is found.
func (s *Scrubber) Run(ctx context.Context) error {
	last, err := s.load()
	if err != nil {
		return err
	}
	for {
		timer := s.schedule(last)
		select {
		case <-timer.C:
		case <-s.wake():
		case <-ctx.Done():
		}
		timer.Stop()
		if ctx.Err() != nil {
			return nil
		}
		if last, err = s.scrub(ctx); err != nil {
			return err
		}
	}
}

// schedule returns a timer for the next scrub.
func (s *Scrubber) schedule(last *Result) *time.Timer {
	if s.Every <= 0 {
		return time.NewTimer(1<<63 - 1)
	}
	next := time.Now().Add(time.Duration(rand.Int64N(int64(s.Every)/10 + 1)))
	if last != nil {
		next = last.Ended.Add(s.Every - s.Every/10 + time.Duration(rand.Int64N(int64(s.Every)/5+1)))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status.Next = next.UTC()
	return time.NewTimer(time.Until(next))
}

func (s *Scrubber) load() (*Result, error) {
	b, err := s.Load()
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("scrub: %w", err)
	}
	r := &Result{}
	if json.Unmarshal(b, r) != nil || r.Ended.After(time.Now()) {
		return nil, nil // it contains the time of the next scrub and no result
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status.Last, s.status.Expected = r, r.Bytes
	return r, nil
}

// scrub reads all parts once.
func (s *Scrubber) scrub(ctx context.Context) (*Result, error) {
	r := &Result{Began: time.Now().UTC()}
	pace := Pace(ctx, s.Rate)
	var found error
	for _, p := range s.Parts {
		s.mu.Lock()
		s.status.Running, s.status.Part = true, p.Name
		s.mu.Unlock()
		err := p.Read(ctx, func(n int) error {
			r.Bytes += int64(n)
			s.mu.Lock()
			s.status.Read = r.Bytes
			s.mu.Unlock()
			return pace(n)
		})
		if ctx.Err() != nil {
			return nil, nil
		}
		if err != nil {
			found = fmt.Errorf("scrub of the %s: %w", p.Name, err)
			r.Problem = found.Error()
			break
		}
	}
	r.Ended = time.Now().UTC()
	s.mu.Lock()
	s.status = Status{Next: s.status.Next, Last: r, Expected: r.Bytes}
	s.mu.Unlock()
	b, err := json.Marshal(r)
	if err != nil {
		return r, errors.Join(fmt.Errorf("scrub: encode the result: %w", err), found)
	}
	s.Save(b)
	if found != nil {
		s.Found(found)
	}
	return r, found
}
