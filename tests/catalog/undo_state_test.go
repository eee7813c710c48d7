package catalog_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// observation is the state that an undo must restore.
type observation struct {
	revision uint64
	at       state.Time
	// query is the input of the scenario's query, and answer its result.
	query  string
	answer any
}

func (p *scenarioStore) observe(sc scenario) (o observation) {
	if sc.show != nil {
		o.query = p.expand(sc.show.input)
		o.answer = withoutStamps(lastingOr(p.t, p, *sc.show))
	}

	o.revision = p.Engine.Published()
	o.at = state.Time(p.Clock.Now().UnixMicro())

	return o
}

// records returns the content of each entity that has not ended in a state, by recordName. A grant also has its effect.
func (p *scenarioStore) records(o observation) map[string]string {
	snapshot, err := p.Engine.Snapshot(o.revision)
	if err != nil {
		p.t.Fatal(err)
	}
	defer snapshot.Close()

	var contents map[string]string
	then := state.NewView(snapshot, catalog.Wiring())
	p.look(func(now state.View) { contents = p.contents(now, then) })

	all := map[string]string{}
	for name, content := range contents {
		if content == "" {
			continue
		}

		entity, id, _ := strings.Cut(name, " ")
		if effect, holds := effectOf(then, entity, urn.ID(id), o.at); holds {
			all[p.recordName(entity, urn.ID(id))] = content + effect
		}
	}

	return all
}

// effectOf describes the effect of a grant, which its content does not show, and reports whether the record holds.
func effectOf(v state.View, entity string, id urn.ID, at state.Time) (effect string, holds bool) {
	switch entity {
	case tenancy.EntityMembership:
		m := state.OrZero(tenancy.FindMembership(v, id)).Latest(v)
		return fmt.Sprintf(" %s, accepted: %t", m.Effective(v, at).Status, m.IsAccepted(v, at)), true
	case tuple.Entity:
		return "", !state.OrZero(tuple.Find(v, id)).Lapsed(v, at)
	case relation.EntityRelationship:
		return "", !state.OrZero(relation.Find(v, id)).HasEnded(v, at)
	}

	return "", true
}

// withoutStamps removes the members that name the caller of the last change, or count the changes.
func withoutStamps(v any) any {
	switch v := v.(type) {
	case map[string]any:
		maps.DeleteFunc(v, func(name string, _ any) bool {
			return strings.HasSuffix(name, "_by") || name == "entry_version" || name == "revision"
		})
		for _, value := range v {
			withoutStamps(value)
		}
	case []any:
		for _, item := range v {
			withoutStamps(item)
		}
	}

	return v
}

// wantState fails the test for each difference from an earlier state that the result of a rollback does not name.
func (p *scenarioStore) wantState(when string, sc scenario, want observation, out temporal.Outcome) {
	p.t.Helper()

	got := p.observe(sc)
	for _, name := range p.differences(want, got, out) {
		diff := cmp.Diff(p.records(want)[name], p.records(got)[name])
		if name == theAnswer {
			diff = cmp.Diff(want.answer, got.answer)
		}

		p.t.Errorf("%s, %s differs (-want +got):\n%s\nThe result does not name it: %+v", when, name, diff, out)
	}
}

const theAnswer = "the answer to the query"

// differences returns the records that differ between two states, unless a result names them. It adds theAnswer if that
// differs, unless the query asks for a record that the result names.
func (p *scenarioStore) differences(want, got observation, out temporal.Outcome) (unnamed []string) {
	named := p.namedBy(out)
	was := p.records(want)
	is := p.records(got)
	all := slices.Concat(slices.Collect(maps.Keys(was)), slices.Collect(maps.Keys(is)))
	slices.Sort(all)
	for _, name := range slices.Compact(all) {
		if was[name] != is[name] && !named[name] {
			unnamed = append(unnamed, name)
		}
	}

	isNamed := func(id urn.ID) bool { return named[p.recordName("", id)] }
	if !cmp.Equal(want.answer, got.answer) && !slices.ContainsFunc(idsIn(want.query), isNamed) {
		unnamed = append(unnamed, theAnswer)
	}

	return unnamed
}

// namedBy returns the records whose entries a result lists with a reason, or whose IDs are in its warnings. These
// include the findings.
func (p *scenarioStore) namedBy(out temporal.Outcome) map[string]bool {
	named := map[string]bool{}
	for _, why := range out.Reasons {
		var entity string
		var id urn.ID
		p.look(func(v state.View) {
			sequence, _ := audit.SequenceOf(v, why.TraceID)
			e := state.OrZero(audit.EntryAt(v, sequence))
			entity = e.Entity
			id = e.TargetID
		})
		named[p.recordName(entity, id)] = true
	}

	for _, id := range idsIn(strings.Join(out.Warnings, " ")) {
		named[p.recordName("", id)] = true
	}

	return named
}

// recordName returns "ENTITY ID". Without an entity, the prefix of the ID selects one. Equal tuples have one name.
func (p *scenarioStore) recordName(entity string, id urn.ID) string {
	e, ok := p.Catalog.Entity(entity)
	if entity == "" {
		e, ok = p.Catalog.EntityByPrefix(id)
	}

	if !ok {
		return entity + " " + string(id)
	}

	if e.Name == tuple.Entity {
		p.look(func(v state.View) { id = urn.ID(fmt.Sprint(state.OrZero(tuple.Find(v, id)).Key())) })
	}

	if e.RollbackID != nil {
		p.look(func(v state.View) { id = e.RollbackID(v, id) })
	}

	return e.Name + " " + string(id)
}

// idsIn returns the words of a text that can be IDs.
func idsIn(text string) (ids []urn.ID) {
	isSeparator := func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	for word := range strings.FieldsFuncSeq(text, isSeparator) {
		if strings.Contains(word, "_") {
			ids = append(ids, urn.ID(word))
		}
	}

	return ids
}

func TestOnlyANamedDifferenceIsExcused(t *testing.T) {
	p := newAcme(t)
	p.do(`una membership.change_role {"id":"$mem","new_role":"owner"}`)
	p.runner("otto")
	p.runner("ida")
	sc := scenario{show: new(parse(`otto org.get {"id":"$org"}`))}
	before := p.observe(sc)
	p.change("leave", `una membership.self_leave {"id":"$owner"}`)

	check := func(result string, out temporal.Outcome, want ...string) {
		t.Helper()

		if got := p.differences(before, p.observe(sc), out); !slices.Equal(got, want) {
			t.Errorf("with %s: got the differences %q, want %q", result, got, want)
		}
	}

	membership := "membership " + p.names["owner"]
	check("no result", temporal.Outcome{}, membership)

	denied, err := p.undoRequest("ida", "leave", `,"dry_run":true`)
	if err != nil {
		t.Fatal(err)
	}

	check("a denied entry", denied)

	offered := p.mustUndo("otto", "leave", "")
	check("the warning of the offer", offered)

	offered.Warnings = slices.DeleteFunc(offered.Warnings, func(w string) bool { return strings.Contains(w, "offer") })
	wantWarning(t, offered, "others may remain ended")
	check("a warning without an ID", offered, membership)

	p.do(`otto org.update {"id":"$org","name":"Apex"}`)
	other := temporal.Outcome{Warnings: []string{"see " + p.names["owner"]}}
	check("a warning about another record", other, "scope "+p.names["org"], theAnswer)
}
