package raftlog

// Probe makes a synced write that changes nothing: it stores the current term again. It takes as long as a write of
// entries, and fails if there is no room for them. Raft must have started.
func (l *Log) Probe() error { return l.guarded.probe() }

func (g *guarded) probe() error {
	defer g.lockTerm()()
	term, err := g.GetUint64(TermKey)
	if err != nil {
		return err
	}
	return g.withRoom("the term", func() error { return g.Store.SetUint64(TermKey, term) })
}

// lockTerm keeps a probe from overwriting a newer term.
func (g *guarded) lockTerm() (unlock func()) {
	g.term <- struct{}{}
	return func() { <-g.term }
}
