package jepsen

import (
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/jepsen/workload"
	"github.com/weir-store/weir/tests/testkit"
)

func clusterOf(s *testkit.Solo, root string) *workload.Cluster {
	connect := func(_, token string) op.Runner { return s.As(token) }
	return &workload.Cluster{Nodes: []string{"solo"}, Root: root, Connect: connect, Patience: time.Minute}
}

// workloadsWithoutHTTP omits the workload for files, which needs a server.
func workloadsWithoutHTTP() []workload.Workload {
	return slices.DeleteFunc(Workloads(), func(w workload.Workload) bool { return w.Name() == "files" })
}

func TestOnlyWorkloadsThatTheClusterLacksAreSkipped(t *testing.T) {
	t.Parallel()

	afterLevel6 := []string{"policies", "contracts", "bank", "queue", "secrets", "release", "usage"}
	for name, c := range map[string]struct {
		store *testkit.Solo
		want  []string
	}{
		"newest level": {store: testkit.New(t)},
		"level 6":      {store: testkit.At(t, 6), want: afterLevel6},
	} {
		loads := workloadsWithoutHTTP()
		if err := prepare(t.Context(), loads, clusterOf(c.store, c.store.Root)); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var got []string
		for _, w := range loads {
			if _, ok := w.(skipped); !ok {
				continue
			}
			result, err := w.Judge(t.Context(), &workload.End{})
			if err != nil || result.Verdict != workload.Skipped || !result.Passed() {
				t.Errorf("%s: the result is %+v, %v", name, result, err)
			}
			got = append(got, result.Name)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: skipped %q, want %q", name, got, c.want)
		}
	}
}

func TestARefusedPreparationEndsTheRun(t *testing.T) {
	t.Parallel()
	cluster := clusterOf(testkit.New(t), "an unknown token")
	for _, w := range workloadsWithoutHTTP() {
		err := prepare(t.Context(), []workload.Workload{w}, cluster)
		if err == nil && w.Name() != "sessions" { // which prepares nothing
			t.Errorf("%s was prepared or skipped without a valid token", w.Name())
		}
	}
}
