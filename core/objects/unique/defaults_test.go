package unique_test

import (
	"bytes"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestValuesDistinguishUpsertsThatOmitADefault(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	story.Unseeded(t, s).Play(`
		root contract.set {"type":"lead","defaults":true,"schema":{"properties":{"plan":{"default":"free"}}}}
		root unique.create {"type":"lead","name":"once","paths":["data.name","data.plan"],"per":"cluster"}
		index`)

	err := s.Confirmed(t.Context(), func(v *op.View) error {
		values := func(text string) []byte {
			data, _ := canon.Parse([]byte(text))
			return unique.Values(v, "once", "lead", "", data)
		}

		if ann, bob := values(`{"name":"Ann"}`), values(`{"name":"Bob"}`); bytes.Equal(ann, bob) {
			t.Errorf("Values returns %q for two names, want different results", ann)
		}

		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
