package tuple

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// CheckInput is the input of Check.
type CheckInput struct {
	SubjectType string    `json:"subject_type" op:"required,suggest=usr|svc|org|scp|obj" doc:"type of the subject"`
	SubjectID   urn.ID    `json:"subject_id" op:"required" doc:"ID or UUID of the subject"`
	Relation    *string   `json:"relation,omitempty" doc:"the relation; set this or relations"`
	Relations   *[]string `json:"relations,omitempty" op:"max=100" doc:"1 to 100 relations, of which one is sufficient; set this or relation"`
	ObjectType  string    `json:"object_type" op:"required,suggest=obj|org|scp" doc:"type of the object"`
	ObjectID    urn.ID    `json:"object_id" op:"required" doc:"ID or UUID of the object"`
}

// Answer is the result of Check.
type Answer struct {
	Allowed        bool    `json:"allowed" doc:"whether the subject has one of the relations to the object and no rule denies it"`
	MatchedTupleID *urn.ID `json:"matched_tuple_id" doc:"ID of the relation tuple that grants it; null if there is none"`
	DeniedBy       *urn.ID `json:"denied_by" doc:"ID of the rule that denies it, if you can see the rule; null if no rule does"`
}

// Check reports whether a subject has a relation to an object. A relation implies others only
// through the rules of the object's type. All data is read at one revision. The result is
// negative if a rule denies one of the actions that the relation stands for.
var Check = op.NewQuery(Ops, op.Spec[CheckInput, Answer]{
	Name:     "check",
	Summary:  "Check whether a subject has a relation to an object.",
	Doc:      "You can always check your own relations. Checking the relations of others requires the relation owner or admin to the object, ownership of it, or the permission tuples.write, audit.read, cluster.admin or org.host.",
	Route:    "POST /v1/tuples/check",
	Access:   op.Anyone("access_check"),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied, fault.InvalidFormat, fault.InvalidID, fault.EmptyRelationSet, fault.EvaluationLimit},
	Example:  CheckInput{SubjectType: urn.PrefixUser, SubjectID: exampleSubject, Relation: &example.Relation, ObjectType: urn.PrefixObject, ObjectID: sample.Object},
	Result:   Answer{Allowed: true, MatchedTupleID: &example.ID},
	Validate: func(in *CheckInput) *fault.Fault { return in.validate() },
}, func(v *op.View, in CheckInput) (Answer, error) {
	if err := checkQuery(v, "access_check", in.SubjectID, in.ObjectID); err != nil {
		return Answer{}, err
	}
	if !(Key{Subject: in.SubjectID, Object: in.ObjectID}).inOrg(v) {
		return Answer{}, nil
	}
	e := evaluate(v.View, v.At, in.SubjectID)
	var out Answer
	var limit *fault.Fault
	for _, relation := range in.relations() {
		matched, ok, f := e.search(in.ObjectID, relation)
		if f != nil {
			limit = f
		}
		if !ok {
			continue
		}
		rule, denied := deniedBy(v, in.SubjectID, relation, in.ObjectID)
		if !denied {
			out = Answer{Allowed: true, MatchedTupleID: &matched}
			break
		}
		if out.DeniedBy == nil && ruleVisible(v, rule) {
			out.DeniedBy = &rule
		}
	}
	if !out.Allowed && limit != nil {
		return Answer{}, limit
	}
	if in.SubjectID != v.Caller.ID {
		v.AuditContentRead(queryRecord(v, in.ObjectID))
	}
	return out, nil
})

func (in *CheckInput) validate() *fault.Fault {
	if f := checkThing("subject", in.SubjectType, &in.SubjectID); f != nil {
		return f
	}
	if (in.Relation == nil) == (in.Relations == nil) {
		return fault.InvalidInput("/relation", "one-of", "set either relation or relations")
	}
	if in.Relations != nil && len(*in.Relations) == 0 {
		detail := "must contain at least one relation"
		return fault.New(fault.EmptyRelationSet, "relations %s", detail).
			At(fault.Item{Pointer: "/relations", Code: string(fault.EmptyRelationSet), Detail: detail})
	}
	for i, relation := range in.relations() {
		if isRelation(relation) {
			continue
		}
		f := badFormat("/relation", relationForm)
		if in.Relations != nil {
			f.Items[0].Pointer = ""
			_ = op.AtItem(f, "relations", i)
		}
		return f
	}
	return checkThing("object", in.ObjectType, &in.ObjectID)
}

func (in *CheckInput) relations() []string {
	if in.Relation != nil {
		return []string{*in.Relation}
	}
	return *in.Relations
}

// queryRecord returns the audit record for a check of another subject. It counts as an ordinary
// read, because applications check relations on each of their requests.
func queryRecord(v *op.View, object urn.ID) op.Record {
	r := op.Record{Action: "access_check", Entity: Entity, TargetType: kind(object), TargetID: object}
	switch {
	case isScope(object):
		r.Entity, r.TargetType, r.ScopeID = op.EntityScope, op.EntityScope, object
	case r.TargetType == urn.PrefixObject:
		r.Entity = op.EntityObject
		if h, ok := objects.Find(v, object); ok {
			r.TargetType = h.Type
		}
	}
	return r
}

// deniedBy returns a rule that denies the subject an action that the relation stands for.
func deniedBy(v *op.View, subject urn.ID, relation string, object urn.ID) (rule urn.ID, denied bool) {
	for _, action := range actionsOf(relation) {
		r := op.Request{Principal: subject, Agent: v.Caller.AgentOf(subject), Action: action, Target: ruleTarget(object), Time: v.At, Environment: v.Environment()}
		if rule, denied = v.Authorizer.DeniedByRule(v.View, r); denied {
			return rule, true
		}
	}
	return "", false
}

// actionsOf returns the actions that a relation stands for. If a rule denies one of them, the
// relation is not granted.
func actionsOf(relation string) []string {
	actions := []string{relation, "access_check"}
	if isRole(relation) {
		actions = append(actions, "read")
	}
	if relation == "write" || relation == string(tenancy.Editor) {
		actions = append(actions, "update")
	}
	return actions
}

// ruleVisible reports whether the caller can see a rule.
func ruleVisible(v *op.View, rule urn.ID) bool {
	if v.Catalog == nil {
		return false
	}
	e, ok := v.Catalog.EntityOf(string(rule))
	if !ok {
		return false
	}
	ways, _ := e.Rights(v.Now, rule)
	return slices.ContainsFunc(ways, func(w op.Right) bool {
		if w.Permission != "" {
			return v.Caller.Holds(w.Permission)
		}
		return v.Decide("read", w.Level, w.Target).Allowed
	})
}
