package events_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestEventsOfGrantedObjects(t *testing.T)   { playStories(t, "grants") }
func TestEventsOfInheritedObjects(t *testing.T) { playStories(t, "through") }
func TestEventsForCopies(t *testing.T)          { playStories(t, "copies") }

// playStories plays a file of testdata. It has two more callers, whose operation is the name of a user: listed calls
// event.list, and streamed calls event.stream. Both return the events as type:name@version.
func playStories(t *testing.T, name string) {
	t.Helper()
	t.Parallel()

	story.Run(t, "testdata/"+name+".txt", func(t *testing.T, solo *testkit.Solo) *story.Store {
		s := story.New(t, solo)
		s.Callers["listed"] = lister{s}
		s.Callers["streamed"] = &follower{store: s, cursors: map[string]op.Cursor{}}

		return s
	})
}

func summary(s *story.Store, all []events.Event) *op.Reply {
	var texts []string
	for _, e := range all {
		text := strings.TrimPrefix(e.Type, "object.")
		for name, id := range s.Names {
			if id == string(e.TargetID) && urn.IsValid(e.TargetID, urn.PrefixObject) {
				text += fmt.Sprintf(":%s@%d", name, e.Version)
			}
		}

		texts = append(texts, text)
	}

	return &op.Reply{Output: op.JSON(strings.Join(texts, ","))}
}

type lister struct{ store *story.Store }

func (l lister) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	in := events.ListInput{Filter: events.Filter{Type: "object.*"}}
	if err := json.Unmarshal(call.Input, &in); err != nil {
		return nil, err
	}

	page, err := events.List.Call(ctx, l.store.Callers[call.Op], in)

	return summary(l.store, page.Items), err
}

// follower returns the events since its last call with the same user and input. The first call opens the stream.
type follower struct {
	store   *story.Store
	cursors map[string]op.Cursor
}

func (f *follower) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	stream := call.Op + string(call.Input)
	in := events.StreamInput{Filter: events.Filter{Type: "object.*"}, Cursor: f.cursors[stream]}
	if err := json.Unmarshal(call.Input, &in); err != nil {
		return nil, err
	}

	input, err := op.Marshal(in)
	if err != nil {
		return nil, err
	}

	reply, err := f.store.Callers[call.Op].Run(ctx, &op.Call{Op: events.Stream.Name, Input: input})
	if err != nil {
		return nil, err
	}

	// The first messages have the position, and all events that are waiting.
	messages, err := reply.Feed.Next(ctx)
	if err != nil {
		return nil, err
	}

	found := make([]events.Event, len(messages)-1)
	for i := range found {
		if err := op.Unmarshal(messages[i+1].Data, &found[i]); err != nil {
			return nil, err
		}
	}

	f.cursors[stream] = messages[len(messages)-1].Cursor

	return summary(f.store, found), reply.Feed.Close()
}
