package model

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy"
)

// writeScope creates or updates a scope, but leaves wider public access to publish.
func (a applier) writeScope(c *Change) error {
	if c.Action == Update {
		return a.updateScope(c)
	}

	if c.stored != nil {
		if err := a.update(tenancy.Update.Operation, c.stored, object{"model_key": nil}); err != nil {
			return err
		}
	}

	return a.create(c.identity, c.to)
}

func (a applier) updateScope(c *Change) error {
	changes := c.changed()
	if c.WidensAccess {
		changes["public"] = commonPublic(c.from["public"], c.to["public"])
		if equal(changes["public"], c.from["public"]) {
			delete(changes, "public")
		}
	}

	if len(changes) == 0 {
		return nil
	}

	if changes["metadata"] != nil {
		changes["metadata"] = metadataPatch(c.from, c.to)
	}

	output, err := a.changeScope(merged(changes, object{"id": c.stored.id, "version": c.stored.version}))
	c.stored.wrote(output)

	return err
}

// metadataPatch returns the member metadata for the update of a scope, in which null removes a key.
func metadataPatch(from, to object) object {
	patch := object{}
	for name := range asObject(from["metadata"]) {
		patch[name] = nil
	}

	return merged(patch, asObject(to["metadata"]))
}

func (a applier) publish(c *Change) error {
	if !c.WidensAccess {
		return nil
	}

	_, err := a.changeScope(object{"id": a.scopeIDs[c.Name], "public": c.to["public"]})

	return err
}

// changeScope updates a scope. The application's rules can deny that, as each one against write in the scope does. They
// are then unbound and bound again in one batch with the update, so that no other call finds the scope without them.
func (a applier) changeScope(input object) (object, error) {
	output, err := a.call(tenancy.Update.Operation, input)
	if !hasCode(err, fault.PermissionDenied) && !hasCode(err, fault.NotFound) {
		return output, err
	}

	bindings, err := a.ownBindings(input["id"])
	if err != nil {
		return nil, err
	}

	var unbind, bind []step
	for _, binding := range bindings {
		unbind = append(unbind, step{rules.Unbind.Operation, binding})
		bind = append(bind, step{rules.Bind.Operation, binding})
	}

	outputs, err := a.batch(slices.Concat(unbind, []step{{tenancy.Update.Operation, input}}, bind))
	if err != nil {
		return nil, err
	}

	return asObject(outputs[len(unbind)]), nil
}

// ownBindings returns the inputs that bind the application's access rules to a scope, for those that are bound to it.
func (a applier) ownBindings(scope any) (inputs []object, _ error) {
	target := object{"target_type": rules.TargetScope, "target_id": scope}
	bindings, err := a.list(rules.TargetBindings.Operation, target)
	if err != nil {
		return nil, err
	}

	own, err := a.list(rules.List.Operation, object{"model_key": a.App + "/"})
	for _, rule := range own {
		isBound := slices.ContainsFunc(bindings, func(b object) bool { return b["rule_id"] == rule["id"] })
		if isBound && typeOfRule(asObject(rule["conditions"])) == "access" {
			inputs = append(inputs, merged(target, object{"id": rule["id"]}))
		}
	}

	return inputs, err
}
