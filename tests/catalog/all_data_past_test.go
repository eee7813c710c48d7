package catalog_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	fixture "github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
)

// renamedCard gives a card a value at the old path in version 1, and one at the new path in version 2. The entry in
// renamed and the rule come after both.
const renamedCard = `root principal.permit {"id":"$pat","permission":"data.read"}
root principal.permit {"id":"$zoe","permission":"data.read"}
root principal.permit {"id":"$ada","permission":"data.write"}
otto@org object.create {"type":"card","data":{"n":"shown","pin":"hush-1"}} card=id
otto@org object.create {"type":"deck","data":{"top":"$card"}} deck=id first=@
otto object.patch {"id":"$card","patch":{"pin":null,"code":"hush-2"}} second=@
otto object.patch {"id":"$card","patch":{"code":"hush-3"}}
root contract.set {"type":"card","schema":{},"renamed":{"data.pin":"data.code"}}
root principal.forbid {"id":"$zoe","permission":"data.read"}
una rule.create {"name":"r","rule_type":"redaction","effect":"deny","scope_id":"$org","reach":"organization",` +
	`"conditions":{"redactions":{%q:{}}},"targets":[{"target_type":"scope","target_id":"$org"}]}`

// pastReads are reads with all_data, with a text of their results. at reports that they are made at earlier revisions.
var pastReads = []struct {
	op, input, want string
	at              bool
}{
	{"object.get", `"id":"CARD"`, "shown", true},
	{"object.get", `"id":"CARD","version":1`, "shown", true},
	{"object.get", `"id":"CARD","version":1`, "shown", false},
	{"object.get", `"id":"CARD","version":2`, "shown", false},
	{"object.get", `"id":"DECK","expand":"data.top"`, "shown", true},
	{"object.list", `"type":"card"`, "shown", true},
	{"object.list", `"type":"card","order":"data.pin"`, "shown", true},
	{"object.list", `"type":"card","search":"hush"`, `"items":[]`, true},
	{"object.list", `"type":"card","filter":"data.pin = 'hush-1' OR data.code = 'hush-2'"`, `"items":[]`, true},
	{
		"object.list", `"type":"deck","filter":"data.top IN (SELECT id FROM card WHERE data.pin = 'hush-1')"`,
		`"items":[]`, true,
	},
	{"object.count", `"type":"card","filter":"data.pin = 'hush-1' OR data.code = 'hush-2'"`, `"count":0`, true},
	{"object.count", `"type":"card","group_by":"data.pin"`, `"count":1`, true},
	{"object.count", `"type":"card","group_by":"data.code"`, `"count":1`, true},
	{"object.export", `"type":"card","versions":true`, "shown", false},
	{"object.export", `"type":"card"`, "shown", true},
	{"object.render", `"type":"card","format":"json","as_of":"REVISION"`, "shown", false},
}

func TestAllDataHidesRenamedFieldsInThePast(t *testing.T) {
	t.Parallel()

	for _, hidden := range []string{"data.pin", "data.code"} {
		s := fixture.Open(t, testkit.NewSealed(t))
		s.Play(fmt.Sprintf(renamedCard, hidden))

		for _, revision := range []string{s.Names["first"], s.Names["second"]} {
			names := strings.NewReplacer("CARD", s.Names["card"], "DECK", s.Names["deck"], "REVISION", revision)

			for _, read := range pastReads {
				call := op.Call{Op: read.op, Input: op.JSON(`{"all_data":true,` + names.Replace(read.input) + `}`)}
				if read.at {
					call.At = revision
				}

				what := fmt.Sprintf("with %s hidden, %s %s at %q", hidden, call.Op, call.Input, call.At)
				if reply, err := s.Do("pat", call); err != nil {
					t.Errorf("%s failed: %v", what, err)
				} else if got := string(reply.Output); strings.Contains(got, "hush") || !strings.Contains(got, read.want) {
					t.Errorf("%s = %s, want %s and no hidden value", what, got, read.want)
				}

				// zoe had data.read at that revision, and otto owns the objects.
				for _, caller := range []string{"zoe", "ada", "otto", "root"} {
					if _, err := s.Do(caller, call); !fault.Is(err, fault.PermissionDenied) {
						t.Errorf("%s by %s: got %v, want permission-denied", what, caller, err)
					}
				}
			}
		}
	}
}
