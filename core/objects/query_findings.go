package objects

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// QueryOptions change how a query is read. The inputs of lists embed them.
type QueryOptions struct {
	TimeZone string `json:"time_zone,omitempty" op:"query,max=128" doc:"the IANA time zone of the times without an offset in time(), such as Europe/Berlin; default UTC"`
	Strict   bool   `json:"strict,omitempty" op:"query,perpage" doc:"fail with validation-failed if the reply would have findings"`
}

// zone returns the time zone.
func (o QueryOptions) zone(v *op.View) (*time.Location, *fault.Fault) {
	if o.TimeZone == "" {
		return time.UTC, nil
	}

	zone, err := op.UseIn[calendar.Calendar](v).BuiltInZone(o.TimeZone)
	if err != nil {
		const problem = "is not a known time zone; use a case-sensitive IANA name such as Europe/Berlin or UTC"
		item := fault.Item{Parameter: "time_zone", Code: "invalid", Detail: problem}

		return nil, fault.New(fault.ValidationFailed, "time_zone %s", problem).At(item)
	}

	return zone, nil
}

// MaxQueryFindings is the number of findings in a reply.
const MaxQueryFindings = 16

// Examination has the likely mistakes in a valid query.
type Examination struct {
	findings []op.GuardFinding
	// warning is the first finding, or else a problem that strict does not refuse.
	warning string
}

// examine compares a query that has run with the contracts, together with the further paths that its call names. q is
// nil if the call has needed none. It returns a fault if strict refuses the result.
func (in *ListInput) examine(v *op.View, q *search.Query, further []search.Mention) (Examination, error) {
	if q == nil && len(further) == 0 {
		return Examination{}, nil
	}

	q = cmp.Or(q, &search.Query{})
	all, omitted := state.Wired[Wiring](v).ExamineQuery(v, in, slices.Concat(q.Mentions(), further))
	for _, m := range q.Mistakes() {
		all = append(all, op.GuardFinding{Code: m.Code, Pointer: "/" + m.Parameter, Detail: m.Detail, Fix: m.Fix})
	}

	all = all[:min(len(all), MaxQueryFindings)]

	switch {
	case len(all) > 0 && in.Strict:
		return Examination{}, refusedAsStrict(all)
	case len(all) > 0:
		return Examination{all, cmp.Or(q.Warning(), all[0].Warning())}, nil
	case in.Strict && omitted != "":
		return Examination{warning: "strict has not compared the query with contracts, because " + omitted}, nil
	}

	warning := cmp.Or(hiddenWarning(q), q.SkippedTimes())

	return Examination{warning: warning}, nil
}

// typeIfEmpty returns a mention of the type if the answer is empty. Any object shows that the type is spelled right.
// The check knows only the objects of an ordinary list, so it does not suit a call that can find others.
func (in *ListInput) typeIfEmpty(v *op.View, isEmpty bool) []search.Mention {
	findsOthers := in.AllData || in.Include != "" || in.EnvironmentID != "" || in.Through != "" || v.PublicIn != ""
	if !isEmpty || in.Type == "" || findsOthers || v.Past() {
		return nil
	}

	return []search.Mention{{Parameter: "type", Type: in.Type}}
}

// ExamineEmpty returns the findings of a list that has needed no query, and has no objects.
func (in *ListInput) ExamineEmpty(v *op.View) (Examination, error) {
	return in.examine(v, nil, in.typeIfEmpty(v, true))
}

// WithLeaseWarning adds to a warning that a list lacks copies whose lease has ended, if it does.
func (in *ListInput) WithLeaseWarning(v *op.View, warning string) string {
	if v.Past() || !state.Wired[Wiring](v).Selector.HidesImports(v.Now, in.VisibleTo(v), in.ScopeID) {
		return warning
	}

	return joinWarnings(warning, "the copies from a partner are left out, because their lease has ended; "+
		"they return when the connector works again")
}

// hiddenWarning returns the warning for the content that a query lacks because of a rule or a partner; empty for none.
// It is not a finding, since the rule on an offered object must not make a strict query fail.
func hiddenWarning(q *search.Query) (warning string) {
	if paths := q.AllHidden(); len(paths) > 0 {
		warning = "a rule hides " + strings.Join(paths, ", ") + " from you in some objects, " +
			"so the query treats these values as missing; ask a principal that reads all of them"
	}

	if q.Marks()&search.ClassOutdatedCopy != 0 {
		warning = joinWarnings(warning, "the partner has newer versions of some copies, "+
			"so the query reads their earlier data; origin.outdated marks these copies")
	}

	if q.Marks()&search.ClassRedactedCopy != 0 {
		warning = joinWarnings(warning, "the partner has hidden fields of some copies, "+
			"so the query treats these values as missing; origin.redacted marks these copies")
	}

	return warning
}

// firstMistake returns the warning for a query whose reply has no findings; empty without a mistake.
func firstMistake(q *search.Query) string {
	for _, m := range q.Mistakes() {
		return m.Detail + "; " + m.Fix
	}

	return q.SkippedTimes()
}

// refusedAsStrict is op.RefusedAsStrict for the parameters of a query.
func refusedAsStrict(all []op.GuardFinding) *fault.Fault {
	f := fault.New(fault.ValidationFailed, "strict allows no findings: %s", all[0].Warning())
	for _, x := range all {
		f = f.At(fault.Item{Parameter: x.Pointer[1:], Code: x.Code, Detail: x.Warning()})
	}

	return f
}

// Findings returns the findings for a reply; nil if there are none.
func (e Examination) Findings() *[]op.GuardFinding {
	if len(e.findings) == 0 {
		return nil
	}

	return &e.findings
}

// WithExamination returns a page with the findings of its query. An earlier warning stays.
func WithExamination[T any](page op.Page[T], e Examination) op.Page[T] {
	page.Findings = e.Findings()
	page.Warning = cmp.Or(page.Warning, e.warning)

	return page
}
