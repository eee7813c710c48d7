package mcp

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// The texts that describe the environment of the calls to a model.
const (
	branchInstructions = " You work in a branch: your changes are proposals, and live data stays unchanged until a person has reviewed and merged them. " +
		"Your reads show your proposals; a changed object keeps its ID and has the field draft. The operation environment.diff lists them all. The branch is "
	confinedInstructions = " You can create and change objects only in one environment. Lists and counts cover it by default; " +
		"for the objects outside, pass none as environment_id. The environment is "
	proposalNote = "This call was made in a branch. Live data stays unchanged until a person has reviewed and merged the proposed changes."
	listedNote   = "This covers only your environment. For the objects outside, pass none as environment_id."
)

// environmentArgument selects the environment of a list, and noEnvironment is its value for the objects outside of environments.
const (
	environmentArgument = "environment_id"
	noEnvironment       = "none"
)

// branch returns the branch that the calls are in; empty if there is none.
func (r *request) branch() urn.ID { return op.BranchOf(&r.caller, &r.base.Trace) }

// instructions returns the instructions of the server for the caller.
func (r *request) instructions() string {
	if branch := r.branch(); branch != "" {
		return instructions + branchInstructions + string(branch) + "."
	}
	if confinement := r.caller.Confinement(); confinement != "" {
		return instructions + confinedInstructions + string(confinement) + "."
	}
	return instructions
}

// listing are the queries that cover the environment of a confined agent by default.
var listing = []string{"object.list", "object.count", "object.export"}

// withEnvironment returns the input of a call, and whether it has added the plain environment to which the agent is confined. The agent
// would otherwise not find the objects that it has created. A branch needs no default, since its lists have them.
func (r *request) withEnvironment(o *op.Operation, input canon.Value) (_ canon.Value, added bool) {
	confinement := r.caller.Confinement()
	switch {
	case !slices.Contains(listing, o.Name):
		return input, false
	case textOf(input, environmentArgument) == noEnvironment:
		return without(input, environmentArgument), false
	case has(input, "through"): // it selects the objects by itself
		return input, false
	case confinement == "" || confinement.IsBranch() || has(input, environmentArgument) || has(input, "scope_id") || has(input, "ids"):
		return input, false
	}
	return input.With(environmentArgument, text(string(confinement))), true
}
