package fuzz

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/fuzz/machine"
)

// stages are the stages of each pipeline, named for the role that they need.
var stages = []flow.Stage{{Name: "editor"}, {Name: "admin", Role: "admin"}, {Name: "owner", Role: "owner"}}

// pipeline is a pipeline with the last move of each object.
type pipeline struct {
	id    urn.ID
	scope int
	moves map[int]staged
}

// staged is a stage with the version of the object for which it holds.
type staged struct {
	stage   string
	version uint64
}

// channel is a channel with the position of its scope or pipeline, or none.
type channel struct {
	flow.Channel
	source int
}

// isMemberOf reports whether a principal has a role other than guest in a scope, or administers it.
func isMemberOf(w *comparedStore, p, in int) bool {
	level := w.scopeLevel(p, in, w.next())
	return level > op.Read || level == op.Read && hasRole(&w.model, p, in, op.Read, w.next())
}

// hasRole reports whether a principal has a role other than guest in the scope itself, with at least a level on it.
func hasRole(m *model, p, in int, least op.Level, at state.Time) bool {
	return slices.ContainsFunc(m.members, func(x member) bool {
		return x.scope == in && x.role != tenancy.Guest && onScope(x.role) >= least && hasAccess(m, p, x) && effective(m, x, at)
	})
}

// membersOf returns the members of a scope, except guests.
func membersOf(w *comparedStore, in int) []int {
	return where(w.principals, func(p int) bool { return isMemberOf(w, p, in) })
}

// isShared reports whether an object is shared into a scope, and not deleted.
func isShared(m *model, in, o int) bool { return !m.objects[o].deleted && m.shared(in, o) > op.None }

// takesPart reports whether an object is shared into a scope, or has its home there.
func takesPart(m *model, in, o int) bool {
	return isShared(m, in, o) || !m.objects[o].deleted && m.objects[o].home == in
}

// objectIn returns any object, but mostly one that takes part in a scope.
func objectIn(w *comparedStore, in int, n uint32) (int, bool) {
	return pick(n/8, where(w.objects, func(o int) bool { return n%8 == 0 || takesPart(&w.model, in, o) }))
}

// usedScope returns a scope that has an object.
func usedScope(w *comparedStore, n uint32, has func(m *model, in, o int) bool) (int, bool) {
	var found []int
	for in := range w.scopes {
		for o := range w.objects {
			if has(&w.model, in, o) {
				found = append(found, in)
			}
		}
	}
	return pick(n, found)
}

func createPipeline(w *comparedStore, in int, s step) error {
	who := w.actor(s.d/4, append(membersOf(w, in), w.owners(in, w.next())...)...)
	made, ok, err := try(w, who, w.scopeLevel(who, in, w.next()) >= op.Admin, flow.Create, flow.CreateInput{Name: "p", ScopeID: w.scopes[in].id, Stages: stages})
	if ok {
		w.pipelines = append(w.pipelines, pipeline{made.ID, in, map[int]staged{}})
	}
	return err
}

// moveObject moves an object in the pipeline of a scope, which it creates first if there is none.
func moveObject(w *comparedStore, s step) error {
	in, ok := usedScope(w, s.b, takesPart)
	if !ok {
		return nil
	}
	n := slices.IndexFunc(w.pipelines, func(p pipeline) bool { return p.scope == in })
	if n < 0 {
		n = len(w.pipelines)
		if err := createPipeline(w, in, s); err != nil || n == len(w.pipelines) {
			return err
		}
	}
	p, to := w.pipelines[n], stages[s.d%3].Name
	o, ok := objectIn(w, p.scope, s.c)
	if !ok {
		return nil
	}
	who := w.actor(s.a, membersOf(w, p.scope)...)
	may := takesPart(&w.model, p.scope, o) && w.level(question{"read", who, o, w.next()}) >= op.Read &&
		w.scopeLevel(who, p.scope, w.next()) >= onScope(tenancy.Role(to)) && (to == "editor" || w.principals[who].kind != "agent")
	made, ok, err := try(w, who, may, flow.Move, flow.MoveInput{ObjectInput: flow.ObjectInput{ID: p.id, ObjectID: w.objects[o].id}, To: to})
	if ok {
		p.moves[o] = staged{to, made.ObjectVersion}
	}
	return err
}

