package values

import (
	"testing"

	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The compliance check of secrets relies on Get to find a version that has lost one of its two rows.
func TestVersionNeedsItsValueAndItsKey(t *testing.T) {
	t.Parallel()
	const secret urn.ID = "sec_01890a5d0c1e7000a0000000000000a1"
	set := NewSet(secret, "seal", keys.Owner{})

	batch := state.NewBatch(nil, state.Head{Format: state.FirstFormat}, nil)
	defer batch.Close()
	tx := batch.Begin(1, []byte("entropy"))
	values.Insert(tx, &value{SecretID: secret, Version: 1})
	versionKeys.Insert(tx, &Key{SecretID: secret, Version: 2})
	values.Insert(tx, &value{SecretID: secret, Version: 3})
	versionKeys.Insert(tx, &Key{SecretID: secret, Version: 3})

	for version, want := range map[uint64]bool{1: false, 2: false, 3: true} {
		if _, got := set.Get(tx, version); got != want {
			t.Errorf("Get of version %d reports %t, want %t", version, got, want)
		}
	}
}
