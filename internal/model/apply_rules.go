package model

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/rules"
)

// maxBatch is the number of operations that a batch can have.
const maxBatch = 100

// fixedFields are the fields of a rule that an update cannot change.
var fixedFields = []string{"name", "description", "rule_type"}

// writeRules returns a phase that creates and updates the rules whose change has a direction.
func (a applier) writeRules(d direction) func() error {
	return func() error { return a.writeInBatches(a.directed(ruleKind, d, Create, Update)) }
}

// writeInBatches changes rules in as few batches as possible, so that two rules can exchange their guards.
func (a applier) writeInBatches(changes []*Change) error {
	var steps []step
	var causes []*Change
	for _, c := range changes {
		more := a.ruleSteps(c)
		if len(steps)+len(more) > maxBatch {
			if err := a.runRuleSteps(steps, causes); err != nil {
				return err
			}

			steps = nil
			causes = nil
		}

		steps = append(steps, more...)
		causes = append(causes, slices.Repeat([]*Change{c}, len(more))...)
	}

	return a.runRuleSteps(steps, causes)
}

// runRuleSteps runs a batch. causes has the change of each step.
func (a applier) runRuleSteps(steps []step, causes []*Change) error {
	if len(steps) == 0 {
		return nil
	}

	outputs, err := a.batch(steps)
	if err != nil {
		index, _ := fault.BatchIndex(err, len(causes))
		return a.failed(causes[index].identity, err)
	}

	for i, x := range steps {
		a.keepLifted(causes[i].identity, findingsOf(asObject(outputs[i])))

		// The removal of a target needs the ID of a rule's successor.
		if x.operation == rules.Create.Operation && causes[i].stored != nil {
			causes[i].stored.id = asText(asObject(outputs[i])["id"])
		}
	}

	return nil
}

func (a applier) ruleSteps(c *Change) (steps []step) {
	create := step{rules.Create.Operation, a.newRule(c.identity, ruleKind.brief(c.to))}
	create.input["effect"] = c.to["effect"]
	if c.stored == nil {
		return []step{create}
	}

	id := object{"id": c.stored.id}
	current := merged(id, object{"version": c.stored.version})
	changes := except(c.changed(), ruleKind.parts...)
	if c.Action == Create || slices.ContainsFunc(fixedFields, func(name string) bool { return changes[name] != nil }) {
		release := step{rules.Update.Operation, merged(current, object{"model_key": nil})}

		return []step{release, {rules.Archive.Operation, id}, create}
	}

	if changes["conditions"] != nil {
		conditions := withScopes(asObject(changes["conditions"]), a.scopeIDs)
		if asObject(c.from["conditions"])["when"] != nil && conditions["when"] == nil { // an update would keep it
			conditions["when"] = nil
		}

		changes["conditions"] = conditions
	}

	if len(changes) > 0 {
		steps = append(steps, step{rules.Update.Operation, merged(current, changes)})
	}

	for _, target := range a.targetsOnlyIn(c.to, c.from) {
		steps = append(steps, step{rules.Bind.Operation, merged(id, target)})
	}

	return steps
}

// targetsOnlyIn returns the targets of a rule that another version lacks.
func (a applier) targetsOnlyIn(fields, other object) []object {
	others := bindingsOf(other, a.scopeIDs)

	return slices.DeleteFunc(bindingsOf(fields, a.scopeIDs), func(target object) bool {
		return slices.ContainsFunc(others, func(o object) bool { return equal(o, target) })
	})
}

// removeRule archives a rule, or unbinds it from some targets.
func (a applier) removeRule(c *Change) error {
	id := object{"id": c.stored.id}
	if c.to == nil {
		_, err := a.call(rules.Archive.Operation, id)
		return err
	}

	for _, target := range a.targetsOnlyIn(c.from, c.to) {
		if _, err := a.call(rules.Unbind.Operation, merged(id, target)); err != nil {
			return err
		}
	}

	return nil
}
