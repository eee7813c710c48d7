package cluster

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/cluster/apply/applytest"
	"github.com/weir-store/weir/cluster/consistency"
	"github.com/weir-store/weir/cluster/damage"
	"github.com/weir-store/weir/cluster/health"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/storage"
)

// alter changes a row without the knowledge of the node, with correct checksums. The data is then
// not damaged, but differs from the data of the other nodes.
func (m *testEngine) alter(t *testing.T, key []byte) {
	t.Helper()
	err := m.DB.Replace(m.Published(), func(add func(storage.Version) error) error {
		return m.Dump(t.Context(), m.Published(), nil, func(v storage.Version) error {
			if bytes.Equal(v.Key, key) {
				v.Value = []byte("altered")
			}
			return add(v)
		})
	})
	if err != nil {
		t.Fatal(err)
	}
}

// comparing returns quick with one comparison at the start. Tests run the others.
func comparing() Tuning {
	tuning := quick
	tuning.CompareEvery = time.Hour
	return tuning
}

func (w *testCluster) formWith(tuning Tuning, names ...string) {
	w.t.Helper()
	for _, name := range names {
		w.startIn(name, w.t.TempDir(), newTestEngine(), len(names), tuning)
	}
	for _, r := range w.nodes {
		r.awaitReady()
	}
}

// settle waits until all nodes have applied the same entry.
func (w *testCluster) settle() {
	w.t.Helper()
	index := w.leader().machine.Position().Index
	for _, r := range w.nodes {
		if err := r.watermark.WaitIndex(w.t.Context(), index); err != nil {
			w.t.Fatal(err)
		}
	}
}

// The next comparison finds a row that was altered on one node. That node stops and reports the
// row, whether it leads or not.
func TestAlteredRowIsFound(t *testing.T) {
	t.Parallel()
	for _, who := range []string{"a follower", "the leader"} {
		t.Run(who, func(t *testing.T) {
			t.Parallel()
			w := newTestCluster(t)
			w.formWith(comparing(), "a", "b", "c")
			for i := range 50 {
				w.leader().write(t, fmt.Sprint("k", i), "v")
			}
			w.settle()
			leader := w.leader()
			odd := leader
			if who == "a follower" {
				odd = w.follower()
			}
			if err := leader.consistency.Compare(t.Context(), true); err != nil {
				t.Fatal(err)
			}
			for _, r := range w.nodes {
				eventually(t, "equal states are found equal", func() bool { at, _ := r.consistency.Compared(); return !at.IsZero() })
			}
			odd.engine.alter(t, applytest.Key("k17"))
			leader.write(t, "k50", "v") // the ranges of the revision before are known
			if err := leader.consistency.Compare(t.Context(), true); err != nil {
				t.Fatal(err)
			}
			select {
			case err := <-odd.fatal:
				if !fault.Is(err, fault.DataDamaged) || !strings.Contains(err.Error(), fmt.Sprintf("%x", applytest.Key("k17"))) {
					t.Errorf("it stops with %v", err)
				}
			case <-time.After(time.Minute):
				t.Fatal("the node with another row goes on")
			}
			if err := odd.Confirm(t.Context()); err == nil {
				t.Error("it still confirms reads")
			}
			if note, err := damage.Read(odd.dir); err != nil || note == nil || !note.Diverged {
				t.Errorf("note %+v, %v", note, err)
			}
			w.stop(odd)
			for _, r := range w.nodes {
				select {
				case err := <-r.fatal:
					t.Errorf("%s stops as well: %v", r.name, err)
				default:
				}
				r.write(t, "after", "v")
			}
		})
	}
}

// A comparison of the applied entries finds a node that applied one differently.
func TestDivergedApplyIsFound(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	tuning := comparing()
	tuning.CompareEvery = time.Second // which is also how often digests of what was applied are compared
	w.formWith(tuning, "a", "b", "c")
	odd := w.follower()
	odd.machine.Wrong.Store(true)
	w.leader().write(t, "k", "v")
	select {
	case err := <-odd.fatal:
		if !fault.Is(err, fault.DataDamaged) {
			t.Errorf("it stops with %v", err)
		}
	case <-time.After(time.Minute):
		t.Fatal("the node that applied something else goes on")
	}
}

// Two of three nodes are running, and differ. Writes are rejected until the third one decides.
func TestWithoutMajorityNothingIsWritten(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.formWith(comparing(), "a", "b", "c")
	w.leader().write(t, "k", "v")
	w.settle()
	third := w.follower()
	w.stop(third)
	leader := w.leader()
	odd := w.follower()
	odd.engine.alter(t, applytest.Key("k"))
	leader.write(t, "l", "v")
	if err := leader.consistency.Compare(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	if _, err := leader.Propose(t.Context(), []byte("k=w")); !fault.Is(err, fault.ReplicasDisagree) {
		t.Errorf("write: %v, want that the replicas disagree", err)
	}
	if !health.Has(leader.Status().Reasons, health.ReplicasDisagree) {
		t.Errorf("the status does not say it: %+v", leader.Status())
	}
	w.restart(third).awaitReady()
	select {
	case err := <-odd.fatal:
		if !fault.Is(err, fault.DataDamaged) {
			t.Errorf("it stops with %v", err)
		}
	case <-time.After(time.Minute):
		t.Fatal("three nodes do not decide")
	}
	eventually(t, "writes are taken again", func() bool {
		_, err := w.leader().Propose(t.Context(), []byte("k=x"))
		return err == nil
	})
}

// A leader whose state differs transfers the leadership before it looks for the row: it rejects all
// writes, and no other node could accept them.
func TestDivergedLeaderTransfersBeforeItSearches(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.formWith(comparing(), "a", "b", "c")
	w.leader().write(t, "k", "v")
	w.settle()
	odd := w.leader()
	other := w.follower()
	odd.engine.dumps.Lock() // the search waits for it
	p := odd.machine.Position()
	b := consistency.Ballot{Request: consistency.Request{Index: p.Index, Revision: p.Revision}, Voters: 3}
	for _, r := range w.nodes {
		a := consistency.Answer{Digests: consistency.Digests{Server: r.server(), Applied: "same"}, Voter: true, Address: r.name}
		if r == odd {
			a.Applied = "odd"
		}
		b.Answers = append(b.Answers, a)
	}
	odd.running.Go(func() { odd.consistency.Judge(t.Context(), b) })
	eventually(t, "it is found to be odd", odd.consistency.Diverged)
	eventually(t, "writes are taken by another leader", func() bool {
		_, err := other.Propose(t.Context(), []byte("k=w"))
		return err == nil
	})
	select {
	case err := <-odd.fatal:
		t.Errorf("it stops before it has searched: %v", err)
	default:
	}
	odd.engine.dumps.Unlock()
	select {
	case err := <-odd.fatal:
		if !fault.Is(err, fault.DataDamaged) {
			t.Errorf("it stops with %v", err)
		}
	case <-time.After(time.Minute):
		t.Fatal("the odd node goes on")
	}
}
