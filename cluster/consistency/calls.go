package consistency

import (
	"context"
	"encoding/hex"
	"fmt"

	"github.com/weir-store/weir/cluster/digest"
	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/scrub"
	"github.com/weir-store/weir/core/fault"
)

// The calls between checkers.
const (
	MethodDigest = "digest"
	MethodRows   = "rows"
	MethodBallot = "ballot"
)

const (
	// freshRevisions is the number of newer revisions up to which the volatile rows of
	// a revision can be compared: the engine keeps them at least that long.
	freshRevisions = 4096
	// rowsPerCall is the number of keys that are compared at once.
	rowsPerCall = 8192
)

// Request asks for the digests of the state after the newest entry at or below an index,
// whose revision the caller knows.
type Request struct {
	Format   int    `json:"format"`
	Index    uint64 `json:"index"`
	Revision uint64 `json:"revision"`
	// Deep asks for digests of the stored rows as well, Ranges for each range of them.
	Deep   bool `json:"deep,omitempty"`
	Ranges bool `json:"ranges,omitempty"`
}

// Digests contains the digests of one server. Only digests that are present are compared.
type Digests struct {
	Server string `json:"server"`
	// Applied covers everything that was ever applied, Rows all historic rows as they
	// are stored, and Volatile the other rows.
	Applied  string         `json:"applied"`
	Rows     string         `json:"rows,omitempty"`
	Volatile string         `json:"volatile,omitempty"`
	Ranges   []digest.Range `json:"ranges,omitempty"`
}

// Ballot contains the digests of one comparison. Each server judges itself by it.
type Ballot struct {
	Request
	Voters  int      `json:"voters"`
	Answers []Answer `json:"answers"`
}

// Answer contains the digests of one server.
type Answer struct {
	Digests
	Voter   bool   `json:"voter"`
	Address string `json:"address"`
}

// rowsRequest asks for the rows of a revision after a key.
type rowsRequest struct {
	Revision uint64 `json:"revision"`
	After    []byte `json:"after,omitempty"`
}

// Handlers returns the handlers of calls from other members.
func (c *Checker) Handlers() map[string]forward.Handler {
	return map[string]forward.Handler{
		MethodDigest: forward.JSON(c.digests),
		MethodRows: forward.JSON(func(ctx context.Context, r rowsRequest) ([]digest.Row, error) {
			return digest.Rows(ctx, c.Engine, r.Revision, r.After, rowsPerCall)
		}),
		MethodBallot: func(ctx context.Context, _ string, payload []byte) ([]byte, error) {
			var b Ballot
			if err := forward.Decode(payload, &b); err != nil {
				return nil, err
			}
			// The caller need not wait: this may stop the node.
			c.Go(func() { c.Judge(context.WithoutCancel(ctx), b) })
			return nil, nil
		},
	}
}

// digests returns the digests of this node.
func (c *Checker) digests(ctx context.Context, r Request) (d Digests, err error) {
	if r.Format != digest.Format {
		return d, fault.New(fault.FeatureLevel, "this node computes digests in another format")
	}
	waiting, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	if err := c.Watermark.WaitIndex(waiting, r.Index); err != nil {
		return d, fault.New(fault.IndexNotReached, "this node has not caught up in time").Wrap(err)
	}
	p, known := c.Machine.PositionOf(r.Index)
	if !known {
		return d, fault.New(fault.IndexNotReached, "this node no longer has the digest of that entry")
	}
	d.Server = string(c.Group.Self)
	d.Applied = fmt.Sprintf("%d-%x", p.Revision, p.Digest)
	if !r.Deep || p.Revision != r.Revision {
		return d, nil
	}
	stored, err := c.rangesOf(ctx, r.Revision)
	if err != nil {
		return d, err
	}
	d.Rows = hex.EncodeToString(digest.Total(stored.all, false))
	if stored.fresh {
		d.Volatile = hex.EncodeToString(digest.Total(stored.all, true))
	}
	if r.Ranges {
		d.Ranges = stored.all
	}
	return d, nil
}

// ranges are the digests of the rows that are stored as of a revision.
type ranges struct {
	revision uint64
	all      []digest.Range
	// fresh reports whether the volatile rows of the revision were still complete.
	fresh bool
}

// rangesOf returns the ranges as of a revision. It keeps the last result for other callers.
func (c *Checker) rangesOf(ctx context.Context, revision uint64) (ranges, error) {
	c.computing.Lock()
	defer c.computing.Unlock()
	if c.ranges.revision == revision {
		return c.ranges, nil
	}
	// The snapshot also keeps compaction from removing the volatile rows.
	s, err := c.Engine.Snapshot(revision)
	if err != nil {
		return ranges{}, fmt.Errorf("cluster: compute the digests of revision %d: %w", revision, err)
	}
	defer s.Close()
	fresh := c.Engine.Published()-revision < freshRevisions
	all, err := digest.Compute(ctx, c.Engine, revision, scrub.Pace(ctx, c.Rate))
	if err != nil {
		return ranges{}, err
	}
	if e, ok := c.Engine.(interface{ Rewritten() uint64 }); ok && revision < e.Rewritten() {
		return ranges{}, fault.New(fault.IndexNotReached, "this node has rewritten its tables since that revision")
	}
	c.ranges = ranges{revision, all, fresh}
	return c.ranges, nil
}
