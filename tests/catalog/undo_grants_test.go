package catalog_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/tests/testkit"
)

// newAcme returns a store with an organization. Una owns it, Ida is an admin and Otto a member.
func newAcme(t *testing.T) *scenarioStore {
	t.Helper()

	seed, _ := scenarios(t)
	p := play(t, testkit.New(t), seed, scenario{})
	p.do(`una org.create {"name":"Acme"} org=org.id owner=owner_membership.id`)
	p.do(`host org.add_member {"id":"$org","usr_id":"$ida","role":"admin"} admin=id`)
	p.do(`host org.add_member {"id":"$org","usr_id":"$otto","role":"member"} mem=id`)

	return p
}

// change runs a line of a scenario as a request.
func (p *scenarioStore) change(request, line string) {
	p.t.Helper()

	if _, err := p.inRequest(request, parse(line)); err != nil {
		p.t.Fatalf("%s: %v", line, err)
	}
}

func (p *scenarioStore) mustUndo(as, request, more string) temporal.Outcome {
	p.t.Helper()

	out, err := p.undoRequest(as, request, more)
	if err != nil || !out.Success {
		p.t.Fatalf("the undo of %s by %s: got %+v and %v, want success", request, as, out, err)
	}

	return out
}

// refusesUndo checks that an undo fails with a code and a text, and changes nothing.
func (p *scenarioStore) refusesUndo(as, request string, code fault.Code, text string) {
	p.t.Helper()

	before := p.Engine.Published()
	if _, err := p.undoRequest(as, request, ""); !fault.Is(err, code) || !strings.Contains(err.Error(), text) {
		p.t.Errorf("the undo of %s by %s: got %v, want %s with %q", request, as, err, code, text)
	}

	p.compare("after a refused undo", before)
}

// answers checks whether the answer to a line of a scenario contains a text. A fault counts as its code.
func (p *scenarioStore) answers(line, text string, want bool) {
	p.t.Helper()

	reply, err := p.run(parse(line), "")
	got := fmt.Sprint(err)
	if err == nil {
		got = string(reply.Output)
	}

	if text = p.expand(text); strings.Contains(got, text) != want {
		p.t.Errorf("%s: got %s, want %t for containing %s", line, got, want, text)
	}
}

func wantWarning(t *testing.T, out temporal.Outcome, text string) {
	t.Helper()

	if !slices.ContainsFunc(out.Warnings, func(w string) bool { return strings.Contains(w, text) }) {
		t.Errorf("got the warnings %q, want one with %q", out.Warnings, text)
	}
}

func TestUndoGivesAnAdminNoMoreRights(t *testing.T) {
	const inTeam = `alice scope.add_member {"id":"$team","principal_id":"$ida","role":"admin"}`
	for name, lines := range map[string][]string{
		"unmakes an owner": {`una membership.change_role {"id":"$mem","new_role":"owner"}`},
		"makes an owner": {
			`una membership.change_role {"id":"$mem","new_role":"owner"} mem=id`,
			`otto membership.change_role {"id":"$mem","new_role":"member"}`,
		},
		"returns an owner": {
			`una membership.change_role {"id":"$mem","new_role":"owner"} mem=id`,
			`host membership.admin_remove {"id":"$mem"}`,
		},
		"promotes itself":         {`ida membership.change_role {"id":"$admin","new_role":"member"}`},
		"ends a freeze":           {`una org.freeze {"id":"$org"}`},
		"freezes":                 {`una org.freeze {"id":"$org"}`, `una org.unfreeze {"id":"$org"}`},
		"suspends":                {`host org.suspend {"id":"$org"}`, `host org.reinstate {"id":"$org"}`},
		"removes an auditor":      {`una org.add_auditor {"id":"$org","usr_id":"$otto"}`},
		"lifts a quota":           {`host quota.set {"id":"$org","members":5}`},
		"unmakes a scope's owner": {inTeam, `alice scope.add_member {"id":"$team","principal_id":"zoe","role":"owner"}`},
		"makes a scope's admin": {
			inTeam, `alice scope.add_member {"id":"$team","principal_id":"zoe","role":"admin"}`,
			`ida scope.remove_member {"id":"$team","principal_id":"zoe"}`,
		},
		"shares another's object": {
			inTeam, `alice scope.project {"id":"$team","object_id":"$note"}`,
			`ida scope.unproject {"id":"$team","object_id":"$note"}`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newAcme(t)
			for i, line := range lines {
				p.change(fmt.Sprint("change-", len(lines)-i), line)
			}

			p.runner("ida")
			before := p.Engine.Published()
			if out, err := p.undoRequest("ida", "change-1", ""); err == nil {
				t.Errorf("the undo by an admin: got %+v, want an error", out)
			}

			p.compare("after a refused undo", before)
		})
	}
}

