package partner

import (
	"context"
	"time"

	"golang.org/x/mod/sumdb/tlog"
)

// HeartbeatRequest is the request "heartbeat".
type HeartbeatRequest struct {
	Header
	Seen         int64    `json:"seen"`
	Received     Position `json:"received"`
	Cosignatures []string `json:"cosignatures,omitempty"`
}

// HeartbeatAnswer grants the lease.
type HeartbeatAnswer struct {
	State           string   `json:"state"`
	LeaseSeconds    int64    `json:"lease_seconds"`
	Received        Position `json:"received"`
	Checkpoint      string   `json:"checkpoint"`
	Growth          Growth   `json:"growth"`
	AgreementDigest string   `json:"agreement_digest,omitempty"`
}

func (c *connector) serveHeartbeat(r HeartbeatRequest) (HeartbeatAnswer, error) {
	if err := c.available(); err != nil {
		return HeartbeatAnswer{}, err
	}
	for _, line := range r.Cosignatures {
		c.countCosignature(line, r.Seen, c.offered)
	}
	c.offered = c.log.size
	return HeartbeatAnswer{c.state(), c.versions.terms().LeaseSeconds, c.received, c.log.checkpoint(), c.log.growth(r.Seen), c.versions.inForce().digest}, nil
}

// Heartbeat cosigns the stored checkpoint of the other side, asks for a newer one, and renews the lease.
func (p *Partner) Heartbeat(ctx context.Context) (HeartbeatAnswer, error) {
	var answer HeartbeatAnswer
	var asked tlog.Tree
	c, start := &p.c, time.Now()
	err := p.call(ctx, "heartbeat", func() any {
		asked = c.remote.Tree
		return HeartbeatRequest{c.header(), asked.N, c.received, []string{c.cosign()}}
	}, &answer)
	if err != nil {
		return answer, err
	}
	defer p.lock()()
	tree, err := OpenCheckpoint(c.remote.LogKey, answer.Checkpoint)
	if err != nil {
		return answer, err
	}
	if err := c.advance(asked, answer.Growth, tree); err != nil {
		return answer, err
	}
	if answer.State == "active" {
		c.lease = start.Add(time.Duration(min(answer.LeaseSeconds, c.versions.terms().LeaseSeconds)) * time.Second)
	}
	return answer, nil
}
