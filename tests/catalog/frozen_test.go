package catalog_test

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// tenantSeed replaces the seed of the scenarios. Alice and Bob are members of an organization that owns their records,
// so a scenario about personal records becomes one about that organization.
const tenantSeed = `root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000a1","kind":"user"} alice=id
root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000a2","kind":"user"} bob=id
root principal.create {"id":"zoe","kind":"user"}
alice org.create {"name":"tenant","owns_objects":true} tenant=org.id
root org.add_member {"id":"$tenant","usr_id":"$bob","role":"member"}
alice object.create {"type":"note","data":{"title":"draft","n":1152921504606846977}} note=id
alice scope.create {"name":"team","parent_id":"$tenant"} team=id
alice scope.add_member {"id":"$team","principal_id":"$bob","role":"viewer"}
root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000b1","kind":"user"} una=id
root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000b2","kind":"user"} otto=id
root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000b3","kind":"user"} ida=id
root principal.create {"id":"svc_01890a5d0c1e7000a0000000000000b4","kind":"service"} host=id
root principal.permit {"id":"$host","permission":"org.host"}`

// outsideOrgs are the commands, or the nouns of commands, that change only the cluster or the account of a user.
var outsideOrgs = strings.Fields(`audit auth cluster impersonation keyring mail notification outbox role session user
	witness witnessed_log connector.rotate_key listing.publish listing.update mail_template.remove mail_template.set
	mfa.confirm mfa.recovery mfa.remove mfa.totp mfa.webauthn object_type.configure oidc.remove oidc.set
	org.create plan.set queue.configure registry.define_kind registry.freeze registry.unfreeze review.put
	secret.set_class_policy tuple_rule.put`)

// TestFrozenOrganization runs each command against a frozen organization. A command must be refused, declare an
// exemption, or be listed in outsideOrgs.
func TestFrozenOrganization(t *testing.T) {
	t.Parallel()
	commands := slices.DeleteFunc(catalog.Operations(), func(o *op.Operation) bool {
		return o.Kind != op.KindCommand || o.Internal
	})

	eachOf(t, commands, func(t *testing.T, o *op.Operation, seed []step, sc scenario) {
		t.Parallel()
		isOutside := slices.Contains(outsideOrgs, o.Name) || slices.Contains(outsideOrgs, o.Noun)
		if isOutside && o.Frozen.Reason == "" {
			return
		}

		p, call := playInTenant(t, o, sc)
		stranger := call
		stranger.as = "zoe"
		p.runner(stranger.as)
		p.runner(call.as)
		p.setFrozen(o.Name != org.Freeze.Name)

		if o.Frozen.IsUnconditional() {
			if _, err := p.run(call, ""); err != nil {
				t.Errorf("%s is exempt, but in a frozen organization it fails: %v", o.Name, err)
			}
			return
		}

		if _, err := p.run(stranger, ""); !o.Open && hasCode(err, fault.ScopeFrozen) {
			t.Errorf("%s by a stranger = %v, want an answer that does not reveal the organization", o.Name, err)
		}

		id := p.recordOf(o, call)
		dependsOnInput := strings.Contains(call.input, `_to"`) || o.Name == "object.transfer_all"
		if id != "" && !dependsOnInput && len(actionsOn(t, p.runner(call.as), id, o.Name)) > 0 {
			t.Errorf("access.actions lists %s on %s in a frozen organization", o.Name, id)
		}

		if _, err := p.run(call, ""); !hasCode(err, fault.ScopeFrozen) {
			t.Fatalf("%s in a frozen organization = %v, want scope-frozen; declare Frozen in its Spec, "+
				"or add it to frozen_scenarios.txt or outsideOrgs", o.Name, err)
		}

		p.setFrozen(false)
		p.must(call)
	})
}

func TestFrozenStories(t *testing.T) {
	story.Run(t, "testdata/frozen.txt", func(t *testing.T, s *testkit.Solo) *story.Store { return story.New(t, s) })
}

// A command is refused because of its audit record alone.
func TestNewCommandsAreRefusedWhileFrozen(t *testing.T) {
	type input struct {
		Place string `json:"place" doc:"a scope"`
	}

	set := &op.Set{Noun: "sticker"}
	op.NewCommand(set, op.Spec[input, op.Nothing]{
		Name: "add", Route: "POST /v1/stickers", Access: op.Anyone("create"), Undo: op.Final("it is only a test"),
	}, func(tx *op.Tx, in input) (op.Nothing, error) {
		tx.Record(op.Record{Action: "create", Entity: "sticker", TargetID: "one", ScopeID: urn.ID(in.Place)})
		return op.Nothing{}, nil
	})

	story.New(t, testkit.New(t, set)).Play(`una scope.create {"name":"team","parent_id":"$org"} team=id
		una org.freeze {"id":"$org"}
		una sticker.add {"place":"$team"} -> scope-frozen
		una sticker.add {"place":"$rival"}`)
}

func TestOnlyHandlersCheckTheFreezeAtLevel12(t *testing.T) {
	story.New(t, testkit.At(t, 12)).Play(`una scope.create {"name":"team","parent_id":"$org"} team=id
		una org.freeze {"id":"$org"}
		una org.add_member {"id":"$org","usr_id":"$zoe","role":"member"} -> scope-frozen
		una access.check {"action":"membership_change","scope_id":"$team"} -> allowed=true
		una scope.add_member {"id":"$team","principal_id":"$otto","role":"viewer"}`)
}

func hasCode(err error, code fault.Code) bool {
	f, ok := fault.Of(err)
	return ok && f.Code == code
}

// playInTenant runs the steps before the call of a scenario after tenantSeed, and returns the call.
func playInTenant(t *testing.T, o *op.Operation, sc scenario) (*scenarioStore, step) {
	t.Helper()
	steps := append(slices.Clone(sc.before), sc.call)
	replaced, err := os.ReadFile("testdata/frozen_scenarios.txt")
	if err != nil {
		t.Fatal(err)
	}

	if _, script, ok := strings.Cut(string(replaced), "== "+o.Name+"\n"); ok {
		script, _, _ = strings.Cut(script, "\n\n")
		steps = nil
		for line := range strings.Lines(script) {
			steps = append(steps, parse(strings.TrimSpace(line)))
		}
	}

	names := strings.NewReplacer(`"alice"`, `"$alice"`, `"bob"`, `"$bob"`)
	for i := range steps {
		steps[i].input = names.Replace(steps[i].input)
	}

	p := play(t, testkit.Bare(t, memdb.New()), nil, scenario{})
	p.script(tenantSeed)
	for _, x := range steps[:len(steps)-1] {
		p.must(x)
	}

	return p, steps[len(steps)-1]
}

// setFrozen freezes or unfreezes all organizations.
func (p *scenarioStore) setFrozen(frozen bool) {
	p.t.Helper()
	change := org.Unfreeze
	if frozen {
		change = org.Freeze
	}

	for _, o := range testkit.Do(p.t, p.Admin(), org.List.Call, org.ListInput{}).Items {
		if o.Frozen != frozen {
			testkit.Do(p.t, p.Admin(), change.Call, org.Input{ID: o.ID})
		}
	}
}

// recordOf returns the ID of the record on which a step runs; empty if it has none.
func (p *scenarioStore) recordOf(o *op.Operation, x step) string {
	p.t.Helper()
	var in map[string]any
	if err := json.Unmarshal([]byte(p.expand(x.input)), &in); err != nil {
		p.t.Fatal(err)
	}

	f := op.RecordField(o)
	if f == nil || o.Open {
		return ""
	}

	id, _ := in[f.Name].(string)
	return id
}
