package gateway_test

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// strictScript uses holds: one on an unknown actor has a finding until the principal exists.
const strictScript = `
root hold.place {"name":"a","actor_id":"kim","strict":true} -> validation-failed items.*.code=target-unknown
root hold.list {} -> items.#=0

# A batch is examined after its last operation.
root batch {"items":[` + strictHold + `,{"op":"principal.create","input":{"id":"kim","kind":"service"}}]} -> ` +
	`results.0.findings=

# A refusal names the operation, and undoes the earlier ones.
root batch {"items":[` + newTeam + `,` + holdOfTeam + `]} -> validation-failed members~index items.*.code=hold-group
root hold.list {} -> items.#=1

# Only a strict operation refuses its batch.
root batch {"items":[{"op":"hold.place","input":{"name":"c","actor_id":"lee"}},` + strictHold + `]} -> ` +
	`results.0.findings.*.code=target-unknown results.1.findings=

# A repeat gets the first result, also if the call would be refused now.
root scope.create {"name":"top"} top=id
root#key hold.place {"name":"d","scope_id":"$top","strict":true} at=placed_at -> findings=
root scope.create {"name":"below","parent_id":"$top"}
root#key hold.place {"name":"d","scope_id":"$top","strict":true} -> placed_at=$at findings.*.code=scopes-below
root#other hold.place {"name":"d","scope_id":"$top","strict":true} -> validation-failed

# A refusal stores nothing under its key.
root#other hold.place {"name":"d","scope_id":"$top"} -> findings.*.code=scopes-below

# Other refusals come first.
zoe hold.place {"name":"e","actor_id":"lee","strict":true} -> permission-denied

# The rehearsal of a strict batch can write content.
root batch {"items":[{"op":"object.create","input":{"type":"note","data":{"n":1}}},` + holdOfObject + `]} -> ` +
	`results.0.data.n=1 results.1.findings=`

const (
	strictHold   = `{"op":"hold.place","input":{"name":"a","actor_id":"kim","strict":true}}`
	newTeam      = `{"op":"principal.create","input":{"kind":"team"}}`
	holdOfTeam   = `{"op":"hold.place","input":{"name":"b","actor_id":{"$result":[0,"id"]},"strict":true}}`
	holdOfObject = `{"op":"hold.place","input":{"name":"f","target_id":{"$result":[0,"id"]},"strict":true}}`
)

func TestStrictRefusesBeforeTheLog(t *testing.T) {
	t.Parallel()
	for name, open := range map[string]func(t *testing.T) *testkit.Solo{
		"plain":    func(t *testing.T) *testkit.Solo { return testkit.New(t) },
		"sealed":   func(t *testing.T) *testkit.Solo { return testkit.NewSealed(t) },
		"level 12": func(t *testing.T) *testkit.Solo { return testkit.At(t, 12) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			story.New(t, open(t)).Play(strictScript)
		})
	}
}

// laggingLog is the log of a node that does not reach the revisions of its commands in time.
type laggingLog struct {
	gateway.Log
	waits *atomic.Int64
}

func (l laggingLog) WaitRevision(context.Context, uint64) error {
	l.waits.Add(1)
	return fault.New(fault.DependencyUnavailable, "the node is behind")
}

func TestOnlyPossibleFindingsWaitForTheRevision(t *testing.T) {
	t.Parallel()
	s := story.New(t, testkit.New(t))
	s.Play(`
		una scope.create {"name":"own"} own=id
		una object.create {"type":"note","data":{}} personal=id
		una@org object.create {"type":"note","data":{}} owned=id
		eve org.update {"id":"$rival","owns_objects":true}`)

	var waits atomic.Int64
	s.Solo.Configure(func(c *gateway.Config) { c.Log = laggingLog{c.Log, &waits} })
	s.Play(`
		una object.create {"type":"note","data":{}}
		una object.create {"type":"note","data":{},"scope_id":"$own"}
		una@org object.create {"type":"note","data":{},"scope_id":"$org"}
		eve object.create {"type":"note","data":{},"scope_id":"$rival"}
		eve object.create_many {"items":[{"type":"note","data":{}}],"scope_id":"$rival"}
		una scope.project {"id":"$own","object_id":"$personal"}
		una scope.project {"id":"$org","object_id":"$owned"}
		una org.update {"id":"$org","name":"Acme Ltd"}`)
	if got := waits.Load(); got != 0 {
		t.Errorf("calls that cannot have findings waited %d times for a revision, want 0", got)
	}

	s.Play(`una scope.project {"id":"$org","object_id":"$personal"} -> status=active findings.*.code=not-examined`)
}
