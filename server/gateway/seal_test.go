package gateway

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/seal"
)

type ring string

func (r ring) Derive(label string) ([]byte, error) {
	if r == "" {
		return nil, errors.New("no keyring yet")
	}
	sum := sha256.Sum256([]byte(string(r) + label))
	return sum[:], nil
}

func (ring) EpochKey(uint64) ([]byte, bool) { return nil, false }

// noDataKeys is a cluster before its first epoch.
type noDataKeys struct{ textKeys }

func (noDataKeys) SharedID() (string, error) { return "", nil }

func (noDataKeys) TextKey(context.Context, string) ([]byte, error) {
	return nil, errors.New("no data key")
}

func seals(keys ring) sealer {
	return newSealer(strings.NewReader(strings.Repeat("0123456789abcdefg", 1000)), keys, noDataKeys{})
}

// Two spellings of an identifier may find the same account.
func TestIdentifiers(t *testing.T) {
	w := seals("a")
	rows := []struct {
		name, a, b   string
		exact, login bool
	}{
		{"the same", "alice@example.com", "alice@example.com", true, true},
		{"another case", "Alice@example.com", "alice@EXAMPLE.com", false, true},
		{"space around it", " alice@example.com\t", "alice@example.com", false, true},
		{"space in it", "ali ce", "alice", false, false},
		{"composed and not", "\u00e9t\u00e9", "e\u0301te\u0301", false, true},
		{"lowered to what composes", "E\u0301", "\u00e9", false, true},
		{"another", "alice@example.com", "alice@example.org", false, false},
		{"one that begins like it", "alice", "alice@", false, false},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			a, err := w.Identifier(row.a)
			if err != nil {
				t.Fatal(err)
			}
			b, err := w.Identifier(row.b)
			if err != nil {
				t.Fatal(err)
			}
			if (a.Exact == b.Exact) != row.exact || (a.Login == b.Login) != row.login {
				t.Errorf("same digest %v, same login %v", a.Exact == b.Exact, a.Login == b.Login)
			}
			if a.Sealed == b.Sealed || a.Exact == a.Login {
				t.Error("two sealed texts, or two digests, are equal")
			}
			if text, ok := w.unseal(a.Sealed); !ok || text != row.a {
				t.Errorf("decrypted as %q, %v", text, ok)
			}
		})
	}
}

// A sealed text can only be decrypted unchanged, for its purpose, and with its keyring.
func TestInvalidSealedTexts(t *testing.T) {
	w := seals("a")
	other := seals("b")
	none := seals("")
	id, err := w.Identifier("alice")
	if err != nil {
		t.Fatal(err)
	}
	moved, err := w.seal("secret/value", "alice")
	if err != nil {
		t.Fatal(err)
	}
	raw, err := base64.RawURLEncoding.DecodeString(string(id.Sealed[2:]))
	if err != nil || bytes.Contains(raw, []byte("alice")) {
		t.Fatalf("%x %v", raw, err)
	}
	flip := func(i int) op.Sealed {
		b := bytes.Clone(raw)
		b[i] ^= 1
		return op.Sealed("1." + base64.RawURLEncoding.EncodeToString(b))
	}
	for name, row := range map[string]struct {
		by     sealer
		sealed op.Sealed
	}{
		"another keyring":  {other, id.Sealed},
		"no keyring":       {none, id.Sealed},
		"of another place": {w, moved},
		"another salt":     {w, flip(0)},
		"another text":     {w, flip(seal.SaltSize)},
		"another tag":      {w, flip(len(raw) - 1)},
		"another key":      {w, "2" + id.Sealed[1:]},
		"too short":        {w, "1.AAAA"},
		"no form":          {w, "alice"},
		"nothing":          {w, ""},
	} {
		t.Run(name, func(t *testing.T) {
			if text, ok := row.by.unseal(row.sealed); ok || text != "" {
				t.Errorf("decrypted as %q", text)
			}
		})
	}
	if _, err := none.Identifier("alice"); err == nil {
		t.Error("sealed an identifier without a keyring")
	}
}

// A reader of the log can't guess a password by the digest of its call, even if the
// idempotency key is short.
func TestDigestsOfSecrets(t *testing.T) {
	digest := func(keys ring, o *op.Operation, key string) [32]byte {
		t.Helper()
		v := &validator{environment: &environment{sealer: seals(keys)}}
		c := &command{ops: []*op.Operation{o}, inputs: []canon.Value{{Kind: canon.Object}}}
		if err := v.setIdempotency(c, &op.Call{IdempotencyKey: key}, op.Caller{ID: "ann"}); err != nil {
			t.Fatal(err)
		}
		return c.entry.Idempotency.Digest
	}
	for _, row := range []struct {
		o      *op.Operation
		key    string
		hidden bool
	}{
		{auth.Change.Operation, "1", true},
		{auth.Change.Operation, strings.Repeat("1", minSecretKey), false},
		{auth.UpdateMe.Operation, "1", false},
	} {
		first := digest("a", row.o, row.key)
		if hidden := first != digest("b", row.o, row.key); hidden != row.hidden {
			t.Errorf("%s under %s: hidden %v", row.o.Name, row.key, hidden)
		}
		if first != digest("a", row.o, row.key) {
			t.Errorf("%s under %s: the digest changes", row.o.Name, row.key)
		}
	}
}
