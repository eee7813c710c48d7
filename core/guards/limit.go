package guards

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/ratelimit"
	"github.com/weir-store/weir/core/similar"
	"github.com/weir-store/weir/core/urn"
)

// ofLimit returns the findings of limit.set.
func ofLimit(v *op.View, _ ratelimit.SetInput, l ratelimit.Limit) []finding {
	if l.Units == 0 {
		return ofDisabledLimit(l)
	}

	return slices.Concat(
		ofLimitedOperations(v, l), ofLimitedCallers(v, l), ofReplacedDefault(v, l),
		ofEndedScope(v, l.OrgID, "/org_id"), ofLimitedPrincipal(v, l.PrincipalID),
	)
}

// ofDisabledLimit returns a finding for a limit of 0 that disables nothing, and was thus probably meant to refuse
// calls.
func ofDisabledLimit(l ratelimit.Limit) []finding {
	if _, isDefault := ratelimit.Default(l.Name); isDefault || l.Version > 1 {
		return nil
	}

	return []finding{{
		Code: "limit-disabled", Pointer: "/limit",
		Detail: "0 disables a limit, so it allows any number of calls, and no earlier limit has this name",
		Fix:    "set a number above 0, or deny the calls with a rule",
	}}
}

// limitedOperations returns the operations that callers can run, and to which a limit applies.
func limitedOperations(v *op.View, l ratelimit.Limit) (all []*op.Operation) {
	for _, o := range v.Catalog.Operations() {
		if !o.Internal && l.AppliesTo(o) {
			all = append(all, o)
		}
	}

	return all
}

// ofLimitedOperations returns a finding if a limit applies to no operation that has a cost.
func ofLimitedOperations(v *op.View, l ratelimit.Limit) []finding {
	limited := limitedOperations(v, l)
	if slices.ContainsFunc(limited, func(o *op.Operation) bool { return o.Cost > 0 }) {
		return nil
	}

	if len(limited) > 0 {
		return []finding{{
			Code: "limit-free-operation", Pointer: "/operation",
			Detail: fmt.Sprintf("calls of %s cost no units, so that a limit cannot keep access from ending", l.Operation),
			Fix:    "limit another operation",
		}}
	}

	named := limitedOperations(v, ratelimit.Limit{Operation: l.Operation})
	if len(named) == 0 {
		return ofUnknownOperation(v, l.Operation)
	}

	return []finding{{
		Code: "limit-no-operation", Pointer: "/class",
		Detail: fmt.Sprintf("no call of %s has the class %s, so the limit counts nothing", l.Operation, l.Class),
		Fix:    "omit class, or write " + named[0].Class,
	}}
}

// ofUnknownOperation is for stores without ratelimit.CheckOperation, with which a node refuses such a limit.
func ofUnknownOperation(v *op.View, name string) []finding {
	var names []string
	for _, o := range limitedOperations(v, ratelimit.Limit{}) {
		names = append(names, o.Name, o.Noun+".*")
	}

	fix := "write the name of an operation, such as object.create"
	if meant, ok := similar.Closest(name, names); ok {
		fix = "write " + meant
	}

	return []finding{{
		Code: "limit-no-operation", Pointer: "/operation",
		Detail: fmt.Sprintf("%q is not an operation, so the limit counts nothing", name), Fix: fix,
	}}
}

// ofLimitedCallers returns a finding if a limit names callers for calls that are made without a credential.
func ofLimitedCallers(v *op.View, l ratelimit.Limit) []finding {
	member := "org_id"
	if l.OrgID == "" {
		member = "principal_id"
	}

	limited := limitedOperations(v, l)
	if (l.OrgID == "" && l.PrincipalID == "") || len(limited) == 0 {
		return nil
	}

	needsCredential := func(o *op.Operation) bool { return !o.Open }
	if l.Class != op.ClassVisitor && slices.ContainsFunc(limited, needsCredential) {
		return nil
	}

	return []finding{{
		Code: "limit-anonymous-calls", Pointer: "/" + member,
		Detail: fmt.Sprintf("these calls need no credential, and a limit with %s counts no call without one", member),
		Fix:    fmt.Sprintf("omit %s, so that the calls are counted by network address", member),
	}}
}

// ofReplacedDefault returns a finding if a limit has the name of a default limit, and covers less.
func ofReplacedDefault(v *op.View, l ratelimit.Limit) []finding {
	replaced, ok := ratelimit.Default(l.Name)
	if !ok {
		return nil
	}

	omitted := slices.ContainsFunc(limitedOperations(v, replaced), func(o *op.Operation) bool {
		// The default limits count only calls without a credential.
		return (o.Open || o.Public) && o.Cost > 0 && !l.AppliesTo(o)
	})
	onlyVisitors := l.Class == op.ClassVisitor && replaced.Class != op.ClassVisitor
	if !omitted && !onlyVisitors && l.OrgID == "" && l.PrincipalID == "" {
		return nil
	}

	return []finding{{
		Code: "limit-replaces-default", Pointer: "/name",
		Detail: fmt.Sprintf("the limit replaces the default limit %s, and leaves some of its calls unlimited", l.Name),
		Fix:    "choose another name",
	}}
}

// ofLimitedPrincipal returns a finding if the calls that a principal stands for are counted under other principals.
func ofLimitedPrincipal(v *op.View, id urn.ID) []finding {
	p, ok := identity.Find(v, id)
	if !ok {
		return nil
	}

	f := finding{Code: "limit-other-callers", Pointer: "/principal_id"}
	switch {
	case p.Lifecycle == identity.Archived:
		f.Code = "target-ended"
		f.Detail = fmt.Sprintf("%s is archived, so no call reaches this guard", id)
		f.Fix = "check the ID"
	case relation.IsGroup(v, id):
		f.Detail = "the limit counts only the group's own calls, and no calls of its members"
		f.Fix = "set a limit for each member, or one with org_id"
	case p.Holds(v, v.Time, op.ActAsHost):
		f.Detail = "calls with X-Act-As count for the user, so the limit omits those that this host makes for users"
		f.Fix = "add a limit without principal_id, which applies to each user"
	default:
		return nil
	}

	return []finding{f}
}
