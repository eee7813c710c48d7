package fuzz

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// joined reports whether a principal has an accepted membership in an organization, itself or by a group.
func joined(m *model, p, in int, at state.Time) bool {
	return in != none && !m.scopes[in].archived && slices.ContainsFunc(m.members, func(x member) bool {
		return x.scope == in && !x.offered && m.counts(x, at) && hasAccess(m, p, x)
	})
}

// offers reports whether a grant within an organization, or none, is an offer.
func offers(w *comparedStore, giver, receiver, in int) bool {
	return giver != receiver && !joined(&w.model, receiver, in, w.Now)
}

// accepted reports whether a membership is accepted: by its member, or through a membership in the organization above.
func accepted(m *model, x member, at state.Time) bool {
	in := m.scopes[x.scope].org
	return !x.offered || in != x.scope && joined(m, x.principal, in, at)
}

// ownsAccepted reports whether the ownership of an object is accepted.
func ownsAccepted(m *model, o int, at state.Time) bool {
	x := m.objects[o]
	return !x.offered || joined(m, x.owner, x.org, at)
}

// lasts reports whether a membership has not ended. It can be suspended.
func lasts(m *model, x member, at state.Time) bool {
	in := m.scopes[x.scope].org
	return m.counts(x, at) && !m.scopes[x.scope].archived &&
		(in == none || in == x.scope || !m.principals[x.principal].active || !m.scopes[in].archived && belongs(m, x.principal, in, x.granted, at))
}

// openOffer is an offer with the effects of both answers.
type openOffer struct {
	id              urn.ID
	receiver, giver int
	accept, decline func()
}

// openOffers returns the grants that have neither ended nor been accepted.
func openOffers(w *comparedStore, at state.Time) (all []openOffer) {
	m := &w.model
	for _, x := range m.members {
		if lasts(m, x, at) && !accepted(m, x, at) {
			all = append(all, openOffer{x.id, x.principal, x.giver, func() { acceptRoles(m, x) }, func() { w.revoke(x.scope, x.principal, x.role, at, true) }})
		}
	}
	for o := range m.objects {
		x := &m.objects[o]
		if !x.deleted && !ownsAccepted(m, o, at) && (x.org == none || m.scopes[x.org].grants() && belongs(m, x.owner, x.org, at, at)) {
			all = append(all, openOffer{x.id, x.owner, x.giver, func() { acceptObject(m, o) }, func() { m.declineObject(o) }})
		}
	}
	for i := range m.tuples {
		t := &m.tuples[i]
		if tupleLasts(m, *t, at) && !tupleAccepted(m, *t, at) {
			all = append(all, openOffer{t.id, t.principal, t.giver, func() { t.offered = false }, func() { t.ended = true }})
		}
	}
	return all
}

// acceptRoles accepts all memberships of a member in a scope.
func acceptRoles(m *model, of member) {
	for i := range m.members {
		if x := &m.members[i]; x.scope == of.scope && x.principal == of.principal && !x.revoked {
			x.offered = false
		}
	}
}

// acceptObject accepts an ownership, which ends the shares and relationships of the object.
func acceptObject(m *model, o int) {
	m.objects[o].offered = false
	endGrants(m, o, none)
}

// endGrants ends the shares and relationships of an object, except those that one principal has made.
func endGrants(m *model, o, except int) {
	for i, s := range m.shares {
		m.shares[i].revoked = s.revoked || s.object == o && s.by != except
	}
	for i, t := range m.tuples {
		m.tuples[i].ended = t.ended || t.object == o && t.giver != except
	}
}

