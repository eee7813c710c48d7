package consistency

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/damage"
	"github.com/weir-store/weir/cluster/digest"
	"github.com/weir-store/weir/cluster/health"
	"github.com/weir-store/weir/cluster/raftgroup"
)

// locateTimeout bounds the search for the row in which two states differ.
const locateTimeout = time.Minute

// Judge evaluates a ballot: it stops this node if a majority has another state, and
// rejects writes if no majority has the same one.
func (c *Checker) Judge(ctx context.Context, b Ballot) {
	kinds := []struct {
		name string
		of   func(*Digests) string
	}{
		{"the applied commands", func(d *Digests) string { return d.Applied }},
		{"the stored rows", func(d *Digests) string { return d.Rows }},
		{"the stored volatile rows", func(d *Digests) string { return d.Volatile }},
	}
	split, agreed := "", 0
	for _, kind := range kinds {
		var votes []digest.Vote
		own := ""
		for i := range b.Answers {
			a := &b.Answers[i]
			if d := kind.of(&a.Digests); d != "" {
				votes = append(votes, digest.Vote{Server: a.Server, Voter: a.Voter, Digest: d})
				if a.Server == string(c.Group.Self) {
					own = d
				}
			}
		}
		verdict, majority := digest.Count(votes, b.Voters)
		switch {
		case verdict == digest.Split:
			split = fmt.Sprintf("the nodes differ in %s as of entry %d, and no majority has the same", kind.name, b.Index)
		case verdict == digest.Agreed && own != "" && own != majority:
			for _, a := range b.Answers {
				if kind.of(&a.Digests) == majority && a.Server != string(c.Group.Self) {
					c.stop(ctx, b, kind.name, a)
					return
				}
			}
		case verdict == digest.Agreed:
			agreed++
		}
	}
	c.record(b, split, agreed)
}

// record keeps the result of a comparison in which this node did not differ.
func (c *Checker) record(b Ballot, split string, agreed int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rounds++
	switch {
	case split != "":
		if c.split == "" {
			c.Log.Error("the nodes disagree on their state; writes are rejected until a majority agrees", "problem", split)
		}
		c.split = split
		c.Health.Raise(health.ReplicasDisagree, split)
	case b.Deep && agreed >= 2 || agreed >= 1 && c.split == "":
		if c.split != "" {
			c.Log.Info("a majority of the nodes has the same state again")
		}
		c.split = ""
		c.Health.Clear(health.ReplicasDisagree)
		if b.Deep {
			c.comparedAt = time.Now()
		}
	}
}

// stop ends this node, whose state differs from the state of a majority. The node answers no
// calls while it looks for the row that differs from the other server's.
func (c *Checker) stop(ctx context.Context, b Ballot, kind string, other Answer) {
	if !c.diverged.CompareAndSwap(false, true) {
		return
	}
	c.Group.SetReady(0)
	c.Log.Error("the state of this node differs from the state of the others", "differs", kind, "index", b.Index, "other", other.Server)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), locateTimeout)
	defer cancel()
	d := &damage.Divergence{Where: kind, What: fmt.Sprintf("not what a majority has as of entry %d", b.Index)}
	if err := c.stepDown(ctx, other); err != nil {
		// While this node leads, no node accepts writes: stopping matters more than the row.
		c.Log.Warn("skipped the search for the row that differs", "error", err)
		c.Stop(d)
		return
	}
	switch where, how, err := c.locate(ctx, b.Request, other.Server); {
	case err != nil:
		c.Log.Warn("failed to find the row that differs", "error", err)
	case where != "":
		d.Where, d.What = where, fmt.Sprintf("%s, as of entry %d", how, b.Index)
	}
	c.Stop(d)
}

// stepDown transfers the leadership, if this node has it, preferably to the server that
// agrees with the majority.
func (c *Checker) stepDown(ctx context.Context, to Answer) error {
	if c.Group.Raft.State() != raft.Leader {
		return nil
	}
	err := c.Transfer(ctx, raftgroup.NodeOf(raft.ServerID(to.Server)))
	if err != nil {
		err = c.Transfer(ctx, "") // that server may have no vote
	}
	return err
}

// locate finds the first row that differs between this state and the state of another server.
func (c *Checker) locate(ctx context.Context, r Request, other string) (where, how string, err error) {
	mine, err := c.rangesOf(ctx, r.Revision)
	if err != nil {
		return "", "", err
	}
	r.Deep, r.Ranges = true, true
	var theirs Digests
	if err := c.call(ctx, other, MethodDigest, r, &theirs); err != nil {
		return "", "", err
	}
	after, differ := digest.Differ(mine.all, theirs.Ranges, theirs.Volatile != "")
	if !differ {
		return "", "", nil
	}
	here := func(ctx context.Context, after []byte) ([]digest.Row, error) {
		return digest.Rows(ctx, c.Engine, r.Revision, after, rowsPerCall)
	}
	there := func(ctx context.Context, after []byte) (rows []digest.Row, err error) {
		err = c.call(ctx, other, MethodRows, rowsRequest{r.Revision, after}, &rows)
		return rows, err
	}
	row, how, err := digest.Locate(ctx, here, there, after)
	if err != nil {
		return "", "", err
	}
	if how == "" {
		return "the range after " + digest.Name(after), "its digest differs from the digest of the other nodes", nil
	}
	return fmt.Sprintf("%s, revision %d", digest.Name(row.Key), row.Revision), how, nil
}

func (c *Checker) call(ctx context.Context, server, method string, in, out any) error {
	payload, err := json.Marshal(in)
	if err != nil {
		return fmt.Errorf("cluster: encode a call: %w", err)
	}
	b, err := c.Client.Call(ctx, server, method, payload)
	if err != nil {
		return err
	}
	return json.Unmarshal(b, out)
}
