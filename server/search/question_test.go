package search_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/urn"
)

// This file defines the answer to a query without the code of the product. Numbers are small, and words are ASCII.

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// long is too long for a column.
var long = strings.Repeat("ab ", 800)

func randomScalar(r *rand.Rand) any {
	return pick[any](r, nil, true, 0.0, 1.0, 2.5, -3.0, "ab", "abc", "cd ab", "ab cd ef", "ef", long+"cd", long+"ef")
}

func randomData(r *rand.Rand) input {
	data := input{"name": randomName(r), "at": randomTime(r)}
	for _, name := range []string{"a", "b", "c"} {
		switch r.IntN(8) {
		case 0:
		case 1:
			data[name] = []any{randomScalar(r), randomScalar(r)}[r.IntN(3):]
		default:
			data[name] = randomScalar(r)
		}
	}
	return data
}

// item is an object of a list with its values by path.
type item struct {
	objects.Object
	values map[string]any
}

func itemOf(o objects.Object) item {
	var data map[string]any
	_ = json.Unmarshal(o.Data, &data) // an import can have no data
	values := map[string]any{"type": o.Type, "owner_id": string(o.OwnerID), "version": float64(o.Version), "updated_at": o.UpdatedAt.String()}
	for name, v := range data {
		if !slices.Contains(o.Redacted, name) {
			values["data."+name] = v
		}
	}
	derivedValues(values)
	return item{o, values}
}

func (it item) elements(path string) []any {
	list, ok := it.values[path].([]any)
	if !ok {
		return []any{it.values[path]}
	}
	if len(list) == 0 {
		return []any{nil}
	}
	return list
}

// kindOf returns the position of a value's kind in an order; 3 for those that come last.
func kindOf(v any) int {
	return slices.Index([]string{"bool", "float64", "string"}, fmt.Sprintf("%T", v)) & 3
}

func compareValues(a, b any, bytes int) int {
	x, _ := a.(float64)
	y, _ := b.(float64)
	s, _ := a.(string)
	t, _ := b.(string)
	return cmp.Or(kindOf(a)-kindOf(b), cmp.Compare(x, y), strings.Compare(s[:min(len(s), bytes)], t[:min(len(t), bytes)]))
}

const whole = 1 << 20

func randomFilter(r *rand.Rand, depth int) (text string, holds func(item) bool) {
	if depth > 0 && r.IntN(2) == 0 {
		x, first := randomFilter(r, depth-1)
		y, second := randomFilter(r, depth-1)
		if r.IntN(3) == 0 {
			return "(" + x + " AND " + y + ")", func(it item) bool { return first(it) && second(it) }
		}
		return "(" + x + " OR NOT " + y + ")", func(it item) bool { return first(it) || !second(it) }
	}
	path, symbol, value := pick(r, "data.a", "data.b", "data.c", "version", "owner_id"), pick(r, "=", "<", ">=", "LIKE"), randomScalar(r)
	switch {
	case path == "owner_id":
		symbol, value = "=", string(user(r.IntN(users)))
	case symbol == "LIKE":
		value = "%CD"
	case depth < 2 && kindOf(value) == 2 && len(value.(string)) > len(long):
		value = "ab ab" // a filter has at most 8 KiB
	}
	literal, _ := json.Marshal(value)
	return path + " " + symbol + " " + string(literal), func(it item) bool {
		return slices.ContainsFunc(it.elements(path), func(v any) bool {
			order := compareValues(v, value, whole)
			return kindOf(v) == kindOf(value) && map[string]bool{"=": order == 0, "<": order < 0, ">=": order >= 0, "LIKE": strings.HasSuffix(fmt.Sprint(v), "cd")}[symbol]
		})
	}
}

// shortest returns the number of words of the shortest field with a phrase, or 0. The phrase ends with a space unless it is a prefix.
func (it item) shortest(phrase string, paths []string) (words int) {
	for _, path := range paths {
		for _, v := range it.elements(path) {
			if text, ok := v.(string); ok && strings.Contains(" "+text+" ", " "+phrase) {
				words = min(cmp.Or(words, 255), len(strings.Fields(text)))
			}
		}
	}
	return words
}

