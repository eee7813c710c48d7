package catalog_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/size"
)

// seededWork returns a store with the seed and the stranger.
func seededWork(t *testing.T) (*workStore, *memdb.DB) {
	t.Helper()
	seed, _ := scenarios(t)
	base := newWorkBase(t, seed)
	w := &workStore{scenarioStore: base.store}
	w.do(`root principal.create {"id":"stranger","kind":"user"}`)
	return w, base.engine
}

// batch runs a line as a batch of n items, with the number of the item in place of each #.
func (w *workStore) batch(n int, line string) error {
	x := parse(line)
	items := make([]op.Item, n)
	for i := range items {
		items[i] = op.Item{Op: x.op, Input: op.JSON(w.expand(strings.ReplaceAll(x.input, "#", strconv.Itoa(i))))}
	}
	_, err := w.runner(x.as).Run(w.t.Context(), &op.Call{Op: op.Batch, Items: items})
	return err
}

// runItem runs a function as the item of a command that is not committed. It returns the work that counts against the budget, and all work.
func runItem(t *testing.T, engine *memdb.DB, item func(tx *state.Tx, now state.Time)) (counted, all int64) {
	t.Helper()
	snapshot, err := engine.Snapshot(engine.Published())
	if err != nil {
		t.Fatal(err)
	}
	defer snapshot.Close()
	head, err := state.LoadHead(state.NewView(snapshot, catalog.Wiring()))
	if err != nil {
		t.Fatal(err)
	}
	batch := state.NewBatch(snapshot, head, catalog.Wiring())
	tx := batch.Begin(head.Time, nil)
	defer tx.Drop()
	tx.WithinBudget(func() { item(tx, head.Time) })
	return tx.Work(), batch.Work()
}

// budgetOf returns the part of a command's budget that n rounds of decisions use.
func budgetOf(t *testing.T, engine *memdb.DB, n int, requests ...op.Request) int64 {
	t.Helper()
	counted, _ := runItem(t, engine, func(tx *state.Tx, now state.Time) {
		for _, r := range slices.Repeat(requests, n) {
			r.Time, r.Action, r.Need, r.Brief = now, "read", op.Read, true
			access.Authorizer{}.Decide(tx, r)
		}
	})
	return counted
}

// Whatever a stranger offers, further decisions of a command cost about as much as without it.
func TestOffersDoNotUseUpTheBudget(t *testing.T) {
	t.Parallel()
	w, engine := seededWork(t)
	w.do(`alice scope.project {"id":"$team","object_id":"$note"}`)
	below := w.repeat(100, `alice scope.create {"name":"below #","parent_id":"$team"}`)
	w.do(`alice scope.add_member {"id":%q,"principal_id":"zoe","role":"viewer"}`, below[99])
	w.do(`alice scope.add_member {"id":%q,"principal_id":"$una","role":"viewer"}`, below[99])
	w.do(`root principal.create {"kind":"group"} others=id`)
	w.do(`root tuple.create {"subject_type":"svc","subject_id":"$others","relation":"viewer","object_type":"obj","object_id":"$note"}`)
	bindRules(w, "alice", "$team", 3, neverDenies)
	targets := []op.Target{op.Object(urn.ID(w.names["note"])), op.Scope(urn.ID(below[99])), op.Principal(urn.ID(w.names["una"]))}
	further := func(target op.Target) int64 {
		r := op.Request{Principal: "zoe", Target: target}
		return budgetOf(t, engine, 100, r) - budgetOf(t, engine, 1, r)
	}
	scopes := offerScopes(w, "zoe", many)
	offerScopes(w, "$una", many)
	for _, group := range offerGroups(w, "zoe", many)[:20] {
		w.do(`stranger scope.add_member {"id":%q,"principal_id":%q,"role":"viewer"}`, scopes[0], group)
		for _, scope := range scopes[1:34] {
			w.do(`stranger scope.add_member {"id":%q,"principal_id":%q,"role":"viewer"}`, scope, group)
		}
	}
	for _, target := range targets {
		if work := further(target); work > state.Budget/10 {
			t.Errorf("99 further decisions about the %s use %d%% of the budget", target.Entity, 100*work/state.Budget)
		}
	}
}

// The common scope of two principals is newer than the scopes that a stranger has offered to each of them.
func TestOffersDoNotHideCommonScopes(t *testing.T) {
	t.Parallel()
	w, engine := seededWork(t)
	members := w.repeat(3, `root principal.create {"kind":"user"}`)
	offerScopes(w, "alice", 300)
	offerScopes(w, "zoe", 300)
	for _, scope := range w.repeat(300, `stranger scope.create {"name":"for members #"}`) {
		w.do(`stranger scope.add_members {"id":%q,"members":%s}`, scope, listOf(members, `{"principal_id":%q,"role":"viewer"}`))
	}
	w.do(`alice scope.create {"name":"common"} common=id`)
	w.do(`alice scope.add_members {"id":"$common","members":%s}`, listOf(append(members, "zoe"), `{"principal_id":%q,"role":"viewer"}`))
	about := func(caller urn.ID, members []string) (requests []op.Request) {
		for _, id := range members {
			requests = append(requests, op.Request{Principal: caller, Target: op.Principal(urn.ID(id))})
		}
		return requests
	}
	for name, requests := range map[string][]op.Request{
		"different members of an accepted scope": about("alice", members),
		"one member of an offered scope":         about("zoe", slices.Repeat(members[:1], 100)),
	} {
		further := budgetOf(t, engine, 1, requests...) - budgetOf(t, engine, 1, requests[0])
		if each := further / int64(len(requests)-1); each > state.Budget/500 {
			t.Errorf("%s: each further decision costs %d records", name, each/state.RecordWork)
		}
	}
}

