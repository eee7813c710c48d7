package catalog_test

import (
	"bytes"
	"context"
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// shared distributes the commands of a log over entries of random sizes, like a leader under
// load.
func shared(t *testing.T, log [][]byte, r *rand.Rand) [][]byte {
	t.Helper()
	var out [][]byte
	all := &entry.Entry{Format: entry.Format}
	room := 1
	for i, data := range log {
		e, err := entry.Decode(data)
		if err != nil {
			t.Fatal(err)
		}
		all.Commands = append(all.Commands, e.Commands...)
		if len(all.Commands) < room && i+1 < len(log) {
			continue
		}
		data, err := entry.Encode(all)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, data)
		all.Commands, room = nil, 1+r.IntN(12)
	}
	return out
}

// Each operation succeeds. Another machine with another engine reaches the same state after
// each entry, also after a transfer. The small size has that engine on disk for a sample of the operations.
func TestReplicasAgree(t *testing.T) {
	size.Long(t)
	t.Parallel()
	n := 0
	eachOf(t, size.Sample(3, catalog.Operations()), func(t *testing.T, _ *op.Operation, seed []step, sc scenario) {
		p := play(t, testkit.New(t), seed, sc)
		p.must(sc.call)
		var engine storage.Engine = memdb.New()
		n++
		if n%size.Of(8, 1) == 0 {
			engine = disk(t, badgerdb.Options{MemTableSize: 1 << 20})
		}
		one, other := machine(t, memdb.New()), machine(t, engine)
		for i, data := range p.Entries {
			a, b := apply(t, one, i, data), apply(t, other, i, data)
			if diff := cmp.Diff(a, b); diff != "" {
				t.Fatalf("the outcomes of entry %d differ:\n%s", i+1, diff)
			}
			if one.Head().Digest != other.Head().Digest {
				t.Fatalf("the digests part at entry %d", i+1)
			}
		}
		want := rows(t, p.Engine, nothing)
		if diff := cmp.Diff(want, rows(t, other.engine, nothing)); diff != "" {
			t.Errorf("the rows differ:\n%s", diff)
		}
		var stream bytes.Buffer
		head, err := other.Export(context.Background(), &stream)
		if err != nil {
			t.Fatal(err)
		}
		third := machine(t, memdb.New())
		if err := third.Restore(&stream, fsm.Position{Index: head.Index, Term: head.Term}); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, rows(t, third.engine, nothing)); diff != "" || third.Head().Digest != head.Digest {
			t.Errorf("the transfer changes the state:\n%s", diff)
		}
	})
}

// Replicas reach the same state for any log and any number of commands per entry: one in
// memory, one that is reopened regularly, and one that started with a snapshot.
func TestReplicasAgreeOnAnything(t *testing.T) {
	t.Parallel()
	s, _ := anything(t, 1, size.Of(3_000, 12_000))
	r := rand.New(rand.NewPCG(3, 4))
	log := shared(t, s.Entries, r)
	one, engine := machine(t, memdb.New()), disk(t, badgerdb.Options{})
	other := machine(t, engine)
	var third opened
	for i, data := range log {
		if r.IntN(5) == 0 {
			other = machine(t, engine)
		}
		if i == len(log)/2 {
			var stream bytes.Buffer
			head, err := other.Export(context.Background(), &stream)
			if err != nil {
				t.Fatal(err)
			}
			third = machine(t, memdb.New())
			if err := third.Restore(&stream, fsm.Position{Index: head.Index, Term: head.Term}); err != nil {
				t.Fatal(err)
			}
		}
		want := apply(t, one, i, data)
		for _, m := range []opened{other, third} {
			if m.Machine == nil {
				continue
			}
			if diff := cmp.Diff(want, apply(t, m, i, data)); diff != "" {
				t.Fatalf("the outcomes of entry %d differ:\n%s", i+1, diff)
			}
			if m.Head().Digest != one.Head().Digest {
				t.Fatalf("the digests part at entry %d", i+1)
			}
		}
	}
	want := rows(t, one.engine, nothing)
	for _, m := range []opened{other, third} {
		if diff := cmp.Diff(want, rows(t, m.engine, nothing)); diff != "" {
			t.Errorf("the rows differ:\n%s", diff)
		}
	}
}
