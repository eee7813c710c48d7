package temporal_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/tests/testkit"
)

func TestRollbackIsListedIfItNeedsOnlyANewLogin(t *testing.T) {
	t.Parallel()
	w := testkit.New(t)
	sam, _ := w.Register(samAddress)
	w.Call(w.Admin(), "principal.permit", `{"id":%q,"permission":"cluster.admin"}`, sam)
	w.Call(w.Admin(), "role.create", `{"name":"desk","permissions":["audit.read"]}`)
	entry := w.Call(w.Admin(), "audit.entries", `{"operation":"role.create"}`)["items"].([]any)[0].(map[string]any)
	login := w.Call(w.As(""), "auth.login", `{"identifier":%q,"password":"Correct-Horse-7"}`, samAddress)
	w.Clock.Advance(31 * time.Minute)
	session := w.As(w.Call(w.As(""), "session.refresh", `{"refresh_token":%q}`, login["refresh_token"])["access_token"].(string))
	w.Refused(fault.StepUpRequired, session, "rollback.create", `{"entry_id":%q}`, entry["id"])

	in := access.ActionsInput{IDs: []string{entry["id"].(string)}, Operations: []string{"rollback.create"}}
	if listed := testkit.Do(t, session, access.Actions.Call, in).Items[0].Operations; len(listed) != 1 {
		t.Errorf("the operations are %q, want the rollback", listed)
	}
}

func TestRollbackIsListedIfTheModeFieldsAllowsIt(t *testing.T) {
	inBothStores(t, func(t *testing.T, c *colleagues) {
		writable := c.shared("note", `{"n":0}`)
		readable := c.Call(c.ann, "object.create", `{"type":"note","data":{},"scope_id":%q,"level":"read"}`, c.team)["id"]
		for id, want := range map[any]int{writable: 1, readable: 0} {
			c.modify(c.ann, "", id, `"set":{"n":1}`)

			in := access.ActionsInput{IDs: []string{c.newestEntry(id).(string)}, Operations: []string{"rollback.create"}}
			if listed := testkit.Do(t, c.bob, access.Actions.Call, in).Items[0].Operations; len(listed) != want {
				t.Errorf("access.actions on a colleague's change: got %q, want %d operations", listed, want)
			}
		}
	})
}
