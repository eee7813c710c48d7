package seal_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/seal"
	"github.com/weir-store/weir/tests/testkit"
)

func look(t *testing.T, s *testkit.Solo, fn func(v *op.View)) {
	t.Helper()
	if err := s.Confirmed(t.Context(), func(v *op.View) error { fn(v); return nil }); err != nil {
		t.Fatal(err)
	}
}

// ownedKeys returns the number of data keys other than the shared one.
func ownedKeys(t *testing.T, s *testkit.Solo) (n uint64) {
	t.Helper()
	look(t, s, func(v *op.View) { n = keys.Load(v).DataKeys - 1 })
	return n
}

func create(t *testing.T, r op.Runner, name string) secrets.StoredSecret {
	t.Helper()
	s, err := secrets.Create.Call(t.Context(), r, secrets.CreateInput{Name: name, Value: "v-" + name})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestOneDataKeyPerOwnerAndMonth(t *testing.T) {
	s := testkit.New(t)
	ann, bob := s.User("ann"), s.User("bob")
	batch := func(r op.Runner, names ...string) error {
		call := &op.Call{}
		for _, name := range names {
			call.Items = append(call.Items, op.Item{Op: "secret.create", Input: op.JSON(`{"name":"` + name + `","value":"v"}`)})
		}
		_, err := r.Run(t.Context(), call)
		return err
	}
	if err := batch(ann, "a", "a"); !fault.Is(err, fault.AlreadyExists) || ownedKeys(t, s) != 0 {
		t.Errorf("a refused call left %d keys: %v", ownedKeys(t, s), err)
	}
	if err := batch(ann, "a", "b", "c"); err != nil || ownedKeys(t, s) != 1 {
		t.Errorf("a batch made %d keys: %v", ownedKeys(t, s), err)
	}
	create(t, ann, "d")
	create(t, bob, "a")
	s.Clock.Advance(31 * 24 * time.Hour)
	create(t, ann, "e")
	if n := ownedKeys(t, s); n != 3 {
		t.Errorf("%d data keys, want 3", n)
	}
}

// overtaken calls first before it proposes its first command.
type overtaken struct {
	gateway.Log
	first     func()
	proposals int
}

func (l *overtaken) Propose(ctx context.Context, command []byte) (cluster.Reply, error) {
	l.proposals++
	if l.proposals == 1 {
		l.first()
	}
	return l.Log.Propose(ctx, command)
}

func TestOutdatedKeyIsPreparedAgain(t *testing.T) {
	for name, first := range map[string]func(t *testing.T, s *testkit.Solo){
		"another node was first": func(t *testing.T, s *testkit.Solo) { create(t, s.Admin(), "other") },
		"another epoch": func(t *testing.T, s *testkit.Solo) {
			if _, err := keys.Rotate.Call(t.Context(), s.Admin(), keys.RotateInput{WithoutBackupKeys: true}); err != nil {
				t.Fatal(err)
			}
			s.System(keys.Announce.Operation, keys.AnnounceInput{Epoch: testkit.EpochKey(2).Epoch, Last: 1})
			s.System(keys.Activate.Operation, keys.ActivateInput{Epoch: testkit.EpochKey(2).Epoch})
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := testkit.New(t)
			log, config := &overtaken{Log: s, first: func() { first(t, s) }}, s.Config
			config.Log, config.Random = log, testkit.NewRandom(9)
			second := gateway.New(config)
			t.Cleanup(second.Close)
			reply, err := second.Run(t.Context(), &op.Call{
				Op: "secret.create", Input: op.JSON(`{"name":"db","value":"v"}`), Token: s.Root, IdempotencyKey: "k",
			})
			if err != nil || reply.Replayed || log.proposals != 2 || ownedKeys(t, s) != 1 {
				t.Fatalf("%d proposals made %d keys: %v", log.proposals, ownedKeys(t, s), err)
			}
			var made secrets.StoredSecret
			if err := op.Unmarshal(reply.Output, &made); err != nil {
				t.Fatal(err)
			}
			if got, err := secrets.Reveal.Call(t.Context(), s.Admin(), secrets.RevealInput{Input: secrets.Input{ID: made.ID}}); err != nil || got.Value != "v" {
				t.Errorf("the other node reveals %q: %v", got.Value, err)
			}
		})
	}
}

// A follower may answer before it has applied the command that stored the data key.
func TestUnwrapOnAFollower(t *testing.T) {
	behind, s := testkit.New(t), testkit.New(t)
	id := create(t, s.Admin(), "db").ID
	var stored secrets.Stored
	look(t, s, func(v *op.View) {
		row, _ := secrets.Find(v, id)
		stored, _ = row.Stored(v, 1)
	})
	published, rounds := behind, 0
	follower := seal.New(seal.Config{
		Keyring: testkit.Keyring{},
		Look:    func(fn func(v state.View) error) error { return published.Look(fn) },
		Confirm: func(context.Context) error { published, rounds = s, rounds+1; return nil },
	})
	binding := "weir/secret-key/" + stored.SealID
	for range 2 {
		if key, err := follower.Unwrap(t.Context(), stored.Key, binding); err != nil || len(key) != 32 || rounds != 1 {
			t.Fatalf("%d bytes after %d read rounds: %v", len(key), rounds, err)
		}
	}
	keyID, ciphertext := stored.Key.Split()
	for _, wrong := range []struct{ wrapped, binding string }{
		{string(stored.Key), "another purpose"},
		{keyID + "." + ciphertext[4:], binding},
		{keyID + ".", binding},
		{strings.Repeat("0", 32) + "." + ciphertext, binding},
		{"", binding},
	} {
		if _, err := follower.Unwrap(t.Context(), keys.Wrapped(wrong.wrapped), wrong.binding); !fault.Is(err, fault.DependencyUnavailable) {
			t.Errorf("%+v: %v", wrong, err)
		}
	}
}

func TestTextsOfBothForms(t *testing.T) {
	s := testkit.At(t, feature.EpochKeys.Level()-1)
	identify := func() (id op.Identifier) {
		look(t, s, func(v *op.View) {
			var err error
			if id, err = v.Sealer.Identifier("ann@example.com"); err != nil {
				t.Fatal(err)
			}
		})
		return id
	}

	before := identify()
	raise := system.RaiseLevelInput{Level: feature.EpochKeys.Level()}
	if _, err := system.RaiseLevel.Call(t.Context(), s.Admin(), raise); err != nil {
		t.Fatal(err)
	}

	s.FirstEpoch()
	after := identify()
	if before.Exact != after.Exact || before.Login != after.Login {
		t.Error("the digests have changed")
	}

	s.Configure(func(*gateway.Config) {}) // empties the cache
	look(t, s, func(v *op.View) {
		shared, _ := keys.InSlot(v, keys.SharedSlot())
		for prefix, sealed := range map[string]op.Sealed{"1.": before.Sealed, shared.ID + ".": after.Sealed} {
			if text, ok := v.Sealer.Unseal(sealed); !ok || text != "ann@example.com" || !strings.HasPrefix(string(sealed), prefix) {
				t.Errorf("%s opens as %q, and should begin with %s", sealed, text, prefix)
			}
		}
	})
}
