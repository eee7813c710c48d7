package objects

import (
	"cmp"
	"strings"
	"time"

	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
)

// CountInput filters the objects that the caller can see.
type CountInput struct {
	Type      string `json:"type,omitempty" op:"query,max=128,completes=object_type" doc:"count only objects of this type"`
	OwnedOnly bool   `json:"owned_only,omitempty" op:"query" doc:"count only objects that you own"`
	Include   string `json:"include,omitempty" op:"query,enum=tombstoned" doc:"tombstoned: also count your deleted objects"`
	GroupBy   string `json:"group_by,omitempty" op:"query,max=4096" doc:"a path, such as data.status, or day(path), month(path) or year(path) of a time: also count its most frequent values"`
	Groups    int    `json:"groups,omitempty" op:"query,min=1,max=10000" doc:"with group_by: the most groups to return; default 100"`
	TimeZone  string `json:"time_zone,omitempty" op:"query,max=128" doc:"the IANA time zone of day, month and year, such as Europe/Berlin; default UTC"`
	Sum       string `json:"sum,omitempty" op:"query,max=4096" doc:"up to four paths, such as data.net,data.tax: add their numbers"`
	Min       string `json:"min,omitempty" op:"query,max=4096" doc:"up to four paths: find their least values"`
	Max       string `json:"max,omitempty" op:"query,max=4096" doc:"up to four paths: find their greatest values"`
	Avg       string `json:"avg,omitempty" op:"query,max=4096" doc:"up to four paths: average their numbers"`
	AllData   bool   `json:"all_data,omitempty" op:"query" doc:"count the objects of all owners, of one type; requires the permission data.read"`
	Where
}

// list returns the list of the counted objects.
func (in CountInput) list() *ListInput {
	return &ListInput{Type: in.Type, OwnedOnly: in.OwnedOnly, Include: in.Include, Where: in.Where, AllData: in.AllData}
}

// OmitsOffers implements op.OfferOmitter. Otherwise a stranger could change a sum by any amount.
func (in CountInput) OmitsOffers() bool { return in.hasMeasures() }

func (in CountInput) hasMeasures() bool { return cmp.Or(in.Sum, in.Min, in.Max, in.Avg) != "" }

// Counted is the result of a count, which may be incomplete.
type Counted struct {
	Count    uint64 `json:"count" doc:"number of objects"`
	Complete bool   `json:"complete" doc:"false if the count stopped early, so that there may be more"`
	Measures
	// Groups is a pointer, so that programs can compare two results.
	Groups     *[]Group `json:"groups,omitempty" doc:"with group_by: the most frequent values, in descending order"`
	MoreGroups bool     `json:"more_groups,omitempty" doc:"true if groups were left out"`
	// OffersOmitted is as in op.Page.
	OffersOmitted bool   `json:"offers_omitted,omitempty" doc:"true if objects that are only offered to you were not counted"`
	Warning       string `json:"warning,omitempty" doc:"a likely mistake in the request, with its fix"`
	// Redacted is a pointer for the same reason as Groups.
	Redacted *[]string `json:"redacted,omitempty" doc:"the paths of the measures and of group_by that a rule hides from you in some objects, which then count as having no value"`
	// Denied is as in op.Page.
	Denied uint64 `json:"denied,omitempty" doc:"with all_data: the number of objects that were not counted, because a rule denies you to read them"`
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
	Value op.Value `json:"value" doc:"the value, or an element of a list; null stands for objects without one"`
	Count uint64   `json:"count" doc:"number of objects"`
	Measures
}

