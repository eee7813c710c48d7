package rules

import (
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ListInput filters rules.
type ListInput struct {
	Type       string `json:"rule_type,omitempty" op:"query,enum=access|sharing|visibility|ownership|constraint|redaction|retention|rate_limit|quota|feature_flag" doc:"only rules of this type"`
	Effect     string `json:"effect,omitempty" op:"query,enum=allow|deny" doc:"only rules with this effect"`
	ActiveOnly *bool  `json:"active_only,omitempty" op:"query" doc:"whether to list only active rules; default true"`
	Accepted   bool   `json:"accepted,omitempty" op:"query" doc:"omit rules that you administer only by an offer"`
	Findings   bool   `json:"findings,omitempty" op:"query,perpage" doc:"also return why each rule has no effect, or less than it appears to have"`
	ModelKey   string `json:"model_key,omitempty" op:"query,max=400" doc:"only the rule with this key; with a trailing slash all keys with that prefix, and a slash alone selects all keys"`
	op.Paging
}

// List lists the rules that the caller administers. Cluster administrators and auditors see all
// rules.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Rule]]{
	Name:    "list",
	Schema:  4,
	Summary: "List the rules that you administer, highest priority first.",
	Route:   "GET /v1/rules",
	Access:  op.Anyone("list"),
	Faults:  []fault.Code{fault.InvalidCursor},
	Example: ListInput{Effect: Deny},
	Result:  op.NewPage([]Rule{example}, ""),
	Validate: func(in *ListInput) *fault.Fault {
		_, f := after(in.Cursor)
		return f
	},
}, func(v *op.View, in ListInput) (op.Page[Rule], error) {
	last, f := after(in.Cursor)
	if f != nil {
		return op.Page[Rule]{}, f
	}
	found := byPriority.Scan(v, state.Range{Prefix: state.Key(key.RulePriority), After: last})
	if in.ModelKey != "" {
		found = keyed(v, in.ModelKey, last)
	}

	examine := state.Wired[Wiring](v).Examine(v)

	show := func(r *row) (Rule, bool) {
		if !in.wants(r) || !r.readable(v) {
			return Rule{}, false
		}
		if home, _ := r.homeRight(); in.Accepted && !maySeeAll(v) && !consent.Sees(v, home.Target) {
			return Rule{}, false
		}

		out := r.output(v)
		if in.Findings {
			out.SetFindings(examine(r.ID))
		}

		return out, true
	}
	return op.PageBy(found, in.Paging, show, func(r *row) op.Cursor {
		return op.Cursor(strconv.FormatInt(r.Body.Priority, 10) + "/" + string(r.ID))
	}), nil
})

func (in *ListInput) wants(r *row) bool {
	return (in.Type == "" || r.Type == in.Type) && (in.Effect == "" || r.Body.Effect == in.Effect) &&
		(r.Lifecycle == Active || (in.ActiveOnly != nil && !*in.ActiveOnly))
}

// after returns the index key for a cursor, which consists of a priority and a rule ID.
func after(cursor string) (key.Key, *fault.Fault) {
	if cursor == "" {
		return nil, nil
	}
	text, id, _ := strings.Cut(cursor, "/")
	priority, err := strconv.ParseInt(text, 10, 64)
	if err != nil || priority > maxPriority || priority < -maxPriority || !urn.IsValid(urn.ID(id), urn.PrefixRule) {
		return nil, op.ForeignCursor()
	}
	return state.Key(key.RulePriority, rank(priority), urn.ID(id)), nil
}
