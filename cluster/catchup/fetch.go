package catchup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// callTimeout bounds one call of a source.
	callTimeout = 15 * time.Second
	// askAgain is the pause between two questions whether the state is complete.
	askAgain = 100 * time.Millisecond
	// tries is the number of failed calls after which another source is used.
	tries = 5
	// patience is how long a source may be behind the requested index.
	patience = 3 * time.Second
)

// errBehind reports that a source has not applied the requested index itself.
var errBehind = errors.New("catchup: the source is behind")

// Receiver pulls a state into a spool.
type Receiver struct {
	// Call calls a method of the protocol at the node with an address.
	Call  func(ctx context.Context, addr, method string, payload []byte) ([]byte, error)
	Spool *Spool
	Log   *slog.Logger
}

// Receive completes the spool with a state as of after or later, from the first source that has
// one. It keeps the chunks that are already in the spool.
func (r *Receiver) Receive(ctx context.Context, after uint64, sources []string) error {
	if m := r.Spool.Manifest(); m != nil && m.Index >= after && r.Spool.Complete() {
		return nil
	}
	err := errors.New("catchup: no member offers its state")
	for _, source := range sources {
		if err = r.receiveFrom(ctx, source, after); err == nil || ctx.Err() != nil {
			return err
		}
		r.Log.Warn("failed to copy the state; trying another member", "address", source, "error", err)
	}
	return err
}

func (r *Receiver) receiveFrom(ctx context.Context, source string, after uint64) error {
	r.Spool.from(source)
	m, err := r.awaitOffer(ctx, source, after)
	if err != nil {
		return err
	}
	if err := r.Spool.expect(m); err != nil {
		return err
	}
	p := r.Spool.Progress()
	r.Log.Info("copying the state", "from", source, "index", m.Index, "bytes", p.Size, "here", p.Bytes)
	id, begin, told := m.ID(), time.Now(), time.Now()
	for n, more := r.Spool.missing(); more; n, more = r.Spool.missing() {
		b, err := r.call(ctx, source, methodChunk, chunkRequest{ID: id, Number: n})
		if err == nil {
			err = r.Spool.put(n, b)
		}
		if err != nil {
			return err
		}
		if time.Since(told) > 5*time.Second {
			told = time.Now()
			p := r.Spool.Progress()
			r.Log.Info("copying the state", "from", source, "bytes", p.Bytes, "of", p.Size)
		}
	}
	r.Log.Info("copied the state", "from", source, "index", m.Index, "bytes", m.Size, "took", time.Since(begin))
	return nil
}

// awaitOffer asks the source until its state is complete.
func (r *Receiver) awaitOffer(ctx context.Context, source string, after uint64) (*Manifest, error) {
	begin := time.Now()
	for {
		b, err := r.call(ctx, source, methodOffer, offerRequest{After: after})
		if err != nil {
			return nil, err
		}
		var o offer
		if err := json.Unmarshal(b, &o); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrManifest, err)
		}
		switch {
		case o.Manifest != nil && o.Manifest.Index < after:
			return nil, fmt.Errorf("%w: it offers index %d instead of %d", ErrManifest, o.Manifest.Index, after)
		case o.Manifest != nil:
			return o.Manifest, o.Manifest.check()
		case o.Behind && time.Since(begin) > patience:
			return nil, errBehind
		}
		if !sleep.For(ctx, askAgain) {
			return nil, ctx.Err()
		}
	}
}

// call repeats a call whose answer was lost; all calls can be repeated.
func (r *Receiver) call(ctx context.Context, source, method string, request any) ([]byte, error) {
	payload, err := json.Marshal(request)
	if err != nil {
		return nil, fmt.Errorf("catchup: encode a call: %w", err)
	}
	for n := 1; ; n++ {
		try, cancel := context.WithTimeout(ctx, callTimeout)
		b, err := r.Call(try, source, method, payload)
		cancel()
		lost := errors.Is(err, forward.ErrLost) || errors.Is(err, forward.ErrUnreached)
		if !lost || n == tries {
			return b, err
		}
		if !sleep.For(ctx, askAgain) {
			return nil, ctx.Err()
		}
	}
}
