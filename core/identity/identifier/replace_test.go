package identifier_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

type params = map[string]any

func TestRollbackRestoresNoAddress(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)
	before := s.Published()
	ann.MoveTo(signin.NewEmail)
	bob := signin.SignUp(s, signin.Email)
	rollbacks := []params{{"target": ann.ID, "entity": "identifier", "at": fmt.Sprint(before)}}
	for _, entry := range s.Call(s.Admin(), "audit.entries", params{"entity": "identifier", "target_id": ann.ID})["items"].([]any) {
		rollbacks = append(rollbacks, params{"entry_id": entry.(params)["id"]})
	}
	for _, in := range rollbacks {
		if _, err := testkit.Try(t, s.Admin(), op.Call{Op: "rollback.create"}, in); err == nil {
			t.Errorf("the rollback %v has succeeded", in)
		}
	}
	testkit.EqualText(t, []any{ann.Address(), bob.Address()}, []any{signin.NewEmail, signin.Email})
	s.Verify()
}

func TestFormerAddressesAreLimited(t *testing.T) {
	if size.Of(true, false) {
		t.Skip("it takes seconds, so it runs only at full size")
	}
	t.Parallel()
	s := testkit.New(t)
	id := s.Call(s.Admin(), "user.create", params{})["id"]
	for i := range 1000 {
		s.Call(s.Admin(), "user.update", params{"id": id, "email": fmt.Sprint(i, signin.Email)})
	}
	s.Refused(fault.LimitExceeded, s.Admin(), "user.update", params{"id": id, "email": signin.Email})
	s.Call(s.Admin(), "user.update", params{"id": id, "email": fmt.Sprint(7, signin.Email)})
}
