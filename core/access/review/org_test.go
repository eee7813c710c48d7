package review_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// companies is a store with two organizations. olga owns acme, in which adam is an admin, and mia and aud are members.
// mia is also a member of other, which otto owns, and has the objects doc in acme, foreign in other, and private.
type companies struct {
	*testkit.Solo
	t      *testing.T
	tokens map[string]string
	vars   map[string]string
}

const content = "confidential"

func newCompanies(t *testing.T, s *testkit.Solo) *companies {
	t.Helper()
	c := &companies{s, t, map[string]string{"root": s.Root}, map[string]string{}}
	for i, name := range []string{"olga", "adam", "mia", "aud", "otto"} {
		c.vars[name] = fmt.Sprintf("usr_01890a5d0c1e7000a0000000000000e%d", i)
		c.tokens[name] = s.Token(urn.ID(c.vars[name]))
	}
	c.tokens["host"] = s.Host("host")
	c.set("acme", "org.id", `olga org.create {"name":"Acme"}`)
	c.set("other", "org.id", `otto org.create {"name":"Other"}`)
	c.ok(`host org.add_member {"id":"$acme","usr_id":"$adam","role":"admin"}`, `host org.add_member {"id":"$other","usr_id":"$mia","role":"member"}`,
		`host org.add_member {"id":"$acme","usr_id":"$mia","role":"member"}`)
	c.set("mem", "id", `host org.add_member {"id":"$acme","usr_id":"$aud","role":"member"}`)
	for _, o := range [][2]string{{"doc", "mia@$acme"}, {"foreign", "mia@$other"}, {"private", "mia"}} {
		c.set(o[0], "id", o[1]+` object.create {"type":"note","data":{"text":"`+content+`"}}`)
	}
	return c
}

// call runs "caller[@organization] operation input", with the variables replaced.
func (c *companies) call(line string) (*op.Reply, error) {
	parts := strings.SplitN(os.Expand(line, func(name string) string { return c.vars[name] }), " ", 3)
	who, org, _ := strings.Cut(parts[0], "@")
	return c.As(c.tokens[who]).Run(c.t.Context(), &op.Call{Op: parts[1], Input: op.JSON(parts[2]), Trace: op.Trace{OrgID: urn.ID(org)}})
}

// ok runs calls that must succeed, and returns their outputs.
func (c *companies) ok(lines ...string) (out string) {
	c.t.Helper()
	for _, line := range lines {
		reply, err := c.call(line)
		if err != nil {
			c.t.Fatalf("%s: %v", line, err)
		}
		out += string(reply.Output)
		c.vars["revision"] = strconv.FormatUint(reply.Revision, 10)
	}
	return out
}

func (c *companies) refused(want fault.Code, lines ...string) {
	c.t.Helper()
	for _, line := range lines {
		_, err := c.call(line)
		testkit.ExpectCode(c.t, line, err, want)
	}
}

// set stores a member of the output in a variable. A list stands for its first item.
func (c *companies) set(name, path, line string) {
	c.t.Helper()
	var value any
	if err := json.Unmarshal([]byte(c.ok(line)), &value); err != nil {
		c.t.Fatal(err)
	}
	for member := range strings.SplitSeq(path, ".") {
		value = value.(map[string]any)[member]
		if list, ok := value.([]any); ok {
			value = list[0]
		}
	}
	c.vars[name] = fmt.Sprint(value)
}

// shows checks that an output contains the texts, except for those that begin with "!".
func (c *companies) shows(line string, texts ...string) {
	c.t.Helper()
	out := c.ok(line)
	for _, text := range texts {
		text, absent := strings.CutPrefix(os.Expand(text, func(name string) string { return c.vars[name] }), "!")
		if strings.Contains(out, text) == absent {
			c.t.Errorf("%s: contains %q is %v in %s", line, text, absent, out)
		}
	}
}

// newest stores the newest audit entry of a target in the variable entry.
func (c *companies) newest(target string) {
	c.t.Helper()
	c.set("entry", "items.id", `root audit.entries {"target_id":"`+target+`","outcome":"ok","order":"-sequence"}`)
}

const (
	addAuditor    = ` org.add_auditor {"id":"$acme","usr_id":"$aud"}`
	removeAuditor = ` org.remove_auditor {"id":"$acme","usr_id":"$aud"}`
	rollBackEntry = ` rollback.create {"entry_id":"$entry"}`
)

