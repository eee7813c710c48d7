package partner

import (
	"errors"
	"maps"
	"net/http"
	"slices"
	"time"

	"golang.org/x/mod/sumdb/tlog"
)

// connector is the state of the own side. The lock of the Partner protects it.
type connector struct {
	log     merkleLog
	witness witness
	link    string
	inviter bool
	remote  Remote

	extended

	versions   versions
	suspended  [2]bool
	end        string     // "rejected" or "revoked"
	revocation *Statement // of the side that revoked
	handled    []Verified
	evidence   []string

	outbox    []record // all own control statements
	confirmed int64    // the highest sequence that the other side has handled
	shown     int64    // the size of the own log that the other side has probably stored
	restore   *restore

	lease    time.Time
	cosigned int64
	offered  int64 // the size of the checkpoint in the last answer to a heartbeat

	next     Position // of the next own item
	received Position
	receipts []storedReceipt // of the current epoch
	copies   map[string]Copy
	used     usage
}

func (c *connector) clone() connector {
	d := *c
	d.log, d.versions, d.copies = c.log.prefix(c.log.size), slices.Clone(c.versions), maps.Clone(c.copies)
	d.handled, d.evidence, d.outbox, d.receipts = slices.Clip(c.handled), slices.Clip(c.evidence), slices.Clip(c.outbox), slices.Clip(c.receipts)
	d.transfers = maps.Clone(c.transfers)
	d.purged = maps.Clone(c.purged)

	return d
}

func (c *connector) header() Header { return Header{1, c.link} }

func (c *connector) state() string {
	switch {
	case c.end != "":
		return c.end
	case c.versions.inForce().approved != [2]bool{true, true}:
		return "pending"
	case c.suspended[own] || c.suspended[other]:
		return "suspended"
	}
	return "active"
}

// available returns the error for heartbeats, data and comparisons after a revocation or a restore.
func (c *connector) available() error {
	if c.end == "revoked" {
		return &Error{Status: http.StatusGone, Code: "revoked", Statement: c.revocation}
	}
	if c.restore != nil && !c.restore.accepted {
		return &Error{Status: http.StatusServiceUnavailable, Code: "paused", RetryAfter: "1"}
	}
	return nil
}

func (c *connector) active() error {
	if err := c.available(); err != nil || c.state() == "active" {
		return err
	}
	return &Error{Status: http.StatusConflict, Code: "not-active", State: c.state()}
}

func (c *connector) newEpoch(above int64) { c.next = Position{max(c.next.Epoch, above) + 1, 1} }

// contradict keeps a contradiction of the other side, and suspends the connector.
func (c *connector) contradict(what string) {
	c.evidence = append(c.evidence, what)
	if !c.suspended[own] {
		c.declare("suspend", Control{Reason: "evidence"})
	}
}

// grown is like checkGrowth, but also records a fork: two different trees of one size.
func (c *connector) grown(stored tlog.Tree, g Growth, next tlog.Tree) error {
	if next.N == stored.N && next != stored {
		c.contradict("two checkpoints with one size")
	}
	return checkGrowth(stored, g, next)
}

// advance checks the checkpoint of an answer against the tree that the request named. It stores the checkpoint unless a request of the other
// side has stored another one in the meantime.
func (c *connector) advance(asked tlog.Tree, g Growth, next tlog.Tree) error {
	if err := c.grown(asked, g, next); err != nil {
		return errors.New("the answer has no valid proof of growth: " + err.Error())
	}
	if c.remote.Tree == asked {
		c.remote.Tree = next
	}
	return nil
}

// cosign returns a cosignature of the stored checkpoint of the other side.
func (c *connector) cosign() string {
	return c.witness.cosign(checkpointText(originOf(c.remote.LogKey), c.remote.Tree))
}

// countCosignature records a signature line if it covers the own checkpoint of one of the sizes.
func (c *connector) countCosignature(line string, sizes ...int64) {
	for _, size := range sizes {
		if size > 0 && size <= c.log.size && Cosigns(c.remote.WitnessKey, line, c.log.head(size)) {
			c.cosigned = max(c.cosigned, size)
		}
	}
}
