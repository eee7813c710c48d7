package workload

import (
	"context"
	"fmt"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
)

// hasQueries reports whether the cluster filters objects by their data. The version with which an upgrade starts may not.
func (c *Cluster) hasQueries(ctx context.Context) (bool, error) {
	_, err := objects.Count.Call(ctx, c.First(c.Root), objects.CountInput{Type: "probe", GroupBy: "data.value"})
	switch {
	case err == nil:
		return true, nil
	case fault.Is(err, fault.MalformedRequest):
		return false, nil
	}
	return false, fmt.Errorf("workload: count by data: %w", err)
}