func TestAuditorReads(t *testing.T) {
	t.Parallel()
	c := newCompanies(t, testkit.New(t))
	c.refused(fault.PermissionDenied, "adam"+addAuditor, "aud"+addAuditor)
	c.refused(fault.NotFound, "otto"+addAuditor, `otto org.auditors {"id":"$acme"}`)
	c.refused(fault.PreconditionFailed, `olga org.add_auditor {"id":"$acme","usr_id":"$otto"}`)
	c.ok("olga"+addAuditor, "host"+addAuditor, `host org.add_member {"id":"$other","usr_id":"$aud","role":"member"}`)
	c.set("team", "id", `adam scope.create {"name":"team","parent_id":"$acme"}`)
	for _, who := range []string{"aud", "aud@$acme"} {
		c.shows(who+` audit.entries {"limit":200}`, "$doc", "$team", "!$foreign", "!$private", "!$other", "!"+content, `!"entity":"principal"`, `!"entity":"credential"`, `!"opening"`)
		c.shows(who+` audit.count {"target_id":"$doc","action":"create"}`, `"count":1,`)
		c.shows(who+` access.who {"id":"$doc"}`, "$mia")
		c.shows(who+` access.history {"object_id":"$doc","principal_id":"$mia"}`, `"action":"create"`)
		c.ok(who + ` access.history {"scope_id":"$team","principal_id":"$adam"}`)
		c.refused(fault.NotFound, who+` object.get {"id":"$doc"}`, who+` temporal.history {"entity":"object","id":"$doc"}`, who+` object.delete {"id":"$doc"}`,
			who+` access.who {"id":"$foreign"}`, who+` access.who {"id":"$private"}`, who+` access.history {"object_id":"$private","principal_id":"$mia"}`)
		c.shows(who+` event.list {}`, "!$doc")
	}
	c.shows(`aud@$other audit.entries {}`, "!$doc", "!$foreign")
	c.shows(`aud@none audit.entries {}`, "!$doc", "!$private")
	c.refused(fault.NotFound, `aud@$other access.who {"id":"$doc"}`)
	c.set("entry", "items.id", `root audit.entries {"target_id":"$doc"}`)
	c.shows(`aud audit.get_by_id {"id":"$entry"}`, "$doc")
	c.refused(fault.RollbackDenied, "aud"+rollBackEntry, `aud rollback.create {"entry_id":"$entry","content_only":true}`)
}

func TestAuditorLasts(t *testing.T) {
	t.Parallel()
	c := newCompanies(t, testkit.New(t))
	status := func(want string) {
		t.Helper()
		_, err := c.call(`aud access.who {"id":"$doc"}`)
		sees := strings.Contains(c.ok(`aud audit.entries {"action":"create"}`), c.vars["doc"])
		list := c.ok(`olga org.auditors {"id":"$acme"}`)
		if (err == nil) != (want == "active") || sees != (want == "active") || !strings.Contains(list, want) {
			t.Fatalf("want %s: access.who gave %v, entries are visible: %v, the list is %s", want, err, sees, list)
		}
	}
	const none = `"items":[]`
	status(none)
	c.set("auditor", "id", "olga"+addAuditor)
	c.set("mem", "id", `olga membership.change_role {"id":"$mem","new_role":"guest"}`)
	status("active")
	for _, step := range [][2]string{
		{`olga membership.suspend {"id":"$mem"}`, "suspended"},
		{`olga membership.reinstate {"id":"$mem"}`, "active"},
		{`host org.suspend {"id":"$acme"}`, "suspended"},
		{`host org.reinstate {"id":"$acme"}`, "active"},
		{`olga org.freeze {"id":"$acme"}`, "active"},
		{"olga" + removeAuditor, none},
		{`olga org.unfreeze {"id":"$acme"}`, none},
	} {
		c.ok(step[0])
		status(step[1])
	}
	c.newest("$auditor")
	c.refused(fault.RollbackDenied, "adam"+rollBackEntry)
	c.shows(`olga rollback.create {"entry_id":"$entry","dry_run":true}`, `"holder_id":"$aud","before":"none","after":"auditor"`)
	c.ok("olga" + rollBackEntry)
	status("active")
	c.shows(`olga temporal.history {"entity":"auditor","id":"$auditor"}`, `"action":"create"`, `"action":"revoke"`, `"action":"rollback"`)
	c.ok(`olga membership.admin_remove {"id":"$mem"}`, `host org.add_member {"id":"$acme","usr_id":"$aud","role":"member"}`)
	status(none)
	c.ok("olga" + removeAuditor)
	c.newest("$auditor")
	c.refused(fault.PreconditionFailed, "olga"+rollBackEntry)
	c.ok("olga" + addAuditor)
	status("active")
}

