package sync

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const (
	// reportEvery is the number of entries after which a position is stored even if they contain no change.
	reportEvery = 10_000
	// maxLag is the number of entries that a new leader reads for a connector. Beyond it, a comparison is cheaper for the other connectors.
	maxLag = 5 * reportEvery
	// readAtOnce is the number of entries that are read in one view.
	readAtOnce = 4096
)

// subscribe returns the queue of a connector with a stored position.
func subscribe(v state.View, position uint64) *queue {
	q := newQueue(position)
	if end := audit.Size(v); end-min(position, end) > maxLag {
		q.skip(end)
	}
	return q
}

// trail reads the audit trail once for all connectors. It looks only at the few members that it needs, without parsing the entries.
type trail struct {
	links func() map[urn.ID]*link
	// supervise brings the links in line with a view.
	supervise func(v state.View)
	// noticed is the last entry that was checked for changes of connectors; 0 before the first view.
	noticed uint64
}

func newTrail(links func() map[urn.ID]*link, supervise func(state.View)) *trail {
	return &trail{links: links, supervise: supervise}
}

// read hands the next entries to the queues, wakes the links that they concern, and reports whether there are more.
func (t *trail) read(v state.View) (more bool) {
	end, pruned := audit.Size(v), audit.Pruned(v)
	if t.noticed == 0 || t.noticed < pruned {
		t.supervise(v)
		t.noticed = end
		t.kick(nil, true)
	}
	from, queues := t.noticed, map[*link]*queue{}
	for _, l := range t.links() {
		if q := l.queue.Load(); q != nil {
			if q.position() < pruned {
				q.skip(end)
				l.work.send()
			}
			from, queues[l] = min(from, q.position()), q
		}
	}
	to := min(end, from+readAtOnce)
	p := pass{view: v, links: t.links(), noticed: t.noticed, changed: map[*link]bool{}, kicked: map[urn.ID]bool{}}
	if from < to {
		audit.Each(v, from+1, to, p.look)
	}
	for l, q := range queues {
		q.advance(to)
		if p.changed[l] || from/reportEvery != to/reportEvery {
			l.work.send()
		}
	}
	t.noticed = max(t.noticed, to)
	if len(p.kicked) == 0 && !p.announced {
		return to < end
	}
	t.supervise(v)
	t.kick(p.kicked, p.announced)
	return true // a new queue starts at an earlier entry
}

func (t *trail) kick(some map[urn.ID]bool, all bool) {
	for id, l := range t.links() {
		if all || some[id] {
			l.kick()
		}
	}
}

// pass collects the effects of consecutive entries.
type pass struct {
	view    state.View
	links   map[urn.ID]*link
	noticed uint64
	// changed are the links with new changes in their queue, and kicked the connectors that have changed themselves.
	changed   map[*link]bool
	kicked    map[urn.ID]bool
	announced bool
}

func (p *pass) look(sequence uint64, entry []byte) {
	entity, action := chain.Text(entry, "entity"), chain.Text(entry, "action")
	if (entity == op.EntityObject && action == "read") || chain.Text(entry, "outcome") != chain.OK {
		return
	}

	target := urn.ID(chain.Text(entry, "target_id"))
	switch entity {
	case op.EntityObject:
		p.lookAtObject(sequence, entry, action, target)
	case tenancy.EntityMembership, relation.EntityRelationship, op.EntityPrincipal, system.Entity:
		if entity != op.EntityPrincipal && action != "read" || action == "lifecycle_change" || action == "rollback" {
			p.compare(sequence, entry, func(c *connector.Row) bool {
				return exchange.ConcernsOwners(p.view, c, entity, target, timestamp(entry))
			})
		}
	case tenancy.EntityProjection:
		scope := urn.ID(chain.Text(entry, "scope_id"))
		if urn.IsValid(target, urn.PrefixProjection) && (scope == "" || p.links[connector.OfOutgoing(scope)] != nil) {
			if shared, ok := tenancy.FindProjection(p.view, target); ok {
				p.add(shared.ScopeID, shared.ObjectID, sequence, entry)
			}
		}
	case rules.Entity, rules.EntityBinding:
		if action != "read" {
			bindings := rules.BindingsAbout(p.view, target)
			p.compare(sequence, entry, func(c *connector.Row) bool {
				return slices.ContainsFunc(bindings, func(b *rules.Binding) bool { return exchange.Concerns(p.view, c, b) })
			})
		}
	case contract.Entity:
		p.followRenames(sequence, entry, target)
		if action != "read" { // the partner sends the versions again that a schema has rejected
			p.compare(sequence, entry, func(c *connector.Row) bool {
				return c.Checks && connector.FlowOf(p.view, c.ID).In.Denied
			})
		}
	case secrets.Entity:
		if action == leak.ActionDismiss { // the object may have been held back
			for f := range leak.Dismissed(p.view, target, timestamp(entry)) {
				p.addShared(f.ObjectID, objects.Granting(p.view, f.ObjectID), sequence, entry)
			}
		}
	case connector.Entity, connector.EntityStatement:
		if action == exchange.ActionAcknowledge {
			p.addFiles(target, sequence, entry)
		}

		if sequence > p.noticed {
			p.notice(action, target)
		}
	}
}

