package partner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Control has the members of the bodies of all control statements but the identity.
type Control struct {
	Agreement string `json:"agreement,omitempty"`
	Terms     *Terms `json:"terms,omitempty"`
	Reason    string `json:"reason,omitempty"`
	Objects   *int   `json:"objects,omitempty"`
}

// ControlRequest is the request "control".
type ControlRequest struct {
	Header
	Growth     Growth      `json:"growth"`
	Statements []Statement `json:"statements"`
	Succession string      `json:"succession,omitempty"`
	Restored   *restored   `json:"restored,omitempty"`
}

type controlAnswer struct {
	Handled int64 `json:"handled"`
}

// apply carries out a statement of one side, and reports whether its body is valid. An action has no prefix "connector_".
func (c *connector) apply(side int, action string, body Control, s Statement) bool {
	switch action {
	case "approve":
		c.versions.approve(side, body.Agreement)
	case "propose":
		a, ok := parseAgreement(body.Agreement)
		first, digest := c.versions[0], Digest(body.Agreement)
		if !ok || a.Link != c.link || a.Inviter.Name != first.Inviter.Name || a.Acceptor.Name != first.Acceptor.Name {
			return false
		}
		c.versions = append(c.versions, version{Agreement: a, digest: digest})
		c.versions.approve(side, digest)
	case "restrict":
		if body.Terms == nil || !body.Terms.valid() {
			return false
		}
		c.versions.restrict(side, *body.Terms)
	case "suspend", "resume":
		c.suspended[side] = action == "suspend"
	case "reject", "revoke":
		if action == "reject" && c.state() == "pending" {
			c.end = "rejected"
		} else if c.end == "" {
			c.end, c.revocation = "revoked", &s
			c.declare("purge", Control{Objects: new(len(c.copies))})
			clear(c.copies)
			clear(c.transfers)
		}
	}

	return true
}

// declare appends an own control statement. It is sent even if its body is invalid.
func (c *connector) declare(action string, body Control) {
	r := c.log.append("connector_"+action, c.link, body)
	c.outbox = append(c.outbox, r)
	c.apply(own, action, body, c.log.statement(r))
}

// receive verifies and applies a control statement of the other side.
func (c *connector) receive(v Verified, s Statement) error {
	if v.Action == "connector_identity" {
		id, err := v.identity(c.remote.LogKey)
		c.remote.Identity = id
		return err
	}
	var body Control
	if err := v.Decode(v.Action, c.link, &body); err != nil {
		return err
	}
	if !c.apply(other, strings.TrimPrefix(v.Action, "connector_"), body, s) {
		return invalid(4, "the body does not have the form of "+v.Action)
	}
	return nil
}

func (c *connector) serveControl(r ControlRequest) (controlAnswer, error) {
	if len(r.Statements) < 1 || len(r.Statements) > 64 {
		return controlAnswer{}, malformed("expected 1 to 64 statements")
	}
	next := c.clone() // all or none
	if r.Succession != "" {
		if err := next.acceptSuccession(r.Succession); err != nil {
			return controlAnswer{}, err
		}
	}
	var last Verified
	for i, s := range r.Statements {
		v, err := Verify(next.remote.LogKey, s)
		if err != nil {
			return controlAnswer{}, err
		}
		if i > 0 && (v.Tree != last.Tree || v.Sequence <= last.Sequence) {
			return controlAnswer{}, invalid(4, "the statements are not in order under one checkpoint")
		}
		last = v
		if v.Sequence > next.remote.Handled {
			if err := next.receive(v, s); err != nil {
				return controlAnswer{}, err
			}
			next.remote.Handled, next.handled = v.Sequence, append(next.handled, v)
		}
	}
	if err := c.grown(next.remote.Tree, r.Growth, last.Tree); err != nil {
		return controlAnswer{}, err
	}
	next.remote.Tree = last.Tree
	*c = next
	return controlAnswer{c.remote.Handled}, nil
}

// recordRevocation handles the statement in an answer with the status 410.
func (c *connector) recordRevocation(s *Statement) error {
	if c.end != "" {
		return nil
	}
	if s == nil {
		return errors.New("the revocation has no statement")
	}
	v, err := Verify(c.remote.LogKey, *s)
	if err != nil || v.Action != "connector_revoke" && v.Action != "connector_reject" {
		return errors.Join(errors.New("the statement is not a revocation"), err)
	}
	return c.receive(v, *s)
}

// unconfirmed returns the own control statements that the other side has not handled.
func (c *connector) unconfirmed() []record {
	return slices.DeleteFunc(slices.Clone(c.outbox), func(r record) bool { return r.Sequence <= c.confirmed })
}

// Flush sends the control statements that the other side has not handled, such as the purge after a revocation.
func (p *Partner) Flush(ctx context.Context) error {
	for {
		p.mu.Lock()
		records, restore := p.c.unconfirmed(), p.c.restore
		p.mu.Unlock()
		if len(records) == 0 {
			return nil
		}
		records = records[:min(len(records), 64)]
		var answer controlAnswer
		err := p.call(ctx, "control", func() any {
			r := ControlRequest{Header: p.c.header(), Growth: p.c.log.growth(p.c.shown)}
			if restore != nil && !restore.accepted {
				r.Succession, r.Restored = restore.succession, &restore.restored
			}
			for _, record := range records {
				r.Statements = append(r.Statements, p.c.log.statement(record))
			}
			return r
		}, &answer)
		if err != nil {
			return err
		}
		if last := records[len(records)-1].Sequence; answer.Handled < last {
			return fmt.Errorf("sent statements up to %d, but only %d was handled", last, answer.Handled)
		}
		p.mu.Lock()
		p.c.confirmed, p.c.shown, p.c.restore = answer.Handled, p.c.log.size, restore.with(true)
		p.mu.Unlock()
	}
}

// Declare appends a control statement, such as "suspend", "resume", "restrict", "reject" or "revoke", and sends it.
func (p *Partner) Declare(ctx context.Context, action string, body Control) error {
	p.mu.Lock()
	p.c.declare(action, body)
	p.mu.Unlock()
	return p.Flush(ctx)
}

// Approve approves the newest agreement that is known.
func (p *Partner) Approve(ctx context.Context) error {
	p.mu.Lock()
	digest := p.c.versions.best(func(version) bool { return true }).digest
	p.mu.Unlock()
	return p.Declare(ctx, "approve", Control{Agreement: digest})
}

// Propose offers the next version of the agreement.
func (p *Partner) Propose(ctx context.Context, terms Terms) error {
	a := p.Status().Agreement
	a.Terms, a.Version = terms, a.Version+1
	return p.Declare(ctx, "propose", Control{Agreement: Canonical(a)})
}

// announce queues the current identity in place of earlier ones.
func (p *Partner) announce() {
	rest := slices.DeleteFunc(slices.Clone(p.c.outbox), func(r record) bool { return r.Action == "connector_identity" })
	p.c.outbox = slices.Concat(rest, []record{p.c.log.append("connector_identity", "", p.identity())})
}

// RotateKey replaces the TLS key: it announces a new one, presents it, and then withdraws the old one.
func (p *Partner) RotateKey(ctx context.Context) error {
	key := newTLSKey()
	p.mu.Lock()
	p.keys = append(p.keys, key)
	p.announce()
	p.mu.Unlock()
	if err := p.Flush(ctx); err != nil {
		return err
	}
	p.mu.Lock()
	p.presented, p.keys = key, p.keys[len(p.keys)-1:]
	p.announce()
	p.mu.Unlock()
	return p.Flush(ctx)
}
