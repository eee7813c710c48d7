package gateway_test

import (
	"context"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// If Before revokes the key of the caller, the query is rejected.
func TestCallerIsAuthenticatedAfterBefore(t *testing.T) {
	ctx := context.Background()
	s := testkit.New(t)
	text := s.Token("alice")
	token, f := urn.ParseToken(text)
	if f != nil {
		t.Fatal(f)
	}
	handlers := map[string]gateway.Before{audit.Checkpoint.Name: func(ctx context.Context, _ any) (bool, error) {
		_, err := apikey.Revoke.Call(ctx, s.Admin(), apikey.RevokeInput{ID: token.KeyID})
		return true, err
	}}
	s.Configure(func(c *gateway.Config) { c.Before = handlers })
	_, err := s.As(text).Run(ctx, &op.Call{Op: audit.Checkpoint.Name, Input: op.JSON(`{}`)})
	if !fault.Is(err, fault.APIKeyInvalid) {
		t.Errorf("got %v", err)
	}
}

// An external action runs after its command is committed. It does not run if its check
// fails or the caller lacks permission.
func TestExternalActionFollowsCommand(t *testing.T) {
	ctx := context.Background()
	s := testkit.New(t)
	var problem error
	var checked, done int
	handlers := map[string]gateway.ExternalAction{system.Transfer.Name: {
		Check: func(_ context.Context, in any) (any, error) { checked++; return in, problem },
		Do: func(_ context.Context, out op.JSON) (op.JSON, error) {
			done++
			return out, nil
		},
	}}
	s.Configure(func(c *gateway.Config) { c.ExternalActions = handlers })
	before := s.Length()
	out, err := system.Transfer.Call(ctx, s.Admin(), system.TransferInput{NodeID: "n2"})
	if err != nil || out.LeaderID != "n2" || checked != 1 || done != 1 || s.Length() != before+1 {
		t.Errorf("%+v, %v: checked %d times, done %d times, %d entries", out, err, checked, done, s.Length()-before)
	}
	if _, err = system.Transfer.Call(ctx, s.As(s.Token("alice")), system.TransferInput{NodeID: "n2"}); !fault.Is(err, fault.PermissionDenied) {
		t.Errorf("alice: %v", err)
	}
	if checked != 1 || done != 1 {
		t.Errorf("checked %d times and done %d times, also for a caller without permission", checked, done)
	}
	problem, before = fault.New(fault.PreconditionFailed, "no"), s.Length()
	if _, err = system.Transfer.Call(ctx, s.Admin(), system.TransferInput{NodeID: "n2"}); !fault.Is(err, fault.PreconditionFailed) || done != 1 || s.Length() != before {
		t.Errorf("%v: done %d times, %d entries", err, done, s.Length()-before)
	}
	_, err = s.Admin().Run(ctx, &op.Call{Items: []op.Item{{Op: system.Transfer.Name, Input: op.JSON(`{}`)}}})
	if !fault.Is(err, fault.ValidationFailed) || done != 1 {
		t.Errorf("in a batch: %v", err)
	}
}

// A repeated call returns the stored result. Its external action is completed if the first
// attempt failed, but it never affects another server that took the name since.
func TestRepeatedExternalActionKeepsSubject(t *testing.T) {
	ctx := t.Context()
	s := testkit.New(t)
	now := map[string]string{"n4": "n4.first"} // the server of each node
	fails := true
	handlers := map[string]gateway.ExternalAction{system.Remove.Name: {
		Check: func(_ context.Context, in any) (any, error) {
			wanted := in.(system.RemoveInput)
			if wanted.ServerID = now[wanted.ID]; wanted.ServerID == "" {
				return nil, fault.New(fault.NotFound, "no such member")
			}
			return wanted, nil
		},
		Do: func(_ context.Context, out op.JSON) (op.JSON, error) {
			var gone system.RemoveOutput
			if err := op.Unmarshal(out, &gone); err != nil {
				return nil, err
			}
			if fails {
				return nil, fault.New(fault.NoLeader, "no leader")
			}
			if now["n4"] == gone.ServerID {
				delete(now, "n4")
			}
			return out, nil
		},
	}}
	s.Configure(func(c *gateway.Config) { c.ExternalActions = handlers })
	remove := func(key string) (*op.Reply, error) {
		return s.Admin().Run(ctx, &op.Call{Op: system.Remove.Name, Input: op.JSON(`{"id":"n4"}`), IdempotencyKey: key})
	}
	before := s.Length()
	if _, err := remove("once"); !fault.Is(err, fault.NoLeader) || s.Length() != before+1 {
		t.Fatalf("%v, %d entries", err, s.Length()-before)
	}
	fails = false
	reply, err := remove("once")
	if err != nil || !reply.Replayed || len(now) != 0 {
		t.Fatalf("the failed attempt is not completed: %v; %v", err, now)
	}
	again, err := remove("once") // the name is not in use any more
	if err != nil || !again.Replayed || string(again.Output) != string(reply.Output) {
		t.Errorf("the repeated call returns %s: %v", again.Output, err)
	}
	now["n4"] = "n4.second"
	if _, err := remove("once"); err != nil || now["n4"] != "n4.second" {
		t.Errorf("removed another server with the same name: %v; %v", err, now)
	}
	entries := do(t, audit.Entries.Call, s.Admin(), audit.EntriesInput{Filter: audit.Filter{TargetID: "n4"}}).Items
	if len(entries) != 1 || !strings.Contains(string(entries[0].Metadata), "n4.first") {
		t.Errorf("the trail has %d entries, want 1: %v", len(entries), entries)
	}
	if _, err := remove("twice"); err != nil || len(now) != 0 {
		t.Errorf("a new call: %v; %v", err, now)
	}
}