// Count counts the objects that the caller can see.
var Count = op.NewQuery(Ops, op.Spec[CountInput, Counted]{
	Name:    "count",
	Summary: "Count the objects that you can see, and sum or group their data.",
	Doc:     "A call with sum, min, max or avg omits the objects that are only offered to you, unless it names their scope or organization.",
	Schema:  7,
	Faults:  []fault.Code{fault.ValidationFailed, fault.NotFound},
	Route:   "GET /v1/objects/count",
	Access:  op.Publicly(op.Anyone("list"), func(in CountInput) op.PublicRead { return in.publicRead(in.Type) }),
	Needs:   []op.Service{op.ServiceOf[calendar.Calendar]()},
	Example: CountInput{Type: "note"},
	Result:  Counted{Count: 42, Complete: true},

	Validate: func(in *CountInput) *fault.Fault { return in.list().CheckAllData() },
}, func(v *op.View, in CountInput) (Counted, error) {
	if err := in.Check(v); err != nil {
		return Counted{}, err
	}
	list := *in.list()
	if in.Where != (Where{}) || in.GroupBy != "" || in.hasMeasures() {
		return countByData(v, &list, &in)
	}
	return countPlain(v, list)
})

// countPlain returns the length of a list that does not look at the data of objects. It walks the indexes, and loads nothing into the cache.
func countPlain(v *op.View, in ListInput) (Counted, error) {
	in.Cursor, in.Order = "", ""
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
	q.withoutCache = true
	found, err := q.run(search.Options{Count: true})
	return Counted{Count: found.Count, Complete: !found.Incomplete, OffersOmitted: q.offersOmitted}, err
}

// countFew counts as far as one page of a list looks, and reports whether that is all. Unlike a query, it need not visit each scope.
func (in *ListInput) countFew(v *op.View) (n uint64, all bool) {
	g := in.VisibleTo(v)
	g.After = in.start()
	walk := v.Authorizer.Visible(v.Now, g)
	defer walk.Close()
	for walk.Next() {
		h, ok := currentHeader(v, walk, in.Include != "")
		if ok && in.pastEnd(h) {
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
	tally, f := in.tally(v, &q.Query)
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
	found, err := tally.Run(run)
	if err != nil {
		return Counted{}, err
	}
	q.useMemory(0)

	out := Counted{Count: found.Count, Complete: !found.Incomplete, Measures: measuresOf(tally, tally.Total()), Warning: cmp.Or(q.Warning(), tally.Warning())}
	out.OffersOmitted = q.offersOmitted
	out.Warning = cmp.Or(list.PublicWarning(v), list.ThroughWarning(v), out.Warning)
	if hidden := q.Hidden(); len(hidden) > 0 {
		out.Redacted = &hidden
		out.Warning = cmp.Or(out.Warning, "a rule hides "+strings.Join(hidden, ", ")+" from you in some objects, "+
			"so the result omits these values; ask a principal that reads all of them")
	}

	if in.GroupBy != "" {
		groups, more := tally.Top(op.TurnOf(v).Yield)
		out.Groups, out.MoreGroups = new(make([]Group, len(groups))), more
		for i, g := range groups {
			(*out.Groups)[i] = Group{g.Value.JSON().Append(nil), g.Count, measuresOf(tally, g.Results)}
		}
	}
	return out.withDenied(q), nil
}

// tally parses the measures and the grouping.
func (in CountInput) tally(v *op.View, q *search.Query) (*search.Tally, *fault.Fault) {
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
	zone, f := in.zone(v)
	if f != nil {
		return nil, f
	}
	if f := tally.GroupBy(in.GroupBy, zone, cmp.Or(in.Groups, search.DefaultGroups)); f != nil {
		return nil, f
	}
	return tally, nil
}

func (in CountInput) zone(v *op.View) (*time.Location, *fault.Fault) {
	if in.TimeZone == "" {
		return time.UTC, nil
	}
	zone, err := op.UseIn[calendar.Calendar](v).BuiltInZone(in.TimeZone)
	if err != nil {
		const problem = "is not a known time zone; use a case-sensitive IANA name such as Europe/Berlin or UTC"
		return nil, fault.New(fault.ValidationFailed, "time_zone %s", problem).At(fault.Item{Parameter: "time_zone", Code: "invalid", Detail: problem})
	}
	return zone, nil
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
