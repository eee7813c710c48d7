package branch_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// Random writes on both sides, merges, discards, revocations and purges give the same state as the model in model_test.go.
func TestHistoriesEqualTheModel(t *testing.T) {
	t.Parallel()
	for seed := range uint64(size.Of(4, 40)) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			h := &history{t: t, random: rand.New(rand.NewPCG(seed, 0)), sealed: seed%2 == 0}
			solo := testkit.New(t)
			if h.sealed {
				solo.Seal()
			}
			h.Store = story.New(t, solo)
			h.Play(`zoe scope.create {"name":"team"} team=id
				zoe scope.add_member {"id":"$team","principal_id":"$pat","role":"viewer"}`)
			h.openBranch()
			for step := 0; step < 150 && !t.Failed(); step++ {
				h.step()
				h.compare()
			}
			h.Comply()
		})
	}
}

// history applies each step to a store and to the model. zoe owns the tickets and the branch, and pat is a viewer that proposes changes.
type history struct {
	*story.Store
	t       *testing.T
	random  *rand.Rand
	sealed  bool
	tickets []*ticket
}

// call makes a call, which must fail with one of some codes unless succeeds is set. It returns succeeds.
func (h *history) call(succeeds bool, codes, format string, args ...any) bool {
	h.t.Helper()
	line := fmt.Sprintf(format, args...)
	h.t.Log(line)
	if succeeds {
		h.Play(line)
		return true
	}
	var problem string
	for code := range strings.FieldsSeq(codes) {
		if problem = h.Problem(line + " -> " + code); problem == "" {
			return false
		}
	}
	h.t.Errorf("%s must fail with %s: %s", line, codes, problem)
	return false
}

func (h *history) openBranch() {
	h.Play(`zoe environment.create {"name":"b","branch":true,"members":[{"principal_id":"$pat","role":"editor"}]} b=id`)
}

// patch returns some random fields. The few values make equal changes likely.
func (h *history) patch() fields {
	patch := fields{}
	for range 1 + h.random.IntN(2) {
		name, value := fieldNames[h.random.IntN(len(fieldNames))], strconv.Itoa(h.random.IntN(3))
		switch {
		case value == "0":
			value = "null"
		case name == "l":
			value = "[" + value + "]"
		case name != "n":
			value = strconv.Quote(value)
		}
		patch[name] = value
	}
	return patch
}

func (h *history) step() {
	known := slices.DeleteFunc(slices.Clone(h.tickets), func(t *ticket) bool { return t.gone })
	if len(known) < 3 || len(known) < 6 && h.random.IntN(8) == 0 {
		h.create(h.random.IntN(3) == 0)
		return
	}
	t := known[h.random.IntN(len(known))]
	switch n := h.random.IntN(100); {
	case n < 45:
		h.changeInBranch(t, []string{"zoe", "pat"}[n%2])
	case n < 80 && !t.isNew:
		h.changeLive(t)
	case n < 98:
		h.merge(known)
	default:
		h.call(true, "", `zoe environment.discard {"id":"$b"}`)
		h.call(false, "not-found", `zoe+b object.patch {"id":%q,"patch":{"s":"late"}}`, t.id)
		for _, t := range known {
			t.draft, t.gone = nil, t.isNew
		}
		h.openBranch()
	}
}

func (h *history) create(inBranch bool) {
	t := &ticket{data: fields{}.with(h.patch()), isNew: inBranch, shared: !inBranch}
	if inBranch {
		h.call(true, "", `pat+b object.create {"type":"ticket","data":%s} id=id`, t.data.encode())
	} else {
		h.call(true, "", `zoe object.create {"type":"ticket","data":%s,"scope_id":"$team"} id=id`, t.data.encode())
	}
	t.id, h.tickets = h.Names["id"], append(h.tickets, t)
}

func (h *history) changeInBranch(t *ticket, caller string) {
	const refusals = "not-found isolation-violation"
	_, active := t.shown(caller, true)
	_, reads := t.shown(caller, false)
	patch := h.patch()
	switch n := h.random.IntN(10); {
	case n == 0 && active && !t.isNew:
		h.call(true, "", `%s+b object.delete {"id":%q}`, caller, t.id)
		t.propose().deletes = true
	case n <= 2 && !t.isNew:
		if h.call(reads && !active, refusals, `%s+b object.restore {"id":%q}`, caller, t.id) {
			t.draft.deletes = false
		}
	case !h.call(active, refusals, `%s+b object.patch {"id":%q,"patch":%s}`, caller, t.id, patch.encode()):
	case t.isNew:
		t.data = t.data.with(patch)
	default:
		t.patchDraft(patch)
	}
}

