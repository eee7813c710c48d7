package editor_test

import (
	"context"
	"io"
	"testing"

	"github.com/weir-store/weir/cmd/weir/editor"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// interrupted is a runner that calls a function before each command.
type interrupted struct {
	op.Runner
	before func()
}

func (r interrupted) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if call.Operation.Kind == op.KindCommand {
		r.before()
	}

	return r.Runner.Run(ctx, call)
}

func TestEditOfADraft(t *testing.T) {
	t.Setenv("WEIR_TOKEN", "token")
	t.Setenv("WEIR_CONTEXTS", "false")
	t.Setenv("TMPDIR", t.TempDir())
	t.Setenv("VISUAL", `sh -c 'echo {\"n\":9} > "$0"'`)

	const replaceDraft = `zoe object.delete {"id":"$draft"}
		zoe+b object.patch {"id":"$note","patch":{"n":3}} -> version=2`

	for meanwhile, want := range map[string]fault.Code{"": "", replaceDraft: fault.VersionConflict} {
		s := story.New(t, testkit.New(t))
		s.Play(`zoe object.create {"type":"note","data":{"n":1}} note=id
			zoe environment.create {"name":"b","branch":true} b=id
			zoe+b object.patch {"id":"$note","patch":{"n":2}} draft=draft.id`)

		inBranch := remote.Adjusting(s.Callers["zoe"], func(call *op.Call) {
			call.Trace.EnvironmentID = urn.ID(s.Names["b"])
		})
		c := editor.Command(remote.New(core.Sets(), func(remote.Endpoint) (op.Runner, error) {
			return interrupted{inBranch, func() { s.Play(meanwhile) }}, nil
		}))
		c.SetArgs([]string{s.Names["note"]})
		c.SetOut(io.Discard)
		c.SetErr(io.Discard)

		if got := testkit.CodeOf(t, c.ExecuteContext(t.Context())); got != want {
			t.Errorf("weir object edit with %q meanwhile: got %q, want %q", meanwhile, got, want)
		}
	}
}
