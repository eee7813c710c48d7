//go:build e2e

package python_test

import (
	"net/http"
	"net/http/httptest"
	"os/exec"
	"testing"

	"github.com/weir-store/weir/tests/skip"
)

// TestPythonRepeatsOnlyWhatMayHelp has the generated client call a server that
// refuses at first.
func TestPythonRepeatsOnlyWhatMayHelp(t *testing.T) {
	t.Parallel()
	python3 := skip.Without(t, "python3")
	_, dir := generate(t)
	for _, row := range []struct {
		name, problem, script string
		calls                 int
	}{
		{"what may succeed later", `{"code":"no-leader","retryable":true}`, `assert store.object.create(type="a", data={}) == {"id": "x"}`, 3},
		{"what will fail again", `{"code":"maintenance","retryable":false}`, `refused(store.object.create, type="a", data={})`, 1},
		{"what says nothing", `<html>`, `refused(store.object.get, "x")`, 1},
	} {
		t.Run(row.name, func(t *testing.T) {
			calls, keys := 0, map[string]bool{}
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				calls++
				keys[r.Header.Get("Idempotency-Key")] = true
				w.Header().Set("Content-Type", "application/json")
				text := `{"id":"x"}`
				if calls < 3 {
					w.WriteHeader(http.StatusServiceUnavailable)
					text = row.problem
				}
				if _, err := w.Write([]byte(text)); err != nil {
					t.Error(err)
				}
			}))

			defer server.Close()
			script := "import sys\nsys.path.insert(0, sys.argv[1])\nimport weir\nstore = weir.Client(sys.argv[2], 'k')\n" +
				"def refused(call, *a, **k):\n    try:\n        call(*a, **k)\n    except weir.Problem as p:\n        assert p.status == 503\n    else:\n        raise AssertionError\n" + row.script

			if out, err := exec.CommandContext(t.Context(), python3, "-c", script, dir, server.URL).CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}

			if calls != row.calls || len(keys) != 1 {
				t.Errorf("%d calls with %d keys, want %d with one", calls, len(keys), row.calls)
			}
		})
	}
}
