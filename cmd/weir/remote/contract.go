package remote

import (
	"context"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
)

// ClusterContract returns the cluster's contract of a type, or nil. It can be archived, since its renamed fields still
// apply then.
func ClusterContract(ctx context.Context, runner op.Runner, typ string) (*contract.Contract, error) {
	for _, status := range []string{contract.Active, contract.Archived} {
		for c, err := range client.Pages(ctx, runner, contract.List, contract.ListInput{Type: typ, Status: status}) {
			if err != nil {
				return nil, err
			}

			if c.OrgID == "" {
				return &c, nil
			}
		}
	}

	return nil, nil
}
