package client_test

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/loopback/weirclient"
	"github.com/weir-store/weir/transport/wire"
)

// The table in tests/webapps has the other cases of incarnations.
func TestIncarnationOfTheFirstResponse(t *testing.T) {
	id := urn.ID("obj_01890a5d0c1e7000a000000000000003")
	for _, row := range []struct {
		name, incarnation string
		read              *op.Operation
	}{
		{"a node of the first release names none", "", objects.List.Operation},
		{"a list", "2", objects.List.Operation},
		{"a stream of events", "2", events.Stream.Operation},
	} {
		t.Run(row.name, func(t *testing.T) {
			var sent []string
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				sent = append(sent, r.Header.Get(wire.HeaderIncarnation))
				w.Header().Set("Content-Type", wire.JSONType)
				if row.incarnation != "" {
					w.Header().Set(wire.HeaderIncarnation, row.incarnation)
				}
				_, _ = w.Write([]byte(`{}`))
			}))
			defer server.Close()
			c, err := weirclient.New([]string{server.URL}, "", client.Attempts(1))
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			reply, err := c.Run(t.Context(), &op.Call{Op: row.read.Name, Operation: row.read})
			if err == nil && reply.Feed != nil {
				err = reply.Feed.Close()
			}
			if err == nil {
				_, err = objects.Update.Call(t.Context(), c, objects.UpdateInput{ID: id, Data: op.JSON(`{}`), Version: 3})
			}
			if want := []string{"", row.incarnation}; err != nil || !slices.Equal(sent, want) {
				t.Errorf("sent %q, want %q: %v", sent, want, err)
			}
		})
	}
}
