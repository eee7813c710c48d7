package objects

import (
	"cmp"
	"strings"

	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
)

// CountInput filters the objects that the caller can see.
type CountInput struct {
	Type      string `json:"type,omitempty" op:"query,max=128,completes=object_type" doc:"count only objects of this type"`
	OwnedOnly bool   `json:"owned_only,omitempty" op:"query" doc:"count only objects that you own"`
	Include   string `json:"include,omitempty" op:"query,enum=tombstoned" doc:"tombstoned: also count your deleted objects"`
	GroupBy   string `json:"group_by,omitempty" op:"query,max=4096" doc:"one or two paths, such as data.status or data.album->data.title, or day(path), month(path) or year(path) of a time: also count their most frequent values"`
	Groups    int    `json:"groups,omitempty" op:"query,min=1,max=10000" doc:"with group_by: the most groups to return; default 100"`
	TimeZone  string `json:"time_zone,omitempty" op:"query,max=128" doc:"the IANA time zone of day, month, year and time, such as Europe/Berlin; default UTC"`
	Sum       string `json:"sum,omitempty" op:"query,max=4096" doc:"up to four paths, such as data.net,data.tax: add their numbers"`
	Min       string `json:"min,omitempty" op:"query,max=4096" doc:"up to four paths: find their least values"`
	Max       string `json:"max,omitempty" op:"query,max=4096" doc:"up to four paths: find their greatest values"`
	Avg       string `json:"avg,omitempty" op:"query,max=4096" doc:"up to four paths: average their numbers"`
	AllData   bool   `json:"all_data,omitempty" op:"query" doc:"count the objects of all owners, of one type; requires the permission data.read"`
	Where
	Order  string `json:"order,omitempty" op:"query,max=4096" doc:"with group_by: the order of the groups, by up to three of count, an entry of group_by, and a function such as -sum(data.total); default -count"`
	Strict bool   `json:"strict,omitempty" op:"query" doc:"fail with validation-failed if the reply would have findings"`
}

// list returns the list of the counted objects.
func (in CountInput) list() *ListInput {
	return &ListInput{
		Type: in.Type, OwnedOnly: in.OwnedOnly, Include: in.Include, Where: in.Where, AllData: in.AllData,
		QueryOptions: QueryOptions{TimeZone: in.TimeZone, Strict: in.Strict},
	}
}

func (in *CountInput) validate() *fault.Fault {
	if in.Order != "" && in.GroupBy == "" {
		return fault.InvalidInput("/order", "one-of", "applies to groups; add group_by, or omit order")
	}

	return in.list().CheckAllData()
}

// OmitsOffers implements op.OfferOmitter. Otherwise a stranger could change a sum by any amount.
func (in CountInput) OmitsOffers() bool { return in.hasMeasures() }

func (in CountInput) hasMeasures() bool {
	return cmp.Or(in.Sum, in.Min, in.Max, in.Avg) != "" || search.OrdersByMeasure(in.Order)
}

// Counted is the result of a count, which may be incomplete.
type Counted struct {
	Count    uint64 `json:"count" doc:"number of objects"`
	Complete bool   `json:"complete" doc:"false if the count stopped early, so that there may be more"`
	Measures
	// Groups is a pointer, so that programs can compare two results.
	Groups     *[]Group `json:"groups,omitempty" doc:"with group_by: the most frequent values in descending order, or the first ones in order"`
	MoreGroups bool     `json:"more_groups,omitempty" doc:"true if groups were left out"`
	// OffersOmitted is as in op.Page.
	OffersOmitted bool   `json:"offers_omitted,omitempty" doc:"true if objects that are only offered to you were not counted"`
	Warning       string `json:"warning,omitempty" doc:"a likely mistake in the request, with its fix"`
	// Redacted is a pointer for the same reason as Groups.
	Redacted *[]string `json:"redacted,omitempty" doc:"the paths of the measures and of group_by that a rule hides from you in some objects, which then count as having no value"`
	// Denied is as in op.Page.
	Denied uint64 `json:"denied,omitempty" doc:"with all_data: the number of objects that were not counted, because a rule denies you to read them"`
	// Findings is as in op.Page.
	Findings *[]op.GuardFinding `json:"findings,omitempty" doc:"the likely mistakes in the query; absent if there are none"`
}

