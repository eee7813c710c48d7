package rules

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// attribute is a property of requests that conditions can check. The numbers are stored in rows.
type attribute uint8

const (
	attrAction        attribute = 1
	attrPrincipalKind attribute = 2
	attrObjectType    attribute = 3
	attrScopeID       attribute = 4
	attrRole          attribute = 5
	attrStage         attribute = 6
	// attrPaths has the paths that a request changes, and attrUnlessMemberOf scopes of which its principal is a member.
	attrPaths          attribute = 7
	attrUnlessMemberOf attribute = 8
	// attrWhen has a value only if the data of the request are evaluated elsewhere.
	attrWhen attribute = 9
)

// attributes is the size of an array that has an item for each attribute.
const attributes = 10

// anyPath is a value of attrPaths that matches all paths.
const anyPath = ""

var attributeNames = [attributes]string{
	"", "action", "principal_kind", "object_type", "scope_id", "role", "stage", "paths", "unless_member_of", "when",
}

// ConditionNames returns the names of the conditions of an access rule.
func ConditionNames() []string { return slices.Clone(attributeNames[1:]) }

// facts contains the values of a request's attributes. A condition on an attribute without values
// never matches, except for unless_member_of.
type facts [attributes][]string

func one(value string) []string {
	if value == "" {
		return nil
	}
	return []string{value}
}

// condition matches if the attribute has one of the values.
type condition struct {
	Attribute attribute `cbor:"1,keyasint"`
	AnyOf     []string  `cbor:"2,keyasint"`
}

func (c *condition) holds(f *facts) bool {
	switch c.Attribute {
	case attrPaths:
		return slices.ContainsFunc(f[attrPaths], func(have string) bool {
			return have == anyPath || slices.ContainsFunc(c.AnyOf, func(path string) bool { return redaction.Overlap(path, have) })
		})
	case attrUnlessMemberOf:
		return !c.hasAny(f)
	case attrWhen:
		return f[attrWhen] != nil
	default:
		return c.hasAny(f)
	}
}

func (c *condition) hasAny(f *facts) bool {
	return slices.ContainsFunc(f[c.Attribute], func(have string) bool {
		_, found := slices.BinarySearch(c.AnyOf, have)
		return found
	})
}

// conditions match if all of them do; an empty list always matches. They are sorted by attribute
// and their values are sorted, so that equal conditions have equal encodings.
type conditions []condition

func (cs conditions) hold(f *facts) bool {
	for i := range cs {
		if !cs[i].holds(f) {
			return false
		}
	}
	return true
}

// values returns the values of the condition on an attribute; nil if there is none.
func (cs conditions) values(a attribute) []string {
	for i := range cs {
		if cs[i].Attribute == a {
			return cs[i].AnyOf
		}
	}
	return nil
}

// checkPaths refuses conditions that cannot match together with paths.
func (cs conditions) checkPaths() *fault.Fault {
	actions := cs.values(attrAction)
	writes := func(action string) bool { return action == "create" || action == "update" || action == "write" }
	switch {
	case cs.values(attrPaths) == nil:
	case actions != nil && !slices.ContainsFunc(actions, writes):
		return invalidCondition("/action", "must include create or update in a rule with paths; to hide fields, use a rule of the type redaction")
	case cs.values(attrStage) != nil:
		return invalidCondition("/stage", "cannot be combined with paths, since a move changes no content")
	}
	return nil
}

// Limits of the conditions of one rule.
const (
	maxValues = 64
	maxValue  = 128
)

// parse parses and validates the conditions of an access rule: an object with attributes as
// members, each with one value or a list of values.
func parse(raw []byte, level uint64) (conditions, *fault.Fault) {
	if len(raw) == 0 {
		return nil, nil
	}

	v, f := canon.Parse(raw)
	if f != nil {
		return nil, f
	}

	if v.Kind != canon.Object {
		return nil, invalidCondition("", "must be an object")
	}

	names := attributeNames[1:]
	switch {
	case !feature.StageConditions.EnabledAt(level):
		names = attributeNames[1:attrStage]
	case !feature.PathConditions.EnabledAt(level):
		names = attributeNames[1:attrPaths]
	case !feature.DataRules.EnabledAt(level):
		names = attributeNames[1:attrWhen]
	}

	var cs conditions
	for _, m := range v.Members {
		a := slices.Index(names, m.Name) + 1
		if a == 0 {
			return nil, invalidCondition("/"+canon.Pointer(m.Name), "unknown condition; use one of "+strings.Join(names, ", "))
		}
		c := condition{Attribute: attribute(a)}
		if c.AnyOf, f = c.Attribute.values(m.Value, "/"+m.Name, level); f != nil {
			return nil, f
		}
		cs = append(cs, c)
	}

	slices.SortFunc(cs, func(a, b condition) int { return cmp.Compare(a.Attribute, b.Attribute) })
	return cs, cmp.Or(cs.checkWhen(), cs.checkPaths())
}

