package gateway_test

import (
	"bytes"
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// roundCounter counts the read rounds of a log.
type roundCounter struct {
	gateway.Log
	rounds atomic.Int64
}

func (l *roundCounter) Confirm(ctx context.Context) error {
	l.rounds.Add(1)
	return l.Log.Confirm(ctx)
}

// heldSecret returns the key of a principal, and the token of its reference to a secret with the value "value".
func heldSecret(t *testing.T, s *testkit.Solo) (key, token string) {
	t.Helper()
	key = s.Token("api")
	secret := do(t, secrets.Create.Call, s.Admin(), secrets.CreateInput{Name: "db", Value: "value"})
	return key, do(t, secrets.Grant.Call, s.Admin(), secrets.GrantInput{Input: secrets.Input{ID: secret.ID}, HolderID: "api"}).Token
}

// A resolve is one log entry without a read round, also if it is repeated with an idempotency key.
func TestDisclosureIsOneEntry(t *testing.T) {
	s, log := testkit.New(t), &roundCounter{}
	key, token := heldSecret(t, s)
	s.Configure(func(c *gateway.Config) { log.Log, c.Log = c.Log, log })
	input, before := op.JSON(`{"token":"`+token+`"}`), s.Length()
	for range 2 {
		reply, err := s.Run(t.Context(), &op.Call{Op: secrets.Resolve.Name, Input: input, Token: key, IdempotencyKey: strings.Repeat("k", 32)})
		if err != nil || reply.Replayed || !strings.Contains(string(reply.Output), `"value":"value"`) || strings.Contains(string(reply.Output), "ciphertext") {
			t.Fatalf("%+v: %v", reply, err)
		}
	}
	_, err := s.Run(t.Context(), &op.Call{Items: []op.Item{{Op: secrets.Resolve.Name, Input: input}}, Token: key})
	if !fault.Is(err, fault.ValidationFailed) {
		t.Errorf("in a batch: %v", err)
	}
	if s.Length() != before+2 || log.rounds.Load() != 0 {
		t.Errorf("%d log entries and %d read rounds", s.Length()-before, log.rounds.Load())
	}
}

// Only a confirmed state refuses a token. The token stays out of the log, and counts against the network of its sender.
func TestUnknownTokensStayOutOfTheLog(t *testing.T) {
	s, log := testkit.New(t), &roundCounter{}
	key, token := heldSecret(t, s)
	s.Configure(func(c *gateway.Config) { log.Log, c.Log = c.Log, log })
	network, before := from{s, "192.0.2.1:9"}, s.Length()
	const guesses = 100
	for i := range guesses {
		wrong := []string{"value", token[:len(token)-43] + strings.Repeat("A", 43)}[i%2]
		_, err := network.Run(t.Context(), &op.Call{Op: secrets.Resolve.Name, Input: op.JSON(`{"token":"` + wrong + `"}`), Token: key})
		if !fault.Is(err, fault.SecretAccessDenied) {
			t.Fatal(err)
		}
	}
	if s.Length() != before || log.rounds.Load() != guesses {
		t.Errorf("%d log entries and %d read rounds", s.Length()-before, log.rounds.Load())
	}
	if _, err := auth.Login.Call(t.Context(), network, auth.LoginInput{Identifier: "ann@example.com", Password: "wrong"}); !fault.Is(err, fault.RateLimited) {
		t.Errorf("a login from the same network: %v", err)
	}
	s.Close()
	if bytes.Contains(bytes.Join(s.Entries, nil), []byte(strings.Repeat("A", 43))) {
		t.Error("the log contains a guess")
	}
}

// If the node can't open a committed read, a second entry records that no value was returned.
func TestDisclosureWithoutKey(t *testing.T) {
	s := testkit.New(t)
	key, token := heldSecret(t, s)
	s.Configure(func(c *gateway.Config) { c.Keys = lockedKeys{c.Keys} })
	if _, err := secrets.Resolve.Call(t.Context(), s.As(key), secrets.ResolveInput{Token: token}); !fault.Is(err, fault.DependencyUnavailable) {
		t.Fatal(err)
	}
	entries := do(t, audit.Entries.Call, s.Admin(), audit.EntriesInput{Filter: audit.Filter{Action: secrets.ActionResolve, ActorID: "api"}}).Items
	if len(entries) != 2 || entries[0].Outcome != "ok" || entries[1].Outcome != "denied" || entries[1].TargetID != entries[0].TargetID ||
		!strings.Contains(string(entries[1].Metadata), `"reason":"value_unavailable"`) {
		t.Errorf("the entries are %+v", entries)
	}
	s.Verify()
}

// lockedKeys is a keyring without the keys of its epochs.
type lockedKeys struct{ gateway.Keys }

func (lockedKeys) EpochKey(uint64) ([]byte, bool) { return nil, false }

// otherKeys is a keyring with another permanent secret.
type otherKeys struct{ gateway.Keys }

func (k otherKeys) Derive(label string) ([]byte, error) { return k.Keys.Derive(label + "/other") }

// The stored digest of a call with a value depends on the keyring, since even a long idempotency key can be guessed.
func TestDigestOfAValueIsKeyed(t *testing.T) {
	s := testkit.New(t)
	create := func() (*op.Reply, error) {
		return s.Admin().Run(t.Context(), &op.Call{Op: secrets.Create.Name, Input: op.JSON(`{"name":"db","value":"1234"}`), IdempotencyKey: "create-the-secret-db-in-production"})
	}
	for _, replayed := range []bool{false, true} {
		if reply, err := create(); err != nil || reply.Replayed != replayed {
			t.Fatalf("%+v: %v", reply, err)
		}
	}
	s.Configure(func(c *gateway.Config) { c.Keys = otherKeys{c.Keys} })
	if _, err := create(); !fault.Is(err, fault.IdempotencyKeyReused) {
		t.Errorf("with another keyring: %v", err)
	}
}
