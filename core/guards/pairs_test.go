package guards_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// In pairWorld, otto owns a note of the organization. zoe reaches it only through the scope team, and una owns the
// organization.
const pairWorld = `una org.update {"id":"$org","owns_objects":true}
	una org.add_member {"id":"$org","usr_id":"$zoe","role":"member"}
	una scope.create {"name":"Team","parent_id":"$org"} team=id
	una scope.add_member {"id":"$team","principal_id":"$otto","role":"admin"}
	una scope.add_member {"id":"$team","principal_id":"$zoe","role":"admin"}
	otto object.create {"type":"note","data":{"n":1},"scope_id":"$team","level":"admin"} note=id first=@`

// The subjects of rule.evaluate.
const (
	aboutNote = `"object_id":"$note"`
	aboutType = `"object_type":"note"`
	aboutTeam = `"scope_ids":["$team"]`
	aboutOrg  = `"scope_ids":["$org"]`
)

// pairCall is a real call with an action. It has succeeded if its line meets its expectations.
type pairCall struct {
	action, callers, about, line string
	// before runs before the rule exists; ACTOR stands for the caller.
	before string
}

const (
	viewerOfNote = `"relation":"viewer","object_type":"obj","object_id":"$note"`
	newTuple     = `tuple.create {"subject_type":"usr","subject_id":"$ada",` + viewerOfNote + `}`
	newLink      = `share.create {` + viewerOfNote + `,"expires_in":3600}`
	newSecret    = `ACTOR secret.create {"name":"db","value":"correct horse","scope_id":"$team"} db=id`
)

var pairCalls = []pairCall{
	{"read", "otto zoe", aboutNote, `object.get {"id":"$note"}`, ""},
	{"read", "otto zoe", aboutNote, `object.list {} -> items.#=1`, ""},
	{"read", "otto zoe", aboutNote, `object.count {"type":"note","filter":"data.n = 1"} -> count=1`, ""},
	{"read", "zoe", aboutTeam, `scope.get {"id":"$team"}`, ""},
	{"list", "otto zoe", aboutNote, `object.list {} -> items.#=1`, ""},
	{"list", "zoe", aboutNote, `object.list {"scope_id":"$team"} -> items.#=1`, ""},
	{"export", "otto zoe", aboutNote, `object.export {"type":"note"} -> items.#=1`, ""},
	{"create", "otto", aboutType, `object.create {"type":"note","data":{}}`, ""},
	{"create", "otto", aboutType + "," + aboutTeam, `object.create {"type":"note","data":{},"scope_id":"$team"}`, ""},
	{"update", "otto zoe", aboutNote, `object.patch {"id":"$note","patch":{"n":2}}`, ""},
	{"delete", "otto zoe una", aboutNote, `object.delete {"id":"$note"}`, ""},
	{"restore", "otto zoe una", aboutNote, `object.restore {"id":"$note"}`, `ACTOR object.delete {"id":"$note"}`},
	{"purge", "una", aboutNote, `object.purge {"id":"$note"}`, "seal\n" + `otto object.delete {"id":"$note"}`},
	{
		"rollback", "otto zoe", aboutNote,
		`rollback.create {"target":"$note","at":"$first","reason":"undo"} -> success=true`,
		`otto object.patch {"id":"$note","patch":{"n":2}}`,
	},
	{"ownership_transfer", "otto", aboutNote, `object.transfer {"id":"$note","owner_id":"$zoe"}`, ""},
	{
		"projection", "otto", aboutNote + "," + aboutTeam, `scope.project {"id":"$team","object_id":"$note"}`,
		`otto scope.unproject {"id":"$team","object_id":"$note"}`,
	},
	{"revoke", "zoe", aboutTeam, `scope.remove_member {"id":"$team","principal_id":"$otto"}`, ""},
	{
		"file_link", "otto zoe", aboutNote,
		`file.link {"id":"$note","key":"a"}`, `otto file.put {"id":"$note","key":"a"} << text`,
	},
	{"tuple_create", "otto", aboutNote, newTuple, ""},
	{"tuple_delete", "otto", aboutNote, `tuple.delete {"id":"$tuple"}`, "otto " + newTuple + " tuple=id"},
	{"share_create", "otto zoe", aboutNote, newLink, ""},
	{
		"rule_change", "otto", aboutNote,
		`rule.create {"name":"r","rule_type":"access","effect":"deny","object_id":"$note"}`, "",
	},
	{
		"rule_change", "zoe", aboutTeam,
		`rule.create {"name":"r","rule_type":"access","effect":"deny","scope_id":"$team"}`, "",
	},
	{
		"stage_transition", "otto zoe", aboutNote + "," + aboutTeam,
		`pipeline.move {"id":"$pipeline","object_id":"$note","to":"a"}`,
		`otto pipeline.create {"name":"p","scope_id":"$team","stages":[{"name":"a"},{"name":"b"}]} pipeline=id`,
	},
	{"membership_change", "zoe", aboutTeam, `scope.add_member {"id":"$team","principal_id":"$ada"}`, ""},
	{"membership_change", "una", aboutOrg, `org.add_member {"id":"$org","usr_id":"$pat","role":"member"}`, ""},
	{"scope_create", "zoe", aboutTeam, `scope.create {"name":"Below","parent_id":"$team"}`, ""},
	{"scope_modify", "zoe", aboutTeam, `scope.update {"id":"$team","name":"Crew"}`, ""},
	{"lifecycle_change", "una", aboutTeam, `scope.freeze {"id":"$team"}`, ""},
	{"scope_dissolve", "una", aboutTeam, `scope.archive {"id":"$team"}`, ""},
	{"env_spawn", "otto", aboutOrg, `environment.create {"name":"try"}`, ""},
	{"secret_create", "zoe", aboutTeam, `secret.create {"name":"db","value":"correct horse","scope_id":"$team"}`, ""},
	{"secret_read", "zoe", `"object_type":"secret",` + aboutTeam, `secret.reveal {"id":"$db"}`, newSecret},
	{
		"invitation_create", "una", aboutOrg,
		`invitation.create {"id":"$org","identifier":"a@example.com","role":"member",` +
			`"expires_at":"2026-02-01T00:00:00Z"}`, "",
	},
}

