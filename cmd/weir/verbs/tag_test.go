package verbs_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/op"
)

func TestIfMatchWithASuffix(t *testing.T) {
	want := []op.Tag{{Version: 3, View: op.TagView{Mask: 1}}}
	for _, tag := range []string{`v3-viewzaaaaaaab`, `"v3-viewzaaaaaaab"`, `W/"v3-viewzaaaaaaab-gzip"`} {
		s := &verbsShell{}
		if _, err := s.run(t, "", "object", "delete", id, "--if-match", tag); err != nil {
			t.Fatal(err)
		}

		if call := s.calls[0]; call.IfMatch != 3 || !slices.Equal(call.Tags, want) {
			t.Errorf("--if-match %s sent version %d with %v, want 3 with %v", tag, call.IfMatch, call.Tags, want)
		}
	}
}
