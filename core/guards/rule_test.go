package guards_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestFindingsOfRules(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/rules.txt", func(t *testing.T, solo *testkit.Solo) *story.Store {
		return story.New(t, solo)
	})
}

func TestPathsIntoListsAwaitTheUpgrade(t *testing.T) {
	t.Parallel()

	const create = `una rule.create {"name":"r","rule_type":"redaction","effect":"deny","scope_id":"$org",` +
		`"conditions":{"object_type":"person","redactions":{%q:{}}}} -> %s` + "\n"

	script := `una object.create {"type":"person","data":{"contacts":[{"email":"a"}],"home":{"city":"b"}}}` + "\n"
	script += fmt.Sprintf(create, "contacts.email", "findings~upgrade-pending")
	script += fmt.Sprintf(create, "contacts[*].email", "findings!~upgrade-pending")
	script += fmt.Sprintf(create, "home.city", "findings!~upgrade-pending")

	story.New(t, testkit.At(t, 12)).Play(script)
}
