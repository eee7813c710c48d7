package access_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// The decision looks for the agent's environment at a revision at which the agent did not exist.
func TestAgentChecksAccessBeforeItsCreation(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	user := s.User("usr_01890a5d0c1e7000a000000000000001")
	note := s.Call(user, "object.create", `{"type":"note","data":{}}`)["id"]
	before := op.Call{Op: "access.check", At: fmt.Sprint(s.Published())}

	created := testkit.Do(t, user, agent.Create.Call, agent.CreateInput{Name: "assistant"})
	decision := testkit.Call(t, s.As(created.Token), before, `{"action":"update","object_id":%q}`, note)

	if decision["allowed"] != true {
		t.Errorf("access.check of the user's note returned %v, want it allowed", decision)
	}
}