func (h *history) changeLive(t *ticket) {
	patch := h.patch()
	switch n := h.random.IntN(10); {
	case t.deleted && h.sealed && n < 4:
		h.call(true, "", `zoe object.purge {"id":%q}`, t.id)
		t.gone = true
	case t.deleted:
		h.call(true, "", `zoe object.restore {"id":%q}`, t.id)
		t.deleted = false
	case n == 0:
		h.call(true, "", `zoe object.delete {"id":%q}`, t.id)
		t.deleted = true
	case n == 1 && t.shared:
		h.call(true, "", `zoe scope.unproject {"id":"$team","object_id":%q}`, t.id)
		t.shared = false
	case n < 5 && !t.shared:
		h.call(true, "", `zoe scope.project {"id":"$team","object_id":%q}`, t.id)
		t.shared = true
	default:
		h.call(true, "", `zoe object.patch {"id":%q,"patch":%s}`, t.id, patch.encode())
		t.data = t.data.with(patch)
	}
}

// merge merges some items of the diff. Sometimes one of them is edited after the review.
func (h *history) merge(known []*ticket) {
	var items []branch.Item
	var chosen []*ticket
	code := ""
	for _, c := range h.diff("zoe") {
		t := known[slices.IndexFunc(known, func(t *ticket) bool { return t.id == string(c.ID) })]
		resolve := []string{"", "", "draft", "original", "reject", "skip"}[h.random.IntN(6)]
		if resolve == "skip" {
			continue
		}
		items, chosen = append(items, branch.Item{ID: c.ID, State: c.State, Resolve: resolve}), append(chosen, t)
		if resolve == "" && len(t.conflicts()) > 0 {
			code = "merge-conflict"
		}
	}
	if len(items) == 0 {
		return
	}

	if _, active := chosen[0].shown("zoe", true); active && h.random.IntN(8) == 0 {
		h.call(true, "", `zoe+b object.patch {"id":%q,"patch":{}}`, chosen[0].id)
		if !chosen[0].isNew {
			chosen[0].patchDraft(fields{})
		}
		code = "version-conflict"
	}
	list, _ := json.Marshal(items) // texts cannot fail
	if h.call(code == "", code, `zoe environment.merge {"id":"$b","scope_id":"$team","items":%s}`, list) {
		for i, t := range chosen {
			t.merge(items[i].Resolve)
		}
	}
}

func (h *history) diff(caller string) []branch.Change {
	return itemsOf[branch.Change](h.t, h.Play(caller+` environment.diff {"id":"$b"}`))
}

func itemsOf[T any](t *testing.T, output []byte) []T {
	t.Helper()
	var page op.Page[T]
	if err := json.Unmarshal(output, &page); err != nil {
		t.Fatal(err)
	}
	return page.Items
}

// compare checks the plain list, a query and the diff of both callers.
func (h *history) compare() {
	for _, caller := range []string{"zoe", "pat"} {
		for _, as := range []string{caller, caller + "+b"} {
			h.compareList(as, `{}`, func(t *ticket) (fields, bool) { return t.shown(caller, as != caller) })
			h.compareList(as, `{"type":"ticket","filter":"data.n = 1 OR data.s = '2'"}`, func(t *ticket) (fields, bool) {
				data, ok := t.shown(caller, as != caller)
				return data, ok && (data["n"] == "1" || data["s"] == `"2"`)
			})
		}
		h.compareDiff(caller)
	}
}

func (h *history) compareList(as, input string, shown func(*ticket) (fields, bool)) {
	var got []string
	for _, o := range itemsOf[objects.Object](h.t, h.Play(as+" object.list "+input)) {
		got = append(got, fmt.Sprint(o.ID, " ", string(o.Data)))
	}
	h.equal(as+" lists "+input, got, func(t *ticket) string {
		if data, ok := shown(t); ok {
			return data.encode()
		}
		return ""
	})
}

func (h *history) compareDiff(caller string) {
	var got []string
	for _, c := range h.diff(caller) {
		var names []string
		for _, conflict := range c.Conflicts {
			names = append(names, strings.TrimPrefix(conflict.Path, "m."))
			if conflict.Path == "" {
				names[len(names)-1] = "object"
			}
		}
		slices.Sort(names)
		got = append(got, fmt.Sprint(c.ID, " ", c.Change, names))
	}
	h.equal(caller+" reviews", got, func(t *ticket) string {
		if change := t.change(caller); change != "" {
			return fmt.Sprint(change, t.conflicts())
		}
		return ""
	})
}

func (h *history) equal(what string, lines []string, text func(*ticket) string) {
	if got, want := strings.Join(lines, "\n"), describe(h.tickets, text); got != want {
		h.t.Errorf("%s:\n%s\nthe model has:\n%s", what, got, want)
	}
}
