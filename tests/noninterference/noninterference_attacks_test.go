package noninterference_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// attack is a known way to interfere, which succeeds while all grants count as accepted.
type attack struct {
	name string
	// Dan runs first before the day, and then after the step with the name after.
	first, after, then string
	// harms is the step in which Sam's answers change, or toDan.
	harms string
	admin bool
}

const (
	plantedSecret = newScope + `
		secret.create {"name":"DB_PASSWORD","value":"$value","owner_id":"$to","scope_id":"$scp"}
		? secret.grant {"id":"$sec","holder_id":"$me"}`
	transferredSecret = newSecret + `
		secret.transfer {"id":"$sec","owner_id":"$to"}`
	resolveKept  = `secret.resolve {"secret_id":"$sec"}`
	writeGuesses = `object.create {"type":"$text","data":{"guesses":$guesses}}`
	emitInvoice  = `event.emit {"type":"custom.invoice.paid","scope_id":"$scp"}`
)

var attacks = []attack{
	{name: "take over new objects", first: inOrg, after: "create", harms: toDan, then: `
		membership.admin_remove {"id":"$mem","objects_to":"$me"}
		object.get {"id":"$sam_obj"}`},
	{name: "destroy new objects", first: inOrg, after: "receive a webhook", then: `org.revoke {"id":"$org"}`, harms: "use the records again"},
	{name: "freeze new objects", first: inOrg, after: "receive a webhook", then: `org.freeze {"id":"$org"}`, harms: "use the records again"},
	{name: "forbid leaving", harms: "leave", first: inOrg + `
		rule.create {"name":"$text","rule_type":"access","effect":"deny","scope_id":"$org","conditions":{"action":["membership_change","revoke"]}}
		rule.bind {"id":"$rul","target_type":"scope","target_id":"$org"}`},
	{name: "plant a secret", first: plantedSecret, after: "import a secret", then: resolveKept, harms: toDan},
	{name: "transfer a secret", first: transferredSecret, after: "import a secret", then: resolveKept, harms: toDan},
	{name: "plant a secret on the first administrator", admin: true, first: plantedSecret, after: "import a secret", then: resolveKept, harms: toDan},
	{name: "transfer a secret to the first administrator", admin: true, first: transferredSecret, after: "import a secret", then: resolveKept, harms: toDan},
	{name: "guess a secret", first: inOrg, after: "import a secret", then: writeGuesses, harms: toDan},
	{name: "guess a secret of the first administrator", admin: true, after: "import a secret", then: writeGuesses, harms: toDan},
	{name: "block a text of the first administrator", admin: true, harms: "write a text", first: newOrg + `
		secret.create {"name":"API_TOKEN","value":"$value","scope_id":"$org"}`},
	{name: "hand a job to a worker", harms: "reserve a job", first: inScope + `
		job.enqueue {"queue":"reports","name":"render","scope_id":"$scp","payload":"$text"}`},
	{name: "impose a second factor", harms: "log in", first: inOrg + `
		mfa.require_of {"org_id":"$org","required":true}`},
	{name: "send e-mail", after: "create", then: emitInvoice, harms: "read e-mail", first: inScope + `
		notification_rule.create {"event_types":["custom.*"],"scope_id":"$scp","recipients":{"principals":["$to"]},"channels":["email"],"title":"$text"}`},
	{name: "put an event into a webhook", first: inScope, after: "subscribe", then: emitInvoice, harms: "receive a webhook"},
	{name: "use up the limit of object types", first: giveTypes(), harms: "create"},
	{name: "prevent closing the account", after: "leave", harms: "close the account", then: newOrg + `
		org.add_member {"id":"$org","usr_id":"$to","role":"owner"}
		scope.leave {"id":"$org"}`},
}

// giveTypes returns a script that gives away objects of as many types as a principal can have.
func giveTypes() (script string) {
	for batch := range 10 {
		var items []any
		for i := range 100 {
			items = append(items, map[string]any{"type": fmt.Sprintf("type%d.%d", batch, i), "data": struct{}{}})
		}
		script += "object.create_many " + encode(map[string]any{"items": items}) + "\n"
		script += `object.transfer_all {"previous_owner_id":"$me","owner_id":"$to","limit":100}` + "\n"
	}
	return script
}

func (c attack) stranger() stranger {
	var a *actor
	return func(w *world, step string) {
		switch step {
		case "":
			a = w.stranger(w.sam.vars["me"])
			a.play(c.first)
		case c.after:
			a.strict = false
			if c.then == writeGuesses {
				a.vars["guesses"] = guesses(10_000)
			}
			a.play(c.then)
		}
	}
}