// pairTargets are the fields of a rule for each kind of target.
var pairTargets = []string{
	`"targets":[{"target_type":"principal","target_id":"$ACTOR"}]`,
	`"targets":[{"target_type":"object_type","target_id":"note"}]`,
	`"targets":[{"target_type":"object","target_id":"$note"}]`,
	`"targets":[{"target_type":"scope","target_id":"$team"}]`,
	`"targets":[{"target_type":"scope","target_id":"$org"}]`,
	`"targets":[{"target_type":"scope","target_id":"$org"}],"reach":"organization"`,
	`"targets":[{"target_type":"scope","target_id":"$org"}],"reach":"organization","effects":false`,
	`"targets":[{"target_type":"scope","target_id":"$org"}],"effects":false`,
}

var pairConditions = []string{
	"", `,"object_type":"note"`, `,"role":["owner","admin","member"]`, `,"role":"admin"`, `,"scope_id":"$team"`,
}

// For each action, target and kind of condition, rule.evaluate predicts the real call. If the table of actions has the
// pair as one that denies nothing, the call succeeds.
func TestEvaluateAgreesWithCalls(t *testing.T) {
	t.Parallel()
	for _, c := range pairCalls {
		for caller := range strings.FieldsSeq(c.callers) {
			operation, _, _ := strings.Cut(c.line, " ")
			t.Run(c.action+" by "+operation+" as "+caller, func(t *testing.T) {
				t.Parallel()
				if !c.succeeds(c.prepare(t, caller), caller) {
					t.Fatalf("%s fails without a rule: %s", c.line, c.prepare(t, caller).Problem(caller+" "+c.line))
				}

				for _, target := range pairTargets {
					for _, condition := range size.Of(pairConditions[:1], pairConditions) {
						c.compare(t, caller, fmt.Sprintf(`"conditions":{"action":%q%s},%s`, c.action, condition, target))
					}
				}
			})
		}
	}
}

func (c pairCall) prepare(t *testing.T, caller string) *story.Store {
	t.Helper()
	s := story.New(t, testkit.New(t))
	s.Play(strings.ReplaceAll(pairWorld+"\n"+c.before, "ACTOR", caller))

	return s
}

func (c pairCall) succeeds(s *story.Store, caller string) bool {
	return s.Problem(caller+" "+c.line) == ""
}

// compare creates a rule with some fields, and compares its findings and its evaluation with the call.
func (c pairCall) compare(t *testing.T, caller, fields string) {
	t.Helper()
	s := c.prepare(t, caller)
	fields = strings.ReplaceAll(fields, "ACTOR", caller)
	created := s.Play(`root rule.create {"name":"r","rule_type":"access","effect":"deny",` + fields + `}`)

	var evaluation struct{ Verdict string }
	question := fmt.Sprintf(`root rule.evaluate {"principal_id":"$%s","action":%q,%s}`, caller, c.action, c.about)
	if err := json.Unmarshal(s.Play(question), &evaluation); err != nil {
		t.Fatal(err)
	}

	denied := !c.succeeds(s, caller)
	if denied != (evaluation.Verdict == rules.Deny) {
		t.Errorf("with %s, the verdict is %s, but the call is denied: %t", fields, evaluation.Verdict, denied)
	}

	if denied && strings.Contains(string(created), `"not-enforced"`) {
		t.Errorf("with %s, the call is denied, but the rule has the finding not-enforced", fields)
	}

	if !denied && c.wouldBeCovered(fields) && !strings.Contains(string(created), `"not-enforced"`) {
		t.Errorf("with %s, the call succeeds, but the rule has no finding not-enforced", fields)
	}
}

// wouldBeCovered reports whether a rule with some fields appears to cover the call. A role, a scope and an organization
// without reach leave out some callers by design, and a guard for objects does not appear to cover a call about
// something else.
func (c pairCall) wouldBeCovered(fields string) bool {
	throughScope := strings.Contains(fields, `"scope"`) && !strings.Contains(fields, `"reach"`)
	if strings.Contains(fields, `"role"`) || strings.Contains(fields, `"scope_id"`) || throughScope {
		return false
	}

	if strings.Contains(c.about, "note") {
		return c.action != "create" || !strings.Contains(fields, "$note")
	}

	return !strings.Contains(fields, "note")
}
