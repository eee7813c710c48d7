package access

import (
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/slicesx"
)

// withoutDefaults removes the paths that have only their defaults from the sorted paths of a new object.
//
// The defaults of an organization do not count for the rules of the cluster, which its admins could otherwise evade.
func (p *protections) withoutDefaults(tx *op.Tx, c *objects.Mutation, paths []string) ([]string, error) {
	if c.After.IsFile() || !contract.HasDefaults(tx, c.After.Type, c.After.OrgID) {
		return paths, nil
	}

	all := slices.Concat(p.always, slices.Concat(p.ways...))
	var ofCluster, others []string

	for _, path := range paths {
		if slices.ContainsFunc(all, func(r rules.Protection) bool { return r.OfCluster && slices.Contains(r.Paths, path) }) {
			ofCluster = append(ofCluster, path)
		} else {
			others = append(others, path)
		}
	}

	ofCluster, err := beyond(tx, c, ofCluster, contract.DefaultsOf(tx, c.After.Type, ""))
	if err != nil {
		return nil, err
	}

	others, err = beyond(tx, c, others, contract.DefaultsOf(tx, c.After.Type, c.After.OrgID))

	return slicesx.SortUnique(append(ofCluster, others...)), err
}

func beyond(tx *op.Tx, c *objects.Mutation, paths []string, d *objects.Defaults) ([]string, error) {
	if len(paths) == 0 || d == nil {
		return paths, nil
	}

	return c.BeyondDefaults(tx, paths, d)
}
