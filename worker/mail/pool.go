package mail

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/core/urn"
)

const (
	maxConnections = 4
	// maxMessages is the number of messages after which a session ends. Many servers accept no more.
	maxMessages = 100
	// idleTime is the time after which an unused session ends.
	idleTime = time.Second
)

// pool is a Transport that sends several messages in each session.
type pool struct {
	server *Server
	// busy has one element for each session that is being opened, used or closed. A session is opened only if none is idle.
	busy chan struct{}

	mu   sync.Mutex // guards idle
	idle []*session
}

func newPool(s *Server) *pool { return &pool{server: s, busy: make(chan struct{}, maxConnections)} }

// Send implements Transport.
func (p *pool) Send(ctx context.Context, _ urn.ID, to string, message []byte) error {
	e, err := p.server.envelope(to)
	if err != nil {
		return err
	}
	select {
	case p.busy <- struct{}{}:
		defer func() { <-p.busy }()
	case <-ctx.Done():
		return ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, sendTime)
	defer cancel()
	s := p.take(nil)
	if s != nil {
		// The server may have ended the session, or accept no more messages in it.
		if err = s.begin(ctx, e); err != nil {
			s.close()
		}
	}
	if s == nil || err != nil {
		if s, err = p.server.open(ctx, e); err != nil {
			return err
		}
	}
	err = s.transfer(ctx, e, message)
	var reply *ReplyError
	if s.messages < maxMessages && (err == nil || errors.As(err, &reply) && s.reset(ctx)) {
		p.put(s)
	} else {
		s.quit()
	}
	return err
}

// take removes a session from the idle ones: the given one, or the newest for nil. It returns nil if there is none.
func (p *pool) take(s *session) *session {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := len(p.idle) - 1
	if s != nil {
		i = slices.Index(p.idle, s)
	}
	if i < 0 {
		return nil
	}
	s, p.idle = p.idle[i], slices.Delete(slices.Clone(p.idle), i, i+1)
	s.expiry.Stop()
	return s
}

func (p *pool) put(s *session) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, s)
	s.expiry = time.AfterFunc(idleTime, func() {
		p.busy <- struct{}{}
		defer func() { <-p.busy }()
		if p.take(s) != nil {
			s.quit()
		}
	})
}

// close ends the idle sessions.
func (p *pool) close() {
	var closing sync.WaitGroup
	for s := p.take(nil); s != nil; s = p.take(nil) {
		closing.Go(s.quit)
	}
	closing.Wait()
}