func TestOwnerManagesObjects(t *testing.T) {
	t.Parallel()
	c := newCompanies(t, testkit.New(t))
	c.vars["created"] = c.vars["revision"]
	c.set("since", "created_at", `mia object.get {"id":"$private"}`)
	c.set("tuple", "id", `mia tuple.create {"subject_type":"usr","subject_id":"$aud","relation":"viewer","object_type":"obj","object_id":"$doc"}`)
	c.ok(`mia tuple.delete {"id":"$tuple"}`)
	spoil := func() {
		for _, object := range []string{"$doc", "$foreign", "$private"} {
			c.ok(`mia object.update {"id":"` + object + `","data":{"text":"` + content + ` spoiled"}}`)
		}
		c.newest("$doc")
	}
	for _, selection := range []string{`"entry_id":"$entry"`, `"target":"$doc","at":"$created"`, `"actor_id":"$mia","since":"$since"`} {
		spoil()
		c.refused(fault.NotFound, `adam rollback.create {"content_only":true,`+selection+`}`, `olga rollback.create {`+selection+`}`)
		for _, dry := range []string{"true", "false"} {
			c.shows(`olga rollback.create {"content_only":true,"dry_run":`+dry+`,`+selection+`}`, `"success":true`, "$doc", "!$foreign", "!$private", "!"+content)
		}
		c.shows(`mia object.get {"id":"$doc"}`, "!spoiled", `"owner_id":"$mia"`)
		c.shows(`mia object.get {"id":"$private"}`, "spoiled")
	}
	c.shows(`olga access.who {"id":"$doc"}`, "$mia", "!$olga", "!$aud")
	c.shows(`olga access.history {"object_id":"$doc","principal_id":"$aud"}`, `"allowed":true`)
	c.ok(`olga object.delete {"id":"$doc"}`, `olga object.delete {"id":"$doc"}`)
	c.refused(fault.NotFound, `olga object.get {"id":"$doc","include":"tombstoned"}`, `adam object.restore {"id":"$doc"}`)
	c.shows(`olga object.restore {"id":"$doc"}`, `"active"`, "!"+content)
	c.ok(`mia object.delete {"id":"$doc"}`, `olga object.restore {"id":"$doc"}`)
	c.shows(`olga event.list {}`, "!"+content)
	c.shows(`olga object.list {}`, "!$doc")
	c.newest("$tuple")
	c.refused(fault.NotFound, `olga object.get {"id":"$doc"}`, `olga object.update {"id":"$doc","data":{}}`, `olga object.transfer {"id":"$doc","owner_id":"$olga"}`,
		`olga scope.project {"id":"$acme","object_id":"$doc","level":"read"}`, `olga temporal.history {"entity":"object","id":"$doc"}`,
		`olga share.create {"object_type":"obj","object_id":"$doc","relation":"viewer","expires_in":60}`,
		`olga rollback.create {"entry_id":"$entry","content_only":true}`,
		`olga object.delete {"id":"$private"}`, `olga object.delete {"id":"$foreign"}`, `olga access.who {"id":"$private"}`, `olga@none object.delete {"id":"$doc"}`,
		`adam object.delete {"id":"$doc"}`, `adam access.who {"id":"$doc"}`, `host object.delete {"id":"$doc"}`)

	c.ok(`mia object.transfer {"id":"$doc","owner_id":"$aud"}`)
	c.newest("$doc")
	c.refused(fault.NotFound, `olga rollback.create {"entry_id":"$entry","content_only":true}`)
	restore := `olga rollback.create {"target":"$doc","at":"$created","content_only":true}`
	c.ok(restore)
	c.shows(`aud object.get {"id":"$doc"}`, `"owner_id":"$aud"`)
	c.ok(`olga org.freeze {"id":"$acme"}`)
	c.refused(fault.ScopeFrozen, restore, `olga object.delete {"id":"$doc"}`)
	c.set("rule", "id", `root rule.create {"name":"r","rule_type":"access","effect":"deny","conditions":{"action":"rollback"}}`)
	c.ok(`olga org.unfreeze {"id":"$acme"}`, `root rule.bind {"id":"$rule","target_type":"object_type","target_id":"note"}`)
	c.refused(fault.RollbackDenied, restore)
	c.ok(`host org.suspend {"id":"$acme"}`)
	c.refused(fault.NotFound, restore, `olga object.delete {"id":"$doc"}`, `olga access.who {"id":"$doc"}`)
}

