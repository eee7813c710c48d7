package fault_test

import (
	"encoding/json"
	"fmt"
	"io"
	"testing"

	"github.com/weir-store/weir/core/fault"
)

func TestKindMatches(t *testing.T) {
	kind := fault.Kind{Name: "stale", Code: fault.DependencyUnavailable, Detail: "try again"}
	for name, c := range map[string]struct {
		err  error
		want bool
	}{
		"its own fault":         {fmt.Errorf("propose: %w", kind.New()), true},
		"its name, other text":  {fault.Kind{Name: kind.Name, Code: kind.Code, Detail: "reworded"}.New(), true},
		"its text without name": {fault.New(kind.Code, "try again"), true},
		"its text, other name":  {fault.Kind{Name: "other", Code: kind.Code, Detail: kind.Detail}.New(), false},
		"its text, other code":  {fault.New(fault.NotFound, "try again"), false},
		"only its code":         {fault.New(kind.Code, "the disk is away"), false},
		"only as a cause":       {fault.New(fault.Internal, "").Wrap(kind.New()), false},
		"not a fault":           {io.EOF, false},
		"no error":              {nil, false},
	} {
		if got := kind.Matches(c.err); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
		sent, ok := fault.Of(c.err)
		if !ok {
			continue
		}
		var received fault.Fault
		if encoded, err := json.Marshal(sent); err != nil || json.Unmarshal(encoded, &received) != nil {
			t.Fatalf("%s: %s cannot be sent: %v", name, encoded, err)
		}
		if got := kind.Matches(&received); got != c.want {
			t.Errorf("%s, on another node: got %t", name, got)
		}
	}
}
