package verbs

import (
	"context"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
)

// fixedReply answers each call with the same output.
type fixedReply string

func (r fixedReply) Run(context.Context, *op.Call) (*op.Reply, error) {
	return &op.Reply{Output: op.JSON(r)}, nil
}

func TestWatchPrintsEachFindingOnceBesideTheResult(t *testing.T) {
	const reply = `{"count":7,"complete":true,` +
		`"findings":[{"code":"time-as-text","pointer":"/filter","detail":"a text","fix":"use time()"}]}`

	var out, warnings strings.Builder

	c := &cobra.Command{}
	c.SetErr(&warnings)
	v := &verb{target: &remote.Target{}}
	changes := output.NewChanges(&out, output.JSON, output.Layout{})
	warn := warnOnce(c)

	for range 2 {
		if err := v.pollOnce(t.Context(), fixedReply(reply), &op.Call{Op: objects.Count.Name}, changes, warn); err != nil {
			t.Fatal(err)
		}
	}

	if got := out.String(); !strings.Contains(got, `"count"`) || strings.Contains(got, "time-as-text") {
		t.Errorf("the watch printed %q, want the count without the finding", got)
	}

	if got := warnings.String(); strings.Count(got, "use time()") != 1 {
		t.Errorf("the watch warned %q, want the finding once", got)
	}
}
