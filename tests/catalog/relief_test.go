package catalog_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// reliefBase is the state of the seed, with self-registered users. ids replaces the users of the seed in inputs.
type reliefBase struct {
	workBase
	ids *strings.Replacer
}

// newReliefBase plays the seed with self-registered users. The user operator has all permissions that leave a principal limited.
func newReliefBase(t *testing.T, seed []step) reliefBase {
	t.Helper()
	engine := memdb.New()
	w := &workStore{scenarioStore: play(t, testkit.Bare(t, engine), nil, scenario{})}
	register := func(name string) string {
		id, token := w.Register(name + "@relief.example")
		w.names[name], w.tokens[name] = string(id), token
		return string(id)
	}
	var pairs []string
	for _, x := range seed {
		if x.op == "principal.create" && strings.Contains(x.input, `"kind":"user"`) {
			id := member(t, op.JSON(x.input), "id")
			pairs = append(pairs, `"`+id+`"`, `"`+register(cmp.Or(x.name, id))+`"`)
			continue
		}
		x.input = strings.NewReplacer(pairs...).Replace(x.input)
		w.must(x)
	}
	operator := register("operator")
	for _, p := range op.Permissions() {
		if p != op.Administer && p != op.ActAsHost {
			w.do(`root principal.permit {"id":%q,"permission":%q}`, operator, p)
		}
	}
	return reliefBase{workBase{engine, w.scenarioStore}, strings.NewReplacer(pairs...)}
}

// open returns a copy of the state, after the steps that precede the call of a scenario. The caller named substitute, unless it is
// empty, makes the call, and those steps of root that it may run.
func (b reliefBase) open(t *testing.T, sc scenario, substitute string) *workStore {
	t.Helper()
	sc.call.as, sc.call.input = cmp.Or(substitute, sc.call.as), b.ids.Replace(sc.call.input)
	w := b.workBase.open(t, scenario{call: sc.call})
	if sc.call.op != "offer.decline" { // the scenarios expect grants to work without consent
		w.do(`root cluster.configure {"trust_all_users":true}`)
	}
	for _, x := range sc.before {
		x.input = b.ids.Replace(x.input)
		if substitute != "" && x.as == "root" {
			substituted := x
			substituted.as = substitute
			if _, err := w.run(substituted, ""); err == nil {
				continue
			}
		}
		w.must(x)
	}
	return w
}

// openOverdrawn is open with a caller that has overdrawn its budget. The operator replaces a host or a cluster administrator. If it
// may not make the call, the caller stays one without a budget, and overdrawn is false.
func (b reliefBase) openOverdrawn(t *testing.T, sc scenario) (w *workStore, overdrawn bool) {
	t.Helper()
	substitute := ""
	if slices.Contains([]string{"root", "host", b.store.names["host"]}, sc.call.as) {
		substitute = "operator"
		trial := b.open(t, sc, substitute)
		if _, err := trial.run(trial.call, ""); err != nil {
			return b.open(t, sc, ""), false
		}
	}
	w = b.open(t, sc, substitute)
	w.overdraw(w.call.as)
	return w, true
}

// overdraw lowers the limit so far that the earlier writes of a caller exceed it for a day.
func (w *workStore) overdraw(as string) {
	w.t.Helper()
	write := parse(as + ` object.create {"type":"note","data":{}}`)
	w.must(write)
	w.do(`root cluster.configure {"max_write_bytes_per_hour":1}`)
	if _, err := w.run(write, ""); !fault.Is(err, fault.RateLimited) {
		w.t.Fatalf("%s is not limited: %v", as, err)
	}
}

// changes runs the call n times, optionally with new idempotency keys, and returns how many runs changed the state.
func (w *workStore) changes(n int, withKeys bool) (changed int) {
	w.t.Helper()
	for range n {
		revision, entries := w.head().Revision, w.Length()
		key := ""
		if withKeys {
			key = fmt.Sprintf("01890a5d-0c1e-7000-a000-%012d", entries)
		}
		_, _ = w.run(w.call, key)                                    // a repeated call may fail
		if w.head().Revision-revision > uint64(w.Length()-entries) { // each entry has a revision for the head
			changed++
		}
	}
	return changed
}

func (w *workStore) head() (head state.Head) {
	w.t.Helper()
	if err := w.Look(func(v state.View) (err error) {
		head, err = state.LoadHead(v)
		return err
	}); err != nil {
		w.t.Fatal(err)
	}
	return head
}

