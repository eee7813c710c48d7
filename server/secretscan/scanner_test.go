package secretscan_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/internal/testkit"
	"github.com/weir-store/weir/server/secretscan"
)

// countingSealer counts the attempts to open a text, which fail while it is locked.
type countingSealer struct {
	op.Sealer
	locked   bool
	attempts int
}

func (s *countingSealer) Unseal(sealed op.Sealed) (string, bool) {
	if s.attempts++; s.locked {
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
