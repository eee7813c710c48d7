package search_test

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// This file defines sums, groups and lower() by plain lists.

// plainNames maps the values of data.name to their forms under lower(). No search of the model finds them.
var plainNames = map[string]string{"Zoe": "zoe", "zed": "zed", "Émile": "emile", "emile": "emile", "Emma": "emma", "Øst": "ost"}

func randomName(r *rand.Rand) string { return pick(r, slices.Sorted(maps.Keys(plainNames))...) }

// randomTime returns a value for data.at.
func randomTime(r *rand.Rand) any {
	return pick[any](r, "2026-12-31T23:30:00Z", "2027-01-01T00:30:00+02:00", "2027-01-31T20:00:00-05:00", "2027-01-31", "soon", 2027.0)
}

// derivedValues adds the values of lower(), and of day, month and year in UTC and two hours east of it.
func derivedValues(values map[string]any) {
	if name, ok := values["data.name"].(string); ok {
		values["lower(data.name)"] = plainNames[name]
	}
	text, _ := values["data.at"].(string)
	for zone, hours := range map[string]time.Duration{"": 0, "Africa/Maputo": 2} {
		t, err := time.Parse(time.RFC3339, text)
		t = t.UTC().Add(hours * time.Hour)
		if err != nil {
			t, err = time.Parse(time.DateOnly, text)
		}
		for function, layout := range map[string]string{"day": time.DateOnly, "month": "2006-01", "year": "2006"} {
			if err == nil {
				values[function+"(data.at)"+zone] = t.Format(layout)
			}
		}
	}
}

// measured is a group or a whole answer of a count, as JSON decodes it.
type measured struct {
	Value              any
	Count              int
	Sum, Min, Max, Avg map[string]any
	Groups             []measured
	MoreGroups         bool `json:"more_groups"`
}

// measure is the definition of the sum, the least and the greatest value, and the average of data.a and data.b.
func measure(value any, items []item) measured {
	m := measured{Value: value, Count: len(items), Sum: input{}, Min: input{}, Max: input{}, Avg: input{}}
	for _, path := range []string{"data.a", "data.b"} {
		var scalars []any
		var sum, numbers float64
		for _, it := range items {
			if kindOf(it.values[path]) < 3 {
				scalars = append(scalars, it.values[path])
			}
			if n, ok := it.values[path].(float64); ok {
				sum += n
				numbers++
			}
		}
		m.Sum[path], m.Min[path], m.Max[path], m.Avg[path] = sum, nil, nil, nil
		if numbers > 0 {
			m.Avg[path] = sum / numbers
		}
		if len(scalars) > 0 {
			slices.SortFunc(scalars, func(a, b any) int { return compareValues(a, b, whole) })
			m.Min[path], m.Max[path] = scalars[0], scalars[len(scalars)-1]
		}
	}
	return m
}

// measureGroups is the definition of a count with measures and at most limit groups.
func measureGroups(items []item, path string, limit int) measured {
	members := map[any][]item{}
	for _, it := range items {
		for _, v := range slices.Compact(slices.Clone(it.elements(path))) {
			members[v] = append(members[v], it)
		}
	}
	total := measure(nil, items)
	for v, group := range members {
		total.Groups = append(total.Groups, measure(v, group))
	}
	slices.SortFunc(total.Groups, func(a, b measured) int { return cmp.Or(b.Count-a.Count, compareValues(a.Value, b.Value, whole)) })
	if len(total.Groups) > limit {
		total.Groups, total.MoreGroups = total.Groups[:limit], true
	}
	return total
}

// compareMeasures asks a question with sums and groups. items are its answer as a list, and plain is the input of the plain list.
func (h *history) compareMeasures(as urn.ID, call op.Call, q *question, plain input, items []item) {
	if q.in["scope_id"] == nil && call.Trace.OrgID != h.org {
		items = q.answer(h.withoutOffers(as, call, plain))
	}
	const paths = "data.a, data.b"
	path, zone, limit := pick(h.r, "data.a", "data.c", "type"), "", 1+h.r.IntN(8)
	if h.r.IntN(2) == 0 {
		path, zone = pick(h.r, "day", "month", "year")+"(data.at)", pick(h.r, "", "Africa/Maputo")
	}
	in := withoutEmpty(input{"sum": paths, "min": paths, "max": paths, "avg": paths, "time_zone": zone, "groups": limit})
	maps.Copy(in, q.in)
	in["group_by"], call.Op = path, objects.Count.Name
	var got measured
	if err := h.try(h.t.Context(), as, call, in, &got); err != nil {
		h.t.Fatal(err)
	}
	if diff := gocmp.Diff(measureGroups(items, path+zone, limit), got, cmpopts.EquateEmpty(), cmpopts.EquateApprox(0, 1e-12)); diff != "" {
		h.t.Fatalf("%s, %+v, %.300v: -want +got\n%s", as, call, in, diff)
	}
}

// withoutOffers returns a plain list without offered objects. That is the list of the user's agent, except that an agent does not count as
// the owner for redaction rules.
func (h *history) withoutOffers(as urn.ID, call op.Call, plain input) []objects.Object {
	accepted, err := h.pages(h.agentOf(as), call, plain, nil)
	if err != nil {
		h.t.Fatal(err)
	}
	all, err := h.pages(as, call, plain, nil)
	if err != nil {
		h.t.Fatal(err)
	}
	h.script.View(func(v *op.View) {
		for i, o := range accepted {
			if header, _ := objects.Find(v, o.ID); header.OwnerID == as {
				accepted[i] = all[slices.IndexFunc(all, func(own objects.Object) bool { return own.ID == o.ID })]
			}
		}
	})
	return accepted
}

// agentOf returns the name under which an agent of a user makes calls.
func (s *store) agentOf(user urn.ID) urn.ID {
	agent := user + "'s agent"
	if s.tokens[agent] == "" {
		s.tokens[agent] = s.Call(s.As(s.tokens[user]), "agent.create", `{"name":"assistant"}`)["token"].(string)
	}
	return agent
}
