package compliance_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	ann urn.ID = "usr_01890a5d0c1e7000a0000000000000a1"
	bea urn.ID = "usr_01890a5d0c1e7000a0000000000000a2"
	cyd urn.ID = "usr_01890a5d0c1e7000a0000000000000a3"
)

// orgStore is a store with two organizations. ann owns the first one, in which bea had two roles and
// cyd accepted an invitation with a grant. The second one is revoked.
type orgStore struct {
	*store
	org, over urn.ID
	// owner, first, second and guest are the memberships of ann, bea, bea and cyd.
	owner, first, second, guest urn.ID
	pending, accepted, grant    urn.ID
}

func newOrgStore(t *testing.T) *orgStore {
	t.Helper()
	s := &orgStore{store: &store{Solo: testkit.New(t), t: t}}
	a, host := s.User(ann), s.Host("shop")
	s.User(bea)
	s.User(cyd)
	slug, gone := "acme", "gone"
	made := testkit.Do(t, a, org.Create.Call, org.CreateInput{Slug: &slug})
	s.org, s.owner = made.Org.ID, made.OwnerMembership.ID
	s.over = testkit.Do(t, a, org.Create.Call, org.CreateInput{Slug: &gone}).Org.ID
	testkit.Do(t, a, org.AddMember.Call, org.AddMemberInput{ID: s.over, UsrID: bea, Role: tenancy.Admin})
	s.first = testkit.Do(t, a, org.AddMember.Call, org.AddMemberInput{ID: s.org, UsrID: bea, Role: tenancy.Member}).ID
	s.second = testkit.Do(t, a, org.ChangeRole.Call, org.ChangeRoleInput{ID: s.first, NewRole: tenancy.Editor}).ID
	invite := func(whom string) urn.ID {
		doc := invitation.PreTuple{Relation: "editor", ObjectType: "doc", ObjectID: "01890a5d-0c1e-7000-a000-000000000052"}
		return testkit.Do(t, s.As(host), invitation.Create.Call, invitation.CreateInput{
			ID: s.org, Identifier: whom, Role: tenancy.Guest, ExpiresAt: state.Time(s.Clock.Now().UnixMicro()) + 3600*1e6, PreTuples: []invitation.PreTuple{doc},
		}).ID
	}
	testkit.Do(t, s.Admin(), tuple.Create.Call, tuple.CreateInput{KeyInput: document(bea, "owner")})
	s.accepted, s.pending = invite("cyd@example.com"), invite("dan@example.com")
	text := "cyd@example.com"
	came := testkit.Do(t, s.For(host, cyd), invitation.Accept.Call, invitation.AcceptInput{ID: s.accepted, Text: &text})
	s.guest, s.grant = came.Membership.ID, came.Tuples[0].ID
	testkit.Do(t, a, org.Revoke.Call, org.Input{ID: s.over})
	return s
}

func (s *orgStore) membership(id urn.ID) (key.Key, func(state.View) (*tenancy.Membership, bool)) {
	m, _ := tenancy.FindMembership(s.view(), id)
	return state.Key(key.Membership, string(m.PrincipalID), m.ScopeID, m.ID), func(v state.View) (*tenancy.Membership, bool) { return tenancy.FindMembership(v, id) }
}

func (s *orgStore) change(id urn.ID, change func(*tenancy.Membership)) {
	k, find := s.membership(id)
	edit(s.store, k, find, change)
}

func (s *orgStore) header(id urn.ID, change func(*tenancy.Header)) {
	edit(s.store, state.Key(key.Scope, id), func(v state.View) (*tenancy.Header, bool) { return tenancy.Find(v, id) }, change)
}

func (s *orgStore) written(id urn.ID, change func(*tuple.Row)) {
	r, _ := tuple.Find(s.view(), id)
	object := state.Key(key.Tuple, "usr", r.SubjectID, "doc", r.ObjectID, r.Relation, r.ID)
	edit(s.store, object, func(v state.View) (*tuple.Row, bool) { return tuple.Find(v, id) }, change)
}