// created returns the kinds of entities that have a state after an audit entry of an operation, but none before it.
// The entries of jobs never have an earlier state.
func (w *workStore) created(o *op.Operation, after uint64) (entities []string) {
	w.t.Helper()
	var page struct{ Items []chain.Entry }
	if err := json.Unmarshal(w.do(`root audit.entries {"operation":%q}`, o.Name), &page); err != nil {
		w.t.Fatal(err)
	}
	for _, e := range page.Items {
		if e.Sequence > after && e.Entity != job.Entity && e.BeforeDigest == "" && e.AfterDigest != "" {
			entities = append(entities, e.Entity)
		}
	}
	return entities
}

// boundedCreations lists the Relief commands that create an entity without being rationed, with the reason why that ends.
var boundedCreations = map[string]string{
	"membership.self_leave": "the caller's membership ends, and its successor gets one",
	"principal.archive":     "a principal is archived once, and successors replace it as an owner",
}

// withoutEffect lists the Relief commands whose scenario takes nothing away, so that an overdrawn caller is refused.
var withoutEffect = []string{"job.extend"}

// A Relief command passes the budget of writes. It must therefore not let a caller grow the state without end: by repeating it, by
// undoing it with another one, by creating entities, or by a large input.
func TestReliefPassesTheBudgetWithoutUnboundedGrowth(t *testing.T) {
	t.Parallel()
	seed, all := scenarios(t)
	base := newReliefBase(t, seed)
	for _, o := range catalog.Operations() {
		if !o.Relief {
			continue
		}
		t.Run(o.Name, func(t *testing.T) {
			t.Parallel()
			sc := all[o.Name]
			if sc.undo != nil && !o.Rationed {
				if undo, _ := catalog.Lookup(sc.undo.op); undo.Relief && !undo.Rationed {
					t.Errorf("%s undoes it beyond the budget; set Rationed for one of them", undo.Name)
				}
			}
			w, overdrawn := base.openOverdrawn(t, sc)
			sequence := w.head().Sequence
			if _, err := w.run(w.call, ""); (err != nil) != slices.Contains(withoutEffect, o.Name) {
				t.Fatalf("the first call: %v", err)
			}
			if created := w.created(o, sequence); len(created) > 0 && !o.Rationed && boundedCreations[o.Name] == "" {
				t.Errorf("it creates %v; set Rationed, or state in boundedCreations why that ends", created)
			}
			allowed := 0
			if o.Rationed {
				allowed = growth.Ration - 1
			}
			if n := w.changes(2*growth.Ration, overdrawn); n > allowed && o.Name != "cluster.remove" { // only cluster administrators can call it
				t.Errorf("%d repetitions changed the state; write no row if there is nothing to take away", n)
			}
		})
	}
}

// boundedInputs lists the members of Relief commands that can be large, with the reason why they store little beyond the budget.
var boundedInputs = map[string]string{
	"job.ack/result":                   "an overdrawn worker can store 1 KiB",
	"job.finish_many/items/result":     "an overdrawn worker can store 1 KiB",
	"job.fail/error/text":              "Normalize limits it to 4 KiB",
	"job.finish_many/items/error/text": "Normalize limits it to 4 KiB",
	"scope.remove_member/role":         "it is not stored",
}

func TestReliefTakesNoLargeInput(t *testing.T) {
	t.Parallel()
	var check func(path string, s *op.Shape)
	check = func(path string, s *op.Shape) {
		if s.Elem != nil {
			check(path, s.Elem)
		}
		for _, f := range s.Fields {
			name := path + "/" + f.Name
			if f.Prepared || f.Secret || boundedInputs[name] != "" {
				continue
			}
			isText := f.Form == op.FormString && f.Format == "" && len(f.Enum) == 0 && !f.Path
			if (isText || f.Form == op.FormJSON || f.Form == op.FormAny) && (f.Max == 0 || f.Max > 1024) {
				t.Errorf("%s can be larger than a reason; limit it, or state in boundedInputs why it stores little", name)
			}
			check(name, f.Shape)
		}
	}
	for _, o := range catalog.Operations() {
		if o.Relief && !o.Rationed {
			check(o.Name, o.Input)
		}
	}
}

// overdrawnIn returns the store of a scenario, in which the caller has overdrawn its budget.
func overdrawnIn(t *testing.T, name string) *workStore {
	t.Helper()
	t.Parallel()
	seed, all := scenarios(t)
	w, _ := newReliefBase(t, seed).openOverdrawn(t, all[name])
	return w
}

