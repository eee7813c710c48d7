package secrets_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/values"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// A command is prepared on one state and applied to a later one. If it no longer fits, it must be prepared again.
func TestOutdatedCiphertextsAreNotStored(t *testing.T) {
	t.Parallel()
	w, script := newScriptedWorld(t)

	script.Change(func(tx *op.Tx) {
		s, _ := secrets.Find(tx, urn.ID(w.names["db"]))
		stored, _ := s.Stored(tx, 1)
		key := keys.Envelope{Wrapped: stored.Key}
		own := values.NewSet(s.ID, s.SealID, keys.Owner{PrincipalID: "alice"})
		foreign := values.NewSet(s.ID, s.SealID, keys.Owner{PrincipalID: "bob"})

		for what, err := range map[string]error{
			"no value":                own.Add(tx, 2, nil),
			"value of another secret": own.Add(tx, 2, &values.Sealed{SealID: "other", Key: key}),
			"value of another owner":  foreign.Add(tx, 2, &values.Sealed{SealID: s.SealID, Key: key}),
			"too few keys":            own.ReplaceKeys(tx, nil),
			"key of another version":  own.ReplaceKeys(tx, []values.RewrappedKey{{Version: 2, Key: key}}),
			"key under another owner": foreign.ReplaceKeys(tx, []values.RewrappedKey{{Version: 1, Key: key}}),
		} {
			if err == nil || err.Error() != keys.Outdated().Error() {
				t.Errorf("storing %s: got %v, want %v", what, err, keys.Outdated())
			}
		}
	})

	w.play(`alice secret.reveal {"id":"$db"} value:one`)
}

// incompleteKeyring is the keyring of a node that can lack the key of the current epoch, or the fingerprint key.
type incompleteKeyring struct {
	testkit.Keyring
	lacksEpoch, lacksFingerprints bool
}

func (k *incompleteKeyring) EpochKey(number uint64) ([]byte, bool) {
	if k.lacksEpoch {
		return nil, false
	}

	return k.Keyring.EpochKey(number)
}

func (k *incompleteKeyring) Derive(label string) ([]byte, error) {
	if k.lacksFingerprints && strings.Contains(label, "fingerprint") {
		return nil, fault.New(fault.DependencyUnavailable, "no key for fingerprints")
	}

	return k.Keyring.Derive(label)
}

func TestNodeWithoutAKeyStoresNothing(t *testing.T) {
	t.Parallel()
	w := newSecretsWorld(t)
	keyring := &incompleteKeyring{}
	w.Configure(func(c *gateway.Config) { c.Keys = keyring })

	refused := func(operation, input, cause string) {
		t.Helper()
		entries := w.Length()
		detail := w.Refused(fault.DependencyUnavailable, w.As(w.names["alice"]), operation, input, w.names["db"])["detail"]
		if !strings.Contains(fmt.Sprint(detail), cause) || w.Length() != entries {
			t.Errorf("%s: got %q and %d log entries, want %q and none", operation, detail, w.Length()-entries, cause)
		}
	}

	*keyring = incompleteKeyring{lacksEpoch: true}
	refused("secret.rotate", `{"id":%q,"value":"two"}`, "current key")
	refused("secret.transfer", `{"id":%q,"owner_id":"bob"}`, "key")

	*keyring = incompleteKeyring{lacksFingerprints: true}
	refused("secret.rotate", `{"id":%q,"value":"correct-horse-battery"}`, "fingerprints")
	w.play(`alice secret.reveal {"id":"$db"} value:one`)

	// The node has the data key of alice in memory now, but cannot make one for bob.
	*keyring = incompleteKeyring{lacksEpoch: true}
	refused("secret.transfer", `{"id":%q,"owner_id":"bob"}`, "current key")
}

