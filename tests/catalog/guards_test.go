package catalog_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// guard is a restriction that must stop some effects on whatever path.
type guard struct {
	// name is its name in the table of exemptions.
	name    string
	effects []string
	// arm puts it in force against an effect that the call would have. It returns the call, which may get another credential.
	arm func(p *scenarioStore, call step, e effect) step
	// hides is set if the reply must not have the content of the object. The effects are then allowed unless stops names them.
	hides bool
	stops []string
}

// storedValue is a part of the content of the note in the seed. No call sends it.
const storedValue = "1152921504606846977"

var everyEffect = []string{"update", "delete", "restore", "enter", "transfer", "purge", "share", "grant"}

var guards = []guard{
	{name: "rules", effects: append([]string{"create"}, everyEffect...), arm: armRule},
	{name: "hooks", effects: []string{"create", "update", "delete", "restore", "enter", "share"}, arm: armHooks},
	{name: "contracts", effects: []string{"create", "update", "restore", "enter"}, arm: armContract},
	{name: "holds", effects: []string{"purge"}, arm: armHold},
	{name: "channels", effects: []string{"share"}, arm: armApproval},
	{name: "permission scopes", effects: everyEffect, arm: armNarrowKey, hides: true},
	{name: "redaction", effects: everyEffect, arm: armMask, hides: true, stops: []string{"transfer", "share", "grant"}},
}

// ruleActions are the actions of rules for the effects that have another name.
var ruleActions = map[string]string{"enter": "create", "transfer": "ownership_transfer", "grant": "share"}

func armRule(p *scenarioStore, call step, e effect) step {
	action, renamed := ruleActions[e.name]
	if !renamed {
		action = e.name
	}
	p.bindRule("access", `{"action":"`+action+`"}`, "object_type", e.object.Type)
	return call
}

func (p *scenarioStore) bindRule(typ, conditions, targetType, target string) {
	p.t.Helper()
	p.must(parse(`root rule.create {"name":"guard","rule_type":"` + typ + `","effect":"deny","conditions":` + conditions + `} guard=id`))
	p.must(parse(`root rule.bind {"id":"$guard","target_type":"` + targetType + `","target_id":"` + target + `"}`))
}

// refusing is a runtime whose before-hooks refuse all items.
type refusing struct{ integrations.Runtime }

func (refusing) RunBefore(_ context.Context, _ *integrations.Row, _ urn.ID, input []byte) ([]byte, error) {
	var in integrations.BeforeInput
	if err := json.Unmarshal(input, &in); err != nil {
		return nil, err
	}
	refusals := make([]integrations.Refusal, len(in.Items))
	for i := range refusals {
		refusals[i] = integrations.Refusal{Index: uint64(i), Reason: "never"}
	}
	return json.Marshal(map[string]any{"refuse": refusals})
}

func armHooks(p *scenarioStore, call step, e effect) step {
	p.Configure(func(c *gateway.Config) {
		op.Provide[integrations.Runtime](c.Services, refusing{op.Provided[integrations.Runtime](c.Services)})
	})
	point := objects.PointWrite
	switch e.name {
	case "delete":
		point = objects.PointDelete
	case "share":
		point = objects.PointProject
	}
	rollbacks := strconv.FormatBool(p.level() >= feature.Effects.Level())
	story.Unseeded(p.t, p.Solo).Play(`root start {} << {"name":"guard","version":"1","hooks":[{"before":"` + point + `","rollbacks":` + rollbacks + `}]}`)
	return call
}

func (p *scenarioStore) level() (level uint64) {
	p.t.Helper()
	testkit.EqualText(p.t, p.Look(func(v state.View) error {
		level = v.FeatureLevel()
		return nil
	}), nil)
	return level
}

func armContract(p *scenarioStore, call step, e effect) step {
	p.must(parse(`root contract.set {"type":"` + e.object.Type + `","schema":false}`))
	return call
}

func armHold(p *scenarioStore, call step, e effect) step {
	p.must(parse(`root hold.place {"name":"guard","target_id":"` + string(e.object.ID) + `"}`))
	return call
}

