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
	w := &world{Solo: testkit.New(t), t: t}
	sam, _ := w.Register(address)
	w.do(w.Admin(), "principal.permit", `{"id":%q,"permission":"cluster.admin"}`, sam)
	w.do(w.Admin(), "role.create", `{"name":"desk","permissions":["audit.read"]}`)
	entry := w.do(w.Admin(), "audit.entries", `{"operation":"role.create"}`)["items"].([]any)[0].(doc)
	login := w.do(w.As(""), "auth.login", `{"identifier":%q,"password":"Correct-Horse-7"}`, address)
	w.Clock.Advance(31 * time.Minute)
	session := w.As(w.do(w.As(""), "session.refresh", `{"refresh_token":%q}`, login["refresh_token"])["access_token"].(string))
	w.Refused(fault.StepUpRequired, session, "rollback.create", w.input(`{"entry_id":%q}`, entry["id"]))

	in := access.ActionsInput{IDs: []string{entry["id"].(string)}, Operations: []string{"rollback.create"}}
	if listed := testkit.Do(t, session, access.Actions.Call, in).Items[0].Operations; len(listed) != 1 {
		t.Errorf("the operations are %q, want the rollback", listed)
	}
}