func TestOnlyTheModeFieldsUsesTheRightsOfWriters(t *testing.T) {
	p := newAcme(t)
	p.change("role", `ida membership.change_role {"id":"$mem","new_role":"viewer"}`)

	p.answers(`ida rollback.create {"request_id":"role"}`, "rollback-denied", true)
	p.mustUndo("ida", "role", "")
	p.answers(`una org.members {"id":"$org","status":"active"}`, `"viewer"`, false)
}

func TestUndoObeysTheRulesForTheReverse(t *testing.T) {
	p := newAcme(t)
	p.change("name", `ida org.update {"id":"$org","name":"Apex"}`)
	p.do(`root rule.create {"name":"fixed","rule_type":"access","effect":"deny",` +
		`"conditions":{"action":"scope_modify"}} rule=id`)
	p.do(`root rule.bind {"id":"$rule","target_type":"scope","target_id":"$org"}`)

	p.refusesUndo("ida", "name", fault.RollbackDenied, "")
}

// withGrants gives Otto a grant of each kind. Ida can make those to $shared, $crew and $plan.
func (p *scenarioStore) withGrants() {
	p.do(`ida scope.create {"name":"shared","parent_id":"$org"} shared=id`)
	p.do(`ida scope.add_member {"id":"$shared","principal_id":"$otto","role":"editor"}`)
	p.do(`una scope.create {"name":"board","parent_id":"$org"} board=id`)
	p.do(`una scope.add_member {"id":"$board","principal_id":"$otto","role":"viewer"}`)
	p.do(`ida principal.create {"kind":"team","org_id":"$org"} crew=id`)
	p.do(`ida relationship.add {"parent_id":"$crew","child_id":"$otto"} rel=id`)
	p.do(`ida@org object.create {"type":"note","data":{"n":"plan"}} plan=id`)
	p.do(`ida tuple.create {"subject_type":"usr","subject_id":"$otto","relation":"viewer",` +
		`"object_type":"obj","object_id":"$plan"}`)
	p.do(`una org.add_auditor {"id":"$org","usr_id":"$otto"}`)
}

// hasGrants checks whether Otto has the grants that Ida can make.
func (p *scenarioStore) hasGrants(want bool) {
	p.t.Helper()
	p.answers(`otto scope.members {"id":"$shared"}`, `"editor"`, want)
	p.answers(`root relationship.get {"id":"$rel"}`, `"lifecycle":"active"`, want)
	p.answers(`otto object.get {"id":"$plan"}`, `"plan"`, want)
}

func TestUndoRestoresTheGrantsOfARemovedMember(t *testing.T) {
	p := newAcme(t)
	p.withGrants()
	p.change("remove", `ida membership.admin_remove {"id":"$mem"}`)
	p.hasGrants(false)

	preview := p.mustUndo("ida", "remove", `,"dry_run":true`)
	if len(preview.Rights) != 4 || strings.Contains(fmt.Sprint(preview), p.names["board"]) {
		t.Errorf("the dry run: got the rights %+v, want the membership and three grants", preview.Rights)
	}

	p.hasGrants(false)
	wantWarning(t, p.mustUndo("ida", "remove", ""), "others may remain ended")
	p.hasGrants(true)
	p.answers(`otto scope.members {"id":"$board"}`, `"viewer"`, false)
	p.answers(`una org.auditors {"id":"$org"}`, `"$otto"`, false)

	p.mustUndo("ida", "undo-remove", "")
	p.hasGrants(false)
	p.mustUndo("ida", "undo-undo-remove", "")
	p.hasGrants(true)
	p.Verify()
}

func TestRepeatedUndoKeepsTheRestoredGrants(t *testing.T) {
	p := newAcme(t)
	p.withGrants()
	p.Clock.Advance(1e9)
	since := p.Clock.Now().Format("2006-01-02T15:04:05Z")
	p.do(`ida membership.admin_remove {"id":"$mem"}`)

	for range 2 {
		p.do(`ida rollback.create {"actor_id":"$ida","since":%q,"mode":"fields"}`, since)
		p.hasGrants(true)
	}
}