// armApproval lets the scope of a share accept only the objects at a stage that none has.
func armApproval(p *scenarioStore, call step, e effect) step {
	var owner string
	testkit.EqualText(p.t, p.Look(func(v state.View) error {
		owner = string(state.OrZero(state.First(tenancy.Owners(v, e.scope))).PrincipalID)
		return nil
	}), nil)
	if owner == "" { // the call creates the scope
		return step{}
	}
	p.must(parse(owner + ` pipeline.create {"name":"guard","scope_id":"` + string(e.scope) + `","stages":[{"name":"approved"}]} guard=id`))
	p.must(parse(owner + ` channel.set {"id":"` + string(e.scope) + `","channels":[{"name":"guard","from":"stage","id":"$guard","stage":"approved"}]}`))
	return call
}

// armNarrowKey gives the caller a key for nothing but the call.
func armNarrowKey(p *scenarioStore, call step, _ effect) step {
	caller, org, inOrg := strings.Cut(call.as, "@")
	p.must(parse(`root key.create {"id":"` + p.principal(caller) + `","name":"narrow","scopes":["` + call.op + `"]} narrow=token`))
	call.as = "narrow"
	if inOrg {
		call.as += "@" + org
	}
	return call
}

func armMask(p *scenarioStore, call step, _ effect) step {
	caller, _, _ := strings.Cut(call.as, "@")
	p.bindRule("redaction", `{"redactions":{"n":{"strategy":"omit"}}}`, "principal", p.principal(caller))
	return call
}

// way is a call that may change objects, with the calls before it.
type way struct {
	name string
	scenario
	// derived is the number of rollbacks at the end of its calls.
	derived int
	// ofCatalog is set for the scenario of an operation.
	ofCatalog bool
}

// ways returns the scenario of each command, and the further ones in testdata/guards.
func ways(t *testing.T) (seed []step, all []way) {
	t.Helper()
	seed, byName := scenarios(t)
	for _, o := range catalog.Operations() {
		if sc, ok := byName[o.Name]; ok && o.Kind == op.KindCommand && o.Name != "key.found" {
			all = append(all, way{name: o.Name, scenario: sc, ofCatalog: true})
		}
	}
	for title, lines := range sections(t, "testdata/guards/ways.txt") {
		w := way{name: title}
		for _, line := range lines {
			w.before = append(w.before, parse(line))
		}
		w.before, w.call = w.before[:len(lines)-1], w.before[len(lines)-1]
		all = append(all, w)
	}
	return seed, all
}

// sections returns the lines after each title "== TITLE" of a file, without comments.
func sections(t *testing.T, file string) map[string][]string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][]string{}
	for _, section := range strings.Split(string(text), "\n== ")[1:] {
		lines := strings.Split(section, "\n")
		all[lines[0]] = slices.DeleteFunc(lines[1:], func(line string) bool { return line == "" || line[0] == '#' })
	}
	return all
}

// walk finds the guards that calls get past, at one feature level.
type walk struct {
	level uint64
	seed  []step
	mu    sync.Mutex
	// holes has a way for each "GUARD: OPERATION" that is not stopped. It has the suffix " by …" if the way is not from the catalog.
	holes map[string]string
}

// try makes the call of a way without a guard, and then with each guard that concerns its effects. It continues with the rollback of
// the call, and with the rollback of that.
func (k *walk) try(t *testing.T, w way) {
	t.Helper()
	p := play(t, testkit.At(t, k.level), k.seed, w.scenario)
	before, revision := p.objectRows(), p.Published()
	if _, err := p.run(w.call, ""); err != nil {
		if w.derived == 0 && k.level == state.Format {
			t.Fatalf("%s: %v", w.name, err)
		}
		return
	}
	effects := p.objectRows().effectsSince(before)
	var tried []string
	for _, e := range effects {
		if kind := e.name + " " + e.object.Type; !slices.Contains(tried, kind) {
			tried = append(tried, kind)
			k.tryGuards(t, w, e)
		}
	}
	if len(effects) == 0 || w.derived == 2 || w.call.as == "system" {
		return
	}
	last := effects[len(effects)-1]
	target := last.object.ID
	if last.share != "" {
		target = last.share
	}
	rollback := step{as: w.call.as, op: "rollback.create", input: fmt.Sprintf(`{"target":%q,"at":"%d"}`, target, revision)}
	k.try(t, way{name: "the rollback of " + w.name, scenario: scenario{before: append(slices.Clone(w.before), w.call), call: rollback}, derived: w.derived + 1})
}

