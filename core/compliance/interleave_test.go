package compliance_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// compareInterleaved compares an interleaved run with an ordinary one, and reports whether they found a violation.
func (s *store) compareInterleaved(state string) (failed bool) {
	s.t.Helper()
	got := compliance.RunInterleaved(s.view(), func(int, *compliance.Result) {})
	if diff := cmp.Diff(s.inParts(1_000_000), got); diff != "" {
		s.t.Errorf("with %s, the results differ (-ordinary +interleaved):\n%s", state, diff)
	}
	return slices.ContainsFunc(got, func(r compliance.Result) bool { return r.Found > 0 })
}

func TestInterleavedRunFindsTheSameDefects(t *testing.T) {
	t.Parallel()
	for _, x := range ownDefects {
		s := newStore(t)
		x.damage(s)
		if !s.compareInterleaved(x.name) {
			t.Errorf("%s was not found", x.name)
		}
	}
}

// A window has 256 rows, and 500 objects take decision_agreement more than one page.
func TestInterleavedRunFindsDamageAtTheEdgesOfWindows(t *testing.T) {
	t.Parallel()
	s := &store{Solo: testkit.Over(t, memdb.New()), t: t}
	items := slices.Repeat([]objects.CreateInput{{Type: "note", Data: op.JSON(`{}`)}}, 500)
	testkit.Do(t, s.User("alice"), objects.CreateMany.Call, objects.CreateManyInput{Items: items})
	if s.compareInterleaved("an intact store") {
		t.Error("the intact store has a violation")
	}

	for _, space := range []key.Space{key.Object, key.ObjectVersion, key.Audit} {
		var keys []key.Key
		var values []raw
		s.eachKey(space, func(k key.Key, value raw) bool {
			keys = append(keys, slices.Clone(k))
			values = append(values, slices.Clone(value))
			return true
		})

		for _, x := range []struct {
			name  string
			at    int
			value any
		}{
			{"an undecodable first row", 0, raw{0xFF}},
			{"a missing row at the end of a window", 255, nil},
			{"a row without fields at the start of a window", 256, map[int]any{}},
			{"an undecodable last row", len(keys) - 1, raw{0xFF}},
		} {
			s.put(keys[x.at], x.value)
			if state := x.name + " in " + space.Name; !s.compareInterleaved(state) {
				t.Errorf("%s was not found", state)
			}
			s.put(keys[x.at], values[x.at])
		}
	}
}