func TestUndoLeavesGrantsThatEndedForAnotherReason(t *testing.T) {
	p := newAcme(t)
	p.withGrants()
	p.do(`una relationship.remove {"id":"$rel"}`)
	p.change("remove", `una membership.admin_remove {"id":"$mem"}`)
	p.do(`una scope.remove_member {"id":"$board","principal_id":"$otto"}`)

	p.mustUndo("una", "remove", "")
	p.answers(`una org.auditors {"id":"$org"}`, `"$otto"`, true)
	p.answers(`root relationship.get {"id":"$rel"}`, `"lifecycle":"active"`, false)
	p.answers(`otto scope.members {"id":"$board"}`, `"viewer"`, false)
}

func TestStrictUndoWarnsOfEndedGrants(t *testing.T) {
	p := newAcme(t)
	p.withGrants()
	p.change("remove", `una membership.admin_remove {"id":"$mem"}`)

	p.answers(`una rollback.create {"request_id":"remove"}`, "the mode fields restores", true)
	p.answers(`otto scope.members {"id":"$board"}`, `"viewer"`, false)
}

func TestUndoRestoresTheGrantsOfAnArchivedServiceAccount(t *testing.T) {
	p := newAcme(t)
	p.do(`ida principal.create {"kind":"service","org_id":"$org"} bot=id`)
	p.do(`ida org.add_member {"id":"$org","usr_id":"$bot","role":"editor"}`)
	p.do(`ida scope.create {"name":"shared","parent_id":"$org"} shared=id`)
	p.do(`ida scope.add_member {"id":"$shared","principal_id":"$bot","role":"viewer"}`)
	p.change("archive", `ida principal.archive {"id":"$bot"}`)

	p.mustUndo("ida", "archive", "")
	p.answers(`una org.members {"id":"$org","status":"active"}`, `"editor"`, true)
	p.answers(`ida scope.is_member {"id":"$shared","principal_id":"$bot"}`, "true", true)
}

func TestUndoReturnsAnOwnerAsAddingItWould(t *testing.T) {
	const (
		leave  = `una membership.self_leave {"id":"$owner"}`
		remove = `host membership.admin_remove {"id":"$owner"}`
	)

	for name, c := range map[string]struct {
		change, caller string
		isOffer        bool
	}{
		"left, by an owner":  {leave, "otto", true},
		"left, by a host":    {leave, "host", false},
		"removed, by a host": {remove, "host", false},
	} {
		t.Run(name, func(t *testing.T) {
			start := func() *scenarioStore {
				p := newAcme(t)
				p.do(`una membership.change_role {"id":"$mem","new_role":"owner"}`)
				p.change("end", c.change)

				return p
			}

			add := c.caller + ` org.add_member {"id":"$org","usr_id":"$una","role":"owner"}`
			start().answers(add, `"accepted":false`, c.isOffer)

			p := start()
			out := p.mustUndo(c.caller, "end", "")
			p.answers(`una offer.list {}`, `"$org"`, c.isOffer)
			if c.isOffer {
				p.do(`una offer.list {} offer=items.0.id`)
				wantWarning(t, out, p.names["offer"]+" returns as an offer")
			} else if strings.Contains(fmt.Sprint(out.Warnings), "offer") {
				t.Errorf("got the warnings %q, want none about an offer", out.Warnings)
			}
		})
	}
}

func TestUndoByAHostAcceptsNoOffer(t *testing.T) {
	p := newAcme(t)
	p.do(`host user.create {} new=id`)
	p.do(`una org.add_member {"id":"$org","usr_id":"$new","role":"member"} offer=id`)
	p.change("decline", `new offer.decline {"id":"$offer"}`)

	p.mustUndo("host", "decline", "")
	p.answers(`new offer.list {}`, `"$org"`, true)
}

func TestUndoOfAnOwnersDepartureNeedsItsConsent(t *testing.T) {
	p := newAcme(t)
	p.change("leave", `una membership.self_leave {"id":"$owner","transfer_to":"$otto"}`)

	p.runner("otto")
	p.refusesUndo("otto", "leave", fault.SoleOwner, "returns as an offer")

	wantWarning(t, p.mustUndo("otto", "leave", inParts), "returns as an offer")
	p.do(`una offer.list {} offer=items.0.id`)
	p.do(`una offer.accept {"id":"$offer"}`)
	p.mustUndo("otto", "leave", "")
	p.answers(`otto org.members {"id":"$org","status":"active"}`, `"member"`, true)
}