// question is a random query with its meaning.
type question struct {
	in       input
	filter   func(item) bool
	search   []string
	searchIn []string
	order    []string
	groupsOf string
}

func randomQuestion(r *rand.Rand) question {
	q := question{in: input{}, groupsOf: pick(r, "data.a", "data.c", "type")}
	q.in["filter"], q.filter = "version > 0", func(item) bool { return true }
	if r.IntN(3) > 0 {
		q.in["filter"], q.filter = randomFilter(r, 2)
	}
	if r.IntN(3) == 0 {
		q.search = []string{pick(r, "ab", "ab*", "cd", "ab.cd"), pick(r, "ef", "a*", "-ef", "-cd.ab")}[:1+r.IntN(2)]
		q.in["search"] = strings.Join(q.search, " ")
		q.searchIn = []string{"data.a", "data.b", "data.c"}
		if r.IntN(3) == 0 {
			q.searchIn = q.searchIn[1+r.IntN(2):]
			q.in["search_in"] = strings.Join(q.searchIn, ",")
		}
	}
	if order := pick(r, "", "", "created_at", "-created_at", "data.a", "-data.b,data.a", "-updated_at", "owner_id,-version", "-lower(data.name),data.a"); order != "" {
		q.in["order"], q.order = order, strings.Split(order, ",")
	}
	return q
}

// restrictTo adds a condition on the ID to the filter.
func (q *question) restrictTo(ids ...urn.ID) {
	list, _ := json.Marshal(ids)
	rest := q.filter
	q.in["filter"] = fmt.Sprintf("(%s) AND id IN (%s)", q.in["filter"], list[1:len(list)-1])
	q.filter = func(it item) bool { return slices.Contains(ids, it.ID) && rest(it) }
}

// rank returns the rank of an item, and whether it matches the search.
func (q *question) rank(it item) (rank int, ok bool) {
	for _, term := range q.search {
		term, excluded := strings.CutPrefix(term, "-")
		phrase := strings.TrimSuffix(strings.ReplaceAll(term, ".", " ")+" ", "* ")
		if (it.shortest(phrase, q.searchIn) > 0) == excluded {
			return 0, false
		}
		for _, word := range strings.SplitAfter(phrase, " ") {
			if word != "" && !excluded {
				rank += it.shortest(word, q.searchIn)
			}
		}
	}
	return rank, true
}

func (q *question) compare(a, b item) int {
	byID := strings.Compare(string(a.ID), string(b.ID))
	if len(q.order) == 0 && len(q.search) > 0 {
		x, _ := q.rank(a)
		y, _ := q.rank(b)
		return cmp.Or(x-y, -byID)
	}
	for _, term := range q.order {
		path, descending := strings.CutPrefix(term, "-")
		x, y := a.values[path], b.values[path]
		order := compareValues(x, y, 256)
		if path == "created_at" {
			order = byID
		}
		if descending && (path == "created_at" || kindOf(x) < 3 && kindOf(y) < 3) {
			order = -order
		}
		if order != 0 {
			return order
		}
	}
	return byID
}

// answer is the definition of a query: it filters, searches and sorts the objects that a plain list returns.
func (q *question) answer(listed []objects.Object) (found []item) {
	for _, o := range listed {
		it := itemOf(o)
		if _, ok := q.rank(it); ok && q.filter(it) {
			found = append(found, it)
		}
	}
	slices.SortFunc(found, q.compare)
	return found
}

// groups returns the number of items with each value, by its JSON.
func (q *question) groups(items []item) map[string]uint64 {
	counts := map[string]uint64{}
	for _, it := range items {
		for _, v := range slices.Compact(slices.Clone(it.elements(q.groupsOf))) {
			text, _ := json.Marshal(v)
			counts[string(text)]++
		}
	}
	return counts
}
