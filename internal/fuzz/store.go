package fuzz

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/fuzz/machine"
)

// comparedStore is a store with the model of its content.
type comparedStore struct {
	*machine.Machine
	model
	// past contains the model after each step.
	past modelVersions
	// did describes the steps.
	did               []string
	checks, rollbacks uint64
	// refusal is the code of the last command of try, or empty after a success.
	refusal fault.Code
	// The records of flow and deployments are not in the model, since they must not change access to objects.
	pipelines   []pipeline
	channels    [allScopes]*channel
	targets     []target
	deployments []deployment
}

// modelVersion is the model as of a revision, valid until the next one.
type modelVersion struct {
	revision uint64
	at       state.Time
	model    model
}

// modelVersions are the versions of a model, oldest first.
type modelVersions []modelVersion

// at returns the newest version that is not after a time.
func (h modelVersions) at(t state.Time) *modelVersion {
	return &h[sort.Search(len(h), func(i int) bool { return h[i].at > t })-1]
}

// times returns all times at which access can change, in order.
func (h modelVersions) times() []state.Time {
	var times []state.Time
	for _, v := range h {
		times = append(times, v.at)
		for _, x := range v.model.members {
			times = append(times, x.expires)
		}
	}
	slices.Sort(times)
	return slices.Compact(times)
}

// difference is an error of the store: its result differs from the model.
type difference string

func (d difference) Error() string { return string(d) }

// step is a change in the form of random numbers, which are interpreted when it runs: an actor
// or an object is the number modulo their count. So every part of a script is a valid script,
// and a failing script can be reduced.
type step struct {
	kind       int
	a, b, c, d uint32
}

// draw returns a random step.
func draw(r *rand.Rand, kinds []kind) step {
	total := 0
	for _, k := range kinds {
		total += k.weight
	}
	s := step{a: r.Uint32(), b: r.Uint32(), c: r.Uint32(), d: r.Uint32()}
	for n := r.IntN(total); n >= kinds[s.kind].weight; s.kind++ {
		n -= kinds[s.kind].weight
	}
	return s
}

func newComparedStore(catalog *op.Catalog, principals int) (*comparedStore, error) {
	m, err := machine.New(catalog)
	if err != nil {
		return nil, err
	}
	w := &comparedStore{Machine: m}
	for i := range principals + len(groupKinds) {
		id, kind := idOf(i), kindOf(i)
		if i >= principals {
			kind = groupKinds[i-principals]
			id = urn.Make(urn.PrefixService, uint64(machine.Start)/1000, uint16(i), [8]byte{})
		}
		_, f, err := machine.Call(m, apikey.Root, identity.Create, identity.CreateInput{ID: id, Kind: kind})
		if err := machine.Either(f, err); err != nil {
			return nil, err
		}
		key, f, err := machine.Call(m, apikey.Root, apikey.Create, apikey.CreateInput{PrincipalID: id, Name: "key", Digest: machine.Digest(uint64(i) + 1)})
		if err := machine.Either(f, err); err != nil {
			return nil, err
		}
		m.Keys[id] = key.Key.ID
		w.principals = append(w.principals, principal{id: id, kind: kind, active: true})
	}
	return w, nil
}

// idOf returns the id of a principal: a chosen name for some, a typed id for the others.
func idOf(i int) urn.ID {
	switch {
	case i%4 == 3:
		return urn.ID(fmt.Sprintf("p%d", i))
	case kindOf(i) == identity.KindUser:
		return urn.Make(urn.PrefixUser, uint64(machine.Start)/1000, uint16(i), [8]byte{})
	}
	return urn.Make(urn.PrefixService, uint64(machine.Start)/1000, uint16(i), [8]byte{})
}

// kindOf returns the kind of a principal. There are two kinds, which rules can distinguish.
func kindOf(i int) string {
	if i%3 == 2 {
		return "agent"
	}
	return identity.KindUser
}

// try runs a command as one of the principals and compares the result with the permission in
// the model. Rules are ignored, since they can only deny. It reports whether the command
// succeeded.
func try[In, Out any](w *comparedStore, actor int, may bool, c op.Command[In, Out], in In) (out Out, ok bool, err error) {
	who := w.principals[actor]
	out, f, err := machine.Call(w.Machine, who.id, c, in)
	if err != nil {
		return out, false, err
	}
	w.tell(who.id, c.Operation, in, f)
	w.refusal = ""
	if f != nil {
		w.refusal = f.Code
	}
	may = may && who.active
	switch refused := lacksRight(f); {
	case f == nil && !may:
		return out, true, difference(fmt.Sprintf("%s ran %s without permission", who.id, c.Name))
	case refused && may && !w.inForce():
		return out, false, difference(fmt.Sprintf("permission denied for %s on %s, although the model allows it: %v", who.id, c.Name, f))
	}
	return out, f == nil, nil
}

// lacksRight reports whether a command failed because of a missing permission, and not because
// of the state.
func lacksRight(f *fault.Fault) bool {
	if f == nil {
		return false
	}
	switch f.Code {
	case fault.NotFound, fault.PermissionDenied, fault.Unauthenticated, fault.APIKeyInvalid:
		return true
	}
	return false
}

// tell records a command and its result.
func (w *comparedStore) tell(who urn.ID, o *op.Operation, in any, f *fault.Fault) {
	outcome := "done"
	if f != nil {
		outcome = string(f.Code)
	}
	raw, err := op.Marshal(in)
	if err != nil {
		raw = []byte(err.Error())
	}
	w.say("%s %s %s: %s", who, o.Name, raw, outcome)
}

func (w *comparedStore) say(format string, args ...any) {
	w.did = append(w.did, fmt.Sprintf(format, args...))
}

// take runs a step and saves the model after it.
func (w *comparedStore) take(s step, kinds []kind) error {
	before := w.clone()
	if err := kinds[s.kind].run(w, s); err != nil {
		return err
	}
	noteDepartures(&w.model, &before, w.Now)
	w.past = append(w.past, modelVersion{w.Revision(), w.Now, w.clone()})
	return nil
}

// of converts a random number to a position in a list; ok is false if the list is empty.
func of(n uint32, length int) (int, bool) {
	if length == 0 {
		return 0, false
	}
	return int(n % uint32(length)), true
}

// pick returns the item of a list that a random number selects; ok is false if the list is empty.
func pick[T any](n uint32, list []T) (item T, ok bool) {
	if i, ok := of(n, len(list)); ok {
		return list[i], true
	}
	return item, false
}

// where returns the positions in a list for which keep returns true.
func where[T any](list []T, keep func(i int) bool) (found []int) {
	for i := range list {
		if keep(i) {
			found = append(found, i)
		}
	}
	return found
}

// actor returns any principal, but mostly one of those with the permission.
func (w *comparedStore) actor(n uint32, entitled ...int) int {
	if len(entitled) > 0 && n%4 != 0 {
		return entitled[int(n/4)%len(entitled)]
	}
	return int(n/4) % len(w.principals)
}
