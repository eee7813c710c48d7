package middleware_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/transport/middleware"
)

var largeBody = make([]byte, 64<<10)

// parseRequest is a request whose parser runs until the test sends its result.
type parseRequest struct {
	result         chan *fault.Fault
	started, ended bool
	returned       *fault.Fault
}

func startParsing(ctx context.Context, p middleware.Parsers, body []byte) *parseRequest {
	r := &parseRequest{result: make(chan *fault.Fault, 1)}
	go func() {
		r.returned = p.Run(ctx, body, func() *fault.Fault {
			r.started = true
			return <-r.result
		})
		r.ended = true
	}()
	synctest.Wait()
	return r
}

func (r *parseRequest) finish(f *fault.Fault) {
	r.result <- f
	synctest.Wait()
}

func TestOnlyLargeBodiesWaitForAParser(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := make(middleware.Parsers, 1)
		first, second, small := startParsing(t.Context(), p, largeBody), startParsing(t.Context(), p, largeBody), startParsing(t.Context(), p, largeBody[1:])
		if !first.started || second.started || !small.started {
			t.Errorf("started: first %t, second %t, small %t", first.started, second.started, small.started)
		}
		small.finish(nil)
		if second.started {
			t.Error("a small body has freed a parser")
		}
		malformed := fault.New(fault.MalformedRequest, "the body is malformed")
		first.finish(malformed)
		if first.returned != malformed || !second.started {
			t.Errorf("the first returned %v; second started: %t", first.returned, second.started)
		}
		second.finish(nil)
		if len(p) != 0 {
			t.Error("a parser is still in use")
		}
	})
}

func TestCanceledRequestStopsWaitingForAParser(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := make(middleware.Parsers, 1)
		ctx, cancel := context.WithCancel(t.Context())
		first, waiting := startParsing(t.Context(), p, largeBody), startParsing(ctx, p, largeBody)
		cancel()
		synctest.Wait()
		if !waiting.ended || waiting.started || !fault.Is(waiting.returned, fault.HandlerTimeout) || !errors.Is(waiting.returned, context.Canceled) {
			t.Errorf("the canceled request: %+v", waiting)
		}
		if len(p) != 1 {
			t.Error("the canceled request has freed the parser of another")
		}
		first.finish(nil)
	})
}

func TestPanicFreesTheParser(t *testing.T) {
	p := middleware.NewParsers()
	defer func() {
		if recover() == nil || len(p) != 0 {
			t.Errorf("%d parsers are in use after a panic", len(p))
		}
	}()
	_ = p.Run(t.Context(), largeBody, func() *fault.Fault { panic("defect") })
}
