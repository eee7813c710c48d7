package testkit

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// Try runs a call with an input, and returns its decoded output. It also works in the cleanup of a test.
func Try(tb testing.TB, as op.Runner, call op.Call, in map[string]any) (out map[string]any, err error) {
	tb.Helper()
	if call.Input, err = json.Marshal(in); err != nil {
		return nil, err
	}
	reply, err := as.Run(context.WithoutCancel(tb.Context()), &call)
	if err == nil && len(reply.Output) > 0 {
		err = json.Unmarshal(reply.Output, &out)
	}
	return out, err
}

// Call is Try for a call that must succeed.
func Call(tb testing.TB, as op.Runner, call op.Call, in map[string]any) map[string]any {
	tb.Helper()
	out, err := Try(tb, as, call, in)
	if err != nil {
		tb.Fatalf("%s %v: %v", call.Op, in, err)
	}
	return out
}

// Refused checks that an operation fails with a code. It returns the members of the fault, its detail and its first pointer.
func Refused(tb testing.TB, code fault.Code, as op.Runner, name string, in map[string]any) map[string]any {
	tb.Helper()
	_, err := Try(tb, as, op.Call{Op: name}, in)
	f, ok := fault.Of(err)
	if !ok || f.Code != code {
		tb.Errorf("%s %v: got %v, want %s", name, in, err, code)
		return map[string]any{}
	}
	members := map[string]any{"detail": f.Detail}
	for _, m := range f.Members {
		members[m.Name] = m.Value
	}
	if len(f.Items) > 0 {
		members["pointer"] = f.Items[0].Pointer
	}
	return members
}

// EqualText checks that two values print alike.
func EqualText(tb testing.TB, got, want any) {
	tb.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		tb.Errorf("got %v, want %v", got, want)
	}
}