func TestOwnerChangesNoObjectsBelowLevel(t *testing.T) {
	t.Parallel()
	c := newCompanies(t, testkit.At(t, 10))
	c.refused(fault.NotFound, `olga object.delete {"id":"$doc"}`, `olga rollback.create {"target":"$doc","at":"1","content_only":true}`)
}

func TestOfferedGroupKeepsItsMembers(t *testing.T) {
	t.Parallel()
	c := newCompanies(t, testkit.New(t))
	c.set("group", "id", `root principal.create {"kind":"group"}`)
	c.vars["kind"], _, _ = strings.Cut(c.vars["group"], "_")
	c.set("first", "id", `mia scope.create {"name":"first"}`)
	c.set("second", "id", `mia scope.create {"name":"second"}`)
	c.ok(`root relationship.add {"parent_id":"$group","child_id":"$otto"}`, `root relationship.add {"parent_id":"$group","child_id":"$adam"}`,
		`mia scope.add_member {"id":"$first","principal_id":"$group","role":"editor"}`, `mia scope.add_member {"id":"$second","principal_id":"$adam","role":"viewer"}`,
		`mia scope.project {"id":"$first","object_id":"$private","level":"write"}`, `mia scope.project {"id":"$second","object_id":"$private","level":"read"}`)
	c.ok(`mia tuple.create {"subject_type":"$kind","subject_id":"$group","relation":"viewer","object_type":"obj","object_id":"$private"}`)
	for _, period := range []string{"", `,"since":"2000-01-01T00:00:00Z"`} {
		c.shows(`mia access.who {"id":"$private"`+period+`}`, `"principal_id":"$group"`, `"principal_id":"$adam","level":"read"`, "!$otto", "!group_id")
		c.shows(`root access.who {"id":"$private"`+period+`}`, "$otto", `"principal_id":"$adam","level":"write"`)
	}
	c.shows(`mia access.history {"object_id":"$private","principal_id":"$otto"}`, `!"allowed":true`, "!$group")
	c.shows(`otto access.history {"object_id":"$private"}`, `"allowed":true`)
}

func TestOfferedSubgroupKeepsItsMembers(t *testing.T) {
	t.Parallel()
	c := newCompanies(t, testkit.New(t))
	c.set("group", "id", `root principal.create {"kind":"group"}`)
	c.set("inner", "id", `root principal.create {"kind":"group"}`)
	c.set("scope", "id", `root scope.create {"name":"s"}`)
	c.ok(`root relationship.add {"parent_id":"$inner","child_id":"$otto"}`, `root relationship.add {"parent_id":"$group","child_id":"$adam","offer":true}`,
		`root relationship.add {"parent_id":"$group","child_id":"$inner","offer":true}`,
		`root scope.add_member {"id":"$scope","principal_id":"$group","role":"viewer"}`, `root scope.add_member {"id":"$scope","principal_id":"$mia","role":"editor"}`,
		`mia scope.project {"id":"$scope","object_id":"$private","level":"read"}`)
	c.shows(`mia access.who {"id":"$private"}`, "$adam", "$inner", "!$otto")
}

func TestHasMoreIgnoresInvisibleObject(t *testing.T) {
	t.Parallel()
	c := newCompanies(t, testkit.New(t))
	for range 1001 { // more changes than a page reads
		c.ok(`mia object.delete {"id":"$private"}`, `mia object.restore {"id":"$private"}`)
	}
	c.shows(`otto access.history {"object_id":"$private"}`, `"has_more":false`)
	for _, line := range []string{`audit.entries {"target_id":"$private"}`, `audit.entries {"target_id":"$private","order":"-sequence"}`, `event.list {"target_id":"$private"}`} {
		c.shows("otto "+line, `"items":[]`, `"has_more":false`)
	}
	c.shows(`mia audit.entries {"target_id":"$private"}`, `"has_more":true`)
}
