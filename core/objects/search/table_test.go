package search

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/rules/redaction"
)

func oneOf[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// randomJSON returns a value. Rare ones are too long for a spare column, for an index or for any column.
func randomJSON(r *rand.Rand, depth int) string {
	switch n := r.IntN(40); {
	case n == 0:
		return `"` + strings.Repeat("ab ", oneOf(r, 30, 100, 800)) + oneOf(r, "cd", "ef") + `"`
	case n < 4 && depth > 0:
		return listText(r.IntN(3), func(int) string { return randomJSON(r, depth-1) })
	case n < 8 && depth > 0:
		return `{"x":` + randomJSON(r, depth-1) + `}`
	case n < 24:
		return fmt.Sprint(r.IntN(60) - 10)
	}
	return oneOf(r, `null`, `true`, `"ab"`, `"Ab cd"`, `"cd ab"`, `"é\n"`, `"ef"`, `""`, `"2027-03-01T10:00:00+02:00"`)
}

func randomDocument(r *rand.Rand) string {
	var members []string
	for _, name := range []string{"a", "b", `c\"`} {
		if r.IntN(8) > 0 {
			members = append(members, `"`+name+`":`+randomJSON(r, 2))
		}
	}
	switch r.IntN(60) {
	case 0:
		return ""
	case 1:
		members = append(members, fmt.Sprintf(`"r%d": 1`, r.IntN(3)))
	case 2:
		members = append(members, `"s":[{"x":"cd"}]`)
	}
	return "{" + strings.Join(members, ",") + "}"
}

func randomQuery(t *testing.T, r *rand.Rand) (q *Query, text string) {
	t.Helper()
	path := func() string {
		return oneOf(r, "data.a", "data.a", "data.b", "data.`c\"`", "data.a.x", "data.r1", "data.s.x")
	}
	literal := func() string {
		return oneOf(r, fmt.Sprint(r.IntN(60)-10), fmt.Sprint(r.IntN(60)-10), "'ab'", "'cd'", "null", "'"+strings.Repeat("ab ", 100)+"cd'")
	}
	conditions := []string{"data.none IS NULL"}
	for range r.IntN(3) {
		conditions = append(conditions, path()+" "+oneOf(r, oneOf(r, "=", "=", "<", "<=", ">", ">=", "!=")+literal(), "IN ("+literal()+","+literal()+")"))
	}
	filter := strings.Join(conditions, " AND ") + oneOf(r, "", "", "", " AND "+path()+" LIKE '%cd'")
	order := oneOf(r, "", path(), "-"+path(), "lower("+path()+"),-"+path())
	words, in := oneOf(r, "", "", "", "ab", `"ab cd"`, "c* -ef"), oneOf(r, "", "", path())
	q = &Query{Descending: r.IntN(2) == 0, Ranked: words != "" && order == ""}
	if words != "" {
		q.Search(words)
	}
	if q.Where(filter) != nil || order != "" && q.OrderBy(order) != nil || in != "" && q.SearchIn(in) != nil {
		t.Fatalf("%s, %s or %s is refused", filter, order, in)
	}
	return q, fmt.Sprintf("%.200s by %s, search %s in %s", filter, order, words, in)
}

func maskFor(t *testing.T, paths ...string) *redaction.Mask {
	t.Helper()
	var rule redaction.Rule
	for _, path := range paths {
		v, _ := canon.Parse([]byte(`{"` + path + `":{"strategy":"omit"}}`))
		fields, mistake := redaction.Parse(v)
		if mistake != nil {
			t.Fatal(mistake)
		}
		rule.Fields = append(rule.Fields, fields...)
	}
	return redaction.Select([]redaction.Rule{rule}).Combine()
}

// world is a set of objects with a table. An empty text is content that cannot be read.
type world struct {
	r        *rand.Rand
	docs     map[ID]string
	table    *Table
	revision uint64
	// delayed are updates that were computed from earlier tables.
	delayed []*Update
}

func (w *world) read(mask *redaction.Mask) func(ID) *Document {
	return func(id ID) *Document {
		text, ok := w.docs[id]
		if !ok {
			return nil
		}
		d := document(id, text)
		d.Data = mask.Omit(d.Data)
		if text == "" {
			d.Data = nil
		}
		return d
	}
}

func (w *world) change(n int) {
	var changes []Change
	for range n {
		w.revision++
		c := Change{ID: idOf(w.r.IntN(600)), Revision: w.revision}
		_, exists := w.docs[c.ID]
		c.Joins, c.Leaves = !exists, exists && w.r.IntN(3) == 0
		w.docs[c.ID] = randomDocument(w.r)
		if c.Leaves {
			delete(w.docs, c.ID)
		}
		changes = append(changes, c)
	}
	w.table = w.table.Apply(changes)
}

// prepare returns a table with all that is needed. Some of its updates reach w.table only after later changes.
func (w *world) prepare(n *Needs) *Table {
	for _, u := range w.delayed {
		w.table = w.table.With(u)
	}
	w.delayed = nil
	t := w.table
	for {
		u := t.Fill(n, Filling{Read: w.read(nil), Spare: w.r.IntN(4) > 0, Spend: free})
		if u == nil {
			u = t.Merge(free)
		}
		if u == nil {
			return t
		}
		t = t.With(u)
		if len(w.delayed) > 0 || w.r.IntN(4) == 0 {
			w.delayed = append(w.delayed, u)
		} else {
			w.table = w.table.With(u)
		}
	}
}

func TestTablesAnswerAsSingleObjects(t *testing.T) {
	t.Parallel()
	masks := []*redaction.Mask{nil, nil, nil, nil, maskFor(t, "a"), maskFor(t, "a.x", "b[*]"), maskFor(t, "a[*].x", "s[*].x"), redaction.Everything()}
	for seed := range uint64(3) {
		w := &world{r: rand.New(rand.NewPCG(seed, 2)), docs: map[ID]string{}, table: &Table{}}
		var usage Usage
		w.change(500)
		for range 150 {
			w.change(oneOf(w.r, 1, 1, 3, 40))
			q, text := randomQuery(t, w.r)
			mask := oneOf(w.r, masks...)
			o := Options{Limit: 1 + w.r.IntN(30), Offset: oneOf(w.r, 0, 0, 7), Count: w.r.IntN(5) == 0, Revision: w.revision, Read: w.read(mask)}
			for page := 0; page < 3 && (page == 0 || o.After != nil); page++ {
				cached, single := q.Start(o), q.Start(o)
				w.table = usage.Use(w.table, cached.Needs(), "")
				if w.r.IntN(30) == 0 {
					w.table = usage.Trim(w.table)
				}
				table := w.prepare(cached.Needs())
				cached.Evaluate(func(r *Run) { r.Scan([]Input{{Table: table}}, maskGate{mask}) })
				single.Evaluate(func(r *Run) {
					for id := range maps.Keys(w.docs) {
						r.Add(id)
					}
				})
				got, want := cached.Finish(), single.Finish()
				if fmt.Sprint(got) != fmt.Sprint(want) || table.Len() != len(w.docs) || len(table.parts) > 12 {
					t.Fatalf("seed %d: %s, without %v, in %d blocks:\n got %.500v\nwant %.500v", seed, text, mask.Paths(), len(table.parts), got, want)
				}
				o.After, o.Offset = got.Next, 0
			}
		}
	}
}

func TestMasksNeedNoSingleReads(t *testing.T) {
	t.Parallel()
	docs := slices.Repeat([]string{`{"a":{"x":"cd"},"b":"ef","s":[{"x":"cd"}]}`}, 10)
	for filter, want := range map[string]uint64{"data.a.x = 'cd'": 0, "data.s.x IS NULL": 10, "data.b = 'ef' AND data.s IS NOT NULL": 10} {
		var q Query
		q.Search("ef -cd")
		if f := q.Where(filter); f != nil {
			t.Fatal(f)
		}
		run := q.Start(Options{Count: true}) // without Read
		table := tableOf(run.Needs(), docs)
		run.Evaluate(func(r *Run) { r.Scan([]Input{{Table: table}}, maskGate{maskFor(t, "a.x", "s[*].x")}) })
		if got := run.Finish().Count; got != want {
			t.Errorf("%s: %d objects, want %d", filter, got, want)
		}
	}
}

// memory returns all texts in a table.
func (t *Table) memory() (all []byte) {
	for _, p := range t.parts {
		for i, c := range p.columns {
			all = append(append(all, p.names[i].Value()...), c.values...)
		}
		all = append(all, p.words.entries...)
		for _, place := range p.words.places {
			all = append(all, place.name...)
		}
	}
	return all
}

func TestAPurgeRemovesAllVersionsAndNothingElse(t *testing.T) {
	t.Parallel()
	docs := slices.Repeat([]string{`{"a":"stays"}`}, 200)
	docs[7] = `{"a":"secret1","secret2":{"secret3":"secret4"}}`
	n := NewNeeds([]Path{{Data, "a"}}, true)
	table := tableOf(n, docs)
	for revision, next := range []string{`{"a":"secret5"}`, `{}`} {
		docs[7] = next
		table = filled(table.Apply([]Change{{ID: idOf(7), Revision: uint64(revision)}, {ID: idOf(8 + revision), Revision: uint64(revision)}}), n, reader(docs), true)
	}
	if got := bytes.Count(table.memory(), []byte("secret")); got < 5 {
		t.Fatalf("the table has only %d of the texts", got)
	}
	purged := []ID{idOf(7)}
	for u := table.Purge(purged, free); u != nil; u = table.Purge(purged, free) {
		table = table.With(u)
	}
	if bytes.Contains(table.memory(), []byte("secret")) || table.Len() != len(docs) || table.Missing(n) != 0 {
		t.Errorf("the table has %d objects, lacks %d, and contains %q", table.Len(), table.Missing(n), table.memory())
	}
}

func TestLargeObjectsGetSmallBlocks(t *testing.T) {
	t.Parallel()
	docs := slices.Repeat([]string{`{"a":` + longText("a", 250<<10) + `}`}, 40)
	n := NewNeeds(nil, false)
	ids := make([]ID, len(docs))
	for i := range ids {
		ids[i] = idOf(i)
	}
	table := new(Table).Add(ids, 0).Apply([]Change{{ID: idOf(3), Leaves: true}, {ID: idOf(38), Leaves: true}})
	u := table.Fill(n, Filling{Read: reader(docs), Spend: free})
	table = filled(table.Apply([]Change{{ID: idOf(4), Leaves: true}, {ID: idOf(39), Leaves: true}}).With(u), n, reader(docs), true)
	want := slices.Concat(ids[:3], ids[5:38])
	if got := slices.Collect(table.IDs()); len(table.parts) != 2 || table.Merge(free) != nil || !slices.Equal(got, want) {
		t.Errorf("the table has %d blocks with %d objects", len(table.parts), len(got))
	}
}

func TestOneUserDisplacesOnlyItsOwnColumns(t *testing.T) {
	t.Parallel()
	docs := []string{`{"a":{}}`}
	var usage Usage
	table := tableOf(NewNeeds(nil, false), docs)
	use := func(user, name string) *Needs {
		n := NewNeeds([]Path{{Data, "a", name}}, false)
		table = filled(usage.Use(table, n, user), n, reader(docs), true)
		return n
	}
	once := use("ann", "once")
	for i := range 100 {
		often := use("bob", "often")
		use("bob", fmt.Sprint(i))
		if table.Missing(once) > 0 || table.Missing(often) > 0 || len(table.parts[0].columns) > maxUsesOfUser+len(Properties) {
			t.Fatalf("after %d paths, the table has %v", i, usage.Paths())
		}
	}
	for i := range 200 {
		use(fmt.Sprint(i), fmt.Sprint(i))
	}
	if got := len(table.parts[0].columns); got < maxUses || got > maxUses+len(Properties) {
		t.Errorf("the table has %d columns", got)
	}
}

func TestHiddenValuesDoNotDecideWhichObjectsAreRead(t *testing.T) {
	t.Parallel()
	var reads []int
	for _, key := range []string{"k1", "k2"} {
		docs := []string{`{"a":[{"b":{"k1":1,"k2":1}}]}`, `{"a":{"b":{"k1":1}}}`}
		var q Query
		if f := q.Where("data.a.b." + key + " IS NULL"); f != nil {
			t.Fatal(f)
		}
		n := 0
		run := q.Start(Options{Count: true, Read: func(ID) *Document { n++; return nil }})
		table := tableOf(run.Needs(), docs)
		run.Evaluate(func(r *Run) { r.Scan([]Input{{Table: table}}, maskGate{maskFor(t, "a.b")}) })
		reads = append(reads, n)
	}
	if reads[0] != reads[1] {
		t.Errorf("a key that the hidden map has needs %d reads, and another one %d", reads[0], reads[1])
	}
}