// lookAtObject handles an entry about an object or a file.
func (p *pass) lookAtObject(sequence uint64, entry []byte, action string, target urn.ID) {
	parent := urn.ID(chain.Text(entry, "metadata."+objects.FactParent))
	if action == "create" && parent == "" {
		return // a new object is not shared yet
	}

	isChange := chain.Text(entry, "after_digest") != "" || chain.Text(entry, "before_digest") != ""
	if !urn.IsValid(target, urn.PrefixObject) || !isChange {
		return
	}

	p.addShared(target, cmp.Or(parent, target), sequence, entry)

	switch action {
	case "ownership_transfer", "rollback": // only a comparison shortens the partner's lease for these
		p.compare(sequence, entry, func(c *connector.Row) bool { return exchange.LostOwner(p.view, c, target, timestamp(entry)) })
	case objects.ActionPurge: // it also goes to connectors whose share has ended
		for scope := range tenancy.SharedInto(p.view, cmp.Or(parent, target)) {
			if l := p.links[connector.OfOutgoing(scope)]; l != nil {
				p.changed[l] = true
			}
		}
	}
}

// addFiles adds the files of the objects that a receipt reports as new, and wakes the lane of the files. The position
// of the connector passes the entry only with these files, so a new leader finds them again.
func (p *pass) addFiles(id urn.ID, sequence uint64, entry []byte) {
	l := p.links[id]
	if l == nil {
		return
	}

	if connector.FlowOf(p.view, id).Out.Files > 0 {
		l.files.send()
	}

	for _, object := range exchange.NewCopies(p.view, id, sequence) {
		for file := range exchange.ActiveFiles(p.view, object) {
			p.add(id.WithPrefix(urn.PrefixScope), file, sequence, entry)
		}
	}
}

// followRenames requests comparisons if an entry has changed the paths that the redactions of a type cover.
func (p *pass) followRenames(sequence uint64, entry []byte, contractID urn.ID) {
	typ := contract.RenamedSince(p.view, contractID, timestamp(entry))
	if typ == "" || !rules.Redacts(p.view) {
		return
	}

	p.compare(sequence, entry, func(c *connector.Row) bool {
		terms := c.Terms(p.view)
		_, sent := terms.Send.Find(typ)
		return sent
	})
}

// compare requests a comparison for the connectors whose selection an entry can change without naming the objects.
func (p *pass) compare(sequence uint64, entry []byte, concerns func(c *connector.Row) bool) {
	for id, l := range p.links {
		c, ok := connector.Find(p.view, id)
		if q := l.queue.Load(); ok && q != nil && concerns(c) {
			q.addRule(ruleChange{sequence, timestamp(entry)})
			l.kicks[laneData].send()
		}
	}
}

func timestamp(entry []byte) state.Time {
	at, _ := state.ParseTime(chain.Text(entry, "timestamp"))
	return at
}

func (p *pass) notice(action string, target urn.ID) {
	switch action {
	case wire.ActionIdentity:
		p.announced = true
	case wire.ActionReceipt:
		if l := p.links[target]; l != nil {
			l.reached()
		}
	case wire.ActionBatch, exchange.ActionAcknowledge:
	default:
		p.kicked[target] = true
	}
}

// addShared adds an object or a file to the connectors that have a share of the object granting. It ignores ended
// shares.
// Each change of such an object would be another withdrawal, ahead of the backlog.
func (p *pass) addShared(object, granting urn.ID, sequence uint64, entry []byte) {
	for scope := range tenancy.SharedInto(p.view, granting) {
		id := connector.OfOutgoing(scope)
		if p.links[id] == nil || (object != granting && !connector.SendsFiles(p.view, id)) {
			continue
		}

		if share, ok := tenancy.Projected(p.view, scope, granting); ok && share.Live() {
			p.add(scope, object, sequence, entry)
		}
	}
}

func (p *pass) add(scope, object urn.ID, sequence uint64, entry []byte) {
	l := p.links[connector.OfOutgoing(scope)]
	if l == nil {
		return
	}
	if q := l.queue.Load(); q != nil {
		q.add(object, sequence, timestamp(entry), exchange.Left(p.view, scope, object))
		p.changed[l] = true
	}
}
