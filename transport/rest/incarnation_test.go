package rest_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/weir-store/weir/transport/rest"
	"github.com/weir-store/weir/transport/wire"
)

// A change that depends on a version of another incarnation is rejected before it runs.
func TestIncarnations(t *testing.T) {
	for _, row := range []struct {
		name     string
		current  uint64
		expected []string
		status   int
		named    string
	}{
		{"an old client", 3, nil, 200, "3"},
		{"the same", 3, []string{"3"}, 200, "3"},
		{"before the restore", 3, []string{"2"}, 412, "3"},
		{"not a number", 3, []string{"v3"}, 400, "3"},
		{"two", 3, []string{"3", "2"}, 400, "3"},
		{"a node without a cluster", 0, []string{"2"}, 200, ""},
	} {
		runner := &stub{}
		h := restServe(t, func(c *rest.Config) { c.Runner, c.Incarnation = runner, func() uint64 { return row.current } })
		r := httptest.NewRequest(http.MethodPut, "/v1/objects/"+restObject, strings.NewReader(`{"data":{}}`))
		r.Header = http.Header{"Authorization": {bearer}, "Content-Type": {wire.JSONType}, "If-Match": {`"v31"`}}
		if row.expected != nil {
			r.Header[wire.HeaderIncarnation] = row.expected
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if w.Code != row.status || w.Header().Get(wire.HeaderIncarnation) != row.named || (runner.call != nil) != (row.status == http.StatusOK) {
			t.Errorf("%s: %d, incarnation %q: %s", row.name, w.Code, w.Header().Get(wire.HeaderIncarnation), w.Body)
		}
	}
}
