package integrations_test

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/blobfs/blobtest"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// world is a store whose before-hooks do what their configuration describes. Scripts inspect it with the caller test.
type world struct {
	*story.Store
	// side is set if the store has a log key.
	side *testkit.Side
	runs []run
	// meanwhile is a script that is played during the next run, and so between a rehearsal and its command.
	meanwhile string
}

// run is the input of a before-hook.
type run struct {
	Plugin string `json:"plugin"`
	integrations.BeforeInput
}

func newWorld(tb testing.TB, solo *testkit.Solo) *world {
	tb.Helper()
	w := &world{}
	solo.Configure(func(c *gateway.Config) { op.Provide[integrations.Runtime](c.Services, w) })
	w.Store = story.New(tb, solo)
	w.Callers["test"] = story.Func(w.inspect)
	return w
}

func (w *world) inspect(call *op.Call) (out any) {
	switch call.Op {
	case "runs": // since the last time
		out, w.runs = w.runs, nil
	case "log":
		out = string(bytes.Join(w.Solo.EntriesFrom(0), nil))
	case "chunks":
		out = len(w.Solo.Config.Chunks.(*blobtest.Memory).All())
	case "inherited":
		out = w.Solo.Inherited()
	}
	return out
}

func (*world) Compile(_ context.Context, _ urn.ID, module []byte) error {
	if !bytes.HasPrefix(module, []byte("\x00asm")) {
		return fault.New(fault.ValidationFailed, "not a module")
	}
	return nil
}

func (*world) CountFailure(urn.ID) {}

// RunBefore fails, prints a text, or refuses the items that contain a text. The reason quotes the item in upper case.
func (w *world) RunBefore(_ context.Context, p *integrations.Row, _ urn.ID, input []byte) ([]byte, error) {
	r := run{Plugin: p.Name}
	var config struct{ Fail, Print, Refuse string }
	if err := json.Unmarshal(input, &r); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(r.Config, &config); err != nil {
		return nil, err
	}
	script := w.meanwhile
	w.runs, w.meanwhile = append(w.runs, r), ""
	w.Play(script)
	switch {
	case config.Fail != "":
		return nil, integrations.Failure(config.Fail)
	case config.Print != "":
		return []byte(config.Print), nil
	}
	refusals := []integrations.Refusal{}
	for i, item := range slices.All(r.Items) {
		if config.Refuse != "" && bytes.Contains(item, []byte(config.Refuse)) {
			refusals = append(refusals, integrations.Refusal{Index: uint64(i), Reason: "BECAUSE " + string(bytes.ToUpper(item)), Pointer: "/data/total"})
		}
	}
	return json.Marshal(map[string]any{"refuse": refusals})
}

func TestStories(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"before", "rights", "marketplace"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			story.Run(t, "testdata/"+name+".txt", func(t *testing.T, s *testkit.Solo) *story.Store { return newWorld(t, s).Store })
		})
	}
}
