package secrets

import (
	"reflect"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Policy restricts the use of one secret, or of all secrets with a classification. Both policies of a secret apply.
type Policy struct {
	MaxAgeDays    int      `cbor:"1,keyasint,omitempty" json:"max_age_days,omitempty" op:"min=1,max=3650" doc:"a rotation is due this many days after the last one"`
	AllowedScopes []urn.ID `cbor:"2,keyasint,omitempty" json:"allowed_scopes,omitempty" op:"max=100,id=scp|org" doc:"references work only in calls that name one of these scopes, for its members"`
	MaxRefDays    int      `cbor:"3,keyasint,omitempty" json:"max_ref_days,omitempty" op:"min=1,max=3650" doc:"references work for at most this many days after their grant"`
	DenyRestore   bool     `cbor:"4,keyasint,omitempty" json:"deny_restore" doc:"whether earlier versions can't be restored"`
	RequireKMS    bool     `cbor:"5,keyasint,omitempty" json:"require_kms" doc:"whether new values are refused while a member runs without a key management system"`
}

// classPolicy is the stored policy of a classification.
type classPolicy struct {
	Classification string `cbor:"1,keyasint"`
	Policy         Policy `cbor:"2,keyasint"`
}

var classPolicies = state.TableOn(key.SecretPolicy, func(p *classPolicy) []any { return []any{p.Classification} })

func policyOf(v state.View, classification string) Policy {
	return state.OrZero(classPolicies.Find(v, classification)).Policy
}

// denier names the first policy of the secret for which denies is true: by the ID of the secret, or by
// its classification. It is empty if there is none.
func (s *Row) denier(v state.View, denies func(p *Policy) bool) string {
	if denies(&s.Policy) {
		return string(s.ID)
	}
	if class := policyOf(v, s.Classification); denies(&class) {
		return s.Classification
	}
	return ""
}

// checkPolicy returns a denial if denies is true for a policy of the secret.
func (s *Row) checkPolicy(v state.View, action, detail string, denies func(p *Policy) bool) *op.AccessDenied {
	by := s.denier(v, denies)
	if by == "" {
		return nil
	}
	d := denied(action, s.ID, "a policy of the secret "+detail)
	d.Fault, d.Decision.DeniedBy = d.Fault.With("denied_by", by), urn.ID(by)
	return d
}

// MaxAgeDays returns the lower max_age_days of both policies; 0 if neither has one.
func (s *Row) MaxAgeDays(v state.View) int {
	return stricter(s.Policy.MaxAgeDays, policyOf(v, s.Classification).MaxAgeDays)
}

// stricter returns the lower of two limits, of which 0 means none.
func stricter(a, b int) int {
	if a == 0 || b == 0 {
		return a + b
	}
	return min(a, b)
}

func (p *Policy) excludes(scope urn.ID) bool {
	return len(p.AllowedScopes) > 0 && !slices.ContainsFunc(p.AllowedScopes, func(id urn.ID) bool { return scope != "" && tenancy.SameScope(id, scope) })
}

// outlives reports whether a reference is too old at a time.
func (p *Policy) outlives(r *reference.Row, at state.Time) bool {
	return p.MaxRefDays > 0 && at > r.CreatedAt+state.Time(p.MaxRefDays)*state.Day
}

// normalized returns the policy with each scope once, in order.
func (p Policy) normalized() Policy {
	p.AllowedScopes = slices.Compact(slices.Sorted(slices.Values(p.AllowedScopes)))
	return p
}

var examplePolicy = Policy{MaxAgeDays: 90, MaxRefDays: 365, DenyRestore: true}

// SetPolicyInput contains the new policy of a secret.
type SetPolicyInput struct {
	Input
	Policy
}

// SetPolicy replaces the policy of a secret.
var SetPolicy = op.NewCommand(Ops, op.Spec[SetPolicyInput, Policy]{
	Name:    "set_policy",
	Since:   feature.Secrets,
	Summary: "Replace the policy of a secret.",
	Doc:     "For its managers. The policy of its classification applies too, and the stricter value wins. Existing references follow the new policy at once.",
	Route:   "PUT /v1/secrets/{id}/policy",
	Access:  op.Anyone(ActionPolicy),
	Faults:  ManagerFaults(),
	Example: SetPolicyInput{exampleInput, examplePolicy},
	Result:  examplePolicy,
	Undo:    op.Reversible("secret.set_policy"),
}, func(tx *op.Tx, in SetPolicyInput) (Policy, error) {
	s, err := FindOpen(tx.View(), ActionPolicy, in.ID)
	if err != nil {
		return Policy{}, err
	}
	if p := in.normalized(); !reflect.DeepEqual(p, s.Policy) {
		s.Policy = p
		s.Save(tx, ActionPolicy)
	}
	return s.Policy, nil
})

// GetPolicy returns the policy of a secret.
var GetPolicy = op.NewQuery(Ops, op.Spec[Input, Policy]{
	Name:    "policy",
	Summary: "Show the policy of a secret.",
	Doc:     "For its managers. The policy of its classification is not included.",
	Route:   "GET /v1/secrets/{id}/policy",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied},
	Example: exampleInput,
	Result:  examplePolicy,
}, func(v *op.View, in Input) (Policy, error) {
	if _, err := FindManaged(v, "read", in.ID); err != nil {
		return Policy{}, err
	}
	s, ok := Find(v, in.ID)
	if !ok {
		return Policy{}, op.NotFound()
	}
	return s.Policy, nil
})

