package rest_test

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/weir-store/weir/transport/rest"
)

// The runner decides about a call without a credential if its URL names something that can be public.
func TestVisitorsReachTheRunner(t *testing.T) {
	t.Parallel()

	const digits = "01890a5d0c1e7000a000000000000003"
	for path, want := range map[string]int{
		"/v1/objects":                             http.StatusUnauthorized,
		"/v1/objects?scope_id=scp_" + digits:      http.StatusOK,
		"/v1/objects?through=obj_" + digits:       http.StatusOK,
		"/v1/objects/count?through=obj_" + digits: http.StatusOK,
	} {
		w := httptest.NewRecorder()
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
		restServe(t, func(*rest.Config) {}).ServeHTTP(w, r)
		if w.Code != want {
			t.Errorf("GET %s without a credential: got %d %s, want %d", path, w.Code, w.Body, want)
		}
	}
}
