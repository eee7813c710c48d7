package kms_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/tests/kmstest"
)

// start runs the first attempt of a node, and returns its file, the state of its wrapper, and the error that stops it.
func start(t *testing.T, stored []byte, w keyring.Wrapper) (_ []byte, _ keyring.WrapperStatus, fatal error) {
	t.Helper()
	store, err := keyring.NewStore(keyring.Options{
		Settings: keyring.Settings{Protection: keyring.Protection{Wrappers: []keyring.Wrapper{w}}}, Stored: stored, Log: slog.New(slog.DiscardHandler),
		ClusterID: func() (string, error) { return "c1", nil },
		Save:      func(encoded []byte) error { stored = encoded; return nil },
		Fatal:     func(err error) { fatal = err },
	})
	reports := 2 // an attempt that unlocks the keyring reports twice
	if err == nil && stored == nil {
		reports, err = 1, store.Create(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	store.Run(ctx, func(error) {
		reports--
		if reports == 0 {
			cancel()
		}
	})
	return stored, store.Wrappers()[0], fatal
}

func parse(t *testing.T, encoded []byte) *keyring.File {
	t.Helper()
	f, err := keyring.ParseFile(encoded)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// released returns a file as earlier releases write it.
func released(t *testing.T, encoded []byte) []byte {
	t.Helper()
	f := parse(t, encoded)
	f.Wrappers[0] = keyring.Copy{Name: f.Wrappers[0].Name, Wrapped: f.Wrappers[0].Wrapped}
	encoded, err := json.Marshal(f)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

func TestNewKeyVersion(t *testing.T) {
	for _, kind := range []string{"transit", "awskms"} {
		for _, earlier := range []bool{false, true} {
			t.Run(fmt.Sprint(kind, earlier), func(t *testing.T) {
				s := kmstest.Start(t, "v1", "v2")
				name, rotate, retire := s.Transit("v1"), func() { s.Rotate("v1") }, func() { s.SetMinDecryptionVersion("v1", 2) }
				if kind == "awskms" {
					name, rotate = s.Alias("weir", "v1"), func() { s.Alias("weir", "v2") }
					retire = func() { s.SetPolicy(func(r kmstest.Request) bool { return r.Key != "v1" }) }
				}
				w := wrapper(t, s, name, nil)
				expect := func(file []byte, version string, outdated bool) {
					t.Helper()
					if c, superseded, err := parse(t, file).Check(t.Context(), w); err != nil || superseded != outdated || !strings.HasSuffix(c.KeyVersion, version) {
						t.Errorf("version %s, outdated %v, %v; want %s, %v", c.KeyVersion, superseded, err, version, outdated)
					}
				}
				old, _, _ := start(t, nil, w)
				if earlier {
					old = released(t, old)
				}
				expect(old, "v1", false)
				rotate()
				expect(old, "v1", true)
				renewed, status, err := start(t, old, w)
				if err != nil || !status.Up || status.Superseded || status.Copy.WrappedAt.IsZero() {
					t.Fatalf("a start after the rotation: %+v, %v", status, err)
				}
				retire()
				expect(renewed, "v2", false)
				expect(released(t, renewed), "v2", false)
				if _, _, err := start(t, old, w); !keyring.IsRefused(err) || !strings.Contains(err.Error(), "until the node has started or weir keyring rewrap") {
					t.Errorf("a start after the old version was retired: %v", err)
				}
			})
		}
	}
}

// The check that a key exists must not depend on version 1.
func TestNewKeyringAfterVersion1WasRetired(t *testing.T) {
	s := kmstest.Start(t, "weir")
	s.Rotate("weir")
	s.SetMinDecryptionVersion("weir", 2)
	if c := wrap(t, wrapper(t, s, s.Transit("weir"), nil), keyring.NewKey()); c.KeyVersion != "v2" {
		t.Errorf("version %s", c.KeyVersion)
	}
}

func TestNarrowPolicies(t *testing.T) {
	s := kmstest.Start(t, "a", "b")
	transit, aws := wrapper(t, s, s.Transit("a"), nil), wrapper(t, s, s.Alias("weir", "a"), nil)
	s.SetPolicy(func(r kmstest.Request) bool { return r.Alias == "weir" }) // kms:RequestAlias
	byAWS, _, _ := start(t, nil, aws)
	if _, status, err := start(t, byAWS, aws); err != nil || !status.Up {
		t.Errorf("access only by the alias: %+v, %v", status, err)
	}
	s.SetPolicy(func(kmstest.Request) bool { return true })
	byTransit, _, _ := start(t, nil, transit)
	s.SetPolicy(func(r kmstest.Request) bool { return r.Action == "decrypt" })
	for w, file := range map[keyring.Wrapper][]byte{transit: byTransit, aws: byAWS} {
		if _, status, err := start(t, released(t, file), w); err != nil || !status.Up || status.Superseded || status.Copy.KeyVersion == "" {
			t.Errorf("only decrypt: %+v, %v", status, err)
		}
	}
	for _, target := range []string{"b", ""} {
		s.Alias("weir", target)
		if _, status, err := start(t, byAWS, aws); err != nil || status.Up || !status.Superseded || strings.Contains(status.Error, "arn:") {
			t.Errorf("the alias refers to %q, which cannot be used: %+v, %v", target, status, err)
		}
	}
}

// A file must not choose a key that the configured alias cannot have referred to.
func TestFormerKeyOnlyOfTheSameAliasAndAccount(t *testing.T) {
	s := kmstest.Start(t, "a", "b")
	c := wrap(t, wrapper(t, s, s.Alias("weir", "a"), nil), keyring.NewKey())
	foreign := strings.Replace(c.Name, "111122223333", "444455556666", 1)
	for name, c := range map[string]keyring.Copy{
		s.Alias("other", "b"): c,
		s.AWS("b"):            {Name: s.AWS("b"), Wrapped: c.Wrapped, KeyVersion: c.KeyVersion},
		foreign:               {Name: foreign, Wrapped: c.Wrapped, KeyVersion: c.KeyVersion},
		foreign + "2":         {Name: foreign + "2", Wrapped: c.Wrapped},
	} {
		if _, _, err := wrapper(t, s, name, nil).Unwrap(t.Context(), "c1", c); !keyring.IsRefused(err) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
