package contract

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/modelkey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
)

// addModelFields sets defaults, label and model_key in the content of the next version. Omitted ones are kept.
func (c *Contract) addModelFields(tx *op.Tx, in SetInput, next *Content) error {
	if !feature.ContractDefaults.Enabled(tx) {
		return nil
	}

	next.Defaults = optional.Or(in.Defaults, c.Defaults)
	next.ModelKey = in.ModelKey.Or(c.ModelKey)
	next.Label = c.Label

	if in.Label != nil {
		label, f := dataPaths(in.Label, "/label")
		if f != nil {
			return f
		}

		next.Label = label
	}

	return c.checkModelKey(tx, "update", next.ModelKey)
}

// checkModelKey returns an error unless the caller may give the contract a key, which can be empty.
func (c *Contract) checkModelKey(tx *op.Tx, action, to string) error {
	if to != "" && c.OrgID != "" {
		return modelkey.Invalid("is only for contracts of the cluster; omit it, or name no organization")
	}

	return modelkey.CheckChange(tx, action, op.Target{}, c.ModelKey, to)
}
