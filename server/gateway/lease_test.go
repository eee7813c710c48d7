package gateway

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// countedRounds is a log that counts read rounds.
type countedRounds struct {
	Log
	n   int
	err error
}

func (c *countedRounds) Confirm(context.Context) error {
	c.n++
	return c.err
}

func TestLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, term, cutOff := &countedRounds{}, uint64(0), errors.New("no quorum")
		l := newLease(log, func() uint64 { return term })
		for _, step := range []struct {
			name   string
			after  time.Duration
			term   uint64
			err    error
			rounds int
			leads  bool
		}{
			{"first call", 0, 1, nil, 1, true},
			{"within the lease", 99 * time.Millisecond, 1, cutOff, 0, true},
			{"cut off after the lease", time.Millisecond, 1, cutOff, 1, false},
			{"connected again", 0, 1, nil, 1, true},
			{"another term", 0, 3, nil, 1, true},
			{"follower", 0, 0, nil, 1, false},
		} {
			<-time.After(step.after)
			term, log.n, log.err = step.term, 0, step.err
			if err := l.confirm(t.Context()); (err == nil) != step.leads || log.n != step.rounds {
				t.Errorf("%s: %d rounds, %v", step.name, log.n, err)
			}
		}
	})
}
