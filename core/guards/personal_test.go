package guards_test

import (
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestPersonalObjects(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/personal.txt", func(t *testing.T, s *testkit.Solo) *story.Store { return story.New(t, s) })
}

func TestFindingsOfQuotasLimitsPoliciesAndHolds(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/operators.txt", func(t *testing.T, s *testkit.Solo) *story.Store { return story.New(t, s) })
}

func TestPersonalObjectsBelowTheirLevel(t *testing.T) {
	t.Parallel()
	story.New(t, testkit.At(t, 12)).Play(`
		una org.update {"id":"$org","personal_objects":false} -> feature-level
		una org.create {"personal_objects":false} -> feature-level
		una object.create {"type":"note","data":{},"scope_id":"$org"} -> findings.*.code=personal-object
		root hold.place {"name":"h","scope_id":"$org"} -> findings.1.fix~level`)
}
