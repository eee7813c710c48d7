package template

import (
	"encoding/json"
	"testing"
)

func TestAnIndexHasOneSpelling(t *testing.T) {
	t.Parallel()
	d := document{values: map[string][]byte{"data": []byte(`[7]`)}, arrays: map[string][]json.RawMessage{}}
	for path, want := range map[string]string{"data.0": "7", "data.00": "", "data.+0": "", "data.-0": ""} {
		if got := string(d.find(path)); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}
