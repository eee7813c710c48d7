package fuzz

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/fuzz/machine"
)

// compare compares store and model, now and at a random earlier time: the readers of one object, and
// all decisions and lists of one principal. If the model allows another principal something else than
// before the last step, it compares that one too.
func (w *comparedStore) compare(r *rand.Rand) error {
	for p := range w.principals {
		if !affected(w, p) {
			continue
		}
		if err := w.compareAt(r, p, w.Now, checkPrincipal); err != nil {
			return err
		}
	}
	first := w.past[0].at
	earlier := first + state.Time(r.Uint64N(uint64(w.Now-first)+1))
	if r.IntN(2) == 0 { // most of the time passes in few steps
		earlier = w.past[r.IntN(len(w.past))].at
	}
	for _, at := range []state.Time{w.Now, earlier} {
		if err := w.compareAt(r, r.IntN(len(w.principals)), at, checkPrincipal, checkReaders, checkOffers, checkEffects, checkWithoutOffers); err != nil {
			return err
		}
	}
	return nil
}

// affected reports whether the last step changed a level of a principal in the model.
func affected(w *comparedStore, p int) bool {
	before := &w.past[max(len(w.past)-2, 0)]
	for o := range w.objects {
		if before.model.allowed(question{"read", p, o, before.at}) != w.allowed(question{"read", p, o, w.Now}) {
			return true
		}
	}
	return false
}

// compareAt runs checks for a principal as of a time.
func (w *comparedStore) compareAt(r *rand.Rand, p int, at state.Time, checks ...func(*comparison) error) error {
	m := w.past.at(at)
	now := w.Look(w.Revision())
	then := now
	if m.revision != w.Revision() {
		then = w.Look(m.revision)
	}
	c := comparison{comparedStore: w, r: r, moment: m, at: at, then: then, now: now, p: p}
	for _, check := range checks {
		if err := check(&c); err != nil {
			return err
		}
	}
	return nil
}

// checkPrincipal checks all decisions and lists of the principal.
func checkPrincipal(c *comparison) error {
	for _, compare := range []func() error{c.checkDecisions, c.checkVisible, c.checkLists} {
		if err := compare(); err != nil {
			return err
		}
	}
	return nil
}

// comparison compares the access of one principal as of a version of the model.
type comparison struct {
	*comparedStore
	r         *rand.Rand
	moment    *modelVersion
	at        state.Time
	then, now state.View
	p         int
	// want are the objects that the principal can access, sorted by id.
	want []access.Seen
}

func (c *comparison) differencef(format string, args ...any) error {
	who := c.moment.model.principals[c.p].id
	return difference(fmt.Sprintf("%s as of revision %d (now %d) at %s: %s", who, c.moment.revision, c.Revision(), c.at, fmt.Sprintf(format, args...)))
}

// checkDecisions checks the decisions about each object, including objects that did not exist
// yet: whether it can be read, and one other action.
func (c *comparison) checkDecisions() error {
	for o := range c.objects {
		if level, err := c.decide("read", o); err != nil {
			return err
		} else if level > op.None {
			c.want = append(c.want, access.Seen{ObjectID: c.objects[o].id, Level: level})
		}
		if _, err := c.decide(asked[c.r.IntN(len(asked))], o); err != nil {
			return err
		}
	}
	return nil
}

// decide checks one decision.
func (c *comparison) decide(action string, o int) (op.Level, error) {
	id := c.objects[o].id
	level := c.moment.model.allowed(question{action, c.p, o, c.at})
	need := levels[c.r.IntN(len(levels))]
	d := op.AuthorizerOf(c.then).Decide(c.then, op.Request{
		Principal: c.principals[c.p].id, Action: action, Target: op.Object(id), Need: need, Time: c.at, Explain: c.r.IntN(4) == 0,
	})
	c.checks++
	hidden := c.moment.model.level(question{action, c.p, o, c.at}) == op.None
	frozen := action != "read" && need > op.Read && readOnly(&c.moment.model, o)
	if d.Level != level || d.Allowed != (level >= need && !frozen) || d.Visible && hidden || action == "read" && level >= op.Read && !d.Visible {
		return level, c.differencef("for %s has %s on %s (hidden: %t); asked for %s it was decided %+v", action, level, id, hidden, need, d)
	}
	return level, nil
}

// root is the caller that asks about others.
var root = op.Caller{ID: apikey.Root, Permissions: op.Permissions()}

