package plugin_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker"
	"github.com/weir-store/weir/worker/plugin"
)

// failingOnce is a store that answers the first call with a fault.
type failingOnce struct {
	plugin.Store
	code   fault.Code
	failed atomic.Bool
}

func (s *failingOnce) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if call.IdempotencyKey != "" && !s.failed.Swap(true) {
		return nil, fault.New(s.code, "try again")
	}
	return s.Store.Run(ctx, call)
}

// newRetryWorld returns a world in which only the test causes retries, and whose plugin $p can read $inv.
func newRetryWorld(t *testing.T) *pluginWorld {
	t.Helper()
	w := newPluginWorld(t, testkit.New(t))
	w.Solo.Clock.Unfollow()
	w.Play(shared + `una@org start {} p=id pp=principal_id << {"name":"p","version":"1"}
		una scope.add_member {"id":"$team","principal_id":"$pp","role":"viewer"}`)
	return w
}

// creating returns the line that makes $p create a note for each text.
func creating(texts ...string) string {
	line := `una@org start {"replace":"$p"} << {"name":"p","version":"2","permissions":["object.create"],"hooks":[{"after":"object.updated"}]}`
	for _, text := range texts {
		line += ` | {"call":"object.create","input":{"type":"note","data":{"text":"` + text + `"}}}`
	}
	return line
}

func TestARetryableFaultNeitherRepeatsNorLosesACommand(t *testing.T) {
	size.Long(t)
	t.Parallel()
	for name, c := range map[string]struct {
		code          fault.Code
		first, second []string
		want          string
	}{
		"tried again with a later time": {fault.RateLimited, []string{"1", "2"}, []string{"3"}, "3"},
		"tried again as it was":         {fault.NoLeader, []string{"1", "1"}, []string{"3"}, "1"},
		"followed by the next line":     {fault.NoLeader, []string{"a", "b"}, []string{"a", "b"}, "a,b"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newRetryWorld(t)
			w.runtime.Store = &failingOnce{Store: w.runtime.Store, code: c.code}
			w.Play(creating(c.first...) + `
				una object.update {"id":"$inv","data":{"n":1}}
				until una plugin.runs {"id":"$p"} -> items.#=1`)
			if problem := w.Problem(`una plugin.runs {"id":"$p"} -> items.0.outcome=failed`); problem != "" {
				t.Fatal(problem)
			}
			w.Play(creating(c.second...) + `
				una plugin.retry {"id":"$p"}
				until una plugin.runs {"id":"$p"} -> items.0.outcome=succeeded
				una@org object.list {"type":"note","order":"created_at"} -> items.*.data.text=` + c.want)
		})
	}
}

func TestAPrunedEventIsNotRetried(t *testing.T) {
	t.Parallel()
	w := newRetryWorld(t)
	w.Play(creating("a") + ` | trap
		una object.update {"id":"$inv","data":{"n":1}}
		until una plugin.runs {"id":"$p"} event=items.0.event_id -> items.*.error=trap
		root outbox.list {} row=items.0.id
		root outbox.discard {"id":"$row"}
		una@org object.import {"items":[` + strings.Repeat(`{"type":"memo","data":{}},`, 300) + `{"type":"memo","data":{}}]}
		una@org object.create {"type":"invoice","data":{},"scope_id":"$team"} next=id
		root audit.admin_entries {"target_id":"$next","action":"create"} last=items.0.sequence head=items.0.hash
		` + creating("b") + `
		una object.update {"id":"$next","data":{"n":1}}
		until una plugin.runs {"id":"$p"} -> items.#=2`)
	signer := &worker.Signer{Store: w.Solo.Gateway, Seed: func(string) ([32]byte, error) { return [32]byte{1}, nil }}
	testkit.EqualText(t, signer.Sign(t.Context()), nil)
	w.Play(`root audit.set_retention {"prune_after_days":1}
		root audit.export {}
		flush
		wait 48h
		root audit.prune {"to":$last,"head":"$head"}
		una plugin.retry {"id":"$p","event_id":"$event"} -> precondition-failed ~pruned
		una plugin.retry {"id":"$p"} -> event_ids=[] remaining=0`)
}
