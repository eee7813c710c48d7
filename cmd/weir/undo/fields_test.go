package undo

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
)

func TestAdviceDoesNotDependOnSentences(t *testing.T) {
	conflict := temporal.Reason{Code: string(fault.RollbackConflict), TargetID: "a", Detail: "x", Cause: "field-changed"}
	r := &request{preview: temporal.Outcome{Reasons: []temporal.Reason{conflict}}}
	r.preview.Examined.SetFindings([]op.GuardFinding{{Code: "field-conflict", ObjectID: "a", Paths: &[]string{"/data/n"}}})

	paths, _ := conflictingPaths(&r.preview)
	if got, want := problemOf(conflict, paths), "x: /data/n"; got != want {
		t.Errorf("problem of a conflict: got %q, want %q", got, want)
	}

	rest := temporal.Reason{Detail: "x", Cause: "command-stays"}
	if got, want := problemOf(rest, paths), "x (--split allows parts)"; got != want {
		t.Errorf("problem of the rest of a command: got %q, want %q", got, want)
	}

	if err := r.checkSteps(true); !fault.Is(err, fault.RollbackConflict) {
		t.Errorf("checkSteps: got %v, want a conflict", err)
	}
}
