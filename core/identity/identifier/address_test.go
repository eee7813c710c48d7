package identifier_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/stage"
)

func TestAddressSyntax(t *testing.T) {
	t.Parallel()

	for _, address := range []string{
		"ann", "@example.com", "ann@", "ann@bob@example.com", "Ann <ann@example.com>", "ann@example.com\r\nBcc: x",
		strings.Repeat("a", 320) + "@example.com",
	} {
		testkit.ExpectCode(t, address, identifier.CheckAddress(address).ErrorOrNil(), fault.ValidationFailed)
	}

	testkit.ExpectCode(t, "an address", identifier.CheckAddress(" Ann.O'Neil+x@example.com ").ErrorOrNil(), "")
}

func TestUnverifiedIdentifierYieldsOnlyToAVerifiedOne(t *testing.T) {
	t.Parallel()
	s := newIdentifierStage(t)
	assume := func(user urn.ID, want fault.Code) {
		t.Helper()
		s.Change(func(tx *op.Tx) {
			f := identifier.BindUnverified(tx, user, named("a@x"))
			testkit.ExpectCode(t, "assume for "+string(user), f.ErrorOrNil(), want)
		})
	}

	assume(ann, "")
	assume(bea, fault.IdentifierInUse)
	testkit.EqualText(t, holder(s, "a@x"), ann)

	bind(t, s, bea, "a@x", "")
	testkit.EqualText(t, holder(s, "a@x"), bea)
	testkit.EqualText(t, len(stage.Must(s, ann, identifier.List.Call, identifier.ListInput{ID: ann}).Items), 0)
}

// An erasure deletes the state of the addresses that its subject had, but not if another user has one now.
func TestFormerIdentifiers(t *testing.T) {
	t.Parallel()
	s := newIdentifierStage(t)
	bind(t, s, ann, "own@x", "")
	bind(t, s, ann, "passed@x", "")
	s.SetLifecycle(ann, identity.Archived)
	bind(t, s, bea, "passed@x", "")

	for text, want := range map[string]bool{"own@x": true, "passed@x": false, "unused@x": false} {
		s.Look(func(v state.View) {
			if got := identifier.Had(v, ann, named(text).Login); got != want {
				t.Errorf("Ann was the last to have %s: got %t, want %t", text, got, want)
			}
		})
	}
}

func TestIdentifiersOverTimeAreLimited(t *testing.T) {
	t.Parallel()
	s := newIdentifierStage(t)

	s.Change(func(tx *op.Tx) {
		for i := range 1000 {
			testkit.ExpectCode(t, "an address", identifier.Bind(tx, ann, named(fmt.Sprint(i, "@x"))).ErrorOrNil(), "")
		}

		testkit.ExpectCode(t, "one more", identifier.Replace(tx, ann, named("more@x")).ErrorOrNil(), fault.LimitExceeded)
	})
}

func TestListOfIdentifiersRejectsAForeignCursor(t *testing.T) {
	t.Parallel()
	s := newIdentifierStage(t)

	in := identifier.ListInput{ID: ann, Paging: op.Paging{Cursor: "x"}}
	_, err := identifier.List.Call(t.Context(), s.As(ann), in)
	testkit.ExpectCode(t, "a list with the cursor x", err, fault.InvalidCursor)
}

func TestUserWithoutIdentifiersHasNoHistoryOfThem(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	s.User(ann)

	s.Refused(fault.NotFound, s.Admin(), "rollback.create", guard.Back(identifier.Entity, ann, s.Published()))
}

func TestSearchByAddressReportsOutages(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)

	guard.ReportsOutages(t, s, s.Root, "principal.admin_list", identifier.FindInput{Email: signin.Email})
}
