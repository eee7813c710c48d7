package partner

// restored has the last items in a backup.
type restored struct {
	Sent     Position `json:"sent"`
	Received Position `json:"received"`
}

// restore is the own succession. Values are not changed, so copies of a connector can share them.
type restore struct {
	succession string
	restored   restored
	accepted   bool
}

func (r *restore) with(accepted bool) *restore {
	if r == nil {
		return nil
	}
	return &restore{r.succession, r.restored, accepted}
}

// Backup is the state of a partner without its TLS keys.
type Backup struct{ c connector }

// Backup returns a copy of the log and the connector.
func (p *Partner) Backup() Backup {
	defer p.lock()()
	return Backup{p.c.clone()}
}

// Restore returns to a backup, continues its log under a new key, and suspends the connector. Flush sends the succession.
func (p *Partner) Restore(b Backup) {
	defer p.lock()()
	p.c = b.c.clone()
	c := &p.c
	c.shown = c.log.size
	c.restore = &restore{succession: c.log.succeed(), restored: restored{Position{c.next.Epoch, c.next.Number - 1}, c.received}}
	c.newEpoch(0)
	c.declare("suspend", Control{Reason: "restored"})
	p.announce()
}

func (c *connector) acceptSuccession(succession string) error {
	remote, err := c.remote.succeeded(succession)
	if err != nil || remote.LogKey == c.remote.LogKey {
		return err
	}
	c.remote, c.confirmed, c.restore = remote, 0, c.restore.with(false)
	c.newEpoch(0)
	return nil
}