func TestHiddenTargetsCostAsMuchAsMissingOnes(t *testing.T) {
	t.Parallel()
	w, engine := seededWork(t)
	w.do(`alice scope.project {"id":"$team","object_id":"$note"}`)
	const digits = "_01890a5d0c1e7000a000000000000999"
	for hidden, missing := range map[op.Target]op.Target{
		op.Object(urn.ID(w.names["note"])): op.Object(urn.PrefixObject + digits),
		op.Scope(urn.ID(w.names["team"])):  op.Scope(urn.PrefixScope + digits),
		op.Principal("alice"):              op.Principal("unknown"),
	} {
		got := budgetOf(t, engine, 1, op.Request{Principal: "zoe", Target: hidden})
		want := budgetOf(t, engine, 1, op.Request{Principal: "zoe", Target: missing})
		if visible := budgetOf(t, engine, 1, op.Request{Principal: "bob", Target: hidden}); got != want || visible <= want {
			t.Errorf("a hidden %s costs %d, a missing one %d, and a visible one %d", hidden.Entity, got, want, visible)
		}
		// The work at which the second budget ends shows how many decisions fit.
		got = budgetOf(t, engine, 3000, op.Request{Principal: "zoe", Target: hidden})
		want = budgetOf(t, engine, 3000, op.Request{Principal: "zoe", Target: missing})
		if got != want || got <= state.Budget {
			t.Errorf("the second budget ends at %d for a hidden %s, and at %d for a missing one", got, hidden.Entity, want)
		}
	}
}

func TestAnImportOfDeniedItemsFits(t *testing.T) {
	t.Parallel()
	w, _ := seededWork(t)
	bindRules(w, "alice", "$team", 3, neverLimits)
	items := listOf(w.repeat(500, `zoe object.create {"type":"owned","data":{}}`), `{"id":%q,"type":"owned","data":{}}`)
	w.do(`alice object.import {"items":%s}`, items)
}

// Batches of 100 fit in an organization with teams and rules.
func TestOrdinaryBatchesFitAmongTeamsAndRules(t *testing.T) {
	t.Parallel()
	w, _ := seededWork(t)
	w.do(`una org.create {"name":"Acme"} org=org.id`)
	w.do(`host org.add_member {"id":"$org","usr_id":"$otto","role":"admin"}`)
	w.do(`una@org object.create {"type":"plan","data":{}} plan=id`)
	w.do(`una scope.project {"id":"$org","object_id":"$plan","level":"write"}`)
	for _, id := range w.repeat(30, `una principal.create {"kind":"team","org_id":"$org"}`) {
		w.do(`una org.add_member {"id":"$org","usr_id":%q,"role":"editor"}`, id)
		w.do(`una relationship.add {"parent_id":%q,"child_id":"$otto"}`, id)
	}
	bindRules(w, "una", "$org", 50, neverDenies)
	log := &workLog{Solo: w.Solo, operation: op.Batch}
	w.Configure(func(c *gateway.Config) { c.Log = log })
	for _, line := range []string{
		`otto object.patch {"id":"$plan","patch":{"n":#}}`,
		`otto scope.create {"name":"project #","parent_id":"$org"}`,
		`otto principal.create {"kind":"service","org_id":"$org"}`,
	} {
		err := w.batch(100, line)
		t.Logf("%s: %d%% of the budget, %s", line, 100*log.work/state.Budget, log.took)
		if err != nil || log.work > state.Budget/4 {
			t.Errorf("%s does not fit into a quarter of the budget: %v", line, err)
		}
	}
}

// The checks after the items end at their budget, and do not keep a member from leaving.
func TestRateLimitRulesAreBounded(t *testing.T) {
	t.Parallel()
	w, _ := seededWork(t)
	bindRules(w, "alice", "$team", size.Of(10, 13_000), neverLimits)
	_, err := w.run(parse(`alice scope.update {"id":"$team","name":"renamed"}`), "")
	if f, refused := fault.Of(err); refused != size.Of(false, true) || refused && f.Code != fault.LimitExceeded {
		t.Errorf("a change in the scope returned %v", err)
	}
	w.do(`bob scope.leave {"id":"$team"}`)
}

func TestKeyQuotaIgnoresFormerMembers(t *testing.T) {
	t.Parallel()
	w, _ := seededWork(t)
	w.do(`una org.create {"name":"Acme"} org=org.id`)
	w.do(`host org.add_member {"id":"$org","usr_id":"$otto","role":"member"} mem=id`)
	w.runner("otto") // creates its first key
	w.do(`host quota.set {"id":"$org","keys":0}`)
	const create = `otto key.create {"id":"$otto","name":"laptop"}`
	if _, err := w.run(parse(create), ""); err == nil {
		t.Error("a member has exceeded the quota")
	}
	w.do(`otto membership.self_leave {"id":"$mem"}`)
	w.must(parse(create))
}
