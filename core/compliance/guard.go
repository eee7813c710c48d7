package compliance

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Guard checks the changes of a command before they are kept: no row is deleted (invariant 5),
// versions have no gaps and are never overwritten (8), and no row contains a secret (10). A secret
// is the caller's mistake and returned as a fault. All other errors are defects of the operation.
func Guard(tx *op.Tx) error {
	return tx.Changed(func(c *state.Change) error {
		switch {
		case c.Raw == nil:
			return fmt.Errorf("compliance: the operation deletes row %x of %s", []byte(c.Key), c.Space.Name)
		case c.Space.ID == key.ObjectVersion.ID || c.Space.ID == key.Object.ID:
			return checkVersionNumber(tx, c)
		case urn.ContainsToken(c.Raw):
			return fault.New(fault.ValidationFailed, "names, descriptions and metadata must not contain bearer tokens or API keys")
		}
		return nil
	})
}

// rewrites reports whether a record is from a command that seals, moves or removes the content of versions.
func rewrites(r op.Record) bool {
	return slices.Contains([]string{"content.rewrite", "object.set_tier", "retention.step", "retention.sweep"}, r.Operation)
}

// checkVersionNumber verifies that the versions of an object are numbered 1, 2, 3 and so on. It
// does not decode the rows: it uses only the key of a version, and one number of a header.
func checkVersionNumber(tx *op.Tx, c *state.Change) error {
	gap := func(id urn.ID, n uint64) error {
		return fmt.Errorf("compliance: the operation leaves %s without version %d", id, n)
	}
	if c.Space.ID == key.ObjectVersion.ID {
		switch id, n := objects.VersionOf(c.Key); {
		case !tx.CreatedID(id) && !c.New() && !slices.ContainsFunc(tx.Records(), rewrites):
			return fmt.Errorf("compliance: the operation overwrites version %d of %s", n, id)
		case n > 1 && !objects.HasVersion(tx, id, n-1):
			return gap(id, n-1)
		}
		return nil
	}
	if id, n := state.TailID(urn.PrefixObject, c.Key), objects.NewestIn(c.Raw); !objects.HasVersion(tx, id, n) {
		return gap(id, n)
	}
	return nil
}
