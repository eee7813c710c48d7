package testkit

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// Do runs a typed operation, such as objects.Get.Call, and fails the test unless it succeeds.
func Do[In, Out any](tb testing.TB, as op.Runner, call func(context.Context, op.Runner, In) (Out, error), in In) Out {
	tb.Helper()
	out, err := call(context.WithoutCancel(tb.Context()), as, in)
	if err != nil {
		tb.Fatalf("%T %.300s: %v", in, fmt.Sprintf("%+v", in), err)
	}
	return out
}

// Fails runs a typed operation, and checks its error like ExpectCode. It returns the error.
func Fails[In, Out any](tb testing.TB, code fault.Code, as op.Runner, call func(context.Context, op.Runner, In) (Out, error), in In) error {
	tb.Helper()
	_, err := call(tb.Context(), as, in)
	ExpectCode(tb, fmt.Sprintf("%T", in), err, code)
	return err
}

// Checks runs all pages of the compliance checks that are named, or of all checks, and returns one result for each.
func Checks(tb testing.TB, as op.Runner, names ...string) []compliance.Result {
	tb.Helper()
	results, _, err := compliance.RunAll(context.WithoutCancel(tb.Context()), as, strings.Join(names, ","), func([]compliance.Result) {})
	if err != nil {
		tb.Fatalf("compliance checks: %v", err)
	}
	return results
}

// Try runs a call and returns its decoded output. The input is a value, or a format of JSON with its arguments.
// It also works in the cleanup of a test.
func Try(tb testing.TB, as op.Runner, call op.Call, in any, args ...any) (out map[string]any, err error) {
	tb.Helper()
	if format, ok := in.(string); ok {
		call.Input = fmt.Appendf(nil, format, args...)
	} else if call.Input, err = json.Marshal(in); err != nil {
		return nil, err
	}
	reply, err := as.Run(context.WithoutCancel(tb.Context()), &call)
	if err == nil && len(reply.Output) > 0 {
		err = json.Unmarshal(reply.Output, &out)
	}
	return out, err
}

// Call is Try for a call that must succeed.
func Call(tb testing.TB, as op.Runner, call op.Call, in any, args ...any) map[string]any {
	tb.Helper()
	out, err := Try(tb, as, call, in, args...)
	if err != nil {
		tb.Fatalf("%s %s: %v", call.Op, describeInput(in, args), err)
	}
	return out
}

// Refused checks that an operation fails with a code. It returns the members of the fault, its detail and its first pointer.
func Refused(tb testing.TB, code fault.Code, as op.Runner, name string, in any, args ...any) map[string]any {
	tb.Helper()
	_, err := Try(tb, as, op.Call{Op: name}, in, args...)
	f, ok := fault.Of(err)
	if !ok || f.Code != code {
		tb.Errorf("%s %s: got %v, want %s", name, describeInput(in, args), err, code)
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

// describeInput returns the beginning of an input of Try, for a message.
func describeInput(in any, args []any) string {
	text := fmt.Sprint(in)
	if format, ok := in.(string); ok {
		text = fmt.Sprintf(format, args...)
	}
	return fmt.Sprintf("%.300s", text)
}

// Call is the function Call for the test of the store.
func (s *Solo) Call(as op.Runner, name string, in any, args ...any) map[string]any {
	s.tb.Helper()
	return Call(s.tb, as, op.Call{Op: name}, in, args...)
}

// Refused is the function Refused for the test of the store.
func (s *Solo) Refused(code fault.Code, as op.Runner, name string, in any, args ...any) map[string]any {
	s.tb.Helper()
	return Refused(s.tb, code, as, name, in, args...)
}

// ExpectCode fails the test unless err is a fault with the code. The empty code stands for success.
func ExpectCode(tb testing.TB, what string, err error, code fault.Code) {
	tb.Helper()
	if code == "" && err != nil || code != "" && !fault.Is(err, code) {
		tb.Errorf("%s: got %v, want %q", what, err, code)
	}
}

// CodeOf returns the code of a fault, and the empty code for nil. Any other error ends the test.
func CodeOf(tb testing.TB, err error) fault.Code {
	tb.Helper()
	if err == nil {
		return ""
	}
	f, ok := fault.Of(err)
	if !ok {
		tb.Fatalf("not a fault: %v", err)
	}
	return f.Code
}

// EqualText checks that two values print alike.
func EqualText(tb testing.TB, got, want any) {
	tb.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		tb.Errorf("got %v, want %v", got, want)
	}
}