func TestHostUndoesAnOwnersDepartureInOneCall(t *testing.T) {
	p := newAcme(t)
	before := p.observe(scenario{})
	p.change("leave", `una membership.self_leave {"id":"$owner","transfer_to":"$otto"}`)

	p.answers(`host rollback.create {"request_id":"leave"}`, "sole-owner", true)
	p.mustUndo("host", "leave", "")
	p.answers(`una offer.list {}`, `"$org"`, false)
	for _, name := range p.differences(before, p.observe(scenario{}), temporal.Outcome{}) {
		if strings.HasPrefix(name, "membership") {
			t.Errorf("after the undo: got a difference in %s, want none", name)
		}
	}
}

func TestNoUndoRevokesAnOrganizationWithContent(t *testing.T) {
	for name, lines := range map[string][]string{
		"object":         {`una@org object.create {"type":"note","data":{}}`},
		"deleted object": {`una@org object.create {"type":"note","data":{}} it=id`, `una object.delete {"id":"$it"}`},
		"secret":         {`una@org secret.create {"name":"key","value":"0123456789abcdefghij"}`},
	} {
		t.Run(name, func(t *testing.T) {
			seed, _ := scenarios(t)
			p := play(t, testkit.New(t), seed, scenario{})
			p.change("create", `una org.create {"name":"Acme"} org=org.id`)
			for _, line := range lines {
				p.must(parse(line))
			}

			for _, mode := range []string{temporal.Strict, temporal.Overwrite, temporal.Fields} {
				p.answers(`una rollback.create {"request_id":"create","mode":"`+mode+`"}`, "destroy for good", true)
			}
		})
	}
}

func TestUndoReportsThatPublicAccessStays(t *testing.T) {
	p := newAcme(t)
	p.do(`root scope.create {"name":"site"} site=id`)
	p.do(`root scope.add_member {"id":"$site","principal_id":"zoe","role":"admin"}`)
	p.do(`root scope.update {"id":"$site","public":{"read":"anyone"}}`)
	p.change("narrow", `zoe scope.update {"id":"$site","public":{"read":"users"}}`)
	p.refusesUndo("zoe", "narrow", fault.RollbackConflict, "public")

	p.change("hide", `zoe scope.update {"id":"$site","name":"draft","public":null}`)
	wantWarning(t, p.mustUndo("zoe", "hide", ""), "no rollback widens it")
	p.answers(`zoe scope.get {"id":"$site"}`, `"name":"site"`, true)
	p.answers(`zoe scope.get {"id":"$site"}`, `"public"`, false)
}

func TestUndoBuildsADeletedConstraintAgain(t *testing.T) {
	const (
		create = `ida@org object.create {"type":"customer","data":{"email":"a"}}`
		remove = `ida@org unique.delete {"type":"customer","name":"email"}`
	)

	p := newAcme(t)
	p.Seal()
	p.do(`ida@org unique.create {"type":"customer","name":"email","paths":["data.email"],"per":"organization"}`)
	p.do(create)
	p.change("delete", remove)
	p.answers(`ida rollback.create {"request_id":"delete"}`, "only the mode fields", true)

	p.mustUndo("ida", "delete", "")
	p.buildConstraints()
	p.answers(create, "already-exists", true)

	p.change("again", remove)
	p.do(create)
	p.mustUndo("ida", "again", "")
	p.buildConstraints()
	p.answers(`ida@org unique.list {"type":"customer"}`, `"cause":"duplicate"`, true)
	p.Verify()
}

func TestOneCallRestoresOneConstraint(t *testing.T) {
	p := newAcme(t)
	for _, name := range []string{"a", "b"} {
		p.do(`root unique.create {"type":"customer","name":%q,"paths":["data.%[1]s"],"per":"cluster"}`, name)
		p.change("delete", `root unique.delete {"type":"customer","name":"`+name+`"}`)
	}

	p.refusesUndo("root", "delete", fault.PreconditionFailed, "only one constraint")
	for range 2 {
		p.mustUndo("root", "delete", `,"partial":true`)
	}

	p.answers(`root unique.list {"type":"customer"}`, `"data.a"`, true)
	p.answers(`root unique.list {"type":"customer"}`, `"data.b"`, true)
}

