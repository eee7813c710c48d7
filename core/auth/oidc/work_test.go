package oidc_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/auth/oidc"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestLinksOfAUserAreLimited(t *testing.T) {
	t.Parallel()
	const limit = 100
	for level, want := range map[uint64]struct {
		refusal fault.Code
		links   int
	}{feature.WorkBudget.Level() - 1: {"", limit + 2}, feature.WorkBudget.Level(): {fault.LimitExceeded, limit}} {
		s := testkit.At(t, level)
		set(t, s, func(in *oidc.SetInput) { in.Domains = []string{"example.com"} })
		first, err := finish(t, s, start(t, s), authAnn)
		testkit.ExpectCode(t, "the first login", err, "")
		s.Clock.Advance(time.Second)
		user := s.As(first.AccessToken)
		link := func(n int) error {
			back := start(t, s)
			back.Code = fmt.Sprintf("subject=linked%d", n)
			_, err := oidc.Link.Call(t.Context(), user, oidc.LinkInput{Back: back})
			return err
		}

		list := func() []oidc.Linked {
			out, err := oidc.ListLinks.Call(t.Context(), user, oidc.LinksInput{})
			testkit.ExpectCode(t, "the list", err, "")
			return out.Links
		}

		oldest := list()[0]
		for n := 1; n < limit; n++ {
			testkit.ExpectCode(t, "a link within the limit", link(n), "")
		}

		testkit.ExpectCode(t, "a link beyond the limit", link(limit), want.refusal)
		testkit.ExpectCode(t, "an existing link", link(1), "")
		_, err = finish(t, s, start(t, s), "subject=2&email=ann@example.com&verified=true")
		testkit.ExpectCode(t, "a login that adds a link", err, "")
		testkit.EqualText(t, []any{len(list()), slices.Contains(list(), oldest)}, []any{want.links, level < feature.WorkBudget.Level()})
		s.Verify()
	}
}

func TestRevokeAllRemovesProvidersInSteps(t *testing.T) {
	t.Parallel()
	for name, redirect := range map[string]string{"many": "", "large": strings.Repeat("x", 2000)} {
		t.Run(name, func(t *testing.T) {
			s := configured(t, asIs)
			owner, names := s.User(bob), []urn.ID{"acme"}
			for range 130 {
				made, err := org.Create.Call(t.Context(), owner, org.CreateInput{})
				testkit.ExpectCode(t, "the organization", err, "")
				_, err = oidc.SetOf.Call(t.Context(), owner, oidc.SetOfInput{OrgID: made.Org.ID, Settings: oidc.Settings{
					Issuer: "https://login.example", ClientID: "weir", Redirects: slices.Repeat([]string{"https://weir.example/" + redirect}, 16),
				}})
				testkit.ExpectCode(t, "its provider", err, "")
				names = append(names, made.Org.ID)
			}
			in := auth.RevokeAllInput{KeyID: "pat_01890a5d0c1e7000a000000000000099", Digest: strings.Repeat("0", 64)}
			for range names {
				var out auth.RevokedAll
				testkit.ExpectCode(t, "the output", op.Unmarshal(s.System(auth.RevokeAll.Operation, in), &out), "")
				in.After = out.Next
				if out.Next == "" {
					break
				}
			}
			testkit.EqualText(t, in.After, "")
			for _, name := range names {
				_, err := oidc.Start.Call(t.Context(), s.As(""), oidc.StartInput{Provider: name})
				testkit.ExpectCode(t, "a login with "+string(name), err, fault.NotFound)
			}
		})
	}
}