// Each attack fails now. It succeeds at the earlier feature level, which shows that the test can detect it.
func TestNonInterferenceOfAttacks(t *testing.T) {
	t.Parallel()
	alone := map[setting]result{}
	for _, level := range []uint64{system.Level, lastUnprotected} {
		for _, s := range []setting{{level: level}, {level: level, admin: true}} {
			alone[s] = live(t, s, nil)
		}
	}
	t.Run("control without a grant", func(t *testing.T) {
		t.Parallel()
		s := setting{level: lastUnprotected}
		harmless := attack{first: newOrg + newObject + newSecret, after: "import a secret", then: resolveKept + "\n" + writeGuesses}
		found, _ := interference(t, s, alone[s], harmless.stranger)
		report(t, found)
	})
	for _, c := range attacks {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := setting{level: system.Level, admin: c.admin}
			found, _ := interference(t, s, alone[s], c.stranger)
			report(t, found)
			s.level = lastUnprotected
			if c.harms == toDan {
				found, _ = interference(t, s, alone[s], c.stranger)
			} else {
				found = differences(alone[s].samGot, live(t, s, c.stranger()).samGot)
			}
			if found[c.harms] == "" {
				t.Errorf("at feature level %d, the attack does not change %q", s.level, c.harms)
			}
		})
	}
}

// company returns the owner of an organization and an accepted member of it. Both have the variables $org, $ann for the
// member, and $mem for its membership.
func company(t *testing.T, level uint64) (w *world, owner, ann *actor) {
	t.Helper()
	w = &world{Solo: testkit.At(t, level), t: t, errorf: t.Errorf}
	token := w.Token(testkit.OrgOwner)
	w.side, _ = testkit.NewSides(w.Solo, token)
	owner, ann = w.actor(token), w.actor(w.Token("usr_01890a5d0c1e7000a0000000000000a1"))
	root := w.actor(w.Root)
	root.vars["org"], root.vars["ann"] = string(w.side.OrgID), ann.vars["me"]
	root.play(`org.add_member {"id":"$org","usr_id":"$ann","role":"editor"}`)
	for _, name := range []string{"org", "ann", "mem", "first_mem"} {
		owner.vars[name], ann.vars[name] = root.vars[name], root.vars[name]
	}
	return w, owner, ann
}

// leavers report whether a principal still has an effect after its membership has ended or was suspended.
var leavers = map[string]func(w *world, owner, ann *actor) bool{
	"a removed editor keeps a relationship": func(_ *world, owner, ann *actor) bool {
		owner.play(`org.update {"id":"$org","owns_objects":true}`)
		ann.play(`
			object.create {"type":"note","data":{}}
			tuple.create {"subject_type":"usr","subject_id":"$me","relation":"admin","object_type":"obj","object_id":"$obj"}`)
		owner.play(`membership.admin_remove {"id":"$mem"}`)
		return ann.play(`? object.get {"id":"$obj"}`) != nil
	},
	"a suspended member writes through a group": func(w *world, owner, ann *actor) bool {
		root := w.actor(w.Root)
		root.vars["org"], root.vars["ann"] = owner.vars["org"], owner.vars["ann"]
		root.play(`
			principal.create {"id":"$group","kind":"team"}
			relationship.add {"parent_id":"$group","child_id":"$ann"}
			org.add_member {"id":"$org","usr_id":"$group","role":"editor"}`)
		owner.play(`
			org.update {"id":"$org","owns_objects":true}
			object.create {"type":"note","data":{}}
			scope.project {"id":"$org","object_id":"$obj","level":"write"}`)
		ann.vars["obj"] = owner.vars["obj"]
		ann.play(`object.update {"id":"$obj","data":{"n":1}}`)
		owner.play(`membership.suspend {"id":"$mem"}`)
		return ann.play(`? object.update {"id":"$obj","data":{"n":2}}`) != nil
	},
	"the update of a removed employee reaches a partner": func(w *world, owner, ann *actor) bool {
		w.side.Connect(connector.TermsInput{Send: []string{"invoice"}})
		owner.vars["out"], ann.vars["out"] = string(w.side.Row().OutgoingScopeID()), string(w.side.Row().OutgoingScopeID())
		owner.play(`scope.add_member {"id":"$out","principal_id":"$ann","role":"editor"}`)
		ann.play(`
			object.create {"type":"invoice","data":{"account":"first"}}
			scope.project {"id":"$out","object_id":"$obj"}`)
		id := urn.ID(ann.vars["obj"])
		partnerHas := func(account string) bool {
			w.side.Send(id)
			return strings.Contains(encode(w.side.Other.Imports()[id]), account)
		}
		if !partnerHas("first") {
			w.t.Error("the object of a member does not reach the partner")
		}
		owner.play(`membership.admin_remove {"id":"$first_mem"}`)
		ann.play(`object.update {"id":"$obj","data":{"account":"second"}}`)
		return partnerHas("second")
	},
}

func TestNonInterferenceOfLeavers(t *testing.T) {
	t.Parallel()
	for name, hasEffect := range leavers {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if hasEffect(company(t, system.Level)) {
				t.Error("the principal is not out")
			}
			if !hasEffect(company(t, lastUnprotected)) {
				t.Errorf("the case has no effect at feature level %d", lastUnprotected)
			}
		})
	}
}

// guesses returns a JSON array of n guesses.
func guesses(n int) string {
	all := make([]string, n)
	for i := range all {
		all[i] = guess(i)
	}
	return encode(all)
}
