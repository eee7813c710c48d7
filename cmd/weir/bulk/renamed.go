package bulk

import (
	"context"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/guards"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/internal/importplan"
)

// predictFindings keeps the findings that the patches of a dry run would get for renamed fields. The store sees only
// their results, which do not show the cleared paths.
func (d *editor) predictFindings(ctx context.Context, page []*edit) error {
	if d.renamed == nil {
		d.renamed = map[string]rename.Fields{}
	}

	for _, e := range page {
		if e.result.Status != portable.Updated || !guards.HasNull(e.patch) {
			continue
		}

		renamed, known := d.renamed[e.object.Type]
		if !known {
			var err error
			if renamed, err = d.findRenamed(ctx, e.object.Type); err != nil {
				return err
			}
			d.renamed[e.object.Type] = renamed
		}

		d.keepFindings(guards.PredictKeptValues(renamed, e.data, e.patch))
	}

	return nil
}

// findRenamed returns the renamed fields of a type; nil if the caller may not list the contracts.
func (d *editor) findRenamed(ctx context.Context, objectType string) (rename.Fields, error) {
	c, err := remote.ClusterContract(ctx, d.runner, objectType)
	if importplan.IsDenied(err) || fault.Is(err, fault.NotFound) {
		d.destination.Note("you may not list the contracts, so emptied cells are not checked for renamed fields")
		return nil, nil
	}
	if c == nil {
		return nil, err
	}

	_, renamed, _ := contract.ParseRenamed(c.Renamed) // the store has accepted them

	return renamed, nil
}
