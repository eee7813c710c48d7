package plugin_test

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/storage/blobfs"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/plugin/sandbox"
)

// failingChunks is a store whose reads fail with err, unless that is nil.
type failingChunks struct {
	blobfs.Store
	err error
}

func (c *failingChunks) Get(ctx context.Context, id blobfs.ChunkID) ([]byte, error) {
	if c.err != nil {
		return nil, c.err
	}
	return c.Store.Get(ctx, id)
}

func TestModuleThatCannotBeLoadedObeysOnError(t *testing.T) {
	size.Long(t)
	t.Parallel()
	for name, c := range map[string]struct {
		read   error
		denial string
	}{
		"missing chunk": {blobfs.ErrMissing, "hook-failed ~strict ~(module-damaged)"},
		"damaged chunk": {blobfs.ErrDamaged, "hook-failed ~strict ~(module-damaged)"},
		"no storage":    {errors.New("connection refused"), "dependency-unavailable ~strict"},
		"no process":    {nil, "dependency-unavailable ~strict"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			solo := testkit.NewSealed(t)
			chunks := &failingChunks{Store: solo.Config.Chunks}
			solo.Config.Chunks = chunks
			w := newPluginWorld(t, solo)
			w.Play(`una@org start {} soft=id << {"name":"soft","version":"1","hooks":[{"before":"object.write","types":["note","memo"],"on_error":"allow"}]} | refuse
				una@org start {} strict=id << {"name":"strict","version":"1","hooks":[{"before":"object.write","types":["invoice"]}]} | allow
				una@org start {} << {"name":"later","version":"1","hooks":[{"before":"object.write","types":["memo"]}]} | refuse`)

			later := "dependency-unavailable ~later"
			if c.read == nil {
				w.runtime.Pool = sandbox.New(sandbox.Config{Command: []string{filepath.Join(t.TempDir(), "absent")}})
				t.Cleanup(w.runtime.Pool.Close)
			} else {
				w.Play(`una plugin.suspend {"id":"$soft"}
					otto@org object.create {"type":"memo","data":{}} -> hook-refused ~later
					una plugin.activate {"id":"$soft"}`)
				chunks.err, later = c.read, "hook-refused ~later"
			}

			w.Play(`otto@org object.create {"type":"note","data":{}} note=id
				root audit.admin_entries {"target_id":"$note"} -> items.0.metadata.failed_plugin_1=$soft
				otto@org object.import {"items":[{"type":"note","data":{}}]} -> items.*.status=created
				otto@org object.create {"type":"memo","data":{}} -> ` + later + `
				otto@org object.create {"type":"invoice","data":{}} -> ` + c.denial)
			if _, err := w.runtime.Flush(t.Context()); err != nil {
				t.Fatal(err)
			}

			w.Play(`una plugin.runs {"id":"$soft"} -> before_failures=3
				una plugin.runs {"id":"$strict"} -> before_failures=1`)
			if c.read != nil {
				chunks.err = nil
				w.retry(t, `otto@org object.create {"type":"invoice","data":{}} -> type=invoice`)
			}
		})
	}
}

// retry repeats the call of a line until it meets its expectations. The pool returns the error of a load for as long as
// that load took. No change of the store marks the end of this time, so the verb until would wait in vain.
func (w *pluginWorld) retry(t *testing.T, line string) {
	t.Helper()

	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()

	for problem := w.Problem(line); problem != ""; problem = w.Problem(line) {
		if ctx.Err() != nil {
			t.Fatalf("%s still fails after the last attempt: %s", line, problem)
		}
	}
}

// A run that gets no process before the deadline is not a failure of the plugin.
func TestDeadlineOfHooksIsOverload(t *testing.T) {
	t.Parallel()
	w := newPluginWorld(t, testkit.New(t))
	ctx, cancel := context.WithDeadline(t.Context(), time.Time{})
	defer cancel()
	if _, err := w.runtime.RunBefore(ctx, &integrations.Row{}, "", nil); !errors.Is(err, integrations.Overloaded) {
		t.Errorf("error %v", err)
	}
}
