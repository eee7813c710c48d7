package trail

import (
	"context"
	"sort"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// Node is a node with a runner that calls only this node.
type Node struct {
	ID     string
	Runner op.Runner
}

// Standing is the verification result of one node.
type Standing struct {
	Node string `json:"node"`
	// Odd reports whether the trail differs from the trail of most nodes.
	Odd    bool         `json:"odd"`
	Report chain.Report `json:"report"`
	// Error is the reason why the node returned no report.
	Error string `json:"error,omitempty"`
}

// Comparison is the result for all nodes.
type Comparison struct {
	Verdict string `json:"verdict"`
	Valid   bool   `json:"valid"`
	// To is the last compared entry.
	To uint64 `json:"to"`
	// DiffersAt is the first entry that differs between nodes; 0 if there is none.
	DiffersAt uint64     `json:"differs_at,omitempty"`
	Nodes     []Standing `json:"nodes"`
}

// Compare verifies the same entries on each node and compares the heads. A history rewritten on one
// node is consistent in itself, but differs from the others. Unreachable nodes are listed with
// their error.
func Compare(ctx context.Context, nodes []Node, in audit.VerifyInput) (Comparison, error) {
	c := Comparison{Verdict: chain.Valid}
	for _, n := range nodes {
		s := Standing{Node: n.ID}
		r, err := audit.Verify.Call(ctx, n.Runner, in)
		if err != nil {
			if len(nodes) == 1 || ctx.Err() != nil || fault.Is(err, fault.PermissionDenied) {
				return c, err
			}
			s.Error = err.Error()
		} else if in.To == 0 {
			in.To = r.Last // compare the other nodes up to the same entry
		}
		s.Report = r
		c.Nodes = append(c.Nodes, s)
	}
	c.To = in.To
	common := c.settle()
	for i := range c.Nodes {
		if c.Nodes[i].Odd && c.DiffersAt == 0 {
			at, err := differ(ctx, nodes[common].Runner, nodes[i].Runner, min(c.Nodes[i].Report.Last, c.Nodes[common].Report.Last))
			if err != nil {
				return c, err
			}
			c.DiffersAt = at
		}
	}
	return c, nil
}

// settle determines the head that most nodes have, marks the others as odd, and returns the index
// of a node in the majority.
func (c *Comparison) settle() (common int) {
	votes := map[string]int{}
	for _, s := range c.Nodes {
		if s.Error == "" {
			votes[s.Report.Head]++
		}
	}
	common = -1
	for i, s := range c.Nodes {
		if s.Error == "" && (common < 0 || votes[s.Report.Head] > votes[c.Nodes[common].Report.Head]) {
			common = i
		}
	}
	c.Valid = common >= 0
	for i := range c.Nodes {
		s := &c.Nodes[i]
		s.Odd = s.Error == "" && s.Report.Head != c.Nodes[common].Report.Head
		c.Valid = c.Valid && !s.Odd && (s.Error != "" || s.Report.Verdict != chain.Broken)
	}
	if !c.Valid {
		c.Verdict = chain.Broken
	}
	return common
}

// differ returns the first entry that differs between two nodes by comparing their Merkle trees.
func differ(ctx context.Context, a, b op.Runner, last uint64) (uint64, error) {
	var failed error
	n := sort.Search(int(last), func(i int) bool {
		if failed != nil {
			return false
		}
		in := audit.InclusionInput{Sequence: uint64(i) + 1, Size: uint64(i) + 1}
		one, err := audit.Inclusion.Call(ctx, a, in)
		if err != nil {
			failed = err
			return false
		}
		other, err := audit.Inclusion.Call(ctx, b, in)
		failed = err
		return one.LeafHash != other.LeafHash
	})
	return uint64(n) + 1, failed
}
