package circuit_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/worker/circuit"
)

// upstream answers with a status, or fails with an error.
type upstream struct {
	status int
	err    error
	calls  int
}

func (u *upstream) RoundTrip(r *http.Request) (*http.Response, error) {
	u.calls++
	if u.err != nil {
		return nil, u.err
	}
	return &http.Response{StatusCode: u.status, Body: io.NopCloser(strings.NewReader("")), Request: r}, nil
}

type bench struct {
	*testing.T
	board  circuit.Board
	up     upstream
	client *http.Client
}

func newBench(t *testing.T) *bench {
	b := &bench{T: t, up: upstream{status: 200}}
	b.client = loopback.NewClient(b.board.Transport(&b.up))
	return b
}

// call makes n calls and says whether the last one reached the other side.
func (b *bench) call(n int) (reached bool) {
	b.Helper()
	for range n {
		before := b.up.calls
		answer, err := b.client.Get("http://other.example/")
		if err == nil {
			_ = answer.Body.Close() // it has nothing to close
		}
		if reached = b.up.calls > before; !reached && !fault.Is(err, fault.CircuitOpen) {
			b.Errorf("a call that was not made ends with %v", err)
		}
	}
	return reached
}

func (b *bench) is(want circuit.State) {
	b.Helper()
	all := b.board.Circuits()
	if len(all) != 1 || all[0].Target != "other.example" || all[0].State != want {
		b.Errorf("%v, want state %v", all, want)
	}
}

func TestCircuit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t)
		b.call(10)
		b.up.status = 503
		b.call(4)
		b.is(0)
		b.call(1)
		b.is(2)
		if b.call(1) {
			t.Error("an open circuit lets a call through")
		}
		time.Sleep(31 * time.Second)
		b.is(1)
		// A probe that its caller gives up leaves its place to others.
		b.up.err = context.Canceled
		b.call(5)
		b.is(1)
		b.up.err = errors.New("refused")
		b.call(1)
		b.is(2)
		time.Sleep(31 * time.Second)
		b.up.err, b.up.status = nil, 404 // an answer, whatever it says
		b.call(1)
		b.is(1)
		b.call(1)
		b.is(0)
	})
}

func TestHalfOfMany(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t)
		for range 9 {
			b.up.status = 500
			b.call(1)
			b.up.status = 200
			b.call(1)
		}
		b.is(0)
		b.up.status = 500
		b.call(2)
		b.is(2)
	})
}

func TestForce(t *testing.T) {
	b := newBench(t)
	force := circuit.Open
	b.board.Forced = func(string) circuit.Force { return force }
	if b.call(1) {
		t.Error("a circuit that is held open lets a call through")
	}
	b.is(2)
	force, b.up.status = circuit.Closed, 500
	if !b.call(10) {
		t.Error("a circuit that is held closed refuses")
	}
	b.is(0)
}
