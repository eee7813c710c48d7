package secretscan_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/server/secretscan"
	"github.com/weir-store/weir/tests/testkit"
)

// countingSealer counts the attempts to open a text, which fail while it is locked.
type countingSealer struct {
	op.Sealer
	locked   bool
	attempts int
}

func (s *countingSealer) Unseal(sealed op.Sealed) (string, bool) {
	s.attempts++
	if s.locked {
		return "", false
	}
	return s.Sealer.Unseal(sealed)
}

func TestEachFingerprintIsOpenedOnce(t *testing.T) {
	t.Parallel()
	store := testkit.New(t)
	scanner, created := secretscan.New(store.Config.Keys), 0
	for i, step := range []struct {
		create          int
		wait            time.Duration
		locked          bool
		attempts, found int
	}{
		{create: 3, attempts: 3, found: 3},
		{found: 3},
		{create: 1, attempts: 1, found: 4},
		{create: 2, locked: true, attempts: 1, found: 4},
		{found: 4},
		{wait: time.Minute, attempts: 2, found: 6},
	} {
		for range step.create {
			in := secrets.CreateInput{Name: fmt.Sprint("s", created), Value: "k7Qw-9xZp-2Lm4"}
			_ = testkit.Fails(t, "", store.Admin(), secrets.Create.Call, in)
			created++
		}
		store.Clock.Advance(step.wait)
		sealer := &countingSealer{locked: step.locked}
		err := store.Confirmed(t.Context(), func(v *op.View) error {
			sealer.Sealer, v.Sealer = v.Sealer, sealer
			return scanner.Load(v)
		})
		if found := scanner.Search("k7Qw-9xZp-2Lm4"); err != nil || sealer.attempts != step.attempts || len(found) != step.found {
			t.Fatalf("step %d: %d attempts found %v (%v)", i, sealer.attempts, found, err)
		}
	}
}

// hookedSealer calls a function before it opens a text.
type hookedSealer struct {
	op.Sealer
	before func()
}

func (s hookedSealer) Unseal(sealed op.Sealed) (string, bool) {
	s.before()
	return s.Sealer.Unseal(sealed)
}

// While one call drops the deleted fingerprints from memory, others neither wait nor miss a value.
func TestRebuildBlocksNoOtherCall(t *testing.T) {
	t.Parallel()
	store := testkit.New(t)
	scanner := secretscan.New(store.Config.Keys)
	load := func(before func()) {
		err := store.Confirmed(t.Context(), func(v *op.View) error {
			v.Sealer = hookedSealer{v.Sealer, before}
			return scanner.Load(v)
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	create := func(name string) secrets.Input {
		s, err := secrets.Create.Call(t.Context(), store.Admin(), secrets.CreateInput{Name: name, Value: name + "-k7Qw-9xZp"})
		if err != nil {
			t.Fatal(err)
		}
		return secrets.Input{ID: s.ID}
	}
	expect := func(value string, want bool) {
		t.Helper()
		if found := len(scanner.Search(value+"-k7Qw-9xZp")) > 0; found != want {
			t.Fatalf("%s: found is %t", value, found)
		}
	}
	rotated := create("rotated")
	create("kept")
	load(func() {})
	for i, opened := 0, 0; opened < 2; i++ {
		_ = testkit.Fails(t, "", store.Admin(), secrets.Rotate.Call, secrets.RotateInput{Input: rotated, Value: fmt.Sprint("version-", i, "-Vz81-Kq55")})
		opened = 0
		load(func() {
			opened++
			if opened == 2 { // the first one is the new version
				create("meanwhile")
				load(func() {})
				expect("meanwhile", true)
				expect("kept", true)
			}
		})
	}
	expect("rotated", false)
	expect("kept", true)
	expect("meanwhile", true)
}
