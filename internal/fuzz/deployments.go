package fuzz

import (
	"fmt"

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

func createTarget(w *comparedStore, s step) error {
	in, ok := usedScope(w, s.b)
	if !ok || len(w.targets) == maxRecords {
		return nil
	}
	who, role := w.actor(s.a, membersOf(w, in)...), []tenancy.Role{tenancy.Viewer, tenancy.Editor, tenancy.Admin}[s.c%3]
	made, ok, err := try(w, who, w.scopeLevel(who, in, w.next()) >= op.Admin, deployments.CreateTarget, deployments.CreateTargetInput{
		Name: "t", ScopeID: w.scopes[in].id, Locked: true, Gates: []deployments.Gate{{Name: "review", Role: string(role)}},
	})
	if ok {
		w.targets = append(w.targets, target{made.ID, in, role})
	}
	return err
}

func deploy(w *comparedStore, s step) error {
	n, ok := of(s.b, len(w.targets))
	if !ok {
		return nil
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
	n, ok := of(s.b, len(w.deployments))
	if !ok {
		return nil
	}
	d := w.deployments[n]
	in, who := d.target.scope, w.actor(s.a, membersOf(w, d.target.scope)...)
	may := isMemberOf(w, who, in) && hasRole(w, who, in, onScope(d.target.role)) && who != d.deployer && w.principals[who].kind != "agent"
	_, _, err := try(w, who, may, deployments.Approve, deployments.ApproveInput{Input: deployments.Input{ID: d.id}, Reject: s.c%4 == 0})
	return err
}