func TestAFewRulesAMinuteAreBoundBeyondTheBudget(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint64]int{
		feature.WorkBudget.Level() - 1: 2 * growth.Ration,
		feature.WorkBudget.Level():     growth.Ration,
	} {
		w := &workStore{scenarioStore: play(t, testkit.At(t, level), nil, scenario{})}
		_, w.tokens["ann"] = w.Register("ann@example.com")
		w.do(`ann scope.create {"name":"team"} team=id`)
		scopes := w.repeat(6*growth.Ration, `ann scope.create {"name":"team #","parent_id":"$team"}`)
		w.do(`ann rule.create {"name":"r","rule_type":"access","effect":"deny","scope_id":"$team","conditions":{"action":"delete"}} rule=id`)
		bind := func(n int) (passed int) {
			for range n {
				_, err := w.run(parse(fmt.Sprintf(`ann rule.bind {"id":"$rule","target_type":"scope","target_id":%q}`, scopes[0])), "")
				scopes = scopes[1:]
				if err == nil {
					passed++
				} else if !fault.Is(err, fault.RateLimited) {
					t.Fatal(err)
				}
			}
			return passed
		}

		if n := bind(2 * growth.Ration); n != 2*growth.Ration {
			t.Fatalf("level %d: %d bindings within the budget", level, n)
		}

		w.overdraw("ann")
		for range 2 {
			entries := w.Length()
			if n := bind(2 * growth.Ration); n != want || w.Length()-entries != want {
				t.Errorf("level %d: %d bindings in %d log entries, want %d", level, n, w.Length()-entries, want)
			}
			w.Clock.Advance(time.Minute)
		}
	}
}

func TestARevocationCarriesNothingElseBeyondTheBudget(t *testing.T) {
	w := overdrawnIn(t, "object.delete")
	w.do(`%s session.revoke_all {}`, w.call.as)
	batch := op.Call{IdempotencyKey: "01890a5d-0c1e-7000-a000-000000000001", Items: []op.Item{{Op: w.call.op, Input: op.JSON(w.expand(w.call.input))}}}
	for range 20 {
		batch.Items = append(batch.Items, op.Item{Op: "session.revoke_all", Input: op.JSON(`{}`)})
	}
	sequence := w.head().Sequence
	if _, err := w.runner(w.call.as).Run(t.Context(), &batch); err != nil {
		t.Fatal(err)
	}
	if n := w.head().Sequence - sequence; n != 1 {
		t.Errorf("the batch left %d audit entries", n)
	}
	if _, err := w.runner(w.call.as).Run(t.Context(), &batch); !fault.Is(err, fault.RateLimited) {
		t.Errorf("the result of the batch was stored: %v", err)
	}
}

func TestLargeResultsOfJobsWaitBeyondTheBudget(t *testing.T) {
	w := overdrawnIn(t, "job.ack")
	var in map[string]any
	if err := json.Unmarshal([]byte(w.expand(w.call.input)), &in); err != nil {
		t.Fatal(err)
	}
	in["result"] = strings.Repeat("x", 2000)
	testkit.Refused(t, fault.RateLimited, w.runner(w.call.as), "job.ack", in)
	w.must(w.call)
}

// These calls leave audit records without entering the log as commands, so the budget of writes does not see them.
func TestRecordsAboutRefusedReliefEndWithTheirBudget(t *testing.T) {
	for name, line := range map[string]string{
		"denials":            `alice object.delete {"id":"obj_01890a5d0c1e7000a000000000000#"}`,
		"secrets in reasons": `alice object.delete {"id":"$note","reason":"$leaked"}`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			seed, _ := scenarios(t)
			w := newReliefBase(t, seed).open(t, scenario{}, "")
			w.names["leaked"] = w.tokens["alice"]
			w.do(`alice audit.entries {}`)
			w.do(`alice object.delete {"id":"$note"}`)
			w.do(`root cluster.configure {"max_read_audit_bytes_per_hour":1}`)
			sequence := w.head().Sequence
			for i := range 50 {
				_, _ = w.run(parse(strings.ReplaceAll(line, "#", strconv.Itoa(100+i))), "") // only the records count
			}
			var page struct{ Items []chain.Entry }
			w.Configure(func(*gateway.Config) {})
			if err := json.Unmarshal(w.do(`root audit.entries {"actor_id":"$alice"}`), &page); err != nil {
				t.Fatal(err)
			}
			recorded := 0
			for _, e := range page.Items {
				var facts struct{ Count int }
				_ = json.Unmarshal(e.Metadata, &facts)
				if e.Sequence > sequence { // an entry need not have metadata
					recorded += max(facts.Count, 1)
				}
			}
			if recorded == 0 || recorded > 10 {
				t.Errorf("%d of 50 calls were recorded", recorded)
			}
		})
	}
}

func TestLogoutsWithoutASessionEndWithTheirBudget(t *testing.T) {
	w := overdrawnIn(t, "oidc.remove_of")
	logout := func() error {
		_, err := testkit.Try(t, w.As(""), op.Call{Op: "oidc.logout"}, map[string]any{"provider": w.names["org"], "logout_token": "1"})
		return err
	}
	if err := logout(); err != nil {
		t.Fatal(err)
	}
	if err := logout(); !fault.Is(err, fault.RateLimited) {
		t.Errorf("a logout beyond the budget: %v", err)
	}
}
