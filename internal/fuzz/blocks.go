package fuzz

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/fuzz/machine"
)

// withoutGiver returns the model as a principal sees it that has blocked a giver.
func withoutGiver(w *comparedStore, giver int) *model {
	m, only := &w.model, w.clone()
	only.ignores = func(x member) bool { return x.giver == giver && !accepted(m, x, w.Now) }
	for i, t := range m.tuples {
		only.tuples[i].ended = t.ended || t.giver == giver && !tupleAccepted(m, t, w.Now)
	}
	for i, o := range m.objects {
		if o.home == none && o.giver == giver && !ownsAccepted(m, i, w.Now) {
			only.objects[i].owner = none
		}
	}
	return &only
}

// checkBlock declines an offer and blocks its giver. The receiver's own decisions must then omit the other offers of this giver, and
// the decisions that others ask for must not.
func (w *comparedStore) checkBlock(r *rand.Rand) error {
	all := slices.DeleteFunc(openOffers(w, w.next()), func(o openOffer) bool { return o.id == "" || !w.principals[o.receiver].active })
	declined, ok := pick(r.Uint32(), all)
	if !ok {
		return nil
	}
	receiver := w.principals[declined.receiver].id
	_, f, err := machine.Call(w.Machine, receiver, offer.Decline, offer.Input{ID: declined.id, Block: true})
	w.say("%s declines %s and blocks %s", receiver, declined.id, w.principals[declined.giver].id)
	if err := machine.Either(f, err); err != nil {
		return err
	}
	before := w.clone()
	declined.decline()
	noteDepartures(&w.model, &before, w.Now)
	now := w.Look(w.Revision())
	for i, m := range []*model{&w.model, withoutGiver(w, declined.giver)} {
		for o, x := range w.objects {
			request := op.Request{Principal: receiver, Action: "read", Target: op.Object(x.id), Need: op.Read, Time: w.Now, Blocks: i == 1}
			want := m.allowed(question{"read", declined.receiver, o, w.Now})
			w.checks++
			if d := op.AuthorizerOf(now).Decide(now, request); d.Level != want {
				return difference(fmt.Sprintf("%s has %s on %s (with its blocks: %t), but it was decided %+v", receiver, want, x.id, request.Blocks, d))
			}
		}
	}
	return nil
}
