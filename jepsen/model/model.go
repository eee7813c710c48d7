// Package model defines the behavior of a correct cluster as sequential state machines for the
// linearizability checker porcupine.
package model

import (
	"fmt"
	"hash/maphash"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
)

// RegisterInput is a call that concerns one object.
type RegisterInput struct {
	Object string `json:"object"`
	// Write is the value to write; empty for a read.
	Write string `json:"write,omitempty"`
	// Expect is the expected version of a conditional write; 0 for an unconditional one.
	Expect uint64 `json:"expect,omitempty"`
	// Version is the version to read; 0 is the newest.
	Version uint64 `json:"version,omitempty"`
}

// RegisterOutput is the object in the response.
type RegisterOutput struct {
	Version uint64 `json:"version"`
	Value   string `json:"value"`
}

// result combines the output and the outcome of a call.
type result[Out any] struct {
	Out     Out
	Outcome history.Outcome
	// Code is the code of a rejected call.
	Code fault.Code
	// Call and Return are the times of the call, for models with deadlines.
	Call, Return int64
}

// Register is the model of a versioned object. A conditional write succeeds only for the current
// version, and each write adds one version.
func Register(initial RegisterOutput) porcupine.Model {
	describe := func(i RegisterInput, o result[RegisterOutput]) string {
		if i.Write == "" {
			return fmt.Sprintf("read v%d: %s v%d %q", i.Version, o.Outcome, o.Out.Version, o.Out.Value)
		}
		return fmt.Sprintf("write %q if v%d: %s v%d", i.Write, i.Expect, o.Outcome, o.Out.Version)
	}
	m := machine(initial, func(in RegisterInput) string { return in.Object }, unlessNothing(stepRegister), describe)
	m.DescribeState = func(s any) string { r := s.(RegisterOutput); return fmt.Sprintf("v%d %q", r.Version, r.Value) }
	return m
}

// machine returns the model of a state machine. Operations with different results of part are independent.
func machine[S comparable, In, Out any](
	initial S, part func(In) string, step func(S, In, result[Out]) (bool, S), describe func(In, result[Out]) string,
) porcupine.Model {
	return porcupine.Model{
		Partition:         partition(part),
		Init:              func() any { return initial },
		Step:              func(s, in, out any) (bool, any) { return step(s.(S), in.(In), out.(result[Out])) },
		Hash:              func(s any) uint64 { return maphash.Comparable(seed, s.(S)) },
		DescribeOperation: func(in, out any) string { return describe(in.(In), out.(result[Out])) },
		DescribeState:     func(s any) string { return fmt.Sprintf("%+v", s) },
	}
}

// unlessNothing returns a step function for which a call without effect is valid in each state, and changes none.
func unlessNothing[S, In, Out any](step func(S, In, result[Out]) (bool, S)) func(S, In, result[Out]) (bool, S) {
	return func(s S, in In, r result[Out]) (bool, S) {
		if r.Outcome == history.Nothing {
			return true, s
		}
		return step(s, in, r)
	}
}

var seed = maphash.MakeSeed()

func stepRegister(s RegisterOutput, in RegisterInput, r result[RegisterOutput]) (bool, RegisterOutput) {
	written := RegisterOutput{s.Version + 1, in.Write}
	matches := in.Expect == 0 || in.Expect == s.Version
	switch {
	case in.Write == "" && in.Version > 0:
		return s.holds(in.Version, r), s
	case in.Write == "":
		return r.Outcome == history.Unknown || r.Outcome == history.OK && r.Out == s, s
	case r.Outcome == history.OK:
		return matches && r.Out.Version == written.Version, written
	case r.Outcome == history.Refused:
		return !matches, s
	case matches: // unknown
		return true, written
	}
	return true, s
}

// holds reports whether reading a given version may have this result. A version exists forever once
// it is written; OneValue checks that it never changes.
func (s RegisterOutput) holds(version uint64, r result[RegisterOutput]) bool {
	switch {
	case r.Outcome == history.Unknown:
		return true
	case r.Outcome == history.Refused:
		return version > s.Version && r.Code == fault.NotFound
	case version == s.Version:
		return r.Out == s
	}
	return version < s.Version && r.Out.Version == version
}

// OneValue returns versions of objects that were read with different values.
func OneValue(ops []history.Operation[RegisterInput, RegisterOutput]) (wrong []string) {
	type place struct {
		object  string
		version uint64
	}
	values := map[place]string{}
	for _, o := range ops {
		if o.Outcome != history.OK {
			continue
		}
		at, value := place{o.Input.Object, o.Output.Version}, o.Output.Value
		if o.Input.Write != "" {
			value = o.Input.Write
		}
		if first, seen := values[at]; seen && first != value {
			wrong = append(wrong, fmt.Sprintf("version %d of %s was %q and %q", at.version, at.object, first, value))
		}
		values[at] = value
	}
	return wrong
}

func partition[In any](of func(In) string) func([]porcupine.Operation) [][]porcupine.Operation {
	return func(ops []porcupine.Operation) [][]porcupine.Operation {
		at := map[string]int{}
		var parts [][]porcupine.Operation
		for _, o := range ops {
			name := of(o.Input.(In))
			i, ok := at[name]
			if !ok {
				i = len(parts)
				at[name] = i
				parts = append(parts, nil)
			}
			parts[i] = append(parts[i], o)
		}
		return parts
	}
}

// Verdict is the result of a check.
type Verdict struct {
	// Result is ok, illegal or unknown; unknown counts as failed.
	Result porcupine.CheckResult
	info   porcupine.LinearizationInfo
	model  porcupine.Model
}

// Holds reports whether the history is linearizable.
func (v Verdict) Holds() bool { return v.Result == porcupine.Ok }

// Check compares a history with a model, within a time limit.
func Check[In, Out any](m porcupine.Model, ops []history.Operation[In, Out], limit time.Duration) Verdict {
	v := Verdict{model: m}
	list := make([]porcupine.Operation, 0, len(ops))
	for _, o := range ops {
		list = append(list, porcupine.Operation{
			ClientId: o.Client, Input: o.Input, Call: o.Call, Return: o.Return,
			Output: result[Out]{o.Output, o.Outcome, o.Code, o.Call, o.Return},
		})
	}
	// Partial linearizations take longer to compute, so request them only for a failed history.
	if v.Result = porcupine.CheckOperationsTimeout(m, list, limit); v.Result != porcupine.Ok {
		_, v.info = porcupine.CheckOperationsVerbose(m, list, limit)
	}
	return v
}

// Picture writes a visualization of the history as an HTML page.
func (v Verdict) Picture(path string) error {
	if err := porcupine.VisualizePath(v.model, v.info, path); err != nil {
		return fmt.Errorf("model: draw the history: %w", err)
	}
	return nil
}
