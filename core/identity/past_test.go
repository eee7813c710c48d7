package identity_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// Access rules look at the present, so they admit a read of a revision at which the record did not exist.
func TestRecordsAreNotFoundBeforeTheirCreation(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	before := fmt.Sprint(s.Published())
	ann := s.User(annID)
	s.User(benID)
	key := testkit.Do(t, ann, apikey.Create.Call, apikey.CreateInput{PrincipalID: annID, Name: "test"}).Key
	edge := testkit.Do(t, s.Admin(), relation.Add.Call, relation.AddInput{ParentID: benID, ChildID: annID, Label: "knows"})

	for name, in := range map[string]any{
		"principal.me":     identity.MeInput{},
		"user.get":         account.GetInput{ID: annID},
		"key.get":          apikey.GetInput{ID: key.ID},
		"relationship.get": relation.GetInput{ID: edge.ID},
	} {
		s.Call(ann, name, in)

		_, err := testkit.Try(t, ann, op.Call{Op: name, At: before}, in)
		testkit.ExpectCode(t, name+" before the creation", err, fault.NotFound)
	}
}