func (a attribute) values(v canon.Value, at string, level uint64) ([]string, *fault.Fault) {
	if a == attrWhen {
		return whenValue(v)
	}

	elems, list := elements(v), v.Kind == canon.Array
	if a == attrUnlessMemberOf && list {
		return nil, invalidCondition(at, "must be one scope ID")
	}

	if len(elems) == 0 || len(elems) > maxValues {
		return nil, invalidCondition(at, "must be a string or a list of 1 to "+strconv.Itoa(maxValues)+" strings")
	}

	var values []string
	for i, e := range elems {
		where := at
		if list {
			where += "/" + strconv.Itoa(i)
		}
		if e.Kind != canon.String {
			return nil, invalidCondition(where, "must be a string")
		}
		if why := a.check(e.Text, level); why != "" {
			return nil, invalidCondition(where, why)
		}
		values = append(values, e.Text)
	}

	return slicesx.SortUnique(values), nil
}

// check returns the reason why a value of an attribute is invalid, or "".
func (a attribute) check(value string, level uint64) string {
	switch a {
	case attrPaths:
		return CheckProtectedPath(value, level)
	case attrScopeID, attrUnlessMemberOf:
		if !urn.IsValid(urn.ID(value), urn.PrefixScope, urn.PrefixOrg) {
			return "must be a scope ID"
		}
	case attrRole:
		if f, bad := fault.Of(new(tenancy.Role).UnmarshalText([]byte(value))); bad {
			return f.Detail
		}
	case attrAction:
		if !isAction(value) {
			return "must be an action of the audit trail, such as read or update"
		}
	}

	if value == "" || len(value) > maxValue {
		return "must have 1 to " + strconv.Itoa(maxValue) + " bytes"
	}

	return ""
}

// CheckProtectedPath returns the problem of a path in the condition paths at a feature level, or "". It refuses the
// spellings of other inputs, which would match nothing.
func CheckProtectedPath(path string, level uint64) string {
	readings := feature.PathReadings.EnabledAt(level)
	switch {
	case strings.HasPrefix(path, "data.") && !readings:
		return "must not begin with data.; write status instead of data.status"
	case strings.HasPrefix(path, "/"):
		return "must be a path such as status or address.city, and not a JSON Pointer"
	case strings.Contains(path, ",") && (!readings || !isFilterPath(path)):
		return `must be one path; list several as ["status", "price"]`
	}

	return pathCheck(level)(path)
}

func isFilterPath(path string) bool {
	_, ok := datapath.Portable.Parse(path)

	return ok
}

// pathCheck returns the function that validates the paths of rules at a feature level.
func pathCheck(level uint64) func(path string) string {
	if feature.PathReadings.EnabledAt(level) {
		return redaction.CheckPath
	}

	return redaction.CheckLiteralPath
}

// isAction reports whether a text has the form of an action.
func isAction(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return r != '_' && (r < 'a' || r > 'z') })
}

func invalidCondition(at, why string) *fault.Fault {
	return fault.New(fault.ValidationFailed, "conditions%s %s", at, why).
		At(fault.Item{Pointer: "/conditions" + at, Code: "bad-condition", Detail: why})
}

// json returns the conditions as canonical JSON.
func (cs conditions) json() []byte {
	v := canon.Value{Kind: canon.Object}
	for _, c := range cs {
		value := texts(c.AnyOf)
		if c.Attribute == attrPaths && value.Kind != canon.Array {
			value = canon.Value{Kind: canon.Array, Elems: []canon.Value{value}}
		}
		v = v.With(attributeNames[c.Attribute], value)
	}
	return v.Append(nil)
}

// texts returns a single string or a list of strings as JSON.
func texts(values []string) canon.Value {
	if len(values) == 1 {
		return canon.Value{Kind: canon.String, Text: values[0]}
	}
	text := func(s string) canon.Value { return canon.Value{Kind: canon.String, Text: s} }
	return canon.Value{Kind: canon.Array, Elems: slicesx.Map(values, text)}
}
