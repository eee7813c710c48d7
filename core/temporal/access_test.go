package temporal_test

import (
	"strconv"
	"testing"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// Past access rights can be queried by the owner of the object, principals with the admin level,
// auditors and administrators.
func TestAccessInThePast(t *testing.T) {
	s := setUpTeam(t)
	then := strconv.FormatUint(s.Engine.Published(), 10)
	s.removeBob()
	testkit.Do(s.t, s.Admin(), identity.Permit.Call, identity.PermitInput{ID: "zoe", Permission: op.ReadAudit})
	in := access.Question{PrincipalID: "bob", Action: "write", ObjectID: s.note.ID}
	for who, r := range map[string]op.Runner{"the owner": s.alice, "the administrator": s.Admin(), "an auditor": s.zoe} {
		if got := testkit.Do(s.t, op.Runner(at{r, then}), access.Check.Call, in); !got.Allowed {
			t.Errorf("%s is told %+v of then", who, got)
		}
		if got := testkit.Do(s.t, r, access.Check.Call, in); got.Allowed {
			t.Errorf("%s is told %+v of now", who, got)
		}
	}
	// Bob has lost access.
	_ = testkit.Fails(t, fault.NotFound, at{s.bob, then}, access.Check.Call, access.Question{PrincipalID: "alice", Action: "read", ObjectID: s.note.ID})
	visible := access.VisibleInput{PrincipalID: "bob"}
	for who, r := range map[string]op.Runner{"the administrator": s.Admin(), "an auditor": s.zoe} {
		page := testkit.Do(s.t, op.Runner(at{r, then}), access.Visible.Call, visible)
		if len(page.Items) != 1 || page.Items[0].ObjectID != s.note.ID {
			t.Errorf("%s is told %+v", who, page)
		}
	}
	_, err := access.Visible.Call(t.Context(), at{s.alice, then}, visible)
	if c := testkit.CodeOf(t, err); c != fault.PermissionDenied && c != fault.NotFound {
		t.Errorf("the owner of one object asks for all: %q", c)
	}
}
