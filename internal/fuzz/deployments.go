package fuzz

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// target is a locked target with one approval gate. Its deployments stay pending, so each can be approved repeatedly.
type target struct {
	id    urn.ID
	scope int
	// role is the lowest role that can approve.
	role tenancy.Role
}

type deployment struct {
	id       urn.ID
	target   target
	deployer int
}

func createTarget(w *comparedStore, in int, s step) error {
	who := w.actor(s.d/4, append(membersOf(w, in), w.owners(in, w.next())...)...)
	role := []tenancy.Role{tenancy.Viewer, tenancy.Editor, tenancy.Admin}[s.d%3]
	made, ok, err := try(w, who, w.scopeLevel(who, in, w.next()) >= op.Admin, deployments.CreateTarget, deployments.CreateTargetInput{
		Name: "t", ScopeID: w.scopes[in].id, Locked: true, Gates: []deployments.Gate{{Name: "review", Role: string(role)}},
	})
	if ok {
		w.targets = append(w.targets, target{made.ID, in, role})
	}
	return err
}

// deploy deploys an object to the target of a scope, which it creates first if there is none.
func deploy(w *comparedStore, s step) error {
	in, ok := usedScope(w, s.b, isShared)
	if !ok {
		return nil
	}
	n := slices.IndexFunc(w.targets, func(t target) bool { return t.scope == in })
	if n < 0 {
		n = len(w.targets)
		if err := createTarget(w, in, s); err != nil || n == len(w.targets) {
			return err
		}
	}
	t := w.targets[n]
	o, ok := objectIn(w, t.scope, s.c)
	if !ok {
		return nil
	}
	who := w.actor(s.a, membersOf(w, t.scope)...)
	made, ok, err := try(w, who, w.scopeLevel(who, t.scope, w.next()) >= op.Write, deployments.Create, deployments.CreateInput{
		TargetInput: deployments.TargetInput{ID: t.id}, Objects: []deployments.Object{{ID: w.objects[o].id}},
	})
	if !ok || err != nil {
		return err
	}
	if !takesPart(&w.model, t.scope, o) || w.allowed(question{"read", who, o, w.Now}) == op.None {
		return difference(fmt.Sprintf("%s deployed %s, which is unreadable or not in the scope", w.principals[who].id, w.objects[o].id))
	}
	w.deployments = append(w.deployments, deployment{made.ID, t, who})
	return nil
}

func approve(w *comparedStore, s step) error {
	d, ok := pick(s.b, w.deployments)
	if !ok {
		return nil
	}
	in := d.target.scope
	who := w.actor(s.a, slices.DeleteFunc(membersOf(w, in), func(p int) bool { return p == d.deployer })...)
	may := isMemberOf(w, who, in) && hasRole(&w.model, who, in, onScope(d.target.role), w.next()) && who != d.deployer && w.principals[who].kind != "agent"
	_, _, err := try(w, who, may, deployments.Approve, deployments.ApproveInput{Input: deployments.Input{ID: d.id}, Reject: s.c%4 == 0})
	return err
}
