package rename_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// newContacts returns a sealed store with contacts that otto reads, whose phone is unique and hidden from otto.
func newContacts(t *testing.T, count int) (s *story.Store, ids []urn.ID) {
	t.Helper()

	s = story.New(t, testkit.NewSealed(t))
	s.Play(`una@org scope.create {"name":"team","parent_id":"$org"} team=id
		una scope.add_member {"id":"$team","principal_id":"$otto","role":"viewer"}
		root rule.create {"name":"hide","rule_type":"redaction","effect":"deny","conditions":{"redactions":{"data.mobile":{}}}} rule=id
		root rule.bind {"id":"$rule","target_type":"object_type","target_id":"contact"}
		root unique.create {"type":"contact","name":"phone","paths":["data.phone"],"per":"cluster"}
		index`)

	for i := range count {
		const line = `una@org object.create {"type":"contact","data":{"phone":"secret-%d"},"scope_id":"$team"} id=id at=@`

		s.Play(fmt.Sprintf(line, i))
		ids = append(ids, urn.ID(s.Names["id"]))
	}

	return s, ids
}

func TestMigrationBesideOldClients(t *testing.T) {
	t.Parallel()

	s, ids := newContacts(t, size.Of(600, 5000))
	s.Play(`root contract.set {"type":"contact","schema":{},"renamed":{"data.phone":"data.mobile"}}`)

	moved := 0
	for some := range slices.Chunk(ids, 100) {
		var items []string
		for _, id := range some {
			const item = `{"op":%q,"input":{"id":%q,"patch":{"phone":null,"mobile":"secret-%d"}}}`

			items = append(items, fmt.Sprintf(item, objects.Patch.Name, id, moved))
			moved++
		}

		s.Play(fmt.Sprintf(`una %s {"items":[%s]}`, op.Batch, strings.Join(items, ",")))
		s.Play(fmt.Sprintf(`una@org object.create {"type":"contact","data":{"phone":"secret-%d"}} -> already-exists
			una object.update {"id":%q,"data":{"phone":"secret-%[1]d"}}
			una@org object.create {"type":"contact","data":{"mobile":"secret-%[1]d"}} -> already-exists
			otto object.get_version {"id":%[2]q,"version":1} -> !~secret
			otto object.get_version {"id":%[2]q,"version":2} -> !~secret`, moved-1, some[len(some)-1]))

		if moved == len(ids)/2 {
			s.Play("index")
		}
	}

	s.Play(`otto object.list {"type":"contact","search":"secret"} -> items.#=0
		root unique.list {"type":"contact"} -> items.0.status=active !~duplicate`)
	s.Comply()
}

func TestReadOfThePastUsesTheNewestEntries(t *testing.T) {
	t.Parallel()

	s, ids := newContacts(t, 1)
	s.Play(`root contract.set {"type":"contact","schema":{},"renamed":{"data.phone":"data.mobile"}}`)

	for name, input := range map[string]string{
		"object.get":  fmt.Sprintf(`{"id":%q}`, ids[0]),
		"object.list": `{"type":"contact","filter":"data.phone IS NULL"}`,
	} {
		reply, err := s.Do("otto", op.Call{Op: name, Input: op.JSON(input), At: s.Names["at"]})
		if err != nil {
			t.Fatalf("%s before the entry failed: %v", name, err)
		}

		if got := string(reply.Output); !strings.Contains(got, `"phone":"[REDACTED]"`) {
			t.Errorf("%s before the entry = %s, want the object with a hidden phone", name, got)
		}
	}
}

func TestReviewsReachTheConstraintsOfManyOrganizations(t *testing.T) {
	t.Parallel()

	s := story.New(t, testkit.New(t))
	for i := range 260 {
		s.Play(fmt.Sprintf(`una@org unique.create {"type":"t%d","name":"n","paths":["data.n"],"per":"organization"}`, i))
	}

	s.Play(`eve@rival object.create {"type":"z","data":{"mobile":1}}
		eve@rival unique.create {"type":"z","name":"phone","paths":["data.phone"],"per":"organization"}
		index
		root contract.set {"type":"z","schema":{},"renamed":{"data.phone":"data.mobile"}}
		index
		eve@rival object.create {"type":"z","data":{"phone":1}} -> already-exists`)
}
