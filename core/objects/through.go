package objects

import (
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// MaxThrough is the number of targets that the parameter through can name.
const MaxThrough = 200

// ParseThrough returns the targets that the parameter through names, sorted.
func ParseThrough(through string) ([]urn.ID, *fault.Fault) {
	targets := op.ListedIDs(through, "", false)
	if len(targets) > MaxThrough {
		return nil, invalidThrough("names more than " + strconv.Itoa(MaxThrough) + " objects; split the call")
	}

	if through != "" && len(targets) == 0 {
		return nil, invalidThrough("names no object; omit it, or write IDs with commas between them")
	}

	for i, text := range targets {
		id, f := urn.Normalize(urn.PrefixObject, string(text))
		if f != nil {
			return nil, invalidThrough("must have the IDs of objects, with commas between them")
		}

		targets[i] = id
	}

	return targets, nil
}

func invalidThrough(problem string) *fault.Fault {
	item := fault.Item{Parameter: "through", Code: "invalid", Detail: problem}

	return fault.New(fault.ValidationFailed, "through %s", problem).At(item)
}

// checkThrough returns a fault if the parameter through is invalid.
func (w Where) checkThrough() *fault.Fault {
	if w.Through != "" && (w.ScopeID != "" || w.EnvironmentID != "") {
		return invalidThrough("selects the objects by itself; omit scope_id and environment_id")
	}

	_, f := ParseThrough(w.Through)

	return f
}

// withTargets returns a selection with the objects through which the query reads.
func (q *query) withTargets(g op.ObjectQuery) op.ObjectQuery {
	g.Through = q.referred
	if q.in.Through != "" {
		targets, _ := ParseThrough(q.in.Through) // Check has accepted it
		g.Through = &targets
		g.OnlyThrough = true
	}

	return g
}

// ThroughWarning returns a warning if through cannot find all objects that the caller expects.
func (in *ListInput) ThroughWarning(v *op.View) string {
	if in.Through == "" {
		return ""
	}

	return state.Wired[Wiring](v).ThroughWarning(v.Now, in.Type)
}
