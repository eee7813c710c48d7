package unique

import (
	"slices"

	"github.com/weir-store/weir/core/modelkey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// checkModelKey returns an error unless the caller may replace the key of a constraint by another, which can be empty.
func checkModelKey(tx *op.Tx, org urn.ID, action, from, to string) error {
	if to != "" && org != "" {
		return modelkey.Invalid("is only for constraints of the cluster; omit it, or name no organization")
	}

	return modelkey.CheckChange(tx, action, op.Target{}, from, to)
}

// changesOnlyKey reports whether the input repeats a constraint that is in force, with another model_key.
func (in *CreateInput) changesOnlyKey(c *Constraint) bool {
	if c == nil || !c.enforcing() || in.ModelKey.Or(c.ModelKey) == c.ModelKey {
		return false
	}

	return slices.Equal(in.Paths, c.Paths) && in.Per == c.Per && in.IgnoreCase == c.IgnoreCase
}

// withModelKey changes the key of a constraint, which keeps its build.
func (c *Constraint) withModelKey(tx *op.Tx, key string) (Info, error) {
	if err := checkModelKey(tx, c.OrgID, "update", c.ModelKey, key); err != nil {
		return Info{}, err
	}

	next := *c
	next.ModelKey = key
	next.save(tx, "update", c)

	return Info{Constraint: next}, nil
}
