package server

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/server/search"
)

const (
	// preloadTime is the longest time for which loading the cache of queries keeps a starting node from being ready.
	preloadTime = time.Minute
	// preloadPoll is the time between two checks of whether the node has caught up.
	preloadPoll = 10 * time.Millisecond
)

// preloader fills the cache of queries of a starting node with the parts that the other members use. The node is not ready
// meanwhile, so a rolling restart always leaves nodes that answer at once.
type preloader struct {
	backend *backend
	store   *store
	log     *slog.Logger
	done    atomic.Bool
}

// partsQuestion and partsAnswer are a call between members, like seriesQuestion.
type (
	partsQuestion struct {
		Parts bool `json:"search_parts"`
	}
	partsAnswer struct {
		Parts []search.Part `json:"search_parts"`
	}
)

// run loads the cache once the node has caught up.
func (p *preloader) run(ctx context.Context, sealer op.Sealer) {
	defer p.done.Store(true)
	for p.backend.cluster.Ready() != nil {
		if !sleep.For(ctx, preloadPoll) {
			return
		}
	}
	ctx, cancel := context.WithTimeout(ctx, preloadTime)
	defer cancel()
	status := p.backend.cluster.Status()
	answers := make(chan []search.Part, len(status.Members))
	for _, m := range status.Members {
		if m.Node == status.Node {
			answers <- nil
		} else {
			go func() { answers <- p.ask(ctx, m) }()
		}
	}
	var parts []search.Part
	for range status.Members {
		parts = append(parts, <-answers...)
	}
	if len(parts) == 0 {
		return
	}
	if err := p.store.search.Preload(ctx, parts, sealer); err != nil {
		p.log.Info("stopped waiting for the cache of queries", "error", err)
	}
}

// ask returns the parts that another member uses; none if it does not answer.
func (p *preloader) ask(ctx context.Context, m cluster.Member) []search.Part {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	question, _ := json.Marshal(partsQuestion{Parts: true}) // never fails for this type
	var a partsAnswer
	if encoded, err := p.backend.cluster.Ask(ctx, m, question); err != nil || json.Unmarshal(encoded, &a) != nil {
		return nil
	}
	return a.Parts
}

// answerPeer returns a handler that answers questions for the parts, and passes others to next.
func (p *preloader) answerPeer(next peerHandler) peerHandler {
	return func(ctx context.Context, question []byte) ([]byte, error) {
		var q partsQuestion
		if json.Unmarshal(question, &q) != nil || !q.Parts {
			return next(ctx, question)
		}
		if err := p.backend.check(); err != nil {
			return nil, err
		}
		return json.Marshal(partsAnswer{Parts: p.store.search.InUse()})
	}
}

// check returns an error until the cache is loaded.
func (p *preloader) check() error {
	if !p.done.Load() {
		return fault.New(fault.IndexNotReached, "the node is loading the objects that the other nodes have cached for queries")
	}
	return nil
}