func (s *orgStore) invitation(id urn.ID, change func(*invitation.Row)) {
	var row *invitation.Row
	v := s.view()
	step := state.ScanPosition{Budget: 100}
	step.Walk(v, key.Invitation, func(_ key.Key, _ []byte, x any) {
		if i, ok := x.(*invitation.Row); ok && i.ID == id {
			row = i
		}
	}, func(state.Inconsistency) {})
	change(row)
	s.put(state.Key(key.Invitation, id), row)
}

// organization adds an organization with an invitation and a tuple.
func (s *store) organization() {
	s.t.Helper()
	o := testkit.Do(s.t, s.User(ann), org.Create.Call, org.CreateInput{}).Org.ID
	testkit.Do(s.t, s.As(s.Host("shop")), invitation.Create.Call, invitation.CreateInput{
		ID: o, Identifier: "dan@example.com", Role: tenancy.Guest, ExpiresAt: state.Time(s.Clock.Now().UnixMicro()) + 3600*1e6,
	})
	testkit.Do(s.t, s.Admin(), tuple.Create.Call, tuple.CreateInput{KeyInput: document(ann, "owner")})
	s.told = testkit.Do(s.t, s.Admin(), tuple.Create.Call, tuple.CreateInput{KeyInput: tuple.KeyInput{
		SubjectType: "usr", SubjectID: ann, Relation: "viewer", ObjectType: "obj", ObjectID: s.note,
	}}).ID
}

func document(subject urn.ID, relation string) tuple.KeyInput {
	return tuple.KeyInput{SubjectType: "usr", SubjectID: subject, Relation: relation, ObjectType: "doc", ObjectID: "01890a5d-0c1e-7000-a000-000000000052"}
}

func TestTownIsSound(t *testing.T) {
	for _, r := range newOrgStore(t).inParts(1_000_000) {
		if r.Outcome == compliance.Failed || !r.Done {
			t.Errorf("%+v", r)
		}
	}
}

// Successive memberships created by one call have increasing times, and all of them have audit
// entries.
func TestRolesOfOneCall(t *testing.T) {
	s := newOrgStore(t)
	roles := &op.Call{Items: []op.Item{
		{Op: "membership.change_role", Input: op.JSON(`{"id":"` + string(s.second) + `","new_role":"viewer"}`)},
		{Op: "membership.change_role", Input: op.JSON(`{"id":{"$result":[0,"id"]},"new_role":"member"}`)},
		{Op: "membership.change_role", Input: op.JSON(`{"id":{"$result":[1,"id"]},"new_role":"admin"}`)},
		{Op: "membership.suspend", Input: op.JSON(`{"id":{"$result":[2,"id"]}}`)},
	}}
	if _, err := s.For(s.Host("mall"), ann).Run(t.Context(), roles); err != nil {
		t.Fatal(err)
	}
	for _, r := range s.inParts(1_000_000) {
		if r.Outcome == compliance.Failed {
			t.Errorf("%+v", r)
		}
	}
}

// ghost is the ID of a missing membership.
const ghost = "mem_01890a5d0c1e7000a000000000000099"