// ClassInput names a classification.
type ClassInput struct {
	Classification string `json:"classification" op:"path,enum=standard|sensitive|critical|general" doc:"standard, sensitive or critical; general means standard"`
}

// ClassPolicy is the policy of a classification.
type ClassPolicy struct {
	ClassInput
	Policy
}

// ClassPolicyOf returns the policy of a classification.
func ClassPolicyOf(v state.View, classification string) ClassPolicy {
	return ClassPolicy{ClassInput{classification}, policyOf(v, classification)}
}

var exampleClassPolicy = ClassPolicy{ClassInput{"critical"}, examplePolicy}

// SetClassPolicy replaces the policy of a classification.
var SetClassPolicy = op.NewCommand(Ops, op.Spec[ClassPolicy, ClassPolicy]{
	Name:    "set_class_policy",
	Since:   feature.Secrets,
	Summary: "Replace the policy for all secrets with a classification.",
	Route:   "PUT /v1/secret-policies/{classification}",
	Access:  op.Holding(ActionPolicy, op.Administer),
	Example: exampleClassPolicy,
	Result:  exampleClassPolicy,
	Undo:    op.Reversible("secret.set_class_policy"),
}, func(tx *op.Tx, in ClassPolicy) (ClassPolicy, error) {
	class := classification(in.Classification)
	before := ClassPolicyOf(tx, class)
	if PutClassPolicy(tx, class, in.normalized()) {
		tx.Record(op.Record{Action: ActionPolicy, Entity: EntityPolicy, TargetID: urn.ID(class), Before: before, After: ClassPolicyOf(tx, class)})
	}
	return ClassPolicyOf(tx, class), nil
})

// GetClassPolicy returns the policy of a classification.
var GetClassPolicy = op.NewQuery(Ops, op.Spec[ClassInput, ClassPolicy]{
	Name:    "class_policy",
	Summary: "Show the policy for all secrets with a classification.",
	Route:   "GET /v1/secret-policies/{classification}",
	Access:  op.Anyone("read"),
	Example: exampleClassPolicy.ClassInput,
	Result:  exampleClassPolicy,
}, func(v *op.View, in ClassInput) (ClassPolicy, error) {
	return ClassPolicyOf(v, classification(in.Classification)), nil
})

// PutClassPolicy stores the policy of a classification without an audit entry.
func PutClassPolicy(tx *op.Tx, classification string, p Policy) (changed bool) {
	if reflect.DeepEqual(p, policyOf(tx, classification)) {
		return false
	}
	classPolicies.Put(tx.Tx, &classPolicy{classification, p})
	state.Wired[Wiring](tx).PolicyChanged(tx)
	return true
}
