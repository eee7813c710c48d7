package identity_test

import (
	"context"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// Requests by the first administrator, in order.
func TestPrincipals(t *testing.T) {
	s := testkit.New(t)
	tests := []struct {
		name, op, input string
		code            fault.Code
	}{
		{"a user", "principal.create", `{"id":"alice","kind":"user"}`, ""},
		{"an id that is taken", "principal.create", `{"id":"alice","kind":"user"}`, fault.AlreadyExists},
		{"the cluster's own id", "principal.create", `{"id":"system","kind":"user"}`, fault.AlreadyExists},
		{"an id that is made", "principal.create", `{"kind":"agent"}`, ""},
		{"its name is registered", "registry.get_by_urn", `{"urn":"weir:principal:identity:user:alice:1"}`, ""},
		{"a name that is not", "registry.get_by_urn", `{"urn":"weir:principal:identity:user:bob:1"}`, fault.NotFound},
		{"the last administrator", "principal.forbid", `{"id":"root","permission":"cluster.admin"}`, fault.PreconditionFailed},
		{"another one", "principal.permit", `{"id":"alice","permission":"cluster.admin"}`, ""},
		{"again", "principal.permit", `{"id":"alice","permission":"cluster.admin"}`, ""},
		{"what there is not", "principal.permit", `{"id":"alice","permission":"everything"}`, fault.ValidationFailed},
		{"nobody", "principal.permit", `{"id":"zoe","permission":"audit.read"}`, fault.NotFound},
		{"no longer the last", "principal.forbid", `{"id":"root","permission":"cluster.admin"}`, ""},
		{"no longer one at all", "principal.create", `{"id":"bob","kind":"user"}`, fault.PermissionDenied},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := s.Admin().Run(context.Background(), &op.Call{Op: test.op, Input: op.JSON(test.input)})
			if (test.code == "") != (err == nil) || (err != nil && !fault.Is(err, test.code)) {
				t.Errorf("got %v, want %q", err, test.code)
			}
		})
	}
}

func TestSearchByName(t *testing.T) {
	s := testkit.New(t)
	if _, err := identity.Create.Call(t.Context(), s.Admin(), identity.CreateInput{ID: "usr7", Kind: identity.KindUser, DisplayName: "Ann Éluard"}); err != nil {
		t.Fatal(err)
	}
	for query, want := range map[string]int{"ann": 1, "élu": 1, "USR7": 1, "anna": 0} {
		page, err := identity.List.Call(t.Context(), s.Admin(), identity.ListInput{Query: query})
		if err != nil || len(page.Items) != want {
			t.Errorf("%q finds %d, %v, want %d", query, len(page.Items), err, want)
		}
	}
}
