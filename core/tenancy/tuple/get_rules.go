package tuple

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// TypeInput names an object type.
type TypeInput struct {
	ObjectType string `json:"object_type" op:"path" doc:"object type, 2 to 6 letters a-z"`
}

// Get returns the rules of an object type. They are empty if none were set.
var Get = op.NewQuery(RuleOps, op.Spec[TypeInput, RuleSet]{
	Name:     "get",
	Summary:  "Show the tuple rules of an object type.",
	Doc:      "For cluster administrators, holders of tuples.write or audit.read, and hosts.",
	Route:    "GET /v1/tuple-rules/{object_type}",
	Access:   op.Anyone("read"),
	Faults:   []fault.Code{fault.PermissionDenied, fault.InvalidFormat},
	Example:  TypeInput{ObjectType: "doc"},
	Result:   exampleRules,
	Validate: func(in *TypeInput) *fault.Fault { return checkType(in.ObjectType) },
}, func(v *op.View, in TypeInput) (RuleSet, error) {
	if err := requireAny(v, "read", readers...); err != nil {
		return RuleSet{}, err
	}
	r, ok := FindRules(v, in.ObjectType)
	if !ok {
		r = &Rules{ObjectType: in.ObjectType}
	}
	return r.shown(), nil
})