// Measures map each path of the parameter of the same name to its result. They are pointers, so that programs can compare two counts.
type Measures struct {
	Sum *map[string]op.Value `json:"sum,omitempty" doc:"the exact sum of the numbers at each path; 0 without one"`
	Min *map[string]op.Value `json:"min,omitempty" doc:"the least boolean, number or text at each path; null without one"`
	Max *map[string]op.Value `json:"max,omitempty" doc:"the greatest boolean, number or text at each path; null without one"`
	Avg *map[string]op.Value `json:"avg,omitempty" doc:"the average of the numbers at each path, with 34 digits; null without one"`
}

// Group is a value and the number of objects that have it.
type Group struct {
	Value op.Value `json:"value" doc:"the value, or an element of a list; null stands for objects without one. For two paths, a list of two such values"`
	Count uint64   `json:"count" doc:"number of objects"`
	Measures
}

// Count counts the objects that the caller can see.
var Count = op.NewQuery(Ops, op.Spec[CountInput, Counted]{
	Name:    "count",
	Summary: "Count the objects that you can see, and sum or group their data.",
	Doc:     "A call with sum, min, max or avg omits the objects that are only offered to you, unless it names their scope or organization.",
	Schema:  8,
	Faults:  []fault.Code{fault.ValidationFailed, fault.NotFound},
	Route:   "GET /v1/objects/count",
	Access:  op.Publicly(op.Anyone("list"), func(in CountInput) op.PublicRead { return in.publicRead(in.Type) }),
	Needs:   []op.Service{op.ServiceOf[calendar.Calendar]()},
	Example: CountInput{Type: "note"},
	Result:  Counted{Count: 42, Complete: true},

	Validate: (*CountInput).validate,
}, func(v *op.View, in CountInput) (Counted, error) {
	if err := in.Check(v); err != nil {
		return Counted{}, err
	}

	out, err := in.count(v)
	out.Warning = in.list().WithLeaseWarning(v, out.Warning)

	return out, err
})

func (in *CountInput) count(v *op.View) (Counted, error) {
	list := *in.list()
	if _, f := list.zone(v); f != nil && in.GroupBy == "" && !search.CallsTime(in.Filter+in.Min+in.Max) {
		list.TimeZone = "" // the zone has no effect, so any text is valid
	}

	if in.Where != (Where{}) || in.GroupBy != "" || in.hasMeasures() {
		return countByData(v, &list, in)
	}

	out, err := countPlain(v, list)
	if err != nil || out.Count > 0 {
		return out, err
	}

	e, err := list.ExamineEmpty(v)
	out.Findings = e.Findings()
	out.Warning = cmp.Or(out.Warning, e.warning)

	return out, err
}

// countPlain returns the length of a list that does not look at the data of objects. It loads nothing into the
// cache, and walks the indexes of the sources that are not there.
func countPlain(v *op.View, in ListInput) (Counted, error) {
	in.Cursor = ""
	in.Order = ""
	if v.Caller.AllData {
		return countAll(v, in)
	}
	if n, all := in.countFew(v); all {
		return Counted{Count: n, Complete: true}, nil
	}
	q, err := newQuery(v, &in)
	if err != nil {
		return Counted{}, err
	}
	q.loadsNothing = true
	found, err := q.run(search.Options{Count: true})
	return Counted{Count: found.Count, Complete: !found.Incomplete, OffersOmitted: q.offersOmitted}, err
}

// countFew counts as far as one page of a list looks, and reports whether that is all. Unlike a query, it need not visit each scope.
func (in *ListInput) countFew(v *op.View) (n uint64, all bool) {
	g := in.VisibleTo(v)
	g.After = in.start(v)
	pastEnd := in.end(v)

	walk := v.Authorizer.Visible(v.Now, g)
	defer walk.Close()
	for walk.Next() {
		h, ok := currentHeader(v, walk, in.Include != "")
		if ok && pastEnd(h) {
			return n, true
		}
		if ok && in.matches(h) {
			n++
		}
	}
	return n, !walk.More()
}

