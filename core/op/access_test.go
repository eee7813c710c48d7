package op_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
)

func TestAccessRuleMustTakeTheInput(t *testing.T) {
	t.Parallel()
	type other struct{}
	target := func(other) op.Target { return op.Target{} }
	for name, access := range map[string]op.Access{
		"May":        op.May("read", op.Read, target),
		"On":         op.On(op.Anyone("read"), target),
		"Or":         op.Or(op.Anyone("read"), "others", func(*op.View, other) *op.Decision { return nil }),
		"Always":     op.Always(op.Anyone("read"), func(*op.View, other) bool { return true }),
		"one of two": op.Always(op.May("read", op.Read, target), func(*op.View, op.Nothing) bool { return true }),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, "must take op.Nothing") {
					t.Errorf("the declaration ended with %s", got)
				}
			}()
			op.NewLocal(&op.Set{Noun: "note"}, op.Spec[op.Nothing, op.Nothing]{Name: "get", Access: access})
		})
	}
}
