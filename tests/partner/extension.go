package partner

import (
	"context"
	"slices"
)

// The extensions of the protocol.
const (
	Files   = "files"
	Purges  = "purge"
	Routing = "routing"
)

// Extensions returns all extensions.
func Extensions() []string { return []string{Files, Purges, Routing} }

// extended is the part of a connector that belongs to extensions and schemas.
type extended struct {
	extensions []string
	violation  func(data string) (pointer string) // may be nil
	transfers  map[string]Transfer
	purged     map[string]bool
}

func (c *connector) supports(extension string) bool { return slices.Contains(c.extensions, extension) }

// only returns the terms without those that need another extension than the given ones.
func (t Terms) only(extensions []string) Terms {
	routing := slices.Contains(extensions, Routing)

	t.Files = t.Files && slices.Contains(extensions, Files)
	t.InviterSends.Routing = t.InviterSends.Routing && routing
	t.AcceptorSends.Routing = t.AcceptorSends.Routing && routing

	return t
}

// terms returns the terms in force, as far as the own side understands them.
func (c *connector) terms() Terms { return c.versions.terms().only(c.extensions) }

// Announce replaces the own extensions, and sends the new identity.
func (p *Partner) Announce(ctx context.Context, extensions ...string) error {
	p.mu.Lock()
	p.c.extensions = extensions
	p.announce()
	p.mu.Unlock()

	return p.Flush(ctx)
}

// Check sets the schema for received objects. violation returns the JSON Pointer of a violation, or "".
func (p *Partner) Check(violation func(data string) (pointer string)) {
	defer p.lock()()
	p.c.violation = violation
}