// abandon follows the departure of an owner that had not accepted. A scope without another owner is archived; an organization
// returns to the giver, or stays for its other members.
func abandon(m *model, left member, at state.Time) {
	has := func(match func(x member) bool) int {
		return slices.IndexFunc(m.members, func(x member) bool { return x.scope == left.scope && match(x) })
	}
	if has(func(x member) bool { return x.role == tenancy.Owner && lasts(m, x, at) }) >= 0 {
		return
	}
	if m.scopes[left.scope].org == left.scope {
		giver := m.principals[left.giver]
		if i := has(func(x member) bool { return x.principal == left.giver && m.counts(x, at) }); i >= 0 && giver.active && urn.IsValid(giver.id, urn.PrefixUser) {
			m.members[i].role, m.members[i].expires, m.members[i].id = tenancy.Owner, 0, ""
			return
		}
		if has(func(x member) bool { return !x.revoked }) >= 0 {
			return
		}
	}
	m.scopes[left.scope].archived = true
}

// answerOffer accepts or declines an offer. Only its receiver can, and nothing keeps it from declining.
func answerOffer(w *comparedStore, s step) error {
	all := openOffers(w, w.next())
	n, ok := of(s.b, len(all))
	if !ok || all[n].id == "" {
		return nil
	}
	o, declines := all[n], s.c%3 == 0
	who, c, effect := w.actor(s.a, o.receiver), offer.Accept, o.accept
	if declines {
		c, effect = offer.Decline, o.decline
	}
	_, ok, err := try(w, who, who == o.receiver, c, offer.Input{ID: o.id})
	if ok {
		effect()
	} else if err == nil && declines && who == o.receiver && w.principals[who].active {
		return difference(fmt.Sprintf("%s cannot decline %s", w.principals[who].id, o.id))
	}
	return err
}

// withoutOffers returns the model as an agent lists and changes it: only accepted grants give access.
func withoutOffers(m *model, p int, at state.Time) *model {
	only := m.clone()
	only.ignores = func(x member) bool {
		in := m.scopes[x.scope].org
		return !accepted(m, x, at) || in != none && !joined(m, p, in, at)
	}
	for i, t := range m.tuples {
		only.tuples[i].ended = t.ended || !tupleAccepted(m, t, at)
	}
	for i, o := range m.objects {
		if o.home == none && (!ownsAccepted(m, i, at) || o.org != none && !joined(m, p, o.org, at)) {
			only.objects[i].owner = none
		}
	}
	return &only
}

// checkWithoutOffers checks the decisions in which offers do not count.
func checkWithoutOffers(c *comparison) error {
	only := withoutOffers(&c.moment.model, c.p, c.at)
	for o := range c.objects {
		q, id := question{"read", c.p, o, c.at}, c.objects[o].id
		level, withOffers := only.allowed(q), c.moment.model.allowed(q)
		d := op.AuthorizerOf(c.then).Decide(c.then, op.Request{
			Principal: c.principals[c.p].id, Action: "read", Target: op.Object(id), Need: op.Read, Time: c.at, OmitsOffers: true,
		})
		c.checks++
		if d.Level != level || d.Offered != (level == op.None && withOffers > op.None) {
			return c.differencef("has %s on %s, and %s with offers; without offers it was decided %+v", level, id, withOffers, d)
		}
	}
	return nil
}

// checkOffers checks the list of the principal's offers, now.
func checkOffers(c *comparison) error {
	if !c.principals[c.p].active || c.at != c.Now {
		return nil
	}
	got, err := pages(c, c.self(), offer.List, func(cursor string) offer.ListInput { return offer.ListInput{Paging: c.paging(cursor)} })
	if err != nil || len(got) == 0 && c.inForce() {
		return err
	}
	want := slices.DeleteFunc(openOffers(c.comparedStore, c.at), func(o openOffer) bool { return o.receiver != c.p })
	missing := func(o openOffer) bool {
		return o.id != "" && !slices.ContainsFunc(got, func(x consent.Offer) bool { return x.ID == o.id })
	}
	if len(got) != len(want) || slices.ContainsFunc(want, missing) {
		return c.differencef("has the offers %v, offer.list gave %+v", want, got)
	}
	return nil
}