// A transfer must not replace a key that it cannot open.
func TestTransferNeedsEachKey(t *testing.T) {
	t.Parallel()
	w, script := newScriptedWorld(t)
	w.play(`alice secret.create {"name":"api","value":"key"} api=id`)

	script.Change(func(tx *op.Tx) {
		from, _ := secrets.Find(tx, urn.ID(w.names["db"]))
		to, _ := secrets.Find(tx, urn.ID(w.names["api"]))
		stored, _ := from.Stored(tx, 1)
		foreign := []values.RewrappedKey{{Version: 1, Key: keys.Envelope{Wrapped: stored.Key}}}

		if err := values.NewSet(to.ID, to.SealID, keys.Owner{PrincipalID: "alice"}).ReplaceKeys(tx, foreign); err != nil {
			t.Errorf("replacing the key: %v", err)
		}
	})

	in := secrets.TransferInput{Input: secrets.Input{ID: urn.ID(w.names["api"])}, OwnerID: "bob"}
	if out, err := secrets.Transfer.Call(t.Context(), w.As(w.names["alice"]), in); err == nil {
		t.Errorf("the transfer gave the secret to %s, want an error", out.OwnerID)
	}
}

// leaderless is the log of a node that cannot confirm its state.
type leaderless struct{ gateway.Log }

func (leaderless) Confirm(context.Context) error {
	return fault.New(fault.DependencyUnavailable, "no leader")
}

func TestNothingIsSealedForAnUnconfirmedOwner(t *testing.T) {
	t.Parallel()
	w := newSecretsWorld(t)
	w.Configure(func(c *gateway.Config) { c.Log = leaderless{c.Log} })
	entries := w.Length()

	w.play(`
		alice secret.create {"name":"api","value":"v"} !dependency-unavailable
		alice secret.rotate {"id":"$db","value":"two"} !dependency-unavailable
		alice secret.transfer {"id":"$db","owner_id":"bob"} !dependency-unavailable`)

	if w.Length() != entries {
		t.Errorf("the refused calls left %d log entries, want none", w.Length()-entries)
	}
}

// prepare calls fn with the environment in which a node prepares the commands of secrets, and a stored value.
func prepare(t *testing.T, fn func(env op.Env, stored values.Stored)) {
	t.Helper()
	var id urn.ID
	ops := &op.Set{Noun: "sealtest"}
	run := op.NewCommand(ops, op.Spec[op.Nothing, op.Nothing]{
		Name: "run", Access: op.Anyone("update"), Needs: secrets.Needs,
		Prepare: func(env op.Env, _ *op.Nothing) (string, error) {
			var stored values.Stored
			err := env.Look(func(v *op.View) {
				s, _ := secrets.Find(v, id)
				stored, _ = s.Stored(v, 1)
			})
			fn(env, stored)

			return "", err
		},
	}, func(*op.Tx, op.Nothing) (op.Nothing, error) { return op.Nothing{}, nil })

	s := testkit.New(t, ops)
	id = testkit.Do(t, s.Admin(), secrets.Create.Call, secrets.CreateInput{Name: "db", Value: "one"}).ID
	testkit.Do(t, s.Admin(), run.Call, op.Nothing{})
}

func TestDamagedValueDoesNotOpen(t *testing.T) {
	t.Parallel()
	prepare(t, func(env op.Env, stored values.Stored) {
		binding := "weir/secret-key/" + stored.SealID
		short, err := op.Use[keys.Service](env).Wrap(env, keys.Owner{PrincipalID: "root"}, binding, []byte("short"))
		if err != nil {
			t.Errorf("wrapping a short key: %v", err)
		}

		for _, c := range []struct {
			damaged values.Stored
			want    string
		}{
			{values.Stored{SealID: stored.SealID, Ciphertext: "AAAA" + stored.Ciphertext, Key: stored.Key}, "decrypt a value"},
			{values.Stored{SealID: stored.SealID, Ciphertext: "!", Key: stored.Key}, "decrypt a value"},
			{values.Stored{SealID: stored.SealID, Ciphertext: stored.Ciphertext, Key: short.Wrapped}, "use a version key"},
		} {
			if value, err := c.damaged.Open(env); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("opening %+v: got %q and %v, want the error %q", c.damaged, value, err, c.want)
			}
		}

		stored.SealID = "another secret"
		_, want := op.Use[keys.Service](env).Unwrap(env.Context(), stored.Key, "weir/secret-key/"+stored.SealID)
		if _, err := stored.Open(env); err == nil || fmt.Sprint(err) != fmt.Sprint(want) {
			t.Errorf("opening under another seal ID: got %v, want %v", err, want)
		}
	})
}
