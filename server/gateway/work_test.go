package gateway_test

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// An action of a node is recorded before it is performed. Impossible and denied actions are
// neither recorded as such nor performed.
func TestLocalActionIsRecordedFirst(t *testing.T) {
	ctx := t.Context()
	s := testkit.New(t)
	recorded := func() int {
		return len(do(t, audit.Entries.Call, s.Admin(), audit.EntriesInput{Filter: audit.Filter{TargetID: "n1"}}).Items)
	}
	done := 0
	handlers := map[string]gateway.LocalAction{system.StartScrub.Name: func(_ context.Context, in any) (op.Record, gateway.Local, error) {
		node := in.(system.ScrubInput).NodeID
		if node != "n1" {
			return op.Record{}, nil, fault.New(fault.NotFound, "no such node")
		}
		return op.Record{Entity: system.EntityNode, TargetID: urn.ID(node)}, func(context.Context, any) (any, error) {
			if recorded() != 1 {
				t.Error("the action is performed before it is recorded")
			}
			done++
			return system.Scrubs{}, nil
		}, nil
	}}
	s.Configure(func(c *gateway.Config) { c.LocalActions = handlers })
	if _, err := system.StartScrub.Call(ctx, s.Admin(), system.ScrubInput{NodeID: "n9"}); !fault.Is(err, fault.NotFound) {
		t.Errorf("an unknown node: %v", err)
	}
	if _, err := system.StartScrub.Call(ctx, s.As(s.Token("alice")), system.ScrubInput{NodeID: "n1"}); !fault.Is(err, fault.PermissionDenied) {
		t.Errorf("alice: %v", err)
	}
	if recorded() != 0 || done != 0 {
		t.Errorf("%d entries, done %d times", recorded(), done)
	}
	before := s.Length()
	if _, err := system.StartScrub.Call(ctx, s.Admin(), system.ScrubInput{NodeID: "n1"}); err != nil || done != 1 {
		t.Errorf("%v, done %d times", err, done)
	}
	if recorded() != 1 || s.Length() <= before {
		t.Errorf("got %d entries, want 1", recorded())
	}
}

// leaderless is a log that accepts nothing.
type leaderless struct{ gateway.Log }

func (leaderless) Propose(context.Context, []byte) (cluster.Reply, error) {
	return nil, fault.New(fault.NoLeader, "no leader")
}

// A stream is canceled if its audit record can't be committed.
func TestUnrecordedStreamIsCanceled(t *testing.T) {
	ctx := t.Context()
	s := testkit.New(t)
	held, reject := false, false
	handlers := map[*op.Operation]gateway.Stream{system.Backup.Operation: func(context.Context, any) (*gateway.StreamedAnswer, error) {
		if reject {
			return nil, fault.New(fault.RateLimited, "one at a time")
		}
		held = true
		return &gateway.StreamedAnswer{
			Trace:  op.Record{Entity: system.Entity, TargetID: system.Entity},
			Open:   func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader("")), nil },
			Cancel: func() { held = false },
		}, nil
	}}
	s.Configure(func(c *gateway.Config) { c.Streams = handlers })
	log := s.Config.Log
	s.Configure(func(c *gateway.Config) { c.Log = leaderless{log} })
	if _, err := system.OpenBackup(ctx, s.Admin(), system.BackupInput{}); !fault.Is(err, fault.NoLeader) || held {
		t.Errorf("%v; held is %t", err, held)
	}
	s.Configure(func(c *gateway.Config) { c.Log = log })
	reject = true
	before := s.Length()
	if _, err := system.OpenBackup(ctx, s.Admin(), system.BackupInput{}); !fault.Is(err, fault.RateLimited) || s.Length() != before {
		t.Errorf("%v, %d entries", err, s.Length()-before)
	}
	reject = false
	if _, err := system.OpenBackup(ctx, s.Admin(), system.BackupInput{}); err != nil || s.Length() != before+1 {
		t.Errorf("%v, %d entries", err, s.Length()-before)
	}
}
