package rewrite_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/rewrite"
	"github.com/weir-store/weir/cmd/weir/undo"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/orgstore"
	"github.com/weir-store/weir/tests/testkit"
)

// world is a store with an organization, whose first administrator may work on all data.
type world struct {
	*orgstore.Store
	t *testing.T
}

func newWorld(t *testing.T) *world { return worldOf(t, testkit.New(t)) }

func worldOf(t *testing.T, s *testkit.Solo) *world {
	t.Setenv("WEIR_TOKEN", s.Root)
	for _, p := range []op.Permission{op.ReadData, op.WriteData} {
		s.Call(s.Admin(), "principal.permit", `{"id":"root","permission":%q}`, p)
	}

	return &world{orgstore.New(t, s), t}
}

// create creates a note with each of the data.
func (w *world) create(as op.Runner, data ...string) (ids []urn.ID) {
	w.t.Helper()
	for _, d := range data {
		ids = append(ids, testkit.Do(w.t, as, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(d)}).ID)
	}

	return ids
}

// counters creates notes whose field n is 0.
func (w *world) counters(as op.Runner, count int) []urn.ID {
	w.t.Helper()
	return w.create(as, strings.Fields(strings.Repeat(`{"n":0} `, count))...)
}

// notes returns the data of the notes in a list.
func (w *world) notes(as op.Runner, allData bool) (data []string) {
	w.t.Helper()
	for o, err := range client.Pages(w.t.Context(), as, objects.List, objects.ListInput{Type: "note", AllData: allData}) {
		if err != nil {
			w.t.Fatal(err)
		}
		data = append(data, string(o.Data))
	}

	return data
}

// expect compares the data of all notes.
func (w *world) expect(want ...string) {
	w.t.Helper()
	testkit.EqualText(w.t, strings.Join(w.notes(w.Admin(), true), " "), strings.Join(want, " "))
}

// expectTally compares how many notes have each of the data.
func (w *world) expectTally(want map[string]int) {
	w.t.Helper()
	got := map[string]int{}
	for _, data := range w.notes(w.Admin(), true) {
		got[data]++
	}

	testkit.EqualText(w.t, fmt.Sprint(got), fmt.Sprint(want))
}

// weir runs weir object rewrite, which must end with a status.
func (w *world) weir(as op.Runner, status int, args ...string) (stdout, stderr string) {
	w.t.Helper()
	return w.weirUntil(w.t.Context(), as, status, args...)
}

func (w *world) weirUntil(ctx context.Context, as op.Runner, status int, args ...string) (stdout, stderr string) {
	w.t.Helper()
	return w.execute(ctx, as, status, append([]string{"rewrite", "note"}, args...))
}

// undo runs weir undo, which must succeed.
func (w *world) undo(as op.Runner, args ...string) string {
	w.t.Helper()
	out, _ := w.execute(w.t.Context(), as, 0, append([]string{"undo", "--yes"}, args...))

	return out
}

func (w *world) execute(ctx context.Context, as op.Runner, status int, args []string) (stdout, stderr string) {
	w.t.Helper()
	target := remote.New(core.Sets(), func(e remote.Endpoint) (op.Runner, error) {
		return remote.Adjusting(as, func(call *op.Call) {
			call.Token = ""
			call.Trace.EnvironmentID = e.Branch
			call.Trace.OrgID = cmp.Or(call.Trace.OrgID, e.Org)
		}), nil
	})

	root := &cobra.Command{Use: "weir", SilenceErrors: true, SilenceUsage: true}
	root.AddCommand(rewrite.Command(target))
	target.Register(root)
	root.AddCommand(undo.Command(target))
	target.Timeout = time.Hour

	var out, messages strings.Builder
	root.SetOut(&out)
	root.SetErr(&messages)
	root.SetArgs(append(args, "--server", "http://node"))

	err := root.ExecuteContext(ctx)
	if err != nil {
		failure.Print(&messages, err)
	}
	if failure.Status(err) != status {
		w.t.Fatalf("weir %q: status %d, want %d:\n%.2000s%s", args, failure.Status(err), status, &out, &messages)
	}

	return out.String(), messages.String()
}

type summary struct {
	RequestID                   string `json:"request_id"`
	Complete                    bool
	Changed, Unchanged, Skipped int
	ChangedEarlier              int            `json:"changed_earlier"`
	NoLongerSelected            int            `json:"no_longer_selected"`
	ByCause                     map[string]int `json:"skipped_by_cause"`
	Objects                     []struct {
		ID            urn.ID
		Cause, Detail string
	} `json:"skipped_objects"`
	Warnings []string
}

// summary is weir with the output for programs.
func (w *world) summary(as op.Runner, status int, args ...string) summary {
	w.t.Helper()
	out, _ := w.weir(as, status, append(args, "-o", "json")...)

	return w.parse(out)
}

func (w *world) parse(out string) (s summary) {
	w.t.Helper()
	if err := json.Unmarshal([]byte(out), &s); err != nil {
		w.t.Fatalf("the output %q: %v", out, err)
	}

	return s
}

// expect compares the numbers of changed, unchanged and skipped objects.
func (s summary) expect(t *testing.T, changed, unchanged int, skipped map[string]int) {
	t.Helper()
	testkit.EqualText(t, fmt.Sprint(s.Changed, s.Unchanged, s.ByCause), fmt.Sprint(changed, unchanged, skipped))
}

func expectText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("the command printed\n%s\nwant %q in it", text, part)
		}
	}
}

// onBatch passes each batch to a function, one at a time, with its number from 1.
type onBatch struct {
	op.Runner
	handle func(n int, call *op.Call, run func() (*op.Reply, error)) (*op.Reply, error)

	mu             sync.Mutex
	batches, items int
}

// Run implements op.Runner.
func (b *onBatch) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	run := func() (*op.Reply, error) { return b.Runner.Run(ctx, call) }
	if call.Items == nil {
		return run()
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	b.batches++
	b.items += len(call.Items)
	if b.handle == nil {
		return run()
	}

	return b.handle(b.batches, call, run)
}
