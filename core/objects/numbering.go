package objects

import (
	"fmt"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// verifyHeader checks that the newest version of a written header exists. It decodes only that number.
func verifyHeader(tx *state.Tx, c *state.Change) error {
	return requireVersion(tx, state.TailID(urn.PrefixObject, c.Key), NewestIn(c.Raw))
}

// verifyVersion checks that a written version is new and follows its predecessor. It decodes only the key.
func verifyVersion(tx *state.Tx, c *state.Change) error {
	id, n := VersionOf(c.Key)
	if !tx.CreatedID(id) && !c.New() && !tx.Rewrites {
		return fmt.Errorf("objects: the operation overwrites version %d of %s", n, id)
	}
	if n > 1 {
		return requireVersion(tx, id, n-1)
	}
	return nil
}

func requireVersion(tx *state.Tx, id urn.ID, n uint64) error {
	if !tx.Has(state.Key(key.ObjectVersion, id, n)) {
		return fmt.Errorf("objects: the operation leaves %s without version %d", id, n)
	}
	return nil
}
