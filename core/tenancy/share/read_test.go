package share_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/weir-store/weir/core/access/review"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/share"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestRead(t *testing.T) {
	t.Parallel()
	relation := func(name string) func(*share.CreateInput) { return func(in *share.CreateInput) { in.Relation = name } }
	deny := func(target string) func(*linkFixture, share.CreateOutput) {
		return func(st *linkFixture, _ share.CreateOutput) {
			rule := mustWithKey(st, "root", rules.Create.Call, rules.CreateInput{Name: "r", Type: "access", Effect: rules.Deny, Conditions: op.JSON(`{"action":"read"}`)})
			id := map[string]string{rules.TargetObject: string(st.note), rules.TargetScope: string(st.scope)}[target]
			mustWithKey(st, "root", rules.Bind.Call, rules.BindInput{ID: rule.ID, TargetType: target, TargetID: id})
		}
	}
	for name, c := range map[string]struct {
		link func(in *share.CreateInput)
		then func(st *linkFixture, out share.CreateOutput)
		want fault.Code
	}{
		"viewer":           {},
		"editor":           {link: relation("editor")},
		"guest":            {link: relation("guest"), want: fault.PermissionDenied},
		"another relation": {link: relation("commenter"), want: fault.PermissionDenied},
		"rule on object":   {then: deny(rules.TargetObject), want: fault.PermissionDenied},
		"rule on scope":    {then: deny(rules.TargetScope), want: fault.PermissionDenied},
		"expired":          {then: func(st *linkFixture, _ share.CreateOutput) { st.Clock.Advance(2 * time.Hour) }, want: fault.ShareExpired},
		"revoked": {want: fault.ShareRevoked, then: func(st *linkFixture, out share.CreateOutput) {
			mustWithKey(st, "bob", share.Revoke.Call, share.GetInput{ID: out.Share.ID})
		}},
		"deleted": {want: fault.ShareRevoked, then: func(st *linkFixture, _ share.CreateOutput) {
			mustWithKey(st, "alice", objects.Delete.Call, objects.DeleteInput{ID: st.note})
		}},
		"creator removed": {want: fault.ShareRevoked, then: func(st *linkFixture, _ share.CreateOutput) {
			mustWithKey(st, "alice", tenancy.Remove.Call, tenancy.RemoveInput{ID: st.scope, PrincipalID: "bob"})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			st := newLinkFixture(t)
			out := st.share("bob", c.link)
			mustWithKey(st, "alice", objects.Update.Call, objects.UpdateInput{ID: st.note, Data: op.JSON(`{"n":2}`)})
			if c.then != nil {
				c.then(st, out)
			}
			for range 2 {
				got, code := doWithKey(st, "", share.Read.Call, share.VerifyInput{Token: out.Token})
				if code != c.want || (string(got.Data) == `{"n":2}`) != (c.want == "") {
					t.Fatalf("read %+v, %q; want %q", got, code, c.want)
				}
			}
			entries := mustWithKey(st, "root", audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{TargetID: st.note, Operation: "share.read"}}).Items
			if want := map[bool]int{true: 4}[c.want == ""]; len(entries) != want {
				t.Errorf("%d entries, want %d", len(entries), want)
			}
			links := mustWithKey(st, "root", review.Review.Call, review.WhoInput{ID: st.note}).ShareLinks
			if works := c.want == "" || c.want == fault.PermissionDenied; works != slices.ContainsFunc(links, func(s share.Share) bool { return s.ID == out.Share.ID }) {
				t.Errorf("access.who has the links %+v", links)
			}
		})
	}
}

func TestReadOnce(t *testing.T) {
	t.Parallel()
	st := newLinkFixture(t)
	out := st.share("alice", func(in *share.CreateInput) { in.SingleUse = true })
	in := share.VerifyInput{Token: out.Token}
	before := mustWithKey(st, "root", audit.Entries.Call, audit.EntriesInput{Order: "-sequence"}).Items[0].Revision
	mustWithKey(st, "", share.Read.Call, in)
	if _, code := doWithKey(st, "", share.Read.Call, in); code != fault.ShareConsumed || st.verify(out.Token) != fault.ShareConsumed {
		t.Errorf("the second read gave %q", code)
	}
	_, err := st.As("").Run(t.Context(), &op.Call{Op: "share.read", Input: op.JSON(`{"token":"` + out.Token + `"}`), At: strconv.FormatUint(before, 10)})
	if !fault.Is(err, fault.MalformedRequest) {
		t.Errorf("a read of the past gave %v", err)
	}
	// A concurrent read has seen the link before its use, and commits its entry now.
	late := audit.Trace{Action: share.ActionUse, Operation: "share.read", Entity: share.EntityShare, TargetID: out.Share.ID, Count: 1}
	if _, err := audit.Commit.Call(t.Context(), st.Gateway.System(), audit.TraceInput{Traces: []audit.Trace{late}}); !fault.Is(err, fault.ShareConsumed) {
		t.Errorf("the concurrent read gave %v", err)
	}
	if report := mustWithKey(st, "root", audit.Verify.Call, audit.VerifyInput{Bodies: true}); !report.Valid {
		t.Errorf("the audit trail is damaged: %+v", report)
	}
	period := review.WhoInput{ID: st.note, Since: out.Share.CreatedAt - 1}
	if now, then := mustWithKey(st, "alice", review.Review.Call, review.WhoInput{ID: st.note}), mustWithKey(st, "alice", review.Review.Call, period); len(now.ShareLinks) != 0 || len(then.ShareLinks) != 1 || !now.AuditRead {
		t.Errorf("access.who gave %+v, and for the period %+v", now, then)
	}
}

// Nodes of earlier releases would not consume the link.
func TestReadOnceNeedsLevel(t *testing.T) {
	t.Parallel()
	s := testkit.At(t, 10)
	st := &linkFixture{Solo: s, t: t, keys: map[urn.ID]string{"root": s.Root}}
	st.note = mustWithKey(st, "root", objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	mustWithKey(st, "", share.Read.Call, share.VerifyInput{Token: st.share("root", nil).Token})
	once := st.share("root", func(in *share.CreateInput) { in.SingleUse = true })
	if _, code := doWithKey(st, "", share.Read.Call, share.VerifyInput{Token: once.Token}); code != fault.PreconditionFailed {
		t.Errorf("the read gave %q", code)
	}
}
