package gateway_test

import (
	"bytes"
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/tests/testkit"
)

const leaked = "k7Qw-9xZp-2Lm4"

// lagging is the engine and the log of a follower that applies entries only in a read round.
type lagging struct {
	storage.Engine
	leader          *testkit.Solo
	applied, rounds atomic.Uint64
}

func newLagging(t *testing.T, leader *testkit.Solo) (*lagging, *gateway.Gateway) {
	t.Helper()
	l, c := &lagging{Engine: leader.Engine, leader: leader}, leader.Config
	l.applied.Store(leader.Published())
	c.Engine, c.Log = l, l
	g := gateway.New(c)
	t.Cleanup(g.Close)
	return l, g
}

func (l *lagging) Published() uint64 { return l.applied.Load() }

func (l *lagging) Confirm(context.Context) error {
	l.rounds.Add(1)
	l.applied.Store(l.leader.Published())
	return nil
}

func (l *lagging) WaitRevision(ctx context.Context, revision uint64) error {
	return l.leader.WaitRevision(ctx, revision)
}

func (l *lagging) Propose(ctx context.Context, command []byte) (cluster.Reply, error) {
	if err := l.leader.CheckScanned(command); err != nil {
		return nil, err
	}
	return l.leader.Propose(ctx, command)
}

func noteCall(s *testkit.Solo, text string) *op.Call {
	return &op.Call{Op: objects.Create.Name, Input: op.JSON(`{"type":"note","data":{"a":"` + text + `"}}`), Token: s.Root}
}

func createSecret(t *testing.T, s *testkit.Solo, name, value string) secrets.Input {
	t.Helper()
	return secrets.Input{ID: do(t, secrets.Create.Call, s.Admin(), secrets.CreateInput{Name: name, Value: value}).ID}
}

func timesLogged(s *testkit.Solo, text string) int {
	return bytes.Count(bytes.Join(s.Entries, nil), []byte(text))
}

func TestLaggingNodeFollowsAcknowledgedSecrets(t *testing.T) {
	s := testkit.New(t)
	log, follower := newLagging(t, s)
	write := func(text string, want fault.Code, rounds uint64) {
		t.Helper()
		_, err := follower.Run(t.Context(), noteCall(s, text))
		if got := log.rounds.Swap(0); (err != nil || want != "") && !fault.Is(err, want) || got != rounds {
			t.Errorf("%s: %v after %d read rounds, want %q after %d", text, err, got, want, rounds)
		}
	}
	write("an ordinary text", "", 0)
	createSecret(t, s, "other", "second-Vz81-Kq55")
	write("an ordinary text", "", 1)
	write("an ordinary text", "", 0)

	db := createSecret(t, s, "db", leaked)
	write(leaked, fault.SecretLeakDetected, 3)
	key := do(t, apikey.Create.Call, s.Admin(), apikey.CreateInput{PrincipalID: "root", Name: "new"}).Token
	write(key, fault.SecretLeakDetected, 1)
	note := do(t, objects.Create.Call, s.Admin(), objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	createSecret(t, s, "third", "third-Vz81-Kq55")
	_, err := follower.Run(t.Context(), &op.Call{Op: objects.Delete.Name, Input: op.JSON(`{"id":"` + note + `","reason":"third-Vz81-Kq55"}`), Token: s.Root})
	if err != nil || timesLogged(s, leaked)+timesLogged(s, key)+timesLogged(s, "third-Vz81") > 0 {
		t.Errorf("the log contains a secret, or the deletion failed: %v", err)
	}

	log.rounds.Store(0)
	do(t, secrets.Archive.Call, s.Admin(), db)
	write(leaked, "", 1)
}

// A write that was acknowledged before its text became a secret can be repeated.
func TestRepeatedWriteIsNotALeak(t *testing.T) {
	s := testkit.New(t)
	note := do(t, objects.Create.Call, s.Admin(), objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	single := noteCall(s, leaked)
	calls := []*op.Call{
		single,
		{Op: op.Batch, Items: []op.Item{{Op: single.Op, Input: single.Input}, {Op: single.Op, Input: single.Input}}, Token: s.Root},
		{Op: objects.Delete.Name, Input: op.JSON(`{"id":"` + note + `","reason":"` + leaked + `"}`), Token: s.Root},
	}
	for _, replayed := range []bool{false, true} {
		for _, call := range calls {
			call.IdempotencyKey = strings.Repeat("k", 32)
			if reply, err := s.Run(t.Context(), call); err != nil || reply.Replayed != replayed {
				t.Fatalf("%s: %+v, %v", call.Op, reply, err)
			}
		}
		if !replayed {
			createSecret(t, s, "db", leaked)
		}
	}
	otherInput, otherKey := noteCall(s, leaked+"!"), noteCall(s, leaked)
	otherInput.IdempotencyKey, otherKey.IdempotencyKey = single.IdempotencyKey, strings.Repeat("o", 32)
	before := timesLogged(s, leaked)
	for _, call := range []*op.Call{otherInput, otherKey} {
		if _, err := s.Run(t.Context(), call); !fault.Is(err, fault.SecretLeakDetected) || timesLogged(s, leaked) != before {
			t.Errorf("%s with the key %s: %v", call.Input, call.IdempotencyKey, err)
		}
	}
}

func TestScanFollowsAnInstalledSnapshot(t *testing.T) {
	leader, node := testkit.New(t), testkit.New(t)
	const old = "second-Vz81-Kq55"
	first := createSecret(t, leader, "old", old)
	createSecret(t, node, "old", old) // both stores have the same seeds
	if _, err := node.Run(t.Context(), noteCall(node, old)); !fault.Is(err, fault.SecretLeakDetected) {
		t.Fatal(err)
	}
	do(t, secrets.Rotate.Call, leader.Admin(), secrets.RotateInput{Input: first, Value: leaked})
	do(t, secrets.Destroy.Call, leader.Admin(), secrets.DestroyInput{Input: first, Versions: []uint64{1}})
	var snapshot bytes.Buffer
	if _, err := leader.Replica.Export(t.Context(), &snapshot, leader.Replica.Position().Revision); err != nil {
		t.Fatal(err)
	}
	if err := node.Replica.Restore(&snapshot, node.Replica.Position()); err != nil {
		t.Fatal(err)
	}
	if _, err := node.Run(t.Context(), noteCall(node, leaked)); !fault.Is(err, fault.SecretLeakDetected) {
		t.Errorf("the value that arrived in the snapshot: %v", err)
	}
	if _, err := node.Run(t.Context(), noteCall(node, old)); err != nil {
		t.Errorf("the destroyed value: %v", err)
	}
}
