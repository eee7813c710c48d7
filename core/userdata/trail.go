package userdata

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

const kindEntry = "audit_entry"

// entries adds the next audit entries of the user's actions, and of the actions of others on the user.
func (p *page) entries() (bool, error) {
	terms := []op.Term{{Field: "actor_id", Text: string(p.user)}, {Field: "target_id", Text: string(p.user)}}
	return p.search(terms, func(e *chain.Entry) bool {
		return e.ActorID == p.user || e.TargetID == p.user && identity.UserOf(p.now, e.ActorID) != p.user
	})
}

// entriesOfAgents adds the next audit entries of one of the user's agents.
func (p *page) entriesOfAgents() (bool, error) {
	key, ok := state.First(apikey.OfAgents(p.then, p.user, p.at.AgentID))
	if !ok {
		return true, nil
	}
	agent := key.PrincipalID
	ended, err := p.search([]op.Term{{Field: "actor_id", Text: string(agent)}}, func(e *chain.Entry) bool { return e.ActorID == agent })
	if ended {
		p.at.place = place{AgentID: agent}
	}
	return false, err
}

// search adds the next entries that have one of some terms and are wanted. They have no opening, with which guesses about a password
// hash could be tested. Entries that are hidden from their own actor are not counted, since they reveal that a text is a secret.
func (p *page) search(terms []op.Term, wanted func(e *chain.Entry) bool) (ended bool, err error) {
	visible := audit.Visible(p.then)
	last, more := audit.Search(p.then, audit.Filter{}, [][]op.Term{terms}, p.at.Entry, false, func(e *chain.Entry) bool {
		switch {
		case !wanted(e):
		case visible(e):
			err = p.addValue(kindEntry, e)
		case e.Entity != audit.EntitySecret:
			p.withhold(kindEntry)
		}
		return err == nil && !p.full()
	})
	p.at.Entry = last
	return !more, err
}

// reads adds the user's next recorded reads. Most of them have no audit entry of their own.
func (p *page) reads() (bool, error) {
	_, err := p.list("read", "audit.reads", input{"actor_id": p.user})
	return p.at.Cursor == "", err
}
