package model

import (
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
)

// Calls that concern an object on its way from an environment to a target. Look reads the object.
const (
	Edit    OnceStep = "edit"
	Discard OnceStep = "discard"
	Promote OnceStep = "promote"
	// Approve moves the object to the stage that the gate of the target requires.
	Approve OnceStep = "approve"
	Deploy  OnceStep = "deploy"
)

// ReleaseOutput is the number in a response: the version of the object, or the number of a move or deployment.
type ReleaseOutput struct {
	Number uint64 `json:"number,omitempty"`
	// Started reports that the deployment passed its gate and runs.
	Started bool `json:"started,omitempty"`
}

// released is the state of an object. approved is its version at the last move, and busy is set once a deployment runs.
type released struct {
	discarded, promoted, busy             bool
	version, approved, moves, deployments uint64
}

// Draft is the model of an object that begins in an environment. A discard hides it unless it was promoted before. Each version is
// approved at most once, and a deployment starts only for an approved version and an idle target. No worker ends a deployment.
func Draft() porcupine.Model {
	describe := func(i OnceInput, o result[ReleaseOutput]) string {
		return fmt.Sprintf("%s: %s %s %+v", i.Step, o.Outcome, o.Code, o.Out)
	}
	return machine(released{version: 1}, func(in OnceInput) string { return in.Thing }, unlessNothing(released.step), describe)
}

func (s released) step(in OnceInput, r result[ReleaseOutput]) (bool, released) {
	next, out := s.after(in.Step)
	code := s.refusal(in.Step)
	return effect(s, next, code == "" && (r.Outcome == history.Unknown || r.Out == out), code != "" && r.Code == code, r.Outcome)
}

// refusal returns the code that refuses a call, or an empty code if the call succeeds.
func (s released) refusal(step OnceStep) fault.Code {
	switch {
	case step == Promote && s.discarded:
		return fault.InvalidTransition
	case step == Promote && s.promoted, step == Deploy && !s.promoted:
		return fault.ValidationFailed
	case step == Approve && !s.promoted, step != Discard && s.discarded && !s.promoted:
		return fault.NotFound
	case step == Approve && s.approved == s.version:
		return fault.StageTransitionDenied
	}
	return ""
}

// after returns the state and the output after a call that succeeds.
func (s released) after(step OnceStep) (released, ReleaseOutput) {
	switch step {
	case Discard:
		s.discarded = true
		return s, ReleaseOutput{}
	case Promote:
		s.promoted = true
		return s, ReleaseOutput{}
	case Approve:
		s.approved, s.moves = s.version, s.moves+1
		return s, ReleaseOutput{Number: s.moves}
	case Deploy:
		started := s.approved == s.version && !s.busy
		s.busy, s.deployments = s.busy || started, s.deployments+1
		return s, ReleaseOutput{s.deployments, started}
	case Edit:
		s.version++
	}
	return s, ReleaseOutput{Number: s.version}
}
