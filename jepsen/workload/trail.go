package workload

import (
	"context"
	"fmt"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
)

// ReadTrail exports the audit trail from any node.
func ReadTrail(ctx context.Context, c *Cluster) (*history.Trail, error) {
	t := &history.Trail{ByRequest: map[string][]chain.Entry{}}
	next := uint64(1)
	for tries := 0; next != 0; {
		part, err := c.export(ctx, tries, next)
		if err != nil {
			tries++
			if tries > 20*len(c.Nodes) {
				return nil, fmt.Errorf("workload: export the trail from entry %d: %w", next, err)
			}
			sleep.For(ctx, Backoff)
			continue
		}
		if next, err = t.Add(part); err != nil {
			return nil, err
		}
	}
	return t, nil
}

func (c *Cluster) export(ctx context.Context, node int, from uint64) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*c.Patience)
	defer cancel()
	out, err := audit.Export.Call(ctx, c.Connect(c.Nodes[node%len(c.Nodes)], c.Root), audit.ExportInput{From: from})
	return out.Body, err
}

// maxWrong limits the number of reported violations of a kind.
const maxWrong = 10
