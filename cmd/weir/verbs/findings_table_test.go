package verbs_test

import (
	"testing"

	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/op"
)

func TestWithoutFindings(t *testing.T) {
	t.Parallel()
	const found = `"findings":[{"code":"c","pointer":"","detail":"d","fix":"f"}]`
	for _, c := range []struct{ output, want string }{
		{`{"z":1,"warning":"d; f",` + found + `,"a":2}`, `{"z":1,"a":2}`},
		{`{"warning":"deprecated; d; f",` + found + `}`, `{"warning":"deprecated"}`},
		{`{"warnings":["other","d; f"],` + found + `}`, `{"warnings":["other"]}`},
		{`{"items":[{"id":"x","warning":"d; f"}],` + found + `}`, `{"items":[{"id":"x"}]}`},
		{`{"results":[{"warnings":["d; f"],` + found + `},{"id":"x"}]}`, `{"results":[{},{"id":"x"}]}`},
		{`{"findings":[{"code":"backup"}]}`, `{"findings":[{"code":"backup"}]}`},
	} {
		if got := verbs.WithoutFindings(op.JSON(c.output)); string(got) != c.want {
			t.Errorf("WithoutFindings(%s) = %s, want %s", c.output, got, c.want)
		}
	}
}
