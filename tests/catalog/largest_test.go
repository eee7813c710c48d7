package catalog_test

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

func badger(t *testing.T) *testkit.Solo {
	t.Helper()
	return badgerAt(t, state.Format)
}

func badgerAt(t *testing.T, level uint64) *testkit.Solo {
	t.Helper()
	engine, err := badgerdb.Open(t.TempDir(), badgerdb.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := engine.Close(); err != nil {
			t.Error(err)
		}
	})
	return testkit.OverAt(t, engine, level)
}

// The largest calls that the gateway accepts must fit into one write of the engine. Otherwise
// they would stop every node.
func TestLargestCallsFitTheEngine(t *testing.T) {
	create := func(size int) op.Item {
		in := fmt.Sprintf(`{"type":"note","data":{"text":%q}}`, strings.Repeat("x", size))
		return op.Item{Op: objects.Create.Name, Input: op.JSON(in)}
	}
	for _, c := range []struct {
		name        string
		count, size int
		key         string
	}{
		{"four large", 4, 255 << 10, ""},
		{"four large, to be remembered", 4, 255 << 10, strings.Repeat("k", 32)},
		{"a hundred", 100, 10 << 10, ""},
		{"a hundred, to be remembered", 100, 10 << 10, strings.Repeat("k", 32)},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := badger(t)
			items := make([]op.Item, c.count)
			for i := range items {
				items[i] = create(c.size)
			}
			call := &op.Call{Items: items, IdempotencyKey: c.key}
			first, err := s.Admin().Run(context.Background(), call)
			if err != nil {
				t.Fatalf("%d objects of %d bytes: %v", c.count, c.size, err)
			}
			if c.key == "" {
				return
			}
			again, err := s.Admin().Run(context.Background(), call)
			if err != nil || !again.Replayed || !bytes.Equal(first.Output, again.Output) {
				t.Errorf("the repeat gave %d bytes, %v, not the %d of the first call", len(again.Output), err, len(first.Output))
			}
		})
	}
}

// Each event of the call has its own sums, and a key and metadata of the largest size.
func TestLargestUsageCallFitsTheEngine(t *testing.T) {
	t.Parallel()
	s := badger(t)
	in := billing.RecordInput{OrgInput: billing.OrgInput{ID: testkit.Do(t, s.User(testkit.OrgOwner), org.Create.Call, org.CreateInput{}).Org.ID}}
	for i := range 500 {
		in.Events = append(in.Events, billing.UsageEvent{
			Metric: fmt.Sprintf("%064d", i%200), Amount: 1, Key: fmt.Sprintf("%0255d", i),
			At:       state.Time(s.Clock.Now().AddDate(0, 0, -16*(i/200)).UnixMicro()),
			Metadata: fmt.Appendf(nil, `{"a":"%01016d"}`, i),
		})
	}
	for i, r := range testkit.Do(t, s.Admin(), billing.Record.Call, in).Items {
		if r.Status != billing.Recorded {
			t.Fatalf("event %d: %+v", i, r.Error)
		}
	}
}

// Concurrent commands are combined in one log entry. Whether a command is allowed must not
// depend on the others, and commands for which the entry has no room are rejected as
// retryable.
func TestCommandsOfOneEntryDoNotCrowdEachOtherOut(t *testing.T) {
	size.Long(t)
	for _, c := range []struct {
		name            string
		level           uint64
		commands, items int
		crowded         bool
	}{
		{"one by one", state.Format, 256, 1, false},
		{"in batches", feature.WorkBudget.Level() - 1, 60, 100, false},
		{"in more batches than an entry can have", feature.WorkBudget.Level() - 1, 200, 100, true},
		{"in batches within the work of an entry", state.Format, 20, 100, false},
		{"in batches beyond it", state.Format, 60, 100, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := badgerAt(t, c.level)
			refused, ran := 0, 0
			s.Replica.Ran = func(*entry.Command, time.Duration) { ran++ }
			for i, out := range together(t, s, c.commands, c.items) {
				f, err := out.Fault()
				if err != nil {
					t.Fatal(err)
				}
				if f == nil {
					continue
				}
				refused++
				if f.Code != fault.HandlerTimeout || !out.Postponed {
					t.Fatalf("command %d of %d: %v", i, c.commands, f)
				}
			}

			if crowded := refused > 0; crowded != c.crowded || ran != c.commands-refused {
				t.Errorf("%d of %d commands were refused, and %d counted as run", refused, c.commands, ran)
			}
		})
	}
}

// together applies commands of the first administrator as one entry. Each command creates a
// number of small objects.
func together(t *testing.T, s *testkit.Solo, commands, items int) []*entry.Outcome {
	t.Helper()
	me, err := identity.Me.Call(context.Background(), s.Admin(), identity.MeInput{})
	if err != nil {
		t.Fatal(err)
	}
	token, f := urn.ParseToken(s.Root)
	if f != nil {
		t.Fatal(f)
	}
	command := entry.Command{Actor: me.ID, Credential: token.KeyID, Batch: items > 1}
	for range items {
		command.Items = append(command.Items, entry.Item{Op: objects.Create.Name, Schema: 1, Input: []byte(`{"data":{},"type":"n"}`)})
	}
	encoded, err := entry.EncodeCommand(&command)
	if err != nil {
		t.Fatal(err)
	}
	stamped := make([]cluster.Stamped, commands)
	for i := range stamped {
		stamped[i] = cluster.Stamped{Command: encoded, Time: s.Clock.Now(), Entropy: [32]byte{byte(i)}}
	}
	data, err := s.Replica.Pack(stamped)
	if err != nil {
		t.Fatal(err)
	}
	replies, err := s.Replica.Apply([]cluster.Entry{{Index: uint64(s.Length() + 1), Term: 1, Data: data}})
	if err != nil {
		t.Fatalf("%d commands stop the machine: %v", commands, err)
	}
	outcomes := make([]*entry.Outcome, len(replies[0]))
	for i, reply := range replies[0] {
		if outcomes[i], err = entry.OutcomeOf(reply); err != nil {
			t.Fatal(err)
		}
	}
	return outcomes
}

// The response of a bulk call can be larger than one value of the engine. It is still stored
// under the idempotency key and returned again.
func TestLargeBulkAnswersAreRepeated(t *testing.T) {
	for _, c := range []struct{ count, size int }{{500, 800}, {3, 200_000}, {4, 255 << 10}} {
		t.Run(fmt.Sprintf("%d objects of %d bytes", c.count, c.size), func(t *testing.T) {
			s := badger(t)
			items := make([]string, c.count)
			for i := range items {
				items[i] = fmt.Sprintf(`{"type":"note","data":{"text":%q}}`, strings.Repeat("x", c.size))
			}
			call := &op.Call{Op: objects.CreateMany.Name, Input: op.JSON(`{"items":[` + strings.Join(items, ",") + `]}`), IdempotencyKey: strings.Repeat("k", 32)}
			first, err := s.Admin().Run(context.Background(), call)
			if err != nil {
				t.Fatal(err)
			}
			again, err := s.Admin().Run(context.Background(), call)
			if err != nil || !again.Replayed || !bytes.Equal(first.Output, again.Output) {
				t.Errorf("the repeat gave %d bytes, %v, not the %d of the first call", len(again.Output), err, len(first.Output))
			}
		})
	}
}