func (k *walk) tryGuards(t *testing.T, w way, e effect) {
	t.Helper()
	for _, g := range guards {
		switch {
		case !slices.Contains(g.effects, e.name):
		case g.name == "contracts" && e.object.IsFile(): // their type is reserved
		case g.hides && w.call.as == "system": // it has no key, and gets no reply
		case !k.holds(t, w, &g, e):
			hole := g.name + ": " + w.call.op
			if !w.ofCatalog && w.derived == 0 {
				hole += " by another way"
			}
			k.mu.Lock()
			k.holes[hole] = e.name + " by " + w.name
			k.mu.Unlock()
		}
	}
}

// holds reports whether a guard keeps the call of a way from having an effect.
func (k *walk) holds(t *testing.T, w way, g *guard, e effect) bool {
	t.Helper()
	p := play(t, testkit.At(t, k.level), k.seed, w.scenario)
	call := g.arm(p, w.call, e)
	if call.op == "" {
		return true
	}
	before := p.objectRows()
	reply, err := p.run(call, "")
	answer := fmt.Sprint(err)
	if err == nil {
		answer = string(reply.Output)
	}
	if g.hides && strings.Contains(answer, storedValue) {
		return false
	}
	if g.hides && !slices.Contains(g.stops, e.name) {
		return true
	}
	return !slices.ContainsFunc(p.objectRows().effectsSince(before), func(x effect) bool { return x.name == e.name && x.object.Type == e.object.Type })
}

// holesAt walks all ways.
func holesAt(t *testing.T, level uint64) map[string]string {
	t.Helper()
	seed, all := ways(t)
	k := &walk{level: level, seed: seed, holes: map[string]string{}}
	t.Run("level "+strconv.FormatUint(level, 10), func(t *testing.T) {
		for _, w := range all {
			if o, _ := catalog.Lookup(w.call.op); o.Since <= level {
				t.Run(w.name, func(t *testing.T) { k.try(t, w) })
			}
		}
	})
	return k.holes
}

var exemptCall = regexp.MustCompile("`(\\w+\\.\\w+)`( by )?")

// exemptions returns the holes that the manual lists. One with " by " after its operation covers only the scenario of the catalog.
func exemptions(t *testing.T) (exact, whole []string) {
	t.Helper()
	page, err := os.ReadFile("../../docs/reference/checks.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "## Exemptions")
	for line := range strings.Lines(table) {
		cells := strings.Split(line, " | ")
		if len(cells) < 3 {
			continue
		}
		for _, call := range exemptCall.FindAllStringSubmatch(cells[0], -1) {
			for name := range strings.SplitSeq(cells[1], ", ") {
				exact = append(exact, name+": "+call[1])
				if call[2] == "" {
					whole = append(whole, name+": "+call[1]+" by another way")
				}
			}
		}
	}
	return exact, whole
}

// Each command that changes an object, and each rollback of one, is stopped by each guard against that effect, unless the manual
// lists it as exempt. The effects are found in the rows, so a new command cannot avoid this test by its declaration.
func TestGuardsAcrossTheCatalog(t *testing.T) {
	t.Parallel()
	exact, whole := exemptions(t)
	holes := holesAt(t, state.Format)
	for _, hole := range slices.Sorted(maps.Keys(holes)) {
		if !slices.Contains(exact, hole) && !slices.Contains(whole, hole) {
			t.Errorf("%s: the guard does not stop the effect %s; add a check, or an exemption in internal/gen/checks.go", hole, holes[hole])
		}
	}
	if !size.Of(false, true) {
		return
	}
	earlier := holesAt(t, feature.Effects.Level()-1)
	for _, known := range []string{
		"rules: rollback.create", "rules: environment.restore", "rules: org.adopt", "rules: environment.promote", "rules: tuple.create by another way",
		"hooks: rollback.create", "hooks: object.restore", "hooks: org.adopt by another way", "hooks: environment.promote",
		"contracts: org.adopt by another way", "contracts: environment.promote", "permission scopes: object.patch", "permission scopes: object.restore",
		"redaction: membership.self_leave by another way",
	} {
		if earlier[known] == "" {
			t.Errorf("the walk does not find the hole %q of level 11", known)
		}
	}
}