// setChannels gives a scope a list of one channel, or removes its list. Then it tries to share an object there.
func setChannels(w *comparedStore, s step) error {
	if len(w.objects) == 0 || len(w.scopes) == 0 {
		return nil
	}
	o, in := w.shareFor(s)
	who := w.actor(s.a, w.owners(in, w.next())...)
	s.c /= 8 // independent of the choice of the scope
	c, visible := drawChannel(w, who, s)
	input := flow.SetChannelsInput{ScopeInput: flow.ScopeInput{ID: w.scopes[in].id}, Channels: op.Put([]flow.Channel{c.Channel})}
	removes := w.channels[in] != nil && s.d/8%2 == 0
	if removes {
		input.Channels.Value, c, visible = nil, nil, true
	}
	_, ok, err := try(w, who, visible && w.scopeLevel(who, in, w.next()) >= op.Admin, flow.SetChannels, input)
	if !ok || err != nil {
		return err
	}
	w.channels[in] = c
	return projectInto(w, w.objects[o].owner, share{scope: in, object: o, level: op.Read})
}

// drawChannel returns a random channel, and whether a principal can see its source.
func drawChannel(w *comparedStore, who int, s step) (c *channel, visible bool) {
	c = &channel{flow.Channel{Name: "c", From: "any"}, none}
	if s.d%2 == 0 {
		c.Types = []string{types[s.d/2%2]}
	}
	n, hasPipeline := of(s.c/4, len(w.pipelines))
	switch {
	case s.c%4 == 0:
		c.source, _ = usedScope(w, s.c/4, isShared)
		c.From, c.ID = "scope", w.scopes[c.source].id
		return c, w.scopeLevel(who, c.source, w.next()) >= op.Read
	case s.c%4 == 1 && hasPipeline:
		c.From, c.ID, c.Stage, c.source = "stage", w.pipelines[n].id, stages[s.d/16%2].Name, n
		return c, isMemberOf(w, who, w.pipelines[n].scope)
	case s.c%4 == 2:
		c.From = "environment"
	}
	return c, true
}

// holdsFor reports whether a stage holds for the newest version of an object, as a principal sees it.
func (s staged) holdsFor(w *comparedStore, who, o int) bool {
	now := w.Look(w.Revision())
	h, _ := objects.Find(now, w.objects[o].id)
	if s.version == h.Version {
		return true
	}
	in := objects.DiffInput{ID: h.ID, From: s.version, To: h.Version}
	caller := op.Caller{ID: w.principals[who].id, Kind: w.principals[who].kind}
	diff, f, err := machine.Ask(w.Machine, caller, objects.Diff, in, now, now, w.next())
	return machine.Either(f, err) == nil && len(diff.Added)+len(diff.Removed)+len(diff.Changed) == 0
}

// blocks reports whether the channel of a scope refuses a principal to share an object at a level.
func blocks(w *comparedStore, who, in, o int, level op.Level) bool {
	c := w.channels[in]
	switch {
	case c == nil || level <= w.shared(in, o):
		return false
	case len(c.Types) > 0 && !slices.Contains(c.Types, w.objects[o].typ):
		return true
	case c.From == "scope":
		return w.shared(c.source, o) == op.None || !w.scopes[c.source].grants()
	case c.From == "stage":
		p := w.pipelines[c.source]
		return !takesPart(&w.model, p.scope, o) || !w.scopes[p.scope].grants() || p.moves[o].stage != c.Stage || !p.moves[o].holdsFor(w, who, o)
	}
	return c.From == "environment" && w.objects[o].home == none
}

// tryShare is try for a command that shares an object. It also compares the verdict of the channels.
func tryShare[In, Out any](w *comparedStore, actor int, may bool, s share, c op.Command[In, Out], in In) (bool, error) {
	blocked := blocks(w, actor, s.scope, s.object, s.level)
	_, ok, err := try(w, actor, may, c, in)
	if ok && blocked || w.refusal == fault.FlowBlocked && !blocked {
		err = cmp.Or(err, error(difference(fmt.Sprintf("the model and %s differ about the channels; blocked in the model: %t", c.Name, blocked))))
	}
	return ok, err
}