// checkVisible checks the administrator's list of accessible objects, page by page.
func (c *comparison) checkVisible() error {
	got, err := pages(c, root, access.Visible, func(cursor string) access.VisibleInput {
		return access.VisibleInput{PrincipalID: c.principals[c.p].id, Paging: c.paging(cursor)}
	})
	if err != nil {
		return err
	}
	if !slices.Equal(got, c.want) {
		return c.differencef("sees %v, access.visible gave %v", c.want, got)
	}
	return nil
}

// checkLists checks the principal's own list and count. Lists of the past contain the objects
// that are accessible now, in the environment that they are in now.
func (c *comparison) checkLists() error {
	if !c.principals[c.p].active {
		return nil
	}
	in := objects.ListInput{OwnedOnly: c.r.IntN(3) == 0, Order: orders[c.r.IntN(len(orders))]}
	if c.r.IntN(2) == 0 {
		in.Include = objects.Tombstoned
	}
	if c.r.IntN(3) == 0 {
		in.Type = types[c.r.IntN(len(types))]
	}
	home := c.listedIn()
	if home != none {
		in.EnvironmentID, in.OwnedOnly = c.scopes[home].environmentID(), false
	}
	var want []urn.ID
	if !c.denied(question{"list", c.p, none, c.Now}, none) {
		want = c.listing(in, home)
	}
	got, err := pages(c, c.self(), objects.List, func(cursor string) objects.ListInput {
		in.Paging = c.paging(cursor)
		return in
	})
	if err != nil {
		return err
	}
	ids := slicesx.Map(got, func(o objects.Object) urn.ID { return o.ID })
	if !slices.Equal(ids, want) {
		return c.differencef("lists with %+v %v, object.list gave %v", in, want, ids)
	}
	counted := objects.CountInput{Type: in.Type, OwnedOnly: in.OwnedOnly, Include: in.Include}
	counted.EnvironmentID = in.EnvironmentID
	count, f, err := machine.Ask(c.Machine, c.self(), objects.Count, counted, c.then, c.now, c.at)
	if err != nil {
		return err
	}
	if f == nil && (!count.Complete || count.Count != uint64(len(want))) {
		return c.differencef("can list %d with %+v, object.count gave %+v", len(want), in, count)
	}
	return nil
}

var orders = []string{"", "created_at", "-created_at", "type", "-type"}

func (c *comparison) self() op.Caller {
	return op.Caller{ID: c.principals[c.p].id, Kind: c.principals[c.p].kind}
}

// listing returns the expected list: sorted by creation or by type, ascending or descending. home is the
// environment that the input names, or none.
func (c *comparison) listing(in objects.ListInput, home int) []urn.ID {
	past := c.moment.model
	var found []object
	for o, x := range past.objects {
		level := c.allowed(question{"read", c.p, o, c.Now})
		owned := !in.OwnedOnly || level == op.Own && ownsAccepted(&c.model, o, c.Now)
		inPlace := home == none && c.objects[o].home == none || home != none && c.readsThrough(home, o)
		if level >= op.Read && inPlace && owned && (in.Include != "" || !x.deleted) && (in.Type == "" || x.typ == in.Type) {
			found = append(found, x)
		}
	}
	name, reverse := strings.CutPrefix(in.Order, "-")
	if name == "type" {
		slices.SortStableFunc(found, func(a, b object) int { return strings.Compare(a.typ, b.typ) })
	}
	if reverse {
		slices.Reverse(found)
	}
	return slicesx.Map(found, func(x object) urn.ID { return x.id })
}

// paging returns a page of random size.
func (c *comparison) paging(cursor string) op.Paging {
	return op.Paging{Limit: 1 + c.r.IntN(maxObjects+2), Cursor: cursor}
}

// pages reads a list to its end.
func pages[In, Item any](c *comparison, who op.Caller, q op.Query[In, op.Page[Item]], in func(cursor string) In) ([]Item, error) {
	var items []Item
	cursor := ""
	for {
		page, f, err := machine.Ask(c.Machine, who, q, in(cursor), c.then, c.now, c.at)
		c.checks++
		if err == nil && f != nil && f.Code == fault.PermissionDenied && c.inForce() {
			return nil, nil
		}
		if err := machine.Either(f, err); err != nil {
			return nil, fmt.Errorf("%s: %w", q.Name, err)
		}
		items = append(items, page.Items...)
		if len(items) > len(c.past)*len(c.principals) {
			return nil, c.differencef("%s returns too many items: %v", q.Name, items)
		}
		if !page.HasMore {
			return items, nil
		}
		cursor = string(page.NextCursor)
	}
}
