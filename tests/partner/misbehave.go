package partner

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"maps"
)

// Faults change the answers of a partner.
type Faults struct {
	// Refuse has the errors for requests by name, such as "data". These requests have no effect.
	Refuse map[string]*Error
	// Answer replaces a successful answer, such as a HeartbeatAnswer or DataAnswer, after the request had its effect. It may return an *Error,
	// and must not call the Partner.
	Answer func(honest any) any
}

// Misbehavior violates the protocol on purpose. Altered terms, forbidden types, wrong contents and second commitments need no method here,
// because Accept, Declare and Send pass on their arguments without checks.
type Misbehavior struct{ p *Partner }

// Misbehave returns the violations that are available for p.
func (p *Partner) Misbehave() Misbehavior { return Misbehavior{p} }

// Set replaces the faults.
func (m Misbehavior) Set(f Faults) {
	defer m.p.lock()()
	m.p.faults = f
}

// WithoutProof is a value for Faults.Answer that removes the proof of growth from the answers to heartbeats.
func WithoutProof(honest any) any {
	if a, ok := honest.(HeartbeatAnswer); ok {
		a.Growth.Hashes = nil
		return a
	}
	return honest
}

// Grow appends entries that are not statements, which is not a violation.
func (m Misbehavior) Grow(entries int) {
	defer m.p.lock()()
	for range entries {
		m.p.c.log.append("other", "", struct{}{})
	}
}

// Rewind returns to a backup and keeps the log key. The log then has an old size, and entries that follow fork it.
func (m Misbehavior) Rewind(b Backup) {
	defer m.p.lock()()
	m.p.c = b.c.clone()
}

// Fork replaces the last entry of the log, so that the next checkpoint has the same size and another root.
func (m Misbehavior) Fork() {
	defer m.p.lock()()
	log := &m.p.c.log
	*log = log.prefix(log.size - 1)
	log.append("other", "", struct{}{})
}

// ForeignLogKey signs from now on with another key for the same origin, without a succession.
func (m Misbehavior) ForeignLogKey() {
	defer m.p.lock()()
	log := &m.p.c.log
	log.signer, log.key = newLogKey(log.signer.Name())
}

// Drop loses a copy without a statement.
func (m Misbehavior) Drop(id string) {
	defer m.p.lock()()
	delete(m.p.c.copies, id)
}

// BatchAt appends a batch with any epoch and first number. Items that have a number keep it.
func (m Misbehavior) BatchAt(at Position, items ...Item) *Batch {
	defer m.p.lock()()
	return m.p.c.batch(at, items)
}

// BatchWith appends the next batch, with one item in which some fields have any values.
func (m Misbehavior) BatchWith(item Item, fields map[string]any) *Batch {
	defer m.p.lock()()
	c := &m.p.c
	item.Number = c.next.Number
	item.Content.Number = item.Number

	var altered map[string]any
	must(0, json.Unmarshal([]byte(Canonical(item)), &altered))
	maps.Copy(altered, fields)

	r := c.log.append("connector_batch", c.link, map[string]any{"epoch": c.next.Epoch, "items": []any{altered}})

	return &Batch{Epoch: c.next.Epoch, Items: []Item{item}, record: r}
}

// DataRequest returns the request for a batch, to be changed and sent by a Client.
func (m Misbehavior) DataRequest(b *Batch) DataRequest {
	defer m.p.lock()()
	return m.p.c.dataRequest(b)
}

// ControlRequest returns a request with a new statement of any action, link and body, which has no effect on the own side.
func (m Misbehavior) ControlRequest(action, link string, body any) ControlRequest {
	defer m.p.lock()()
	c := &m.p.c
	r := c.log.append(action, link, body)
	return ControlRequest{Header: c.header(), Growth: c.log.growth(c.shown), Statements: []Statement{c.log.statement(r)}}
}

// Declare sends a control statement of any action, link and body, which has no effect on the own side.
func (m Misbehavior) Declare(ctx context.Context, action, link string, body any) error {
	m.p.mu.Lock()
	m.p.c.outbox = append(m.p.c.outbox, m.p.c.log.append(action, link, body))
	m.p.mu.Unlock()

	return m.p.Flush(ctx)
}

// Client returns a new client with the own TLS key, for raw and replayed requests to the other side.
func (m Misbehavior) Client() *Client { return m.ClientFor(m.p.Status().Remote.Identity) }

// ClientFor returns a new client with the own TLS key for any server, also for one that does not know this key.
func (m Misbehavior) ClientFor(server Identity) *Client {
	defer m.p.lock()()
	return newClient(m.p.presented, server)
}

// TLS returns the configuration of a connection to the other side.
func (m Misbehavior) TLS() *tls.Config {
	defer m.p.lock()()
	return clientTLS(m.p.presented, m.p.c.remote.Identity)
}
