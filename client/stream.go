package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// The maximum pauses within a stream of bytes, and within a feed, which has a heartbeat every 15 s.
const (
	streamIdleTimeout = 2 * time.Minute
	feedIdleTimeout   = 40 * time.Second
)

// sendStream makes one attempt to open a stream. The timeout of an attempt applies until the stream
// starts; afterwards only pauses are limited.
func (c *Client) sendStream(ctx context.Context, server string, q *request) (*op.Reply, error) {
	opening := ctx
	if q.feed {
		ctx = context.WithoutCancel(ctx) // each read of a feed has its own context
	}

	ctx, end := context.WithCancelCause(ctx)
	cancel := func() { end(nil) }
	defer context.AfterFunc(opening, cancel)()
	r, err := http.NewRequestWithContext(ctx, q.method, server+q.target, bytes.NewReader(q.body))
	if err != nil {
		cancel()
		return nil, fmt.Errorf("client: %w: %w", errNotSent, err)
	}

	r.Header = q.header.Clone()
	silence := time.AfterFunc(c.perAttempt, func() { end(errStalled) })
	answer, err := c.http.Do(r) //nolint:bodyclose // the stream closes it
	if err != nil {
		silence.Stop()
		cancel()
		return nil, connectionError(err, false)
	}

	c.storeIncarnation(q, answer.Header) // events, exports and files have versions too
	s := &stream{body: answer.Body, silence: silence, idle: streamIdleTimeout, cancel: cancel}
	if answer.StatusCode < 200 || answer.StatusCode > 299 {
		defer func() { _ = s.Close() }()
		problem, err := io.ReadAll(io.LimitReader(s, maxResponse))
		if err != nil {
			return nil, err
		}
		return nil, wire.ReadProblem(answer.StatusCode, answer.Header, problem)
	}

	silence.Reset(streamIdleTimeout)
	reply := &op.Reply{Stream: s}
	if q.download {
		s.idle, s.broken = c.perAttempt, func() { c.avoid(server) }
		reply.Download = describe(answer)
		readTag(reply, answer.Header)
	}

	if q.feed {
		s.idle = feedIdleTimeout
		reply = &op.Reply{Feed: &feed{stream: s, decoder: wire.NewFeedDecoder(s), failed: func() { c.avoid(server) }}}
	}

	reply.Revision, _ = strconv.ParseUint(answer.Header.Get(wire.HeaderRevision), 10, 64) // the stream contains it, too
	return reply, nil
}

// stream is a response body with a limit for pauses.
type stream struct {
	body    io.ReadCloser
	silence *time.Timer
	idle    time.Duration
	cancel  context.CancelFunc
	// broken is called when a read fails, unless it is nil.
	broken func()
}

// Read implements io.Reader.
func (s *stream) Read(b []byte) (int, error) {
	s.silence.Reset(s.idle)
	n, err := s.body.Read(b)
	if err != nil && err != io.EOF {
		if s.broken != nil {
			s.broken()
		}
		return n, connectionError(err, true)
	}
	return n, err
}

// Close implements io.Closer.
func (s *stream) Close() error {
	s.silence.Stop()
	s.cancel()
	return s.body.Close()
}

// feed implements op.FeedReader over a response body.
type feed struct {
	*stream
	decoder *wire.FeedDecoder
	failed  func()
}

// Next implements op.FeedReader.
func (f *feed) Next(ctx context.Context) ([]op.Message, error) {
	defer context.AfterFunc(ctx, f.cancel)()
	messages, err := f.decoder.Next()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil && !errors.Is(err, io.EOF) {
		f.failed()
	}
	return messages, err
}

// avoid makes the next call start with another server.
func (c *Client) avoid(server string) {
	if at := c.current.Load(); c.servers[at%uint64(len(c.servers))] == server {
		c.current.CompareAndSwap(at, at+1)
	}
}
