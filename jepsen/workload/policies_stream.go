package workload

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// postStream has the events of a post, its comment and its marker. It stays open while the reader's access changes.
type postStream struct {
	post urn.ID
	feed op.FeedReader
}

// follow changes the post or the comment, and reports whether the reader's stream has that event. The stream keeps
// the order of events, so a later change of the marker shows that the first one has been passed.
func (w *policyLoad) follow(ctx context.Context, r *rand.Rand, s *postStream, p policyCase) (seen bool, err error) {
	if err := s.open(ctx, w.Cluster.OnRandomNode(r, p.token), p.post); err != nil {
		return false, err
	}

	// These commands change no access, and are not compared with the audit trail.
	owner := w.Cluster.Connect(w.Cluster.Nodes[r.IntN(len(w.Cluster.Nodes))], w.owner)
	var changed [2]objects.Object
	for i, id := range [...]urn.ID{[...]urn.ID{p.post, p.comment}[r.IntN(2)], p.marker} {
		in := objects.PatchInput{ID: id, Patch: fmt.Appendf(nil, `{"probe":%d}`, w.serial.Add(1))}
		if changed[i], err = objects.Patch.Call(ctx, owner, in); err != nil {
			return false, err
		}
	}

	if seen, err = s.hasBefore(ctx, &changed[0], &changed[1]); err != nil {
		s.close()
	}

	return seen, err
}

// open opens the stream for a post, unless it is open.
func (s *postStream) open(ctx context.Context, reader op.Runner, post urn.ID) error {
	if s.post == post {
		return nil
	}

	s.close()
	input, err := op.Marshal(events.StreamInput{Filter: events.Filter{Through: string(post)}, OutsideScope: true})
	if err != nil {
		return err
	}

	reply, err := reader.Run(ctx, &op.Call{Op: events.Stream.Name, Operation: events.Stream.Operation, Input: input})
	if err == nil {
		*s = postStream{post, reply.Feed}
	}

	return err
}

// hasBefore reports whether the stream has the event of a probe before the event of a marker.
func (s *postStream) hasBefore(ctx context.Context, probe, marker *objects.Object) (seen bool, _ error) {
	for {
		messages, err := s.feed.Next(ctx)
		if err != nil {
			return false, err
		}

		for _, m := range messages {
			var e events.Event
			if m.Kind != op.MessageItem {
				continue
			}

			if err := op.Unmarshal(m.Data, &e); err != nil {
				return false, err
			}

			seen = seen || (e.TargetID == probe.ID && e.Version == probe.Version)
			if e.TargetID == marker.ID && e.Version == marker.Version {
				return seen, nil
			}
		}
	}
}

func (s *postStream) close() {
	if s.feed != nil {
		_ = s.feed.Close() // nothing was written
	}

	*s = postStream{}
}
