package client_test

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/loopback/weirclient"
	"github.com/weir-store/weir/transport/wire"
)

// A change that names a version comes with the incarnation in which the version was read;
// other calls do not depend on it.
func TestVersionsBelongToAnIncarnation(t *testing.T) {
	incarnation, sent := "", []string{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		expected := r.Header.Get(wire.HeaderIncarnation)
		sent = append(sent, expected)
		w.Header().Set("Content-Type", wire.JSONType)
		if incarnation != "" { // servers of the first release name none
			w.Header().Set(wire.HeaderIncarnation, incarnation)
		}
		if expected != "" && expected != incarnation {
			w.WriteHeader(http.StatusPreconditionFailed)
		}
		_, _ = w.Write([]byte(`{}`))
	}))
	defer server.Close()
	c, err := weirclient.New([]string{server.URL}, "", client.Attempts(1))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	id := urn.ID("obj_01890a5d0c1e7000a000000000000003")
	get := func() error {
		_, err := objects.Get.Call(t.Context(), c, objects.GetInput{ID: id})
		return err
	}
	update := func(version uint64) func() error {
		return func() error {
			_, err := objects.Update.Call(t.Context(), c, objects.UpdateInput{ID: id, Data: op.JSON(`{"version":3}`), Version: version})
			return err
		}
	}
	batch := func() error {
		_, err := c.Run(t.Context(), &op.Call{Items: []op.Item{{Op: "object.update", Input: op.JSON(`{"id":"` + string(id) + `","version":3}`)}}})
		return err
	}
	for _, row := range []struct {
		name, incarnation string
		call              func() error
		sent              string
		refused           bool
	}{
		{"a server that names none", "", update(3), "", false},
		{"the first answer", "1", get, "", false},
		{"a version", "1", update(3), "1", false},
		{"no version", "1", update(0), "", false},
		{"a read after the restore", "2", get, "", false},
		{"a version from before", "2", update(3), "1", true},
		{"a version after that", "2", update(3), "2", false},
		{"a version in a batch", "3", batch, "2", true},
	} {
		incarnation, sent = row.incarnation, nil
		if err := row.call(); (err != nil) != row.refused || !slices.Equal(sent, []string{row.sent}) {
			t.Errorf("%s: sent %q, %v", row.name, sent, err)
		}
	}
}
