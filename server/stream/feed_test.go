package stream_test

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// streamStore is a store in virtual time, whose read rounds are counted and can fail.
type streamStore struct {
	*testkit.Solo
	t      *testing.T
	rounds atomic.Int64
	cutOff atomic.Bool
}

func withStreams(t *testing.T, test func(t *testing.T, s *streamStore)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &streamStore{Solo: testkit.New(t), t: t}
		s.Clock.Follow()
		s.Configure(func(c *gateway.Config) { c.Log, c.Hold = s, 0 })
		test(t, s)
	})
}

func (s *streamStore) Confirm(context.Context) error {
	s.rounds.Add(1)
	if s.cutOff.Load() {
		return fault.New(fault.NoLeader, "cut off")
	}
	return nil
}

func (s *streamStore) ok(_ any, err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *streamStore) try(r op.Runner) (*op.Reply, error) {
	return r.Run(s.t.Context(), &op.Call{Op: events.Stream.Name, Input: op.JSON(`{"type":"object.*"}`)})
}

// open returns a feed after its first position.
func (s *streamStore) open(r op.Runner) op.FeedReader {
	s.t.Helper()
	reply, err := s.try(r)
	s.ok(reply, err)
	s.ok(reply.Feed.Next(s.t.Context()))
	return reply.Feed
}

func (s *streamStore) note(r op.Runner) {
	s.t.Helper()
	s.ok(objects.Create.Call(s.t.Context(), r, objects.CreateInput{Type: "note", Data: op.JSON("{}")}))
}

// ends returns the outcome and metadata of the audit entries for the ends of streams.
func (s *streamStore) ends() (all []string) {
	s.Close()
	s.ok(nil, s.Look(func(v state.View) error {
		for n := range audit.Size(v) {
			if e, _ := audit.EntryAt(v, n+1); strings.Contains(string(e.Metadata), `"stream":"end"`) {
				all = append(all, fmt.Sprintf("%s %s", e.Outcome, e.Metadata))
			}
		}
		return nil
	}))
	return all
}

func TestFeedEnds(t *testing.T) {
	const lifetime = 5 * time.Second
	for name, c := range map[string]struct {
		cause  func(s *streamStore, key urn.ID, owner op.Runner)
		code   fault.Code
		within time.Duration
	}{
		"revoked": {func(s *streamStore, key urn.ID, owner op.Runner) {
			s.ok(apikey.Revoke.Call(s.t.Context(), owner, apikey.RevokeInput{ID: key}))
			s.note(owner)
		}, fault.APIKeyInvalid, 100 * time.Millisecond},
		"expired": {func(*streamStore, urn.ID, op.Runner) {}, fault.APIKeyInvalid, lifetime + time.Second},
		"maintenance": {func(s *streamStore, _ urn.ID, _ op.Runner) {
			s.ok(system.Maintain.Call(s.t.Context(), s.Admin(), system.MaintainInput{Mode: system.AdminOnly, Reason: "test"}))
		}, fault.Maintenance, 100 * time.Millisecond},
		"cut off": {func(s *streamStore, _ urn.ID, owner op.Runner) {
			s.cutOff.Store(true)
			s.note(owner)
		}, fault.NoQuorum, 10 * time.Second},
		"cut off while idle": {func(s *streamStore, _ urn.ID, _ op.Runner) { s.cutOff.Store(true) }, fault.NoQuorum, 10 * time.Second},
		"node stops":         {func(s *streamStore, _ urn.ID, _ op.Runner) { s.EndStreams() }, fault.Draining, 0},
	} {
		t.Run(name, func(t *testing.T) {
			withStreams(t, func(t *testing.T, s *streamStore) {
				alice := s.User("alice")
				key, err := apikey.Create.Call(t.Context(), alice, apikey.CreateInput{
					PrincipalID: "alice", Name: "stream", ExpiresAt: state.Time(s.Clock.Now().Add(lifetime).UnixMicro()),
				})
				s.ok(key, err)
				feed := s.open(s.As(key.Token))
				s.note(alice)
				s.ok(feed.Next(t.Context()))
				began := time.Now()
				c.cause(s, key.Key.ID, alice)
				if got, err := feed.Next(t.Context()); !fault.Is(err, c.code) || time.Since(began) > c.within {
					t.Errorf("got %s and %v after %v", got, err, time.Since(began))
				}
				s.ok(nil, feed.Close())
				if ends := s.ends(); len(ends) != 1 || !strings.Contains(ends[0], string(c.code)) || !strings.Contains(ends[0], `"items":1`) {
					t.Errorf("the audit trail has %q", ends)
				}
			})
		})
	}
}

// electingLog rejects the next proposal if electing is set.
type electingLog struct {
	gateway.Log
	electing atomic.Bool
}

func (l *electingLog) Propose(ctx context.Context, command []byte) (cluster.Reply, error) {
	if l.electing.Swap(false) {
		return nil, fault.New(fault.NoLeader, "the leader changes")
	}
	return l.Log.Propose(ctx, command)
}

func TestEndsAreRecordedWhenTheLeaderStops(t *testing.T) {
	withStreams(t, func(t *testing.T, s *streamStore) {
		log := &electingLog{Log: s}
		s.Configure(func(c *gateway.Config) { c.Log = log })
		s.ok(nil, s.open(s.Admin()).Close())
		log.electing.Store(true)
		if ends := s.ends(); len(ends) != 1 {
			t.Errorf("the audit trail has %q", ends)
		}
	})
}

