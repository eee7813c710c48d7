package identifier_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

// Administrators can search for users by any spelling of an address.
func TestSearchOfReleasedAccounts(t *testing.T) {
	s := testkit.Released(t)
	name := func(email string) (found []string) {
		t.Helper()
		page, err := identifier.Find.Call(t.Context(), s.Admin(), identifier.FindInput{Email: email})
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range page.Items {
			found = append(found, p.DisplayName)
		}
		return found
	}
	for email, want := range map[string][]string{
		"ANN@xn--bcher-kva.example": {"ann@bücher.example"},
		"ann@bücher\u3002example.":  {"ann@bücher.example"},
		"kim@maİl.example":          {"kim@maİl.example"},
		"kim@mail.example":          nil,
	} {
		if found := name(email); !slices.Equal(found, want) {
			t.Errorf("%s finds %q, want %q", email, found, want)
		}
	}
}

// Accounts that share an address are reported to administrators.
func TestAccountsWithOneAddress(t *testing.T) {
	s := testkit.Released(t)
	out, err := compliance.Run.Call(t.Context(), s.Admin(), compliance.RunInput{Checks: "identifier_spelling"})
	if err != nil {
		t.Fatal(err)
	}
	r := out.Items[0]
	if r.Outcome != compliance.Passed || len(r.Warnings) != 1 || !strings.Contains(r.Warnings[0], "the same identifier") {
		t.Errorf("found %+v, want one pair", r)
	}
}

// withoutLoginKey is the keyring of a node that cannot derive the digests of identifiers.
type withoutLoginKey struct{ testkit.Keyring }

func (k withoutLoginKey) Derive(label string) ([]byte, error) {
	if strings.Contains(label, "identifier-login") {
		return nil, errors.New("no key for logins")
	}

	return k.Keyring.Derive(label)
}

func TestCheckOfSpellingsFailsWithoutItsKey(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	s.Register("ann@example.com")
	s.Configure(func(c *gateway.Config) { c.Keys = withoutLoginKey{} })

	got := testkit.Checks(t, s.Admin(), "identifier_spelling")[0]
	if got.Outcome == compliance.Passed || !strings.Contains(fmt.Sprint(got), "no key for logins") {
		t.Errorf("the check without a key: got %+v, want a failure that names the cause", got)
	}
}
