package quota_test

import (
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/tests/testkit"
)

// The results of commands are stored, so all nodes must encode them in the same way. They omit soft
// quotas while some nodes do not support them.
func TestAnswersMatchOlderNodes(t *testing.T) {
	for level, want := range map[uint64]string{
		4: `{"metric":"members","limit":25,"used":1}`,
		5: `{"metric":"members","limit":25,"used":1,"soft":false,"resets_at":null}`,
	} {
		s := testkit.At(t, level)
		made, err := org.Create.Call(t.Context(), s.User("usr_01890a5d0c1e7000a0000000000000b0"), org.CreateInput{})
		if err != nil {
			t.Fatal(err)
		}
		reply, err := s.Admin().Run(t.Context(), &op.Call{Op: quota.Set.Name, Input: op.JSON(`{"id":"` + string(made.Org.ID) + `","members":25}`)})
		if err != nil {
			t.Fatal(err)
		}
		var out struct{ Quotas []op.JSON }
		if err := op.Unmarshal(reply.Output, &out); err != nil || string(out.Quotas[0]) != want {
			t.Errorf("at level %d: %s, want %s (%v)", level, out.Quotas[0], want, err)
		}
	}
}