func TestUndoWithdrawsAnOfferedTransfer(t *testing.T) {
	const transfer = `alice object.transfer {"id":"$note","owner_id":"bob"}`

	p := newAcme(t)
	p.Seal()
	p.change("give", transfer)
	p.answers(`alice rollback.create {"request_id":"give"}`, "rollback-denied", true)

	p.mustUndo("alice", "give", "")
	p.answers(`alice object.get {"id":"$note"}`, `"owner_id":"alice"`, true)
	p.answers(`bob offer.list {}`, `"$note"`, false)

	p.mustUndo("alice", "undo-give", "")
	p.answers(`bob offer.list {}`, `"$note"`, true)
	p.mustUndo("alice", "undo-undo-give", "")
	p.Verify()
}

func TestUndoLeavesATransferThatItsReceiverHasUsed(t *testing.T) {
	for name, c := range map[string]struct {
		line string
		code fault.Code
	}{
		"accepted":  {`bob offer.accept {"id":"$note"}`, fault.RollbackDenied},
		"passed on": {`bob object.transfer {"id":"$note","owner_id":"zoe"}`, fault.RollbackDenied},
		"changed":   {`bob object.update {"id":"$note","data":{"pin":1}}`, fault.RollbackConflict},
		"shared":    {`bob scope.project {"id":"$own","object_id":"$note"}`, fault.RollbackConflict},
	} {
		t.Run(name, func(t *testing.T) {
			p := newAcme(t)
			p.do(`bob scope.create {"name":"own"} own=id`)
			p.change("give", `alice object.transfer {"id":"$note","owner_id":"bob"}`)
			p.must(parse(c.line))

			p.refusesUndo("alice", "give", c.code, "")
		})
	}
}

func TestUndoOfAnAcceptedInvitationLeaves(t *testing.T) {
	p := newAcme(t)
	p.do(`host user.create {"email":"new@example.com"} new=id`)
	p.do(`una invitation.create {"id":"$org","identifier":"new@example.com","role":"member",` +
		`"expires_at":"2026-02-01T00:00:00Z"} inv=id token=token`)
	p.change("join", `new invitation.accept {"id":"$inv","accepting_identifier":"new@example.com","token":"$token"}`)

	p.mustUndo("new", "join", "")
	p.answers(`una org.members {"id":"$org","status":"active"}`, `"$new"`, false)
}

func TestDeletedConstraintIsFinalAtLevel12(t *testing.T) {
	p := play(t, testkit.At(t, 12), nil, scenario{})
	p.do(`root unique.create {"type":"customer","name":"email","paths":["data.email"],"per":"cluster"}`)
	p.change("delete", `root unique.delete {"type":"customer","name":"email"}`)

	p.answers(`root rollback.create {"request_id":"delete"}`, "unique.delete cannot be rolled back: a constraint", true)
}

func TestUndoNeedsTheScopesOfTheReverse(t *testing.T) {
	p := newAcme(t)
	p.do(`ida key.issue {"name":"undo","scopes":["rollback.create"]} limited=key`)
	p.change("role", `ida membership.change_role {"id":"$mem","new_role":"viewer"}`)

	p.refusesUndo("limited", "role", fault.RollbackDenied, "")
}

func TestUndoLiftsNoSuspension(t *testing.T) {
	p := newAcme(t)
	p.do(`ida principal.create {"kind":"service","org_id":"$org"} bot=id`)
	p.do(`ida org.add_member {"id":"$org","usr_id":"$bot","role":"editor"} membership=id`)
	p.do(`ida membership.suspend {"id":"$membership"}`)
	p.change("archive", `ida principal.archive {"id":"$bot"}`)

	p.mustUndo("ida", "archive", "")
	p.answers(`ida scope.is_member {"id":"$org","principal_id":"$bot"}`, `"editor"`, false)
}

func TestAdminUndoesTheSettingAgents(t *testing.T) {
	p := newAcme(t)
	p.change("limit", `ida org.update {"id":"$org","agents":"read"}`)

	p.mustUndo("ida", "limit", "")
	p.answers(`ida org.get {"id":"$org"}`, `"read"`, false)
}
