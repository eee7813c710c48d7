package bulk

import (
	"context"

	"github.com/weir-store/weir/core/guards"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/rename"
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
			if renamed, err = d.destination.RenamedFields(ctx, e.object.Type); err != nil {
				return err
			}
			d.renamed[e.object.Type] = renamed
		}

		d.keepFindings(guards.PredictKeptValues(renamed, e.data, e.patch))
	}

	return nil
}
