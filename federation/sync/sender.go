package sync

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/feed"
	"github.com/weir-store/weir/worker/outbound"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// idlePause is the time between two looks at a busy cluster without connectors, and feedPause at one with connectors.
	idlePause = 100 * time.Millisecond
	feedPause = 5 * time.Millisecond
)

// SenderConfig describes the node on which a Sender runs.
type SenderConfig struct {
	Store    runner.Store
	Keys     connector.Keys
	Outbound outbound.Config
	Log      *slog.Logger
}

// Sender calls the partners of all connectors while its node is the leader.
type Sender struct {
	config SenderConfig
	// scanning admits one comparison at a time to the state, so that many of them do not take all processors.
	scanning chan struct{}

	mu    sync.Mutex // guards links, which is replaced and never changed
	links map[urn.ID]*link
}

// NewSender returns a sender that is not running yet.
func NewSender(c SenderConfig) *Sender { return &Sender{config: c, scanning: make(chan struct{}, 1)} }

// Task returns the task of the leader.
func (s *Sender) Task() runner.Task {
	return runner.Task{
		Name: "connectors", Outward: true,
		Position: func(v state.View) uint64 {
			position := audit.Size(v)
			for _, l := range s.running() {
				if q := l.queue.Load(); q != nil {
					position = min(position, q.position())
				}
			}
			return position
		},
		// Without partners, the trail is not read.
		Run: runner.OnChange(s.config.Store, idlePause, func(ctx context.Context) (time.Time, error) {
			paired, err := runner.Read(s.config.Store, func(v state.View) bool { return slices.ContainsFunc(connector.Open(v), (*connector.Row).Paired) })
			if err != nil || !paired {
				return time.Time{}, err
			}
			return time.Time{}, s.run(ctx)
		}),
	}
}

// Progress returns what this node has in memory about the connectors; nothing unless it is the leader.
func (s *Sender) Progress() map[urn.ID]connector.Progress {
	all := map[urn.ID]connector.Progress{}
	for id, l := range s.running() {
		all[id] = l.progress()
	}
	return all
}

func (s *Sender) running() map[urn.ID]*link {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.links
}

func (s *Sender) setRunning(links map[urn.ID]*link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.links = links
}

// run follows the trail until the context ends or no connector has a partner any more.
func (s *Sender) run(ctx context.Context) error {
	defer s.setRunning(nil)
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	group, ctx := errgroup.WithContext(ctx)
	spawn := func(part func() error) { group.Go(func() error { return runner.Recover(part) }) }
	store, changed := s.config.Store, newSignal()
	beats := newHeartbeats(&s.config, s.running)
	seen := store.Published()
	spawn(func() error { feed.Watch(ctx, store, seen, feedPause, changed); return nil })
	spawn(func() error { return beats.run(ctx) })
	spawn(func() error {
		defer stop()
		trail := newTrail(s.running, func(v state.View) {
			s.supervise(v, func(id urn.ID) *link {
				l := newLink(ctx, id, &s.config, beats.wake)
				spawn(func() error { return l.run(s.scanning) })
				return l
			})
		})
		for ctx.Err() == nil {
			more, err := runner.Read(store, trail.read)
			if err != nil || len(s.running()) == 0 {
				return err
			}
			runner.Report(ctx, nil)
			if !more {
				sleep.Until(ctx, changed)
			}
		}
		return nil
	})
	return group.Wait()
}

// supervise gives each connector with a partner its link, and each with an agreement its queue.
func (s *Sender) supervise(v state.View, start func(urn.ID) *link) {
	former, links := maps.Clone(s.running()), map[urn.ID]*link{}
	for _, c := range connector.Open(v) {
		if !c.Paired() {
			continue
		}
		l, ok := former[c.ID]
		delete(former, c.ID)
		if !ok {
			l = start(c.ID)
		}
		links[c.ID] = l
		switch {
		case c.InForce == "" || c.Ended():
			l.queue.Store(nil)
		case l.queue.Load() == nil:
			l.queue.Store(subscribe(v, connector.FlowOf(v, c.ID).Out.Position))
			l.work.send()
		}
	}
	s.setRunning(links)
	for _, l := range former {
		l.stop()
	}
}

// signal wakes one goroutine. Signals that it has not taken yet count as one.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (s signal) send() { sleep.Wake(s) }
