package remote_test

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/transport/wire"
)

func TestIncarnationOutlastsTheProcess(t *testing.T) {
	current := make(chan string, 1)
	received := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		received <- r.Header.Get(wire.HeaderIncarnation)
		w.Header().Set(wire.HeaderIncarnation, <-current)
		w.WriteHeader(http.StatusNoContent)
	}))
	defer server.Close()

	dir := t.TempDir()
	var sent []string
	for _, run := range []struct {
		incarnation string
		version     uint64
		own         bool
	}{{"1", 3, false}, {"2", 0, false}, {"2", 3, true}, {"2", 3, false}, {"2", 3, false}} {
		pool := &remote.Pool{Incarnations: dir}
		runner, err := pool.Dial(remote.Endpoint{Servers: []string{server.URL}, OwnVersions: run.own})
		if err != nil {
			t.Fatal(err)
		}

		input, err := op.Marshal(objects.DeleteInput{ID: sample.Object, Version: run.version})
		if err != nil {
			t.Fatal(err)
		}

		current <- run.incarnation
		call := &op.Call{Op: objects.Delete.Name, Operation: objects.Delete.Operation, Input: input}
		if _, err := runner.Run(t.Context(), call); err != nil {
			t.Fatal(err)
		}
		sent = append(sent, <-received)
	}

	if want := []string{"", "", "", "1", "2"}; !slices.Equal(sent, want) {
		t.Errorf("five processes sent the incarnations %q, want %q", sent, want)
	}
}