// damages lists damaged rows for all checks of organizations.
var damages = []struct {
	name, check, want string
	damage            func(s *orgStore)
}{
	{"an active membership without its tuple", "membership_lockstep", `it is active, but its tuple is ""`, func(s *orgStore) {
		s.change(s.second, func(m *tenancy.Membership) { m.TupleID, m.TupleAt = "", 0 })
	}},
	{"a tuple of a membership that is over", "membership_lockstep", "it is revoked, but its tuple is", func(s *orgStore) {
		s.change(s.first, func(m *tenancy.Membership) { m.TupleID, m.TupleAt = "tup_01890a5d0c1e7000a000000000000099", 1 })
	}},
	{"a tuple that leads to a suspended membership", "membership_lockstep", "no active membership corresponds to it", func(s *orgStore) {
		s.change(s.second, func(m *tenancy.Membership) { m.Status, m.TupleID, m.TupleAt = tenancy.StatusSuspended, "", 0 })
	}},
	{"a second active membership", "membership_lockstep", "in effect is true, but its tuple is", func(s *orgStore) {
		s.change(s.first, func(m *tenancy.Membership) {
			m.Status, m.EndReason, m.Role, m.TupleID, m.TupleAt = tenancy.StatusActive, "", tenancy.Editor, "tup_01890a5d0c1e7000a000000000000099", 1
		})
	}},
	{"a role that was written by hand", "membership_lockstep", "written directly and grants the role editor in org_", func(s *orgStore) {
		r, _ := tuple.Find(s.view(), s.grant)
		r.ObjectID = s.org
		s.put(state.Key(key.Tuple, "usr", r.SubjectID, "org", r.ObjectID, r.Relation, r.ID), r)
	}},
	{"two live memberships", "membership_chains", "is another live membership of the same principal", func(s *orgStore) {
		s.change(s.first, func(m *tenancy.Membership) { m.Status = tenancy.StatusSuspended })
	}},
	{"a membership that follows a live one", "membership_chains", "which is still suspended", func(s *orgStore) {
		s.change(s.first, func(m *tenancy.Membership) { m.Status = tenancy.StatusSuspended })
	}},
	{"a membership that follows nothing", "membership_chains", "which is not part of the same stay", func(s *orgStore) {
		s.change(s.second, func(m *tenancy.Membership) { m.Replaces = ghost })
	}},
	{"a membership that follows itself", "membership_chains", "but is not newer", func(s *orgStore) {
		s.change(s.first, func(m *tenancy.Membership) { m.Replaces = m.ID })
	}},
	{"a membership that is as old as the one before", "membership_chains", "but is not newer", func(s *orgStore) {
		first, _ := tenancy.FindMembership(s.view(), s.first)
		s.change(s.second, func(m *tenancy.Membership) { m.CreatedAt = first.CreatedAt })
	}},
	{"a chain that breaks off", "membership_chains", "whether the next membership replaces it is false", func(s *orgStore) {
		s.change(s.second, func(m *tenancy.Membership) { m.Replaces = "" })
	}},
	{"two memberships that follow one", "membership_chains", ", but so does ", func(s *orgStore) {
		twin, _ := tenancy.FindMembership(s.view(), s.second)
		twin.ID, twin.Status, twin.TupleID, twin.TupleAt = "mem_ffffffffffff7000a000000000000099", tenancy.StatusRevoked, "", 0
		s.put(state.Key(key.Membership, string(twin.PrincipalID), twin.ScopeID, twin.ID), twin)
	}},
	{"a stay that began with another membership", "membership_chains", "it begins a stay, but names ", func(s *orgStore) {
		s.change(s.guest, func(m *tenancy.Membership) { m.Root = ghost })
	}},
	{"an owner who expires", "membership_chains", "the membership of an owner has an expiration time", func(s *orgStore) {
		s.change(s.owner, func(m *tenancy.Membership) { m.ExpiresAt = 1 << 60 })
	}},
	{"an organization without an owner", "org_integrity", "has no active owner", func(s *orgStore) {
		s.change(s.owner, func(m *tenancy.Membership) { m.Status = tenancy.StatusSuspended })
	}},
	{"an organization without its slug", "org_integrity", `contradicts the state of its slug "acme"`, func(s *orgStore) {
		s.put(state.Key(key.OrgSlug, "acme"), nil)
	}},
	{"a slug that a revoked organization kept", "org_integrity", `contradicts the state of its slug "gone"`, func(s *orgStore) {
		s.put(state.Key(key.OrgSlug, "gone"), raw(state.Key(key.Scope, s.over)))
	}},
	{"an end without anybody who made it", "org_integrity", "but its end is recorded as", func(s *orgStore) {
		s.header(s.over, func(h *tenancy.Header) { h.EndedBy = "" })
	}},
	{"an end of what goes on", "org_integrity", "but its end is recorded as", func(s *orgStore) {
		s.header(s.org, func(h *tenancy.Header) { h.EndedAt, h.EndedBy = 1, ann })
	}},
	{"an organization below another", "org_integrity", "but has the parent scope", func(s *orgStore) {
		s.header(s.org, func(h *tenancy.Header) { h.ParentID = s.over })
	}},
	{"a grant of a stay that is somebody else's", "derived_grants", "which is not one of", func(s *orgStore) {
		s.written(s.grant, func(r *tuple.Row) { r.Stay = s.owner })
	}},
	{"a grant of a stay that never was", "derived_grants", "which is not one of", func(s *orgStore) {
		s.written(s.grant, func(r *tuple.Row) { r.Stay = ghost })
	}},
	{"a webhook without a destination", "event_subscription_validity", "it has no URL or no secret", func(s *orgStore) {
		e := &webhook.Endpoint{ID: "whk_01890a5d0c1e7000a000000000000050", OwnerID: "root"}
		s.put(state.Key(key.Webhook, e.ID), e)
	}},
	{"a notification rule without a recipient", "notification_rule_consistency", "it has no recipient", func(s *orgStore) {
		r := &rule.Rule{ID: "nrl_01890a5d0c1e7000a000000000000090", OwnerID: "root"}
		s.put(state.Key(key.NotificationRule, r.ID), r)
	}},
	{"an object that its organization does not count", "usage_integrity", "differs from its objects", func(s *orgStore) {
		id := testkit.Do(s.t, s.Admin(), objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
		edit(s.store, objectKey(id), s.store.header(id), func(h *objects.Header) { h.OrgID = s.org })
	}},
	{"a member that its organization counts wrongly", "usage_integrity", "differs from its memberships", func(s *orgStore) {
		s.change(s.guest, func(m *tenancy.Membership) { m.Status = tenancy.StatusSuspended })
	}},
	{"a pending invitation that ended", "invitation_integrity", "it is pending, but its end is recorded as", func(s *orgStore) {
		s.invitation(s.pending, func(i *invitation.Row) { i.TerminalAt = 1 })
	}},
	{"an invitation that ended at no time", "invitation_integrity", "it is accepted, but its end is recorded as", func(s *orgStore) {
		s.invitation(s.accepted, func(i *invitation.Row) { i.TerminalAt = 0 })
	}},
	{"an invitation that nobody accepted", "invitation_integrity", `the user who accepted it is ""`, func(s *orgStore) {
		s.invitation(s.accepted, func(i *invitation.Row) { i.UserID = "" })
	}},
}

func TestPlantedDefectsOfOrganizations(t *testing.T) {
	t.Parallel()
	for _, x := range damages {
		t.Run(x.name, func(t *testing.T) {
			s := newOrgStore(t)
			x.damage(s)
			results := s.inParts(1_000_000)
			i := slices.IndexFunc(results, func(r compliance.Result) bool { return r.Check == x.check })
			if r := results[i]; r.Outcome != compliance.Failed || !strings.Contains(strings.Join(r.Violations, "\n"), x.want) {
				t.Errorf("%+v", r)
			}
			parts := s.inParts(3)
			for i := range parts {
				parts[i].Checked, results[i].Checked = 0, 0
			}
			if d := cmp.Diff(results, parts); d != "" {
				t.Errorf("in parts it finds something else (-whole +parts):\n%s", d)
			}
		})
	}
}

// The end of a membership that is recorded later has an audit entry at the time of the recording.
func TestNotedEndsAreTraced(t *testing.T) {
	s := newOrgStore(t)
	a := s.As(s.Token("usr_01890a5d0c1e7000a0000000000000a4"))
	member := urn.ID("usr_01890a5d0c1e7000a0000000000000a5")
	s.User(member)
	soon := state.Time(s.Clock.Now().UnixMicro()) + 3600*1e6
	var ids []urn.ID
	for _, revoked := range []bool{false, true} {
		o := testkit.Do(t, a, org.Create.Call, org.CreateInput{}).Org.ID
		ids = append(ids, testkit.Do(t, a, org.AddMember.Call, org.AddMemberInput{ID: o, UsrID: member, Role: tenancy.Member, ExpiresAt: soon}).ID)
		if revoked {
			testkit.Do(t, a, org.Revoke.Call, org.Input{ID: o})
		}
	}
	s.Clock.Advance(2 * time.Hour)
	testkit.Do(t, s.Gateway.System(), tenancy.Expire.Call, tenancy.ExpireInput{IDs: ids})
	if left := s.RunDeadlines("membership"); left != 0 {
		t.Errorf("not noted: %v", left)
	}
	page, err := compliance.Run.Call(context.Background(), s.Admin(), compliance.RunInput{})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range page.Items {
		if r.Outcome != compliance.Passed && r.Outcome != compliance.NotApplicable {
			t.Errorf("%+v", r)
		}
	}
}