func TestBackupEndsWithThePermission(t *testing.T) {
	withStreams(t, func(t *testing.T, s *streamStore) {
		s.Configure(func(c *gateway.Config) {
			c.Streams = map[*op.Operation]gateway.Stream{system.Backup.Operation: func(context.Context, any) (*gateway.StreamedAnswer, error) {
				endless, _ := io.Pipe()
				return &gateway.StreamedAnswer{Trace: op.Record{Entity: system.Entity}, Open: func() (io.ReadCloser, error) { return endless, nil }}, nil
			}}
		})
		alice := s.User("alice")
		s.ok(identity.Permit.Call(t.Context(), s.Admin(), identity.PermitInput{ID: "alice", Permission: op.Administer}))
		body, err := system.OpenBackup(t.Context(), alice, system.BackupInput{})
		s.ok(body, err)
		<-time.After(5 * time.Second) // virtual time
		s.ok(identity.Forbid.Call(t.Context(), s.Admin(), identity.ForbidInput{ID: "alice", Permission: op.Administer}))
		began := time.Now()
		if _, err := io.ReadAll(body); !fault.Is(err, fault.PermissionDenied) || time.Since(began) > time.Second {
			t.Errorf("got %v after %v", err, time.Since(began))
		}
		if ends := s.ends(); len(ends) != 1 || !strings.HasPrefix(ends[0], "denied") {
			t.Errorf("the audit trail has %q", ends)
		}
	})
}

func TestFeedLimits(t *testing.T) {
	withStreams(t, func(t *testing.T, s *streamStore) {
		rejected := func(r op.Runner) {
			if _, err := s.try(r); !fault.Is(err, fault.RateLimited) {
				t.Fatalf("a feed above the limit: %v", err)
			}
		}
		var feeds []op.FeedReader
		var user op.Runner
		for i := range 50 {
			user = s.User(urn.ID(fmt.Sprint("user", i)))
			for range 20 {
				feeds = append(feeds, s.open(user))
			}
			rejected(user)
		}
		rejected(s.Admin())
		for _, f := range feeds {
			s.ok(nil, f.Close())
		}
		s.open(user)
		if n := len(s.ends()); n != len(feeds) {
			t.Errorf("the audit trail has %d ends", n)
		}
	})
}

func TestLimitOfFeedsIsASetting(t *testing.T) {
	withStreams(t, func(t *testing.T, s *streamStore) {
		for _, c := range []struct {
			ofNode, want int
			refusal      string
		}{{3, 3, "this node has 3 open streams"}, {1500, 30, "a principal can have 30 open streams"}} {
			s.Configure(func(config *gateway.Config) { config.MaxStreams = c.ofNode })
			for range c.want {
				f := s.open(s.Admin())
				t.Cleanup(func() { s.ok(nil, f.Close()) })
			}

			if _, err := s.try(s.Admin()); !fault.Is(err, fault.RateLimited) || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("a further feed on a node for %d: got %v, want %q", c.ofNode, err, c.refusal)
			}
		}
	})
}

// Idle feeds get heartbeats and positions, share their read rounds, and write nothing.
func TestIdleFeeds(t *testing.T) {
	withStreams(t, func(t *testing.T, s *streamStore) {
		ctx, cancel := context.WithTimeout(t.Context(), 70*time.Second)
		defer cancel()
		sizes := make(chan []int)
		for range 20 {
			feed := s.open(s.Admin())
			go func() {
				var got []int
				for m, err := feed.Next(ctx); err == nil; m, err = feed.Next(ctx) {
					got = append(got, len(m))
				}
				sizes <- got
			}()
		}
		entries, rounds := s.Length(), s.rounds.Load()
		for range 20 {
			if got := <-sizes; !slices.Equal(got, []int{0, 0, 0, 0, 1}) {
				t.Errorf("got %v messages, want four heartbeats and a position", got)
			}
		}
		if entries, rounds = s.Length()-entries, s.rounds.Load()-rounds; entries > 0 || rounds > 30 {
			t.Errorf("%d log entries and %d read rounds", entries, rounds)
		}
	})
}

func TestFeedOfAnAgentOmitsOffers(t *testing.T) {
	withStreams(t, func(t *testing.T, s *streamStore) {
		sam, dan := s.User("sam"), s.User("dan")
		bot := s.As(s.Call(sam, "agent.create", `{"name":"assistant"}`)["token"].(string))
		trap := s.Call(dan, "scope.create", `{"name":"trap"}`)["id"]
		s.Call(dan, "scope.add_member", `{"id":%q,"principal_id":"sam"}`, trap)
		bait := s.Call(dan, "object.create", `{"type":"bait","data":{}}`)["id"]
		s.Call(dan, "scope.project", `{"id":%q,"object_id":%q}`, trap, bait)
		named, err := bot.Run(t.Context(), &op.Call{Op: events.Stream.Name, Input: fmt.Appendf(nil, `{"type":"object.*","scope_id":%q}`, trap)})
		s.ok(named, err)
		s.ok(named.Feed.Next(t.Context()))
		feeds := []op.FeedReader{s.open(sam), named.Feed, s.open(bot)}

		s.Call(dan, "object.patch", `{"id":%q,"patch":{"n":1}}`, bait)
		s.note(sam)
		for i, want := range []bool{true, true, false} {
			got, err := feeds[i].Next(t.Context())
			if err != nil || len(got) == 0 || strings.Contains(string(got[0].Data), "bait") != want {
				t.Errorf("feed %d has %s, %v", i, got, err)
			}
			s.ok(nil, feeds[i].Close())
		}
	})
}