func countByData(v *op.View, list *ListInput, in *CountInput) (Counted, error) {
	q, err := newQuery(v, list)
	if err != nil {
		return Counted{}, err
	}
	tally, f := in.tally(&q.Query)
	if f != nil {
		return Counted{}, f
	}

	q.collected = append(q.collected, tally.Size)
	run := q.run
	if in.GroupBy != "" || in.hasMeasures() { // the answer has values of the objects
		reads := newCountedReads(q)
		run = reads.run
		defer reads.record()
	}

	found, err := tally.Run(run, op.TurnOf(v).Yield)
	if err != nil {
		return Counted{}, err
	}

	q.useMemory(0)

	e, err := list.examine(v, &q.Query, list.typeIfEmpty(v, found.Count == 0))
	if err != nil {
		return Counted{}, err
	}

	out := Counted{Count: found.Count, Complete: !found.Incomplete, Measures: measuresOf(tally, tally.Total()), Warning: cmp.Or(q.Warning(), tally.Warning())}
	out.OffersOmitted = q.offersOmitted
	out.Warning = cmp.Or(list.PublicWarning(v), list.ThroughWarning(v), out.Warning)
	if hidden := q.Hidden(); len(hidden) > 0 {
		out.Redacted = &hidden
		out.Warning = cmp.Or(out.Warning, "a rule hides "+strings.Join(hidden, ", ")+" from you in some objects, "+
			"so the result omits these values; ask a principal that reads all of them")
	}

	out.Findings = e.Findings()
	out.Warning = cmp.Or(out.Warning, e.warning)

	if in.GroupBy != "" {
		groups, more := tally.Top(op.TurnOf(v).Yield)
		out.Groups, out.MoreGroups = new(make([]Group, len(groups))), more
		for i, g := range groups {
			(*out.Groups)[i] = Group{groupValue(g.Values), g.Count, measuresOf(tally, g.Results)}
		}
	}
	return out.withDenied(q), nil
}

// groupValue returns Group.Value for the values of one or two paths.
func groupValue(values []search.Value) op.Value {
	if len(values) == 1 {
		return values[0].JSON().Append(nil)
	}

	return canon.Value{Kind: canon.Array, Elems: slicesx.Map(values, search.Value.JSON)}.Append(nil)
}

// tally parses the measures and the grouping.
func (in CountInput) tally(q *search.Query) (*search.Tally, *fault.Fault) {
	tally := search.NewTally(q)
	for _, m := range []struct {
		function search.Function
		paths    string
	}{{search.Sum, in.Sum}, {search.Min, in.Min}, {search.Max, in.Max}, {search.Avg, in.Avg}} {
		if m.paths == "" {
			continue
		}
		if f := tally.Measure(m.function, m.paths); f != nil {
			return nil, f
		}
	}

	if in.GroupBy == "" {
		return tally, nil
	}

	f := tally.GroupBy(in.GroupBy, q.Zone, cmp.Or(in.Groups, search.DefaultGroups))
	if f == nil && in.Order != "" {
		f = tally.OrderBy(in.Order)
	}

	return tally, f
}

// measuresOf sorts the results of a tally by their functions and paths.
func measuresOf(tally *search.Tally, results []search.Value) (out Measures) {
	for i, m := range tally.Measures() {
		byPath := out.member(m.Function)
		if *byPath == nil {
			*byPath = &map[string]op.Value{}
		}
		(**byPath)[m.Path] = results[i].JSON().Append(nil)
	}
	return out
}

func (m *Measures) member(function search.Function) **map[string]op.Value {
	switch function {
	case search.Sum:
		return &m.Sum
	case search.Min:
		return &m.Min
	case search.Max:
		return &m.Max
	default:
		return &m.Avg
	}
}
