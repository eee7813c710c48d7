package op

import (
	"cmp"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// BranchOf returns the branch that a call is in: the one that its agent is confined to, or else the one in the header
// Weir-Environment. It is empty outside of a branch.
func BranchOf(caller *Caller, trace *Trace) urn.ID {
	switch confinement := caller.Confinement(); {
	case confinement.IsBranch():
		return confinement
	case trace.EnvironmentID.IsBranch():
		return trace.EnvironmentID
	}
	return ""
}

// Branch is BranchOf the call. A share link always shows live data.
func (v *View) Branch() urn.ID {
	if v.ByLink {
		return ""
	}
	return BranchOf(&v.Caller, &v.Trace)
}

// Branch is BranchOf the call.
func (tx *Tx) Branch() urn.ID { return BranchOf(&tx.Caller, &tx.Trace) }

// Environment returns the environment whose rules apply to the call: its branch, or the one that the caller declares.
func (v *View) Environment() urn.ID { return cmp.Or(v.Branch(), v.Trace.EnvironmentID) }

// Environment is View.Environment.
func (tx *Tx) Environment() urn.ID { return cmp.Or(tx.Branch(), tx.Trace.EnvironmentID) }

// Workspace returns the only environment whose objects the call can create and change; empty if it has no such limit.
func (v *View) Workspace() urn.ID { return cmp.Or(v.Branch(), v.Caller.Confinement()) }

// Workspace is View.Workspace.
func (tx *Tx) Workspace() urn.ID { return cmp.Or(tx.Branch(), tx.Caller.Confinement()) }

// BranchUse names the objects that a command can change in a branch.
type BranchUse uint8

// The values of BranchUse.
const (
	// NotInBranches commands are refused there.
	NotInBranches BranchUse = iota
	// OwnObjects are the objects of the branch.
	OwnObjects
	// Drafts are these too, and outside objects, whose changes go to their drafts.
	Drafts
)

// InBranches is Confinable for a command that can also run in a branch.
func (a Access) InBranches(use BranchUse) Access {
	a.inBranches = use
	return a.Confinable()
}

// RunsInBranches reports whether a call in a branch can run an operation.
func RunsInBranches(o *Operation) bool {
	return o.Kind != KindCommand || o.rule.inBranches != NotInBranches
}

// issuesTokens reports whether the operation is a login or a refresh. These need no caller, so a client in a branch can make them too.
func (a *Access) issuesTokens() bool {
	return a.kind == ruleOpen && (a.action == "login" || a.action == "refresh")
}

// authorizeInBranch returns the decision for a call in a branch, or nil if the usual rule decides. It takes a copy of the view, which
// other calls then need not allocate.
func authorizeInBranch(o *Operation, v View, in any) *Decision {
	if only, named := v.Caller.Confinement(), v.Trace.EnvironmentID; only != "" && named.IsBranch() && named != only {
		return &Decision{Visible: true, Confined: true}
	}
	return state.Wired[Wiring](v.Now).DecideInBranch(&v, o.Kind == KindCommand, o.rule.inBranches, TargetOf(o, in))
}
